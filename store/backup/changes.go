package backup

import (
	"context"
	"database/sql"

	"comanda/store/db"
	"comanda/store/outbox"
)

// ApplicationDigest changes whenever a table changes that an application keeps in the file. It is "" without such a table,
// and on PostgreSQL. It reads those tables whole, unless no other connection has committed since the last call.
func (d *DB) ApplicationDigest(ctx context.Context) (string, error) {
	if d.OnServer() {
		return "", nil
	}
	return outbox.ApplicationDigest(ctx, d.outboxDB)
}

// ApplicationDigest is that of DB for the snapshot.
func (s *Snapshot) ApplicationDigest() (digest string, err error) {
	err = s.file.Query(func(ctx context.Context, c *sql.Conn) (err error) {
		digest, err = db.DigestApplicationTables(ctx, c)
		return err
	})
	return digest, err
}

const sqlNightsSince = `SELECT count(*) FROM nights WHERE seq > $1`

// NightsSince counts the sequence numbers after seq that the nightly care has taken only to note the time.
func (tx *Tx) NightsSince(seq int64) (n int64, err error) {
	_, err = tx.sql.Find(sqlNightsSince, []any{seq}, &n)
	return n, err
}
