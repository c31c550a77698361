package outbox_test

import (
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// A joined claim marks its tickets last, so the fence of its attempts can't go by their rows alone. It must stand in
// for no other claim, and must mark its tickets even if it begins none.
func TestJoinedClaimHoldsItsOwnTicketsOnly(t *testing.T) {
	db, _ := openAt(t)
	outboxtest.MarkRefund(t, db)
	_, othersSend := outboxtest.Sending(t, db)
	own := outboxtest.Put(t, db, outbox.TicketIssueRefund, 1)[0]
	want := outbox.ClaimRequest{Limit: 2, Token: "joined", Holder: "test", Lease: time.Minute,
		Scope: outboxtest.ScopeOf(t, db, outbox.LedgerRefund), TargetOf: outboxtest.TargetOf}
	wrongTicket, wrongToken := othersSend, othersSend
	wrongTicket.Token = want.Token
	wrongToken.Ticket = own

	c, err := db.ClaimWith(t.Context(), want, nil, func(tx *outbox.Tx, _ outbox.Claim) error {
		_, err := tx.BeginAttempts([]outbox.Begin{wrongTicket, wrongToken})
		return err
	})
	outboxtest.NoError(t, err)
	outboxtest.WantIDs(t, "the joined claim", c.Tickets, own)
	outboxtest.WantNumber(t, db, 0, `SELECT count(*) FROM attempts`)
	outboxtest.WantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE status = 'processing' AND claim_token = 'joined'`)
}
