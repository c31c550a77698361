package doctor

import (
	"context"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/wake"
)

// heldFor is how long a transaction must stand in the way. On a busy database some session always has the lock.
const heldFor = 1500 * time.Millisecond

// checkHolders takes a query with the columns of postgres.SQLHeld. It watches the transactions by itself, since a role
// may not see when those of other roles began.
func (d *DB) checkHolders(ctx context.Context, code, name, text string, level Level, detail string) Check {
	return d.ask(ctx, code, name, text, func(first db.Answer, c *Check) {
		var held db.Answer
		// It looks several times, since a chain is broken whenever a waiter in it gives up and begins again.
		for look, pause := 0, heldFor; look < 3 && len(first.Rows) > 0 && held.Rows == nil && wake.Sleep(ctx, pause) == nil; look, pause = look+1, heldFor/10 {
			now, err := d.QueryWhole(ctx, text)
			for _, holder := range first.Rows {
				if err != nil || slices.ContainsFunc(now.Rows, func(row []any) bool { return slices.Equal(row, holder) }) {
					held.Rows = append(held.Rows, holder[:1])
				}
			}
		}
		noRow(detail)(held, c)
		if c.Level != LevelOK {
			c.Level = level
		}
	})
}
