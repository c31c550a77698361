package outbox_test

import (
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
)

// A settlement goes by the rows, whatever the caller believes of its tickets.
func TestSettleTicketsThatHaveChanged(t *testing.T) {
	path := migratedPath(t)
	db := open(t, path, db.Options{})
	put(t, db, outbox.TicketIssueRefund, 4)
	c := claim(t, db, outbox.ClaimRequest{})
	other := raw(t, path)
	mustExec(t, other, `UPDATE outbox SET effect_type = 'renamed' WHERE id = (SELECT min(id) + 1 FROM outbox)`)
	mustExec(t, other, `UPDATE outbox SET claim_token = 'another' WHERE id = (SELECT min(id) + 2 FROM outbox)`)
	wantEnds(t, "the fourth", settleAll(t, db, c, c.Tickets[3]), outbox.Done)

	var ends map[int64]outbox.Settled
	update(t, db, func(tx *outbox.Tx) (err error) {
		ends, err = tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerRefund)
		return err
	})
	for i, want := range []outbox.Settled{outbox.Done, outbox.Done, outbox.Lost, outbox.Lost} {
		if got := ends[c.Tickets[i].ID]; got != want {
			t.Errorf("ticket %d is %s, want %s", i, got, want)
		}
	}
	wantNumber(t, db, 3, `SELECT count(*) FROM external_effects_log`)
	wantNumber(t, db, 2, `SELECT n FROM ticket_counts WHERE status = 'done' AND effect_type = 'issue_refund'`)
	wantNumber(t, db, 1, `SELECT n FROM ticket_counts WHERE status = 'done' AND effect_type = 'renamed'`)
}
