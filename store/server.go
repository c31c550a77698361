package store

import (
	"context"
	"database/sql"
	"fmt"

	"comanda/store/internal/engine"
	"comanda/store/internal/engine/postgres"
)

// IsURL reports whether the value of --db names a PostgreSQL database rather than a file.
func IsURL(db string) bool { return postgres.IsURL(db) }

// Redact returns the value of --db as logs and pages may show it: a URL loses its password.
func Redact(db string) string {
	if IsURL(db) {
		return postgres.Redact(db)
	}
	return db
}

// CheckURL finds the fault of a PostgreSQL address without connecting. The path of a file has none.
func CheckURL(db string) error {
	if !IsURL(db) {
		return nil
	}
	return engine.ReadServerAsItIs(db, forPostgres, func(*sql.DB) error { return nil })
}

// Client opens a PostgreSQL database as another program would, for proofs and tests. Arguments and values have SQLite's types.
func Client(url string) (*sql.DB, error) { return postgres.Client(url, forPostgres) }

// server is nil for a file.
func (db *DB) server() *postgres.Server { return engine.ServerOf(db.file) }

// TrimCommits is the nightly care of a server.
func (db *DB) TrimCommits(ctx context.Context) error { return db.server().TrimCommits(ctx) }

// holderOnServer is NewHolder with a heartbeat in place of the lock file.
func (db *DB) holderOnServer(ctx context.Context) (*Holder, error) {
	h := &Holder{ID: NewToken(), server: db.server()}
	h.server.OnDeath(db.signal) // the dead holder's tickets can be claimed
	if err := db.forgetRelays(ctx); err != nil {
		return nil, err
	}
	return h, h.server.Arrive(ctx, h.ID)
}

// afterFailover puts the unfinished tickets in doubt before any of them can be claimed or sent (TestFailoverBeginsAnEpoch).
func (tx *Tx) afterFailover() error {
	tx.sql.OnCommit(func() {
		tx.db.opt.Log.Warn("an asynchronous standby has taken over, and may lack the last orders and refunds. Tickets are looked up or left to a person " +
			"until the senders have repeated their orders and you run `comanda restore --caught-up`")
	})
	_, err := tx.beginEpoch(byFailover, 0, "failover")
	return err
}

// timeline is that of a write, and "" on a file.
func (tx *Tx) timeline() postgres.Timeline {
	if !tx.db.OnServer() {
		return ""
	}
	return tx.db.server().Writer.Timeline
}

// Outlived reports, in a write, whether a claim was made before a failover that may have lost commits. The ids of its
// tickets and attempts may then belong to others.
func (tx *Tx) Outlived(c Claim) bool {
	return tx.timeline().PromotedSince(c.timeline) && (c.timeline.Alone() || tx.db.failedOver())
}

// failedOver reports whether a server has lost acknowledged commits, and no operator has accepted that.
func (db *DB) failedOver() bool { return db.OnServer() && db.server().Trouble().LostCommits > 0 }

// acceptFailover undoes failedOver.
func (tx *Tx) acceptFailover(who string) error {
	if !tx.db.failedOver() {
		return nil
	}
	t := tx.db.server().Trouble()
	if err := tx.db.server().Writer.AcceptLoss(context.Background()); err != nil {
		return err
	}
	return tx.Log(who, "loss accepted", "", fmt.Sprintf("%d acknowledged orders were lost in a failover, and %d deliveries", t.LostOrders, t.LostDeliveries))
}
