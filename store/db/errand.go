package db

import (
	"context"
	"database/sql"
	"time"
)

// errand runs fn on the writer's connection between two groups, outside any transaction, with a time limit. fn must end
// when its context does.
func (db *DB) errand(ctx context.Context, within time.Duration, fn func(context.Context, *sql.Conn) error) (err error) {
	if notBegun := db.asWriter(ctx, func() {
		if err = db.CheckPath(); err != nil { // the open -wal may not belong to the files at the path
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), within)
		defer cancel()
		defer db.activity.enter(Idle)
		db.activity.enter(Syncing)
		err = fn(ctx, db.writer.sql)
	}); notBegun != nil {
		return notBegun
	}
	return err
}

// BetweenWrites runs fn while this process is in no write transaction, and holds none of the file's locks that would keep
// another one from writing. fn must not write itself, and BetweenWrites must not be called from inside Update.
func (db *DB) BetweenWrites(fn func()) {
	if db.asWriter(context.Background(), fn) != nil { // closed, so no transaction is open
		fn()
	}
}
