package store

import (
	"math/big"
	"testing"
	"time"
)

func TestRefundLimits(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	limits := []Limit{{Text: "money", Most: big.NewRat(3, 10), Currency: "MXN", Within: time.Hour}, {Text: "count", Most: big.NewRat(3, 1), Within: time.Hour}}
	ids, other := put(t, db, TicketIssueRefund, 6), raw(t, db.Path())
	weigh := func(what string, i int, amount, currency, want string) {
		t.Helper()
		ticket := Ticket{ID: ids[i], EffectType: TicketIssueRefund, Payload: RefundPayload(amount, currency)}
		mustExec(t, other, `UPDATE outbox SET payload = $2 WHERE id = $1`, ticket.ID, ticket.Payload)
		var got string
		update(t, db, func(tx *Tx) (err error) { got, err = tx.OverLimit(ticket, limits); return err })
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
	update(t, db, func(tx *Tx) error { _, err := tx.Act(ids[1], TicketAct{Do: ActRetry}); return err })
	weigh("let out by a person", 1, "0.21", "MXN", "")
	m.Wall = m.Wall.Add(-48 * time.Hour)
	weigh("the clock is set back", 5, "0.30", "MXN", "count")
	m.Pass(49 * time.Hour)
	weigh("an hour later", 5, "0.30", "MXN", "")
}
