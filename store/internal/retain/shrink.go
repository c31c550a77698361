package retain

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/views"
)

var errLitestreamReads = errors.New("the rows are deleted, and their bytes stay in the -wal and in the replica: " +
	"stop Litestream, run this again, and begin a new replica")

// wipe removes every trace of deleted rows from the file and its -wal. It reads every page.
func (db *DB) wipe(ctx context.Context) error {
	if db.OnServer() { // SQL can't reach its pages
		return nil
	}
	page := func(tx *Tx, i int) (bool, error) { return tx.sql.WipePage(int64(i) + 1) }
	// Free pages go first, or an order might take one into use behind the wipe. They go again for those freed meanwhile.
	for _, step := range []func(*Tx, int) (bool, error){(*Tx).dropFreePages, page} {
		if err := db.inBatches(ctx, &courtesy{}, step); err != nil {
			return fmt.Errorf("the rows are deleted, and their bytes not yet overwritten: %w", err)
		}
	}
	return db.shrink(ctx, &courtesy{})
}

// BeyondErasing names the parts of the database in which Forget can't overwrite a deleted row. A file has none.
func (db *DB) BeyondErasing() string {
	if db.OnServer() {
		return "PostgreSQL's pages and its WAL (see `comanda help postgres`)"
	}
	return ""
}

// shrink gives free pages back to the filesystem, and empties the -wal.
func (db *DB) shrink(ctx context.Context, p *courtesy) error {
	if db.OnServer() { // autovacuum frees the room
		return nil
	}
	if err := db.inBatches(ctx, p, (*Tx).dropFreePages); err != nil {
		return fmt.Errorf("the rows are deleted, and their pages not yet given back: %w", err)
	}
	const litestreamTries = 5                       // its read never ends
	const tries, pause = 200, 50 * time.Millisecond // longer than a read may last
	done, err := db.Checkpoint(ctx)
	for try := 1; errors.Is(err, engine.ErrBusy) && try < tries && (!done.Litestream || try < litestreamTries); try++ {
		time.Sleep(pause)
		done, err = db.Checkpoint(ctx)
	}
	if done.Litestream && errors.Is(err, engine.ErrBusy) {
		return errLitestreamReads
	}
	if err != nil {
		return fmt.Errorf("the rows are deleted, and their bytes stay until the -wal is emptied: end other programs' reads and run this again: %w", err)
	}
	return nil
}

func (tx *Tx) dropFreePages(int) (more bool, err error) {
	var free int64
	if _, err := tx.sql.Find(`PRAGMA freelist_count`, nil, &free); err != nil || free == 0 {
		return false, err
	}
	if _, err := tx.sql.Seq(); err != nil { // the sequence links a -wal to its file
		return false, err
	}
	return true, tx.sql.Each(`PRAGMA incremental_vacuum(4)`, nil, func(func(...any) error) error { return nil })
}

func (db *DB) bytes(ctx context.Context) (int64, error) {
	return outbox.ReadNumber(ctx, db.outboxDB, views.SQLSize)
}
