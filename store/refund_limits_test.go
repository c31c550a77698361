package store

import (
	"maps"
	"math/big"
	"slices"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestRefundLimits(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	limits := []shop.Limit{{Text: "money", Most: big.NewRat(3, 10), Currency: "MXN", Within: time.Hour}, {Text: "count", Most: big.NewRat(3, 1), Within: time.Hour}}
	ids, other := put(t, db, outbox.TicketIssueRefund, 6), raw(t, db.Path())
	weigh := func(what string, i int, amount, currency, want string) {
		t.Helper()
		ticket := outbox.Ticket{ID: ids[i], EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload(amount, currency)}
		mustExec(t, other, `UPDATE outbox SET payload = $2 WHERE id = $1`, ticket.ID, ticket.Payload)
		var got string
		update(t, db, func(tx *outbox.Tx) error {
			exceeded, err := shop.In(tx).ExceededLimits([]outbox.Ticket{ticket}, limits)
			if limit := exceeded[ticket.ID]; limit != nil {
				got = limit.Text
			}
			return err
		})
		if got != want {
			t.Errorf("%s: held by %q, want %q", what, got, want)
		}
	}
	weigh("the first", 0, "0.10", "MXN", "")
	weigh("a cent too much", 1, "0.21", "mxn", "money")
	weigh("the exact rest", 2, "0.20", "MXN", "")
	weigh("the same one again", 2, "0.20", "MXN", "")
	weigh("another currency", 3, "900", "USD", "")
	weigh("a fourth", 4, "1", "USD", "count")
	weigh("held, after a kill", 1, "0.21", "MXN", "count")
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(ids[1], operator.TicketAction{Do: outbox.ActRetry})
		return err
	})
	weigh("let out by a person", 1, "0.21", "MXN", "")
	m.Wall = m.Wall.Add(-48 * time.Hour)
	weigh("the clock is set back", 5, "0.30", "MXN", "count")
	m.Pass(49 * time.Hour)
	weigh("an hour later", 5, "0.30", "MXN", "")
}

func TestRefundLimitsOfABatch(t *testing.T) {
	limits := []shop.Limit{{Text: "money", Most: big.NewRat(700, 1), Currency: "MXN", Within: time.Hour}, {Text: "count", Most: big.NewRat(5, 1), Within: time.Hour}}
	refunds := []struct{ what, amount, currency, setUp, heldBy string }{
		{"counted by an earlier try", "400", "MXN", `INSERT INTO limited_refunds (ticket_id, counted_at) VALUES ($1, 9000000000000)`, ""},
		{"discarded since its claim", "300", "MXN", `UPDATE outbox SET status = 'discarded', processed_at = 1 WHERE id = $1`, ""},
		{"it fits", "200", "MXN", "", ""},
		{"too much beside those", "101", "MXN", "", "money"},
		{"the exact rest, since the held one takes nothing", "100", "MXN", "", ""},
		{"let out by a person", "50", "MXN", `INSERT INTO limited_refunds (ticket_id, released) VALUES ($1, 1)`, ""},
		{"another currency", "900", "USD", "", ""},
		{"a sixth", "1", "USD", "", "count"},
	}
	for name, batchSize := range map[string]int{"one by one": 1, "in two batches": len(refunds) / 2, "in one batch": len(refunds)} {
		t.Run(name, func(t *testing.T) {
			db := open(t, migratedPath(t), db.Options{})
			other := raw(t, db.Path())
			var tickets []outbox.Ticket
			for i, id := range put(t, db, outbox.TicketIssueRefund, len(refunds)) {
				payload := shop.RefundPayload(refunds[i].amount, refunds[i].currency)
				tickets = append(tickets, outbox.Ticket{ID: id, EffectType: outbox.TicketIssueRefund, Payload: payload})
				mustExec(t, other, `UPDATE outbox SET payload = $2 WHERE id = $1`, id, payload)
				if refunds[i].setUp != "" {
					mustExec(t, other, refunds[i].setUp, id)
				}
			}
			exceeded := map[int64]*shop.Limit{}
			for batch := range slices.Chunk(tickets, batchSize) {
				update(t, db, func(tx *outbox.Tx) error {
					some, err := shop.In(tx).ExceededLimits(batch, limits)
					maps.Copy(exceeded, some)
					return err
				})
			}
			for i, r := range refunds {
				var heldBy string
				if limit := exceeded[tickets[i].ID]; limit != nil {
					heldBy = limit.Text
				}
				if heldBy != r.heldBy {
					t.Errorf("%s: held by %q, want %q", r.what, heldBy, r.heldBy)
				}
			}
			wantNumber(t, db, 2, `SELECT count(*) FROM limited_refunds WHERE counted_at IS NULL`)
		})
	}
}
