package trend

import (
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Trend is a target's points up to now. Trends with the same step that are read together have the same times.
type Trend struct {
	From   int64 // the beginning of the first point, in Unix milliseconds
	Step   time.Duration
	Points []Point
}

// Sum merges the points from one index up to before another.
func (t Trend) Sum(from, to int) (sum Point) {
	for _, p := range t.Points[from:to] {
		sum.Add(p)
	}
	return sum
}

const sqlPoints = `SELECT start, counts, histogram FROM trends WHERE name = $1 AND minutes = $2 AND start >= $3 AND start < $4`

// Trend reads n points of an effect or a workflow, of which the last has the present. step is whole minutes for up to a day, and
// whole hours for up to a week. After the clock was set back by up to a day, the last point also has what seems to lie ahead.
func (tx *Tx) Trend(name string, step time.Duration, n int) (Trend, error) {
	minutes := int64(step / time.Minute)
	resolution := int64(1)
	if minutes%60 == 0 {
		resolution = 60
	}
	now := tx.sql.Now() / minuteMS
	first := (now/minutes - int64(n-1)) * minutes
	t := Trend{From: first * minuteMS, Step: step, Points: make([]Point, n)}
	err := tx.sql.Each(sqlPoints, []any{name, resolution, first, now + 25*60}, func(scan func(...any) error) error {
		var start int64
		var counts, histogram string
		if err := scan(&start, &counts, &histogram); err != nil {
			return err
		}
		t.Points[min(int((start-first)/minutes), n-1)].Add(decodePoint(counts, histogram))
		return nil
	})
	return t, err
}

const (
	selectAttempts   = `SELECT ` + outbox.AttemptColumns + ` FROM attempts`
	sqlAttemptsAmong = selectAttempts + ` WHERE id IN (SELECT value FROM json_each($1)) ORDER BY id DESC`
	// These may not be rolled up yet.
	sqlJustEnded = selectAttempts + ` WHERE id > (SELECT max(id) FROM attempts) - 200 AND target || '' = $1 AND ended_at IS NOT NULL ORDER BY id DESC LIMIT 1`
)

// LatestFailures lists an effect's latest requests that have not succeeded, newest first, as far as they are not pruned.
func (tx *Tx) LatestFailures(name string) ([]outbox.Attempt, error) {
	s, err := tx.stateOf(name)
	if err != nil {
		return nil, err
	}
	if s.IsWorkflow {
		return nil, nil
	}
	return db.Collect(tx.sql, sqlAttemptsAmong, []any{db.IDList(s.Failures)}, outbox.ScanAttempt)
}

// OutageResponse returns the response or the timeout that keeps a target's circuit breaker open. It is the zero value if the
// service is out of reach.
func (tx *Tx) OutageResponse(t outbox.Target) (outbox.Attempt, error) {
	if t.OfflineSince == nil {
		return outbox.Attempt{}, nil
	}
	var fresh, counted []outbox.Attempt
	err := tx.sql.Together(
		db.CollectInto(&fresh, tx.sql, sqlJustEnded, []any{t.Name}, outbox.ScanAttempt),
		func() (err error) { counted, err = tx.LatestFailures(t.Name); return err })
	for _, a := range append(fresh, counted...) {
		wasGivenBack := a.Reason().Cause.Args.Get("kind") == "prefetched"
		if wasGivenBack {
			continue
		}
		if a.HTTPStatus >= 400 || a.Reason().Cause.IsTooSlow() { // a captive portal responds with a 200 or a redirect
			return a, err
		}
		break
	}
	return outbox.Attempt{}, err
}
