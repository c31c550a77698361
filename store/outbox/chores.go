package outbox

import (
	"context"
	"errors"
	"fmt"

	"comanda/store/db"
)

// Chore is one piece of a database's maintenance. Do returns its outcome in a few words.
type Chore struct {
	Name string
	Do   func(ctx context.Context) (outcome string, err error)
}

// Chores empty a file's -wal and update the planner's statistics. A server does both by itself, and only has its table
// of commits trimmed.
func (d *DB) Chores() []Chore {
	if d.OnServer() {
		return []Chore{{"trim commits", func(ctx context.Context) (string, error) { return "done", d.TrimCommits(ctx) }}}
	}
	return []Chore{
		{"checkpoint", func(ctx context.Context) (string, error) {
			done, err := d.Checkpoint(ctx)
			if done.Litestream && errors.Is(err, db.ErrBusy) {
				return "left to Litestream", nil
			}
			return fmt.Sprintf("wal %d KiB, now %d KiB", done.Before>>10, done.After>>10), err
		}},
		{"optimize", func(ctx context.Context) (string, error) {
			if d.Tight() {
				return "left out: the disk is nearly full", nil
			}
			return "done", d.Optimize(ctx)
		}},
	}
}
