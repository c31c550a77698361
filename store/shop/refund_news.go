package shop

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// News is a gateway's own word on a refund. It belongs to a ticket by our key or by the gateway's id of the
// refund, never by the payment alone: a person may have refunded the same payment by hand.
type News struct {
	Key     string          // as it went over the wire; ""
	Receipt string          // the gateway's id of the refund; ""
	Payment string          // "", or without our key it must be the ticket's: two gateways may give one id
	Outcome outbox.Evidence // Happened, Accepted or Failed
	Says    string
	Asked   bool // it came in a list or a lookup, and not by webhook
}

// why is the news in a ticket's story.
func (n News) why() outbox.Reason {
	if n.Asked {
		return outbox.NewReason("the gateway was asked and says "+n.Says, outbox.CauseNoted, "kind", "asked", "answer", n.Says)
	}
	return outbox.NewReason("the gateway's webhook says "+n.Says, outbox.CauseNoted, "kind", "by_webhook", "answer", n.Says)
}

const (
	sqlKeepNews = `INSERT INTO refund_news (wire_key, receipt, outcome, payment_id, says, received_at, asked)
	VALUES ($1, $2, $3, $4, $5, $6, CASE WHEN $7 THEN 1 ELSE 0 END) ON CONFLICT DO NOTHING`
	// By outbox_refund_key, outbox_part_refund_key and attempts_receipt.
	sqlNewsTickets = `SELECT id FROM outbox WHERE wire_key = $1 AND effect_type = '` + outbox.TicketIssueRefund + `'
	UNION SELECT id FROM outbox WHERE wire_key = $1 AND effect_type = '` + outbox.TicketPartRefund + `'
	UNION SELECT o.id FROM attempts AS a CROSS JOIN outbox AS o WHERE o.id = a.ticket_id AND receipt = $2 AND receipt <> '' AND ` + outbox.IsRefundType
)

// Hear keeps news and applies it to its refund. ours reports whether there is one; news without one is tried again
// whenever an attempt ends (ApplyNews).
func (tx *Tx) Hear(n News) (ours bool, err error) {
	if n.Key == "" && n.Receipt == "" {
		return false, nil
	}
	fresh, err := tx.sql.Exec(sqlKeepNews, n.Key, n.Receipt, string(n.Outcome), n.Payment, n.Says, tx.Now(), n.Asked)
	if err != nil {
		return false, err
	}
	if err := tx.revive(sqlPrunedByNews, n.Key, n.Receipt); err != nil {
		return false, err
	}
	tickets, err := db.Collect(tx.sql, sqlNewsTickets, []any{n.Key, n.Receipt}, db.ScanID)
	if err != nil {
		return false, err
	}
	for _, id := range tickets {
		o, err := tx.Outgoing(id, outbox.LedgerRefund)
		if err != nil {
			return false, err
		}
		fits, err := tx.fits(n, o)
		if err != nil {
			return false, err
		}
		ours = ours || fits
		if err := tx.ApplyNews(id); err != nil {
			return false, err
		}
	}
	if fresh > 0 && n.Outcome == outbox.Happened {
		err = tx.hearOfRetired(n)
	}
	return ours, err
}

// fits reports whether news that was found by key or receipt is about a ticket. Our key is enough: Stripe's news
// names the intent of a payment that a ticket may know by its charge.
func (tx *Tx) fits(n News, o outbox.Outgoing) (bool, error) {
	payment := o.Refs()["payment"]
	byOurKey := n.Key != "" && n.Key == o.Key
	namesDiffer := n.Payment != "" && payment != "" && n.Payment != payment
	if byOurKey || !namesDiffer {
		return true, nil
	}
	things, err := tx.mainNamesOf([]string{payment, n.Payment})
	return len(things) == 1, err
}

// The news under a ticket's present key and receipt. Webhooks come in any order, and a failure is the last word.
const sqlTicketNews = `SELECT wire_key, receipt, payment_id, outcome, says, asked = 1 FROM refund_news
	WHERE wire_key = (SELECT wire_key FROM outbox WHERE id = $1) OR receipt = nullif(` + outbox.LastReceipt + `, '')
	ORDER BY outcome = 'failed' DESC, outcome = 'done' DESC`

// ApplyNews brings a refund's ticket in line with the news of it. Applying it again changes nothing.
func (tx *Tx) ApplyNews(ticket int64) error {
	batch := tx.preloading()
	hint, err := takeRow(&batch.news, ticket, batch.tickets, tx.readNewsHints)
	if err != nil {
		return err
	}
	tx.touch(hint.orderID)
	if !hint.mayHaveNews {
		return nil
	}
	all, err := db.Collect(tx.sql, sqlTicketNews, []any{ticket}, func(scan func(...any) error, n *News) error {
		return scan(&n.Key, &n.Receipt, &n.Payment, (*string)(&n.Outcome), &n.Says, &n.Asked)
	})
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return nil
	}
	o, err := tx.Outgoing(ticket, outbox.LedgerRefund)
	if err != nil {
		return err
	}
	for _, n := range all {
		fits, err := tx.fits(n, o)
		if err != nil {
			return err
		}
		if fits {
			return tx.applyNews(ticket, n)
		}
	}
	return nil
}

// newsHint spares most refunds the search for their news.
type newsHint struct {
	orderID     string // "" unless the ticket is a refund or a record
	mayHaveNews bool   // under its present key, or under any receipt that it has had
}

