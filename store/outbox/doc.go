// Package outbox is the transactional outbox. A ticket is written in the transaction that promises an effect. A relay
// claims it, carries it out and settles it, and the ledger keeps the effect from happening twice.
//
// Read in this order: states.go, which lists every move of a ticket, tickets_insert.go,
// claim.go, settle.go and lease.go; for real targets attempts.go, past.go and evidence.go; for a person's acts acts.go;
// for restored files epochs.go and presumed_sends.go.
//
// It knows tickets, claims, leases, attempts, the ledger, targets, epochs and the operator log. Of a shop it knows only
// words: an order's id, the built-in ticket types (keys.go), and the causes of tickets (causes.go). Its SQL names no
// table of a shop but "shop", which holds only the name used in keys, and it imports only db and its own subpackages. The layers
// above hear of tickets through [Hooks], which run in the same transaction, and answer two questions about an order through
// [OrderSQL]. TestLayers in package store holds this.
//
// The methods of [DB] and [Tx] are also those of store.DB and outbox.Tx. A step that only a higher layer may take is
// therefore a function, such as [BeginEpoch].
//
// # Sentences and facts
//
// A line of the log has the code of its act, a person's confirmation, and the ticket as the act found it, which an undo brings
// back. MarkDead, Log and the other methods that take a plain sentence give it no code that a rule looks for. ParkFor and its
// fellows take a Reason, and LogAct takes a code.
//
// Pages word a detail from its cause, in the console's page/why.go. A cause that quotes another, such as a target's last answer,
// holds that one among its arguments (Why.Quoting). A line of the log whose detail comanda has worded names that sentence with
// Says. A new cause or sentence needs a text in the console's why or logged catalogue, or TestEveryCauseHasItsTexts or
// TestEveryActHasItsTexts fails. A row from before schema step 53 shows its stored sentence if that alone holds its arguments.
// An attempt's detail and the answer that has paused a target have causes since step 54; an older one is shown as stored.
//
// Four readers go by wording, for the sake of older files: the upgrade to the book, a restore for the file that it replaces,
// the undo of an act from before schema step 53, and the backups, which look for their first line in the log.
// TestOldRowsGetTheirColumns holds that older rows get their causes.
//
// # A person's act
//
// The outbox checks it (acts_allowed.go), logs it and moves the ticket (acts.go, acts_undo.go), led by package operator. The shop adds its gate to the
// checks and draws the consequences for the order (operator_acts.go).
//
// # Tickets in turn
//
// The tickets that hand an order on go out in their order, and so do an aggregate's tickets of ordered effects. A row of turns
// holds one ticket back until another is done or discarded (store/outbox/turns.go). Triggers remove the row then, so
// no way of ending a ticket needs to know of its successors. A ticket that is held back has a due time that never comes, so a
// claim reads past none of them.
//
// The unfinished tickets of ordered effects stand in lines, and each comes only after the one before it. One that is discarded
// amid its line hands its wait on to the next. When a person ends a ticket, its place is kept in left_place, and an undo puts
// it back there. A later ticket that is being sent just then finishes its try, so a retry waits for one lease.
//
// The buyer's address is not in a ticket that hands an order on. It joins the payload when the letter is made, and that
// letter's body is frozen in private_letters, where it can be deleted without a trace. Its words are taken out of the target's
// answers before those are stored or logged.
//
// # A bad row
//
// A claim or a settlement that fails is repeated ticket by ticket. SetBack (setback.go) gives the faulty ticket a growing pause
// and parks it in the end; a row that takes no write is skipped in memory. index_check.go compares the indexes of unfinished
// tickets with the table, and impossible.go parks rows that break a constraint. The pauses are 1, 2, 4, 8 and 16 s, and up to 5
// minutes for a skipped row. The indexes are compared 5 s after a write and every 5 minutes when idle, and /readyz is red until
// a wrong one is rebuilt.
//
// # A row from another program
//
// The keys a b and a%20b look the same to a target. An event that is inserted without its order gets 500 when it is sent again.
// Payloads of many megabytes need a lower --batch to fit into memory. A deleted row counts as damage if it is noticed, and it
// is not always noticed. If another program holds the write lock while hundreds of orders wait, a stop can take more than 10 s.
//
// # A ticket from a Go program
//
// store/outbox/guest/guest.go runs a plain INSERT in the application's own transaction, on its own driver. So no hook
// runs, and it takes no ticket of the built-in types. Its door is store/enqueue, which shares the rules in
// store/outbox/form with the API, and links no layer and no driver (TestLinksNextToNothing). The application may keep
// tables in the file: AndOwnTable leaves them out of the check of foreign keys and the nightly statistics.
//
// # A copy that takes over
//
// A copy that takes over begins an epoch (epochs.go, home.go). Each ticket that the original may have sent gets a presumed send
// (presumed_sends.go), an attempt whose outcome is unknown. It is looked up under its key and the five keys that may have
// followed. The epoch is never part of a key.
//
// These tickets of real targets are presumed sent:
//
//   - One that was unfinished in the backup, or belongs to an order in it. The exception is an effect of one's own whose
//     not_before is after the restored file's first start.
//   - One that an application adds before --caught-up. Its presumed send is as old as the parting of the two histories, so it
//     may be repeated (gap_tickets.go, parting.go). The rules about orders do not apply to it.
//   - One of an order whose paid_at, or else created_at, is before the restored file's first start.
//   - One of an order without a time, unless that order came after --caught-up.
//   - One of an order that came before --caught-up, and before its source's list was read completely. If the source has no
//     list: one of such an order that is dated after its own arrival. The box's clock may be slow (shop/restore_lists.go).
//
// The first start's time counts only once the clock is synchronised, without a reboot in between. Otherwise --caught-up takes
// its place. A repeated order may be decided the other way, so before its lines leave the gateway is asked for its refund, and
// before its refund leaves the warehouse is asked for its lines. That needs a lookup or a list there. A refund of the gap whose
// order came before --caught-up is held until a person releases that very ticket (gap_released_seq, restore_waiting.go): from
// the list, or by a retry. A No to a question releases nothing, and a refund that a question held before the restore is looked
// up anew. A part that is entered again is not weighed against the outside refunds that became known since, as it may be one of
// them (restore_parts.go). The list (store/restore/list.go) rests on no look-up, and has the held refunds that need a
// person for nothing else. Refunds that were closed in the replaced file stay closed, if that file can be read.
//
// An epoch also begins with --accept-loss, with --adopt, and at a start on a backup or on a copy of a running shop. A move of a
// backup counts as a restore. A held file is at home on no machine, so only adoption lets it work. A machine is known by
// its system's id or COMANDA_MACHINE. A watermark reveals an older copy that was written over the file. A copy of a stopped
// file has another inode or birth time. It may have been moved or restored, so it sends nothing until a person says which.
package outbox
