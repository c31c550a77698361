package db

import (
	"context"
	"database/sql"
	"fmt"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/db/postgres"
)

const sqlClosedByMove = `SELECT name FROM sqlite_schema WHERE name = 'move_progress'`

// CheckNotClosed refuses a file that package move has closed. Once is enough: a move can't lock a file that is open.
func CheckNotClosed(ctx context.Context, c *sql.Conn, path string) error {
	found, err := Texts(ctx, c, sqlClosedByMove)
	if err != nil || len(found) == 0 {
		return translate(err)
	}
	var why string
	if err := c.QueryRowContext(ctx, postgres.WhyClosed).Scan(&why); err != nil {
		return fmt.Errorf("read the state of the move: %w", translate(err))
	}
	return translate(postgres.RefuseClosed(path, why))
}

// IsBusy reports whether an error of a connection outside a DB means that another process holds the file.
func IsBusy(err error) bool { return code(err) == sqlitelib.SQLITE_BUSY }
