package store

import (
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/restore"
)

func TestNoSendBeginsAfterAKnownLoss(t *testing.T) {
	db, url := openOnServer(t)
	const address = "http://127.0.0.1/refunds"
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: address}}, "test")
		return err
	})
	ids := put(t, db, outbox.TicketIssueRefund, 2)
	c := claim(t, db, outbox.ClaimRequest{Scope: outbox.RealTarget(outbox.LedgerRefund, address), TargetOf: map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund}})
	for _, id := range ids { // the loss comes between the two
		update(t, db, func(tx *outbox.Tx) error {
			_, err := tx.BeginAttempt(outbox.Begin{Ticket: id, Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: outbox.Address(outbox.LedgerRefund, address), Request: outbox.Request{Key: "k", Body: []byte("{}")}})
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
		database := open(t, url, db.Options{})
		standby := pgtest.Standby(t, primary, mode)
		put(t, database, outbox.TicketIssueRefund, 1)
		asClient(t, url, `INSERT INTO targets (name, mode, url) VALUES ('refund', 'real', 'https://pay.example')`)
		noError(t, database.Close())
		noError(t, primary.Await(t.Context(), `SELECT flush_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication`))
		if mode == pglab.Async {
			standby.Link.Hold()
			asClient(t, url, `UPDATE outbox SET status = 'done', processed_at = 1`)
		}
		primary.Kill()
		noError(t, standby.Promote(t.Context()))
		for turn := range 2 {
			heir := open(t, strings.Replace(url, primary.Addr(), standby.Addr(), 1), db.Options{MustExist: true, BusyTimeout: 2 * time.Second})
			wantError(t, heir.Update(t.Context(), func(*outbox.Tx) error { return errors.New("rolled back") }), "rolled back")
			if turn == 0 {
				wantError(t, heir.Update(t.Context(), func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("ana"); return err }), "have the senders repeat")
			}
			var doubted int64
			update(t, heir, func(tx *outbox.Tx) error {
				_, err := findIn(tx, `SELECT count(*) FROM attempts WHERE `+outbox.IsPresumed, nil, &doubted)
				return err
			})
			wantNumber(t, heir, epochs, `SELECT count(*) FROM epochs`)
			if doubted != epochs {
				t.Errorf("the first write finds %d presumed sends, want %d", doubted, epochs)
			}
		}
	}
}
