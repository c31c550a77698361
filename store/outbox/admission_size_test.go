package outbox_test

import (
	"encoding/json"
	"fmt"
	"testing"
)

// manyTickets is an application's INSERT of n tickets of mail, whose keys begin with prefix.
func manyTickets(prefix string, n int) string {
	return fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT '%[1]s' || n, 'mail', '{}', '%[1]s' || n FROM generate_series(1, %[2]d) AS n`, prefix, n)
}

const sqlRowsRead = `SELECT CAST(sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) AS BIGINT) FROM pg_stat_xact_user_tables WHERE schemaname = current_schema()`

// costOfAdmission counts the pages and the rows that one batch touches, behind size admitted tickets and with twice as
// many waiting. Hundreds of arrivals share a page, so pages alone would hide a walk through them. The statistics are from
// a quiet time, when nothing waited.
func costOfAdmission(t *testing.T, size int) (pages, rows int) {
	_, url := openOnServer(t)
	app := raw(t, url)
	mustExec(t, app, `SET enable_seqscan = off; SET enable_hashjoin = off; SET enable_mergejoin = off; SET plan_cache_mode = force_generic_plan`)
	mustExec(t, app, manyTickets("old", size))
	mustExec(t, app, fmt.Sprintf(`SELECT admit_tickets() FROM generate_series(1, %d)`, size/500))
	mustExec(t, app, `VACUUM ANALYZE arrivals, outbox`)
	mustExec(t, app, manyTickets("new", 2*size))
	mustExec(t, app, `BEGIN; SELECT admit_tickets()`) // it makes the plans, and no server admits the rest meanwhile
	defer mustExec(t, app, `ROLLBACK`)

	var before, after int
	var text string
	noError(t, app.QueryRow(sqlRowsRead).Scan(&before))
	noError(t, app.QueryRow(`EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT admit_tickets()`).Scan(&text))
	noError(t, app.QueryRow(sqlRowsRead).Scan(&after))
	var explained []struct {
		Plan struct {
			Hit  int `json:"Shared Hit Blocks"`
			Read int `json:"Shared Read Blocks"`
		}
	}
	noError(t, json.Unmarshal([]byte(text), &explained))
	return explained[0].Plan.Hit + explained[0].Plan.Read, after - before
}

func TestAdmissionDoesNotGrow(t *testing.T) {
	pages, rows := costOfAdmission(t, 500)
	morePages, moreRows := costOfAdmission(t, 5000)
	if pages < 500 || morePages > pages*5/4 { // an index may have gained a level
		t.Errorf("a batch touches %d pages, and %d with ten times the tickets", pages, morePages)
	}
	if rows < 500 || moreRows > rows*5/4 {
		t.Errorf("a batch reads %d rows, and %d with ten times the tickets", rows, moreRows)
	}
}

// A follower needs the arrivals of the last 100,000 sequence numbers.
func TestOldArrivalsAreDeleted(t *testing.T) {
	db, url := openOnServer(t)
	app := raw(t, url)
	mustExec(t, app, manyTickets("old", 500)+`; SELECT admit_tickets()`)
	first := number(t, db, `SELECT min(seq) FROM arrivals`)
	mustExec(t, app, fmt.Sprintf(`INSERT INTO commits (id, seq) SELECT max(id) + 1, %d FROM commits`, first+100_000+299))
	mustExec(t, app, manyTickets("new", 500)+`; SELECT admit_tickets()`)
	wantNumber(t, db, 700, `SELECT count(*) FROM arrivals`)
	wantNumber(t, db, first+300, `SELECT min(seq) FROM arrivals`)
}
