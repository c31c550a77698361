package db

import (
	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// Memo keeps the latest result of a read until its transaction changes any row. SQLite counts those changes, triggers included,
// so no writer needs to know of it. On a server it keeps nothing, since a draft must record every read.
// The zero value is ready, and serves one transaction.
type Memo[Key comparable, Result any] struct {
	isSet   bool
	changes int64
	key     Key
	result  Result
}

// Get returns the result of read, which must depend on key and the database alone.
func (m *Memo[Key, Result]) Get(tx *Tx, key Key, read func() (Result, error)) (Result, error) {
	if tx.conn.handle == 0 || tx.err != nil {
		return read()
	}
	changes := tx.conn.totalChanges()
	if m.isSet && m.key == key && m.changes == changes {
		return m.result, nil
	}
	result, err := read()
	*m = Memo[Key, Result]{isSet: err == nil, changes: changes, key: key, result: result}
	return result, err
}

func (c *conn) totalChanges() int64 {
	if c.direct != nil {
		return c.direct.totalChanges()
	}
	tls := libc.NewTLS()
	defer tls.Close()
	return sqlitelib.Xsqlite3_total_changes64(tls, c.handle)
}
