// Package outbox is the transactional outbox. A ticket is written in the transaction that promises an effect. A relay
// claims it, carries it out and settles it, and the ledger keeps the effect from happening twice.
//
// # Where to read
//
// A ticket's way, in order:
//
//   - states.go lists every move of a ticket, and tickets.go has its row. db.go has [DB] and [Tx].
//   - tickets_insert.go adds tickets, under the keys of keys.go. turns.go keeps some of them in order.
//   - claim.go claims them. claim_scope.go says whose tickets a claim may take, and claim_due.go which are next.
//   - past.go reads what earlier sends have left, request.go freezes the request, and attempts.go records each send and lookup.
//     secrets.go keeps secret URLs and personal data out of those rows.
//   - reply.go has the results of a send and of a lookup, and samples.go their statistics.
//   - ledger.go records that an effect has happened. settle.go ends a claim in every other way, and carries out local effects.
//     causes.go has the reasons that a ticket is given.
//   - lease.go frees the tickets of a relay that is dead or late, and holder.go tells whether it is dead. relays.go records
//     the relays' passes and their pause.
//
// Two fast paths save commits: claim_with.go and first_send.go. On PostgreSQL, plain.go commits beside other servers.
//
// The other subjects:
//
//   - Targets: targets.go reads them, targets_setup.go records their settings, and targets_pause.go pauses them. breaker.go
//     decides that one is failing, and probes.go tries it meanwhile.
//   - Operators: acts_allowed.go, acts_refusals.go, acts.go and operator_log.go. release.go takes tickets out of review
//     after new settings. tickets_list.go lists tickets.
//   - Higher layers: hooks.go, unbegun.go, and for the steps of runs workflows.go and unclear.go.
//   - Faults: write_failures.go, maintenance.go, clock.go, unclean_stops.go and damage.go.
//   - Copies and restores: home.go, failover.go, epochs.go, presumed_sends.go, gap_age.go and differences.go.
//
// # Layers
//
// The outbox knows tickets, claims, leases, attempts, the ledger, targets, epochs and the operator log. Of a shop it knows only
// names: an order's id, the built-in ticket types (keys.go), and the causes of tickets (causes.go). Its SQL names no table of a
// shop but "shop", which holds only the name used in keys. Of the store it imports only db, db/postgres, platform and its own
// subpackages. The layers above hear of tickets through [Hooks] and [RunHooks], which run in the same transaction. They answer
// questions about a ticket's order or run through [OrderSQL]. TestLayers in package store checks the imports and the tables.
//
// store.DB embeds [DB], and every caller of its Update gets a [Tx], so their methods are open to all. A step that only a higher
// layer may take is therefore a function, such as [BeginEpoch].
//
// # Sentences and causes
//
// A line of the operator log has the code of its act, a person's confirmation, and the ticket as the act found it, which an undo
// brings back. [Tx.MarkDead], [Tx.Log] and the other methods that take a plain sentence give it no code that a rule looks for.
// [Tx.ParkFor], [Tx.MarkDeadFor] and the like take a [Reason], and [Tx.LogAct] takes a code.
//
// Pages translate a detail from its cause, in handlers/console/internal/page/why.go. A cause that quotes another, such as a
// target's last answer, holds that one among its arguments ([Reason.Quoting]). A line of the log whose detail comanda has written
// names that sentence with [Says]. A new cause or sentence needs a text in the console's catalogue "why" or "logged", or
// TestEveryCauseHasItsTexts or TestEveryActHasItsTexts fails. A row from before schema step 53 shows its stored sentence if that
// alone holds its arguments. An attempt's detail and the answer that has paused a target have causes since step 54; an older one
// is shown as stored.
//
// Stored sentences must not change, since some code reads them. For the sake of older files, these do: the upgrade to the book,
// a restore for the file that it replaces, the undo of an act from before schema step 53, and the backups, which look for their
// first line in the log. A repair and a restore also find some lines of the log by their action. TestOldRowsGetTheirColumns
// checks that older rows get their causes.
//
// # An operator's act
//
// Package operator leads an act. The outbox checks it (acts_allowed.go), logs it and moves the ticket (acts.go). The shop adds its
// gate to the checks and draws the consequences for the order (store/shop/operator_acts.go).
//
// # Tickets in turn
//
// The tickets that hand an order on go out in their order, and so do an aggregate's tickets of ordered effects. A row of turns
// holds one ticket back until another is done or discarded (turns.go). Triggers remove the row then, so no way of ending a ticket
// needs to know of its successors. A ticket that is held back has a due time that never comes, so a claim reads past none of them.
//
// The unfinished tickets of ordered effects stand in lines, and each comes only after the one before it. One that is discarded
// amid its line hands its wait on to the next. When a person ends a ticket, its place is kept in left_place, and an undo puts
// it back there. A later ticket that is being sent just then finishes its attempt, so a retry waits for one lease.
//
// The buyer's address is not in a ticket that hands an order on. It joins the payload when the request is built, and that
// request's body is frozen in private_letters, where it can be deleted without a trace. The words of the address are taken out of
// the target's answers before those are stored or logged (secrets.go).
//
// # A bad row
//
// A claim or a settlement that fails is repeated ticket by ticket. The faulty ticket gets a growing pause and is parked in the
// end, a row that takes no write is skipped in memory, and a row that breaks a constraint is parked (write_failures.go). The
// pauses are 1, 2, 4, 8 and 16 s unless the retry settings are shorter, and up to 5 minutes for a skipped row.
//
// [IndexCheck] compares the indexes of unfinished tickets with the table. By default, package relay/upkeep runs it 5 s after a
// write and every 5 minutes when idle, and /readyz is red until a wrong index is rebuilt.
//
// # A row from another program
//
// The keys a b and a%20b look the same to a target. An event that is inserted without its order gets 500 when it is sent again.
// A payload may have any size: claimBytes bounds the payloads of a claim, and a larger one is claimed alone. A deleted row counts
// as damage if it is noticed, and it is not always noticed. If another program holds the write lock while hundreds of orders
// wait, a stop can take more than 10 s.
//
// # A ticket from a Go program
//
// Package guest runs a plain INSERT in the application's own transaction, on its own driver. So no hook runs. An application
// reaches it through relay/queue or store/enqueue. The latter takes no ticket of the built-in types, shares the rules of package
// form with the API, and links no layer and no driver (TestLinksNextToNothing). The application may keep tables in the file:
// db.AndOwnTable leaves them out of the check of foreign keys and the nightly statistics.
//
// # A copy that takes over
//
// A copy that takes over begins an epoch (epochs.go, home.go). Each ticket that the original may have sent gets a presumed send
// (presumed_sends.go), an attempt whose outcome is unknown. It is looked up under its key and the five keys that may have
// followed. The epoch is never part of a key.
//
// These tickets of real targets are presumed sent:
//
//   - One that was unfinished in the backup, or belongs to an order in it. The exception is an own effect whose not_before is
//     after the restored file's first start, unless its service honours no keys.
//   - One that an application adds before --caught-up. Its presumed send is as old as the divergence of the two histories, so it
//     may be repeated (gap_age.go). The rules about orders do not apply to it.
//   - A step or a periodic ticket that the original may have added too, even if the copy adds it after --caught-up.
//   - One of an order whose paid_at, or else created_at, is before the restored file's first start.
//   - One of an order without a time, unless that order came after --caught-up.
//   - One of an order that came before --caught-up, and before its source's list was read completely. If the source has no
//     list: one of such an order that is dated after its own arrival. The box's clock may be slow (store/shop/restore_lists.go).
//
// store/shop/order_sql.go has the rules about orders, and their exceptions for the till and for later handovers.
//
// The first start's time counts only once the clock is synchronised, without a reboot in between. Otherwise --caught-up takes
// its place. A repeated order may be decided the other way, so before its lines leave the gateway is asked for its refund, and
// before its refund leaves the warehouse is asked for its lines. That needs a lookup or a list there. A refund of the gap whose
// order came before --caught-up is held until a person releases that very ticket (gap_released_seq,
// store/shop/restore_waiting.go): from the list, or by a retry. A No to a question releases nothing, and a refund that a question
// held before the restore is looked up anew. A part that is entered again is not weighed against the outside refunds that became
// known since, as it may be one of them (store/shop/restore_parts.go). The list (store/restore/list.go) rests on no lookup, and
// has the held refunds that need a person for nothing else. Refunds that were closed in the replaced file stay closed, if that
// file can be read.
//
// An epoch also begins with --accept-loss, with --adopt, after a repair that may have lost rows, after a failover that may have
// lost commits, and at a start on a backup, on a dump or on a copy of a running shop. A move of a backup counts as a restore. A
// held file is at home on no machine, so only adoption lets it work. A machine is known by its system's id or COMANDA_MACHINE. A
// watermark reveals an older copy that was written over the file. A copy of a stopped file has another inode or birth time. It
// may have been moved or restored, so it sends nothing until a person says which.
package outbox
