package e2e

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// sqlNumbered has the rows that get a sequence number of their own when they are added, and keep it.
var sqlNumbered = `SELECT seq FROM ` + strings.Join([]string{"events", "orders", "outbox", "attempts", "credit_entries", "remarks", "operator_log",
	"(SELECT DISTINCT seq FROM ledger) AS batches", "movements WHERE teller IN ('person', 'shop')", "returns WHERE cause IN ('part', 'cancelled')"}, ` UNION ALL SELECT seq FROM `)

// glimpse is what a follower sees in one snapshot: how far the sequence has come, and how many rows there are.
type glimpse struct{ reached, rows int64 }

// follow takes glimpses until its context ends, across outages.
func (f *fleet) follow(ctx context.Context) (all []glimpse) {
	for ; ctx.Err() == nil; time.Sleep(retryPause) {
		c, err := pgx.Connect(ctx, f.url())
		for ; err == nil; time.Sleep(40 * time.Millisecond) {
			var g glimpse
			if err = c.QueryRow(ctx, `SELECT (SELECT value FROM sequence), count(*) FROM (`+sqlNumbered+`) AS numbered`).Scan(&g.reached, &g.rows); err == nil {
				all = append(all, g)
			} else {
				_ = c.Close(ctx) // it is broken
			}
		}
	}
	return all
}

// numbers are those of all rows.
func (f *fleet) numbers() (all []int64) {
	for _, row := range f.rows(`SELECT seq::text FROM (` + sqlNumbered + `) AS numbered`) {
		all = append(all, int64(units(row[0])))
	}
	return all
}

// tooHigh finds a number of 17 digits or more, which JavaScript can't hold.
var tooHigh = regexp.MustCompile(`\b\d{17,}\b`)

// withTooHigh looks through every column of the tables that have sequence numbers, since texts and keys hold them too.
func (f *fleet) withTooHigh() (faults []string) {
	for _, table := range f.rows(`SELECT DISTINCT table_name::text FROM information_schema.columns JOIN pg_tables ON tablename = table_name
		WHERE table_schema = current_schema() AND column_name LIKE '%seq' AND table_name <> 'commits'`) {
		for _, row := range f.rows(`SELECT to_json(one)::text FROM ` + table[0] + ` AS one`) {
			if text := strings.Join(row, " "); tooHigh.MatchString(text) {
				faults = append(faults, "too high a number in "+table[0]+": "+text)
			}
		}
	}
	return faults
}

// misnumbered wants numbers that are unique and exact in JavaScript, and that a follower who asks for those above the last
// misses none: each glimpse has seen exactly the rows up to the number that was reached.
func misnumbered(numbers []int64, glimpses []glimpse) (faults []string) {
	slices.Sort(numbers)
	for i, n := range numbers {
		if n <= 0 || n >= 1<<53 || (i > 0 && n == numbers[i-1]) {
			faults = append(faults, fmt.Sprintf("the number %d is out of range, or taken twice", n))
		}
	}
	for i, g := range glimpses {
		if upTo, _ := slices.BinarySearch(numbers, g.reached+1); int64(upTo) != g.rows {
			faults = append(faults, fmt.Sprintf("at the number %d a follower saw %d rows, and in the end there are %d up to it", g.reached, g.rows, upTo))
		}
		if i > 0 && g.reached < glimpses[i-1].reached {
			faults = append(faults, fmt.Sprintf("the sequence went back from %d to %d", glimpses[i-1].reached, g.reached))
		}
	}
	return faults
}
