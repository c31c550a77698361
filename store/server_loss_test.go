package store

import (
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/store/internal/filetest"
	"comanda/store/internal/outbox"
	"comanda/store/pglab"
	"comanda/store/pgtest"
)

func TestNoSendBeginsAfterAKnownLoss(t *testing.T) {
	db, url := openOnServer(t)
	const address = "http://127.0.0.1/refunds"
	update(t, db, func(tx *Tx) error {
		_, err := tx.MakeReal([]TargetAddress{{Name: LedgerRefund, URL: address}}, "test")
		return err
	})
	ids := put(t, db, TicketIssueRefund, 2)
	c := claim(t, db, ClaimRequest{Scope: RealTarget(LedgerRefund, address), TargetOf: map[string]string{TicketIssueRefund: LedgerRefund}})
	for _, id := range ids { // the loss comes between the two
		update(t, db, func(tx *Tx) error {
			_, err := tx.BeginAttempt(Begin{Ticket: id, Token: c.Token, Kind: "send", Target: LedgerRefund, Address: Address(LedgerRefund, address), Letter: Letter{Key: "k", Body: []byte("{}")}})
			return err
		})
		wantNumber(t, db, 1, `SELECT count(*) FROM attempts`)
		filetest.Exec(t, raw(t, url), `INSERT INTO lost_commits (token, commits, orders, deliveries) VALUES ($1, 1, 1, 0)`, id)
	}
}

// The process that finished a refund is gone, and the standby still has it pending.
func TestFailoverBeginsAnEpoch(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	const epochs = 1 // no process has seen the old primary, so a synchronous standby could be a recovered copy
	for _, mode := range []pglab.Replication{pglab.Async, pglab.Sync} {
		primary := pgtest.Server(t)
		url := ownedDatabase(t, primary)
		db := open(t, url, Options{})
		standby := pgtest.Standby(t, primary, mode)
		put(t, db, TicketIssueRefund, 1)
		asClient(t, url, `INSERT INTO targets (name, mode, url) VALUES ('refund', 'real', 'https://pay.example')`)
		noError(t, db.Close())
		noError(t, primary.Await(t.Context(), `SELECT flush_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication`))
		if mode == pglab.Async {
			standby.Link.Hold()
			asClient(t, url, `UPDATE outbox SET status = 'done', processed_at = 1`)
		}
		primary.Kill()
		noError(t, standby.Promote(t.Context()))
		for turn := range 2 {
			heir := open(t, strings.Replace(url, primary.Addr(), standby.Addr(), 1), Options{MustExist: true, BusyTimeout: 2 * time.Second})
			wantError(t, heir.Update(t.Context(), func(*Tx) error { return errors.New("rolled back") }), "rolled back")
			if turn == 0 {
				wantError(t, heir.Update(t.Context(), func(tx *Tx) error { _, err := tx.CatchUp("ana"); return err }), "have the senders repeat")
			}
			var doubted int64
			update(t, heir, func(tx *Tx) error {
				_, err := tx.find(`SELECT count(*) FROM attempts WHERE `+outbox.IsPresumed, nil, &doubted)
				return err
			})
			wantNumber(t, heir, epochs, `SELECT count(*) FROM epochs`)
			if doubted != epochs {
				t.Errorf("the first write finds %d presumed sends, want %d", doubted, epochs)
			}
		}
	}
}
