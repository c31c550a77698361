//go:build integration

package postgres

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"comanda/e2e/internal/histories"
	"comanda/e2e/internal/prove"
)

// sqlNumbered has the rows that get a sequence number of their own when they are added, and keep it.
var sqlNumbered = `SELECT seq FROM ` + strings.Join([]string{"events", "orders", "outbox", "attempts", "credit_entries", "remarks", "operator_log",
	"(SELECT DISTINCT seq FROM ledger) AS batches", "movements WHERE teller IN ('person', 'shop')", "returns WHERE cause IN ('part', 'cancelled')"}, ` UNION ALL SELECT seq FROM `)

// follow takes glimpses until its context ends, across outages.
func (f *fleet) follow(ctx context.Context) (all []histories.Glimpse) {
	for ; ctx.Err() == nil; time.Sleep(prove.RetryPause) {
		c, err := pgx.Connect(ctx, f.url()+"&search_path=comanda")
		for ; err == nil; time.Sleep(40 * time.Millisecond) {
			var g histories.Glimpse
			if err = c.QueryRow(ctx, `SELECT (SELECT value FROM sequence), count(*) FROM (`+sqlNumbered+`) AS numbered`).Scan(&g.Reached, &g.Rows); err == nil {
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
		all = append(all, int64(histories.Units(row[0])))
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
