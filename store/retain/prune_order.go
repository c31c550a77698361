package retain

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

// Cut lists the rows that one order loses. Its events, decision, ledger rows, simulated effects and book always stay:
// they answer a repeated event, and keep a key from going out again.
type Cut struct {
	prune.PruneReport
	letters, AttemptsOf, WholeTickets []int64 // ids of tickets
	events                            []string
}

const (
	// A disputed ticket has failed, changed its key or was judged by a person. Its verdict and any later news rest on
	// its attempts.
	isDisputed = `EXISTS (SELECT 1 FROM retired_keys WHERE ticket_id = $1)
	OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND outcome IN ('failed', 'unclear', '` + shop.FailedLater + `'))
	OR EXISTS (SELECT 1 FROM operator_log WHERE subject = 'ticket ' || $1 AND ` + outbox.IsJudgement + `)`
	// The last success at an address is the ControlTicket of its look-ups, until a later one is beyond their grace. That one
	// does not serve for a send in doubt between the two. By attempts_done and attempts_unknown.
	isControl = `EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND +a.outcome IN ('done', 'found') AND a.closed_seq = 0
	AND NOT EXISTS (SELECT 1 FROM attempts AS b WHERE b.target = a.target AND b.id > a.id AND (b.outcome = 'done' OR b.outcome = 'found')
		AND b.closed_seq = 0 AND b.address = a.address AND (b.seq < $2 OR b.begun_at < $3 - 86400000)
		AND b.id < coalesce((SELECT min(id + 0) FROM ` + outbox.FromSendsInDoubt + `
			AND id + 0 > a.id AND (target || '' = a.target OR ` + outbox.IsPresumed + `)), 9223372036854775807)))`
	// A refund of the last week may count against a limit.
	isCounted = `EXISTS (SELECT 1 FROM limited_refunds WHERE ticket_id = $1 AND counted_at > $3 - 7 * 86400000)`

	sqlTicketNeeds = `SELECT ` + outbox.HasRequestData + `, ` + isDisputed + ` OR ` + isControl + `, ` + isCounted + `,
	(SELECT count(*) FROM attempts WHERE ticket_id = $1) FROM outbox WHERE id = $1`
)

func (tx *Tx) planCut(s views.Story, bodies prune.Horizon, ticketsToo bool) (c Cut, err error) {
	for _, e := range s.Events {
		if len(e.Body) > 0 {
			c.events = append(c.events, e.EventID)
		}
	}
	type needs struct {
		letter, needed, counted bool
		attempts                int
	}
	all, err := db.Map(tx.sql, s.Tickets, func(t outbox.Ticket) (n needs, err error) {
		_, err = tx.sql.Find(sqlTicketNeeds, []any{t.ID, prune.YoungSeq(bodies), tx.Now()}, &n.letter, &n.needed, &n.counted, &n.attempts)
		return n, err
	})
	if err != nil {
		return c, err
	}
	for i, t := range s.Tickets {
		letter, needed, counted, attempts := all[i].letter, all[i].needed, all[i].counted, all[i].attempts
		if letter || slices.ContainsFunc(s.Retired, func(k outbox.RetiredKey) bool { return k.TicketID == t.ID && s.Pruned == nil }) {
			c.letters = append(c.letters, t.ID)
		}
		if !needed && attempts > 0 {
			c.AttemptsOf, c.Attempts = append(c.AttemptsOf, t.ID), c.Attempts+attempts
		}
		if outbox.IsOwnEffect(t.EffectType) { // its row goes by its own age: see package prune
			continue
		}
		if !needed && !counted && ticketsToo && t.Status == outbox.StatusDone { // any other has no ledger row to guard its key
			c.WholeTickets = append(c.WholeTickets, t.ID)
		}
	}
	c.Bodies, c.Tickets = len(c.events)+len(c.letters), len(c.WholeTickets)
	c.Orders = min(1, c.Bodies+c.Attempts+c.Tickets)
	return c, nil
}

const noBytes = `/*SQLite*/ X'' /*PostgreSQL ''*/`

// Setting a rowid to itself has SQLite delete and insert the row. Only then does it merge pages that have become empty.
const (
	sqlSealOrder = `INSERT INTO pruned_orders (order_id, receipt_sha256, pruned_at, seq, refs) VALUES ($1, $2, $3, $4,
	(SELECT CASE WHEN json_valid(` + shop.BodyText + `) THEN ` + shop.BodyText + ` -> '$.refs' END FROM events
		WHERE event_id = (SELECT event_id FROM orders WHERE order_id = $1) AND NOT EXISTS (SELECT 1 FROM sales WHERE order_id = $1))) ON CONFLICT DO NOTHING`
	sqlPruneEvents = `UPDATE events SET rowid = rowid, body = ` + noBytes + ` WHERE event_id = $1`
)

// The statements for one ticket.
var (
	sqlPruneAttempts = []string{
		`INSERT INTO pruned_tickets (order_id, effect_key, ticket_id, wire_key, receipt, refund)
		SELECT aggregate_id, idempotency_key, id, wire_key, ` + outbox.LastReceipt + `, CASE WHEN ` + outbox.IsRefundType + ` THEN payload END
		FROM outbox WHERE id = $1 AND wire_key IS NOT NULL ON CONFLICT DO NOTHING`,
		`DELETE FROM attempts WHERE ticket_id = $1`,
	}
	// The letter is never sent again: a refund that fails later gets a new key. outbox_wire_is_frozen lets a body go
	// together with its head, once no send is in doubt.
	sqlPruneLetter = []string{
		`UPDATE attempts SET closed_seq = (SELECT ended_seq + 1 FROM outbox WHERE id = $1) WHERE ticket_id = $1 AND ` + outbox.IsUnknown,
		`UPDATE outbox SET ` + prune.NoLetter + ` WHERE id = $1 AND ` + outbox.HasRequestData,
		`UPDATE retired_keys SET wire_body = NULL WHERE ticket_id = $1`,
	}
)

// ApplyCut seals an order with its receipt, and deletes the rows of the cut.
func ApplyCut(tx *Tx, orderID string, receipt []byte, c Cut) error {
	if _, err := shop.OpenBook(tx.shop, orderID); err != nil && !shop.NoBook(err) { // stores the rows that so far follow from its tickets
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.Together( // of one round each, so they run in this order
		func() error { return tx.sql.Do(sqlSealOrder, orderID, receipt, tx.Now(), seq) },
		forEach(tx, c.AttemptsOf, sqlPruneAttempts...), forEach(tx, c.WholeTickets, shop.SQLPruneTicket...), forEach(tx, c.letters, sqlPruneLetter...),
		forEach(tx, c.events, sqlPruneEvents))
}

// forEach returns a function that runs statements for each id, in one round trip.
func forEach[T any](tx *Tx, ids []T, texts ...string) func() error {
	return func() error {
		return tx.sql.ForAll(len(ids), func(i int) error { return tx.sql.ExecAll(texts, ids[i]) })
	}
}
