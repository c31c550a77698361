package db

import (
	"context"
	"database/sql"
)

// seam is the part of this package that differs between a SQLite file and a PostgreSQL server. Groups, readers and Tx lie
// above it. Its errors are translated.
type seam interface {
	tryBegin(*Tx) error   // takes the write lock, or returns ErrBusy
	checkWrite(*Tx) error // runs under that lock, before any member
	commit(*Tx) error     // writes the sequence and ends the transaction, also after an error
	rollback(*conn)
	others() (int64, error) // changes when another process commits

	beginRead(*read) error
	checkRead(*Tx) error
	cutShort(*conn) // ends a read while its caller still has the connection
	query(ctx context.Context, c *conn, text string, args []any, to RowWriter) error
	ownReader(context.Context) (c *sql.Conn, done func() error, err error)

	damageNote() error                   // is ErrDamaged once any process has set one
	setDamageNote(sentence string) error // "" removes it
}
