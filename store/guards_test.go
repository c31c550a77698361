package store

import "testing"

// A later setting does not make the target remember an earlier send for longer, nor an earlier setting a later one.
func TestShortestKeyLifeCounts(t *testing.T) {
	db := openNew(t)
	markRefund(t, db)
	put(t, db, TicketIssueRefund, 3)
	c := claim(t, db, ClaimRequest{Scope: RealTarget(LedgerRefund, gate), TargetOf: targetOf})
	for i, lives := range [][]int64{{10, 30, 20}, {30, 10, 20}, {20, 30, 10}} {
		update(t, db, func(tx *Tx) error {
			for _, life := range lives {
				_, _ = tx.BeginAttempt(Begin{Ticket: c.Tickets[i].ID, Token: c.Token, Kind: "send", Target: LedgerRefund, Address: gate,
					Letter: Letter{Key: c.Tickets[i].Key, Body: []byte("{}")}, KeyTTL: life})
			}
			past, err := tx.Past(c.Tickets[i], LedgerRefund, gate)
			if past.Unknown != 3 || past.KeyTTL != 10 {
				t.Errorf("key lives %v: %+v, want the shortest", lives, past)
			}
			return err
		})
	}
}
