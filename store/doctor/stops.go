package doctor

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// The worst of the known ones: one that lost something is not hidden by one that did not.
const sqlWorstStop = `SELECT checked_at IS NULL, report, damage, missing + lost, contradicts FROM unclean_stops
	ORDER BY damage <> '' DESC, missing + lost > 0 DESC, contradicts > 0 DESC, id DESC LIMIT 1`

// checkStops reports the worst known unclean stop, and dead processes that no start has examined yet.
func checkStops(ctx context.Context, database *DB) []Check {
	return []Check{
		database.ask(ctx, "unclean_stops", "unclean stops", sqlWorstStop, func(a db.Answer, c *Check) {
			if len(a.Rows) == 0 {
				c.Answer = "none is known"
				return
			}
			open, report, damage, lost, contradicts := a.Rows[0][0] != int64(0), fmt.Sprint(a.Rows[0][1]), fmt.Sprint(a.Rows[0][2]), a.Rows[0][3] != int64(0), a.Rows[0][4] != int64(0)
			c.Answer = report
			switch {
			case damage != "":
				c.Level, c.Detail = LevelWrong, "the file was found damaged: "+damage+": "+db.WayOut
			case open:
				c.Level, c.Answer, c.Detail = LevelWarning, "not looked into yet", "a server that runs does, or the next start"
			case lost:
				c.Level, c.Detail = LevelWarning, "acknowledged commits were missing from the file: the disk lost synced data, or the file or its rows were replaced; ask the senders for what they sent at that time and is not here"
			case contradicts:
				c.Level, c.Detail = LevelWarning, "the invariants say which rows, if they still do"
			}
		}),
		database.ask(ctx, "silent_ends", "processes that ended without a word", outbox.SQLProcesses, func(a db.Answer, c *Check) {
			rows := map[string]string{} // holder → process
			for _, row := range a.Rows {
				rows[fmt.Sprint(row[0])] = fmt.Sprint(row[1])
			}
			database.checkTheDead(ctx, rows, c)
		}),
	}
}

// checkTheDead reports processes that ended uncleanly: those among rows (holder → process), and those known only by the
// witness line of their lock file.
func (d *DB) checkTheDead(ctx context.Context, rows map[string]string, c *Check) {
	heard := outbox.UnreadWitnessLines(d.outboxDB)
	var gone []string
	for _, t := range heard {
		if rows[t.Holder] == "" {
			gone = append(gone, "relay "+t.Holder+", which the file does not know")
		}
	}
	for holder, pid := range rows {
		if !outbox.HolderLives(d.outboxDB, holder) {
			gone = append(gone, "process "+pid)
		}
	}
	slices.Sort(gone)
	c.Answer = strconv.Itoa(len(gone))
	if len(gone) == 0 {
		return
	}
	c.Level, c.Detail = LevelWarning, "killed, or without power ("+strings.Join(gone, ", ")+"); the next start looks into it"
	if n := outbox.MissingCommits(ctx, d.outboxDB, heard); n > 0 {
		c.Detail += fmt.Sprintf("; at least %d places answered for are not in the file: the disk forgot them, or another copy was put in its place", n)
	}
}
