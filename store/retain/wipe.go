package retain

import (
	"context"
	"fmt"

	"comanda/store/prune"
)

// Wipe removes every trace of deleted rows from the file and its -wal. It reads every page.
func Wipe(ctx context.Context, db *DB) error {
	if db.OnServer() { // SQL can't reach its pages
		return nil
	}
	free := func(tx *Tx, i int) (bool, error) { return prune.DropFreePages(prune.In(tx.outboxTx), i) }
	page := func(tx *Tx, i int) (bool, error) { return tx.sql.WipePage(int64(i) + 1) }
	// Free pages go first, or an order might take one into use behind the wipe. They go again for those freed meanwhile.
	for _, step := range []func(*Tx, int) (bool, error){free, page} {
		if err := db.inBatches(ctx, &prune.Courtesy{}, step); err != nil {
			return fmt.Errorf("the rows are deleted, and their bytes not yet overwritten: %w", err)
		}
	}
	return db.prune.Shrink(ctx, &prune.Courtesy{})
}

// BeyondErasing names the parts of the database in which Forget can't overwrite a deleted row. A file has none.
func (d *DB) BeyondErasing() string {
	if d.OnServer() {
		return "PostgreSQL's pages and its WAL (see `comanda help postgres`)"
	}
	return ""
}
