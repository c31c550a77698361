package doctor

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The newest time that any row carries. Rows are not ordered by time, so every table is scanned.
const sqlNewest = `SELECT max(t) FROM (SELECT max(received_at) AS t FROM events UNION ALL SELECT max(decided_at) FROM orders ` +
	`UNION ALL SELECT max(created_at) FROM outbox UNION ALL SELECT max(processed_at) FROM outbox ` +
	`UNION ALL SELECT max(created_at) FROM ledger UNION ALL SELECT max(occurred_at) FROM external_effects_log ` +
	`UNION ALL SELECT max(at) FROM operator_log UNION ALL SELECT max(last_pass_at) FROM relays) AS times`

func checkClock(ctx context.Context, database *DB) []Check {
	now, clock := database.Options().Now(), judgeClock(database.ClockSynchronised())
	if database.OnServer() {
		clock = judgeServerClock(time.Until(now))
	}
	return []Check{
		clock,
		database.ask(ctx, "clock_behind", "clock against the newest row", sqlNewest, func(a db.Answer, c *Check) {
			newest, err := strconv.ParseInt(firstValue(a), 10, 64)
			if err != nil {
				c.Answer = "no row yet"
				return
			}
			c.Answer = time.UnixMilli(newest).UTC().Format("2006-01-02T15:04:05.000Z")
			if ahead := time.UnixMilli(newest).Sub(now); ahead > shop.ClockSlack {
				c.Level = LevelWarning
				c.Detail = fmt.Sprintf("the clock stands %s before it: set the clock; no ticket waits for that", ahead.Round(time.Second))
			}
		}),
		database.ask(ctx, "clock_set", "times the clock was set", sqlClockSet, func(a db.Answer, c *Check) {
			if c.Answer = firstValue(a); c.Answer != "0" {
				c.Detail = fmt.Sprintf("last at place %v of the sequence: %v", a.Rows[0][1], a.Rows[0][2])
			}
		}),
	}
}

// The lines that FollowClock has logged.
const sqlClockSet = `SELECT count(*), coalesce(max(seq), 0), coalesce((SELECT detail FROM operator_log WHERE who = '` + outbox.ClockWho + `' ORDER BY id DESC LIMIT 1), '') ` +
	`FROM operator_log WHERE who = '` + outbox.ClockWho + `'`

func judgeClock(synchronised bool, err error) Check {
	c := Check{Code: "clock", Name: "clock", Level: LevelOK, Answer: "synchronised"}
	switch {
	case err != nil:
		c.Level, c.Answer = LevelWarning, "it can't be told whether it is synchronised: "+err.Error()
		c.Detail = "a request that was unanswered when the machine restarted is looked up, or needs attention"
	case !synchronised:
		c.Level, c.Answer, c.Detail = LevelWarning, "not synchronised", "times in the file may be wrong; the order of things is not: it does not come from the clock"
	}
	return c
}