// By the primary keys, attempts_ticket_id and refund_news_receipt. For an EXISTS, PostgreSQL might hash the whole table.
const sqlNewsHints = `SELECT id, CASE WHEN ` + isRefundOrRecord + ` THEN aggregate_id ELSE '' END,
	coalesce((SELECT 1 FROM refund_news AS n WHERE n.wire_key = outbox.wire_key LIMIT 1),
		(SELECT 1 FROM attempts AS a WHERE a.ticket_id = outbox.id AND +a.receipt <> ''
		AND (SELECT 1 FROM refund_news AS n WHERE n.receipt = a.receipt LIMIT 1) = 1 LIMIT 1), 0) = 1
	FROM outbox WHERE id IN (SELECT value FROM json_each($1)) ORDER BY id`

func (tx *Tx) readNewsHints(tickets []int64) (map[int64]newsHint, error) {
	all := map[int64]newsHint{}
	err := tx.sql.Each(sqlNewsHints, []any{db.IDList(tickets)}, func(scan func(...any) error) error {
		var id int64
		var hint newsHint
		err := scan(&id, &hint.orderID, &hint.mayHaveNews)
		all[id] = hint
		return err
	})
	return all, err
}

// How the ticket is in the ledger, whether a failure of its key is known, and whether that key may be another shop's.
const sqlNewsStanding = `SELECT effect_type, status, coalesce((SELECT how FROM ledger WHERE effect_key = idempotency_key), ''),
	EXISTS (SELECT 1 FROM attempts WHERE ` + outbox.UnderKey + ` AND final = 1 AND outcome IN ('failed', '` + FailedLater + `')),
	EXISTS (SELECT 1 FROM attempts WHERE ` + outbox.UnderKey + ` AND final = 1 AND outcome = 'unclear') FROM outbox WHERE id = $1`

func (tx *Tx) applyNews(ticket int64, n News) error {
	var kind, status, how string
	var failed, foreign bool
	if _, err := tx.sql.Find(sqlNewsStanding, []any{ticket}, &kind, &status, &how, &failed, &foreign); err != nil {
		return err
	}
	last, err := outbox.LastOnTicket(tx.outboxTx, ticket)
	if err != nil {
		return err
	}
	paidByHand := last.Code == outbox.LogDoneByHand || last.Code == outbox.LogPaidOtherwise
	givenUp := status == outbox.StatusDead || status == outbox.StatusDiscarded
	failureIsNews := how == "remote" || (!failed && !givenUp)
	switch {
	case paidByHand && !failed && !foreign:
		return tx.hearOfSettled(ticket, n)
	case n.Outcome == outbox.Failed && failureIsNews:
		return tx.recordLateFailure(outbox.Failure{Ticket: ticket, Says: n.why()})
	case n.Outcome == outbox.Failed, failed, foreign, how != "":
		return nil
	case n.Outcome == outbox.Accepted:
		return tx.Accepted(ticket)
	}
	if err := tx.CloseUnknown(ticket); err != nil {
		return err
	}
	if _, err := NoteNews(tx, ticket, outbox.Confirmed, n); err != nil {
		return err
	}
	_, err = tx.Remember(ticket, ruled[kind], "remote")
	return err
}

const sqlNoteNews = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, receipt, seq, ended_seq, detail, cause, cause_args)
	VALUES ($1, 'none', $2, $2, $3, $4, $5, $5, $6, $7, $8)`

// NoteNews adds a gateway's news to a ticket's story.
func NoteNews(tx *Tx, ticket int64, outcome string, n News) (seq int64, err error) {
	seq, err = tx.sql.Seq()
	if err != nil {
		return seq, err
	}
	why := n.why()
	_, err = tx.sql.Exec(sqlNoteNews, ticket, tx.Now(), outcome, n.Receipt, seq, why.Detail, string(why.Cause.Code), string(why.Cause.Args))
	return seq, err
}

// Retired keys are few. One whose refund is known to have failed may still have an older success on its way.
const sqlRetiredUnfailed = `SELECT ticket_id FROM retired_keys AS k WHERE wire_key = $1
	AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = k.ticket_id AND seq < k.seq AND outcome IN ('failed', '` + FailedLater + `'))`

// hearOfRetired asks a person if a refund was made under a key of which a look-up or a person had said that it was not.
func (tx *Tx) hearOfRetired(n News) error {
	ticket, found, err := db.First(tx.sql, sqlRetiredUnfailed, []any{n.Key}, db.ScanID)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	told := News{Says: n.Says + " of " + n.Receipt + ", under the retired key " + n.Key, Asked: n.Asked}
	return tx.askIfTwice(ticket, told, whyPerhapsTwice)
}

// hearOfSettled applies a gateway's late news to a refund that was paid by hand. A failure leaves it paid.
func (tx *Tx) hearOfSettled(ticket int64, n News) error {
	if n.Outcome == outbox.Failed || n.Outcome == outbox.Accepted {
		return nil
	}
	return tx.askIfTwice(ticket, n, whyPaidBothWays)
}

// askIfTwice sends a refund to review of which the news says that it may have gone out twice.
func (tx *Tx) askIfTwice(ticket int64, n News, why outbox.Reason) error {
	if err := tx.endedTicketChanged(ticket); err != nil {
		return err
	}
	seq, err := NoteNews(tx, ticket, string(outbox.Doubtful), n)
	if err != nil {
		return err
	}
	return outbox.Reopen(tx.outboxTx, ticket, why, seq)
}
