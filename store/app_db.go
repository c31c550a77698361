package store

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"

	"comanda/store/internal/appdb"
	"comanda/store/internal/appdb/apptable"
	"comanda/store/internal/engine"
)

// The types of package appdb. They are documented there.
type (
	AppDB        = appdb.Reader
	AppDBOptions = appdb.Options
	AppDBStatus  = appdb.Status
)

// NewAppDB returns a process's reader of the table comanda_outbox in an application's own file.
func NewAppDB(ctx context.Context, db *DB, opt AppDBOptions) (*AppDB, error) {
	return appdb.New(ctx, db.outboxDB, opt)
}

// RefuseAppDBURL returns ErrRefused if the value of --app-db is a URL, also one that was made an absolute path.
func RefuseAppDBURL(path string) error { return appdb.RefuseURL(path) }

// AttachAppDB is part of a start's transaction. It has the database remember the reader's source, if that has one.
func AttachAppDB(r *AppDB, tx *Tx) error { return appdb.Attach(r, tx.outboxTx) }

// DetachAppDB makes the database forget the application's file, and returns its path, or "" if it had none.
func DetachAppDB(tx *Tx, who string) (string, error) { return appdb.Detach(tx.outboxTx, who) }

// AppDBAllowsStep reports whether a step may begin without another AppDB.Sync.
func AppDBAllowsStep(r *AppDB, tx *Tx, ticket int64) (bool, error) {
	return appdb.AllowsStep(r, tx.outboxTx, ticket)
}

// StatusOfAppDB opens the application's file, so it must not be called in the application's process.
func StatusOfAppDB(ctx context.Context, db *DB) (AppDBStatus, error) {
	return appdb.StatusOf(ctx, db.outboxDB)
}

// RefuseUnreadAppDB returns ErrRefused while the application's table has unread rows. It opens that file too.
func RefuseUnreadAppDB(ctx context.Context, db *DB) error {
	return appdb.RefuseUnread(ctx, db.outboxDB)
}

// AppDBHasUnreadRows waits briefly for a running reader, and reports whether the application's table may still have unread rows. That
// includes a table that can't be read. It opens that file too.
func AppDBHasUnreadRows(ctx context.Context, db *DB) (bool, error) {
	hasUnread, err := appdb.HasUnread(ctx, db.outboxDB)
	if err != nil {
		return false, fmt.Errorf("look for the application's unread rows: %w", err)
	}
	return hasUnread, nil
}

// ChooseAppDBRows ends the wait of a table that had rows at the first look, and counts the rows that it skips.
func ChooseAppDBRows(ctx context.Context, db *DB, sendsAll bool, who string) (skipped int, err error) {
	return appdb.Choose(ctx, db.outboxDB, sendsAll, who)
}

// IsSQLite asks an application's pool which database it has.
func IsSQLite(ctx context.Context, pool *sql.DB) (bool, error) {
	path, err := apptable.PathOf(ctx, pool)
	return path != "", err
}

// OpenGuarded opens a pool on comanda's file for an application's own tables. It refuses to drop or alter any of comanda's, and logs why.
func OpenGuarded(dsn string, log *slog.Logger) (*sql.DB, error) { return engine.OpenGuarded(dsn, log) }
