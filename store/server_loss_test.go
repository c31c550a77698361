package store

import (
	"testing"

	"comanda/store/internal/filetest"
)

func TestNoSendBeginsAfterAKnownLoss(t *testing.T) {
	db, url := openOnServer(t)
	const address = "http://127.0.0.1/refunds"
	update(t, db, func(tx *Tx) error {
		_, err := tx.MakeReal([]TargetAddress{{Name: LedgerRefund, URL: address}}, "test")
		return err
	})
	ids := put(t, db, TicketIssueRefund, 2)
	c := claim(t, db, ClaimRequest{Scope: RealTarget(LedgerRefund, Address(address)), TargetOf: map[string]string{TicketIssueRefund: LedgerRefund}})
	for _, id := range ids { // the loss comes between the two
		update(t, db, func(tx *Tx) error {
			_, err := tx.BeginAttempt(Begin{Ticket: id, Token: c.Token, Kind: "send", Target: LedgerRefund, Address: Address(address), Letter: Letter{Key: "k", Body: []byte("{}")}})
			return err
		})
		wantNumber(t, db, 1, `SELECT count(*) FROM attempts`)
		filetest.Exec(t, raw(t, url), `INSERT INTO lost_commits (token, commits, orders, deliveries) VALUES ($1, 1, 1, 0)`, id)
	}
}
