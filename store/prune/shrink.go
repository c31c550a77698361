package prune

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store/db"
)

var errLitestreamReads = errors.New("the rows are deleted, and their bytes stay in the -wal and in the replica: " +
	"stop Litestream, run this again, and begin a new replica")

// Shrink gives free pages back to the filesystem, and empties the -wal.
func (d *DB) Shrink(ctx context.Context, p *Courtesy) error {
	if d.OnServer() { // autovacuum frees the room
		return nil
	}
	if err := d.InBatches(ctx, p, DropFreePages); err != nil {
		return fmt.Errorf("the rows are deleted, and their pages not yet given back: %w", err)
	}
	const litestreamTries = 5                       // its read never ends
	const tries, pause = 200, 50 * time.Millisecond // longer than a read may last
	done, err := d.Checkpoint(ctx)
	for try := 1; errors.Is(err, db.ErrBusy) && try < tries && (!done.Litestream || try < litestreamTries); try++ {
		time.Sleep(pause)
		done, err = d.Checkpoint(ctx)
	}
	if done.Litestream && errors.Is(err, db.ErrBusy) {
		return errLitestreamReads
	}
	if err != nil {
		return fmt.Errorf("the rows are deleted, and their bytes stay until the -wal is emptied: end other programs' reads and run this again: %w", err)
	}
	return nil
}

// DropFreePages is a step for InBatches that gives a few free pages back.
func DropFreePages(tx *Tx, _ int) (more bool, err error) {
	var free int64
	if _, err := tx.sql.Find(`PRAGMA freelist_count`, nil, &free); err != nil {
		return false, err
	}
	if free == 0 {
		return false, nil
	}
	if _, err := tx.sql.Seq(); err != nil { // the sequence links a -wal to its file
		return false, err
	}
	return true, tx.sql.Each(`PRAGMA incremental_vacuum(4)`, nil, func(func(...any) error) error { return nil })
}
