package doctor

import (
	"context"
	"fmt"
	"time"

	"comanda/store/centre"
)

const sqlNoBoxTotalWrong = `SELECT box, kind, sum(n) FROM (SELECT box, kind, n FROM box_totals WHERE kind NOT IN ('returned', 'waiting', 'failed', 'cancelled')
UNION ALL SELECT box, state, -count(*) FROM box_orders GROUP BY box, state) AS counts GROUP BY box, kind HAVING sum(n) <> 0;`

// checkCentre examines a box's reports and a centre's boxes. Any other comanda gets no line.
func checkCentre(ctx context.Context, db *DB) (all []Check) {
	var boxes []centre.Box
	err := db.View(ctx, func(tx *Tx) error {
		f, err := tx.centre.Forwarding()
		if err != nil {
			return err
		}
		if f.On {
			all = append(all, judgeForwarding(f, tx.Now()))
		}
		boxes, err = tx.centre.Boxes()
		return err
	})
	if err != nil {
		return []Check{{Code: "centre", Name: "centre", Level: LevelWrong, Answer: "can't be read: " + err.Error()}}
	}
	for _, b := range boxes {
		c := Check{Code: "box", Of: b.Name, Name: "box " + b.Name, SQL: centre.SQLBoxes, Level: LevelOK, Answer: "never heard"}
		if b.HeardAt != nil {
			c.Answer = "last heard at " + time.UnixMilli(*b.HeardAt).UTC().Format(time.RFC3339)
		}
		if b.Silent {
			c.Level, c.Detail = LevelWarning, "its newer orders are missing here: run `comanda targets list` at the box, or `comanda centre revoke "+b.Name+"` if it has closed"
		}
		all = append(all, c)
	}
	if len(boxes) > 0 {
		all = append(all, db.ask(ctx, "box_totals", "the boxes' totals count their orders", sqlNoBoxTotalWrong,
			noRow("another client changed a table: delete these boxes' rows of box_orders and box_totals, and run `comanda centre resend` at each")))
	}
	return all
}

func judgeForwarding(f centre.Forwarding, now int64) Check {
	c := Check{Code: "forwarding", Name: "reports to the centre", SQL: centre.SQLForwarding, Level: LevelOK, Answer: fmt.Sprintf("%d made, %d orders await the next", centre.ReportsMade(f), f.Unsent)}
	if f.UnderWay {
		c.Answer += "; the last has no answer yet"
	}
	if now-f.MadeAt > centre.SilentMS {
		c.Level, c.Detail = LevelWarning, "none has arrived for an hour, and nothing is lost: start comanda, or see `comanda targets list`"
	}
	return c
}
