package trend

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

const minuteMS = 60_000

// resolutions are the lengths of a row of trends in minutes, and how many such rows of a target stay.
var resolutions = [...]struct{ minutes, kept int64 }{{1, 25 * 60}, {60, 8 * 24}}

// The bounds of one RollUp, for which deliveries wait.
const (
	rowsAtOnce    = 1000
	samplesAtOnce = 10_000
)

const (
	sqlAnySample   = `SELECT seq FROM samples ORDER BY seq LIMIT 1`
	sqlSamples     = `SELECT seq, at, lines FROM samples ORDER BY seq LIMIT $1`
	sqlDropSamples = `DELETE FROM samples WHERE seq <= $1`
)

// HasSamples reports whether RollUp has work.
func HasSamples(tx *Tx) (bool, error) { return tx.sql.Find(sqlAnySample, nil, new(int64)) }

// datedSample has its time in Unix milliseconds.
type datedSample struct {
	outbox.Sample
	at int64
}

// RollUp counts the oldest samples and deletes them. It reports whether it has left some.
func RollUp(tx *Tx) (hasMore bool, err error) {
	byTarget := map[string][]datedSample{}
	var lastSeq int64
	var rows, samples int
	err = tx.sql.Each(sqlSamples, []any{rowsAtOnce + 1}, func(scan func(...any) error) error {
		hasMore = rows == rowsAtOnce || samples >= samplesAtOnce
		if hasMore {
			return db.ErrEnough
		}
		var at int64
		var lines string
		err := scan(&lastSeq, &at, &lines)
		for _, s := range outbox.DecodeSamples(lines) {
			byTarget[s.Target] = append(byTarget[s.Target], datedSample{s, at})
			samples++
		}
		rows++
		return err
	})
	if err != nil {
		return false, err
	}
	if rows == 0 {
		return false, nil
	}
	var writes []func() error
	for _, name := range slices.Sorted(maps.Keys(byTarget)) {
		writes = append(writes, func() error { return tx.updateState(name, byTarget[name]) })
		for _, r := range resolutions {
			writes = append(writes, func() error { return tx.count(name, r.minutes, r.kept, byTarget[name]) })
		}
	}
	if err := tx.sql.Together(writes...); err != nil {
		return false, err
	}
	return hasMore, tx.sql.Do(sqlDropSamples, lastSeq)
}

const (
	sqlPoint    = `SELECT counts, histogram FROM trends WHERE name = $1 AND minutes = $2 AND start = $3`
	sqlPutPoint = `INSERT INTO trends (name, minutes, start, counts, histogram) VALUES ($1, $2, $3, $4, $5)
	ON CONFLICT (name, minutes, start) DO UPDATE SET counts = excluded.counts, histogram = excluded.histogram`
	// It counts back from the new row, so the rows of a clock that was ahead displace none.
	sqlDropOldPoints = `DELETE FROM trends WHERE name = $1 AND minutes = $2
	AND start <= (SELECT start FROM trends WHERE name = $1 AND minutes = $2 AND start <= $3 ORDER BY start DESC LIMIT 1 OFFSET $4)`
)

// count adds a target's samples to its rows of one resolution.
func (tx *Tx) count(name string, minutes, kept int64, samples []datedSample) error {
	points := map[int64]*Point{}
	for _, s := range samples {
		start := s.at / minuteMS / minutes * minutes
		if points[start] == nil {
			points[start] = &Point{}
		}
		points[start].addSample(s.Sample)
	}
	for _, start := range slices.Sorted(maps.Keys(points)) {
		var counts, histogram string
		exists, err := tx.sql.Find(sqlPoint, []any{name, minutes, start}, &counts, &histogram)
		if err != nil {
			return err
		}
		points[start].Add(decodePoint(counts, histogram))
		counts, histogram = points[start].encode()
		if err := tx.sql.Do(sqlPutPoint, name, minutes, start, counts, histogram); err != nil {
			return err
		}
		if exists {
			continue
		}
		if err := tx.sql.Do(sqlDropOldPoints, name, minutes, start, kept); err != nil {
			return err
		}
	}
	return nil
}

// keptFailures is how many of an effect's latest failures its page can show.
const keptFailures = 10

// state is the column of that name. It has ids and no texts, so pruning and forgetting need not reach it.
type state struct {
	Failures   []int64  `json:"failures"`   // of attempts or runs, oldest first
	LastBad    int64    `json:"last_bad"`   // the latest of those that counts towards a spike
	Rejections []int64  `json:"rejections"` // the latest rejected attempts since the last success, oldest first
	IsWorkflow bool     `json:"is_workflow"`
	Detector   detector `json:"detector"`
}

const (
	sqlState    = `SELECT state FROM trend_states WHERE name = $1`
	sqlPutState = `INSERT INTO trend_states (name, spike_at, state) VALUES ($1, $2, $3)
	ON CONFLICT (name) DO UPDATE SET spike_at = excluded.spike_at, state = excluded.state`
)

func (tx *Tx) stateOf(name string) (s state, err error) {
	var text string
	_, err = tx.sql.Find(sqlState, []any{name}, &text)
	_ = json.Unmarshal([]byte(text), &s) // a missing or damaged one begins anew
	return s, err
}

func (tx *Tx) updateState(name string, samples []datedSample) error {
	s, err := tx.stateOf(name)
	if err != nil {
		return err
	}
	byDeadline, err := tx.cancelledByDeadline(samples)
	if err != nil {
		return err
	}
	for _, sample := range samples {
		s.add(sample, byDeadline[sample.ID])
	}
	s.Failures = s.Failures[max(0, len(s.Failures)-keptFailures):]
	s.Rejections = s.Rejections[max(0, len(s.Rejections)-firstRejections):]
	s.Detector.judge()
	neverSucceeded, err := tx.hasNeverSucceeded(s)
	if err != nil {
		return err
	}
	var spikeAt int64
	if (s.Detector.Spike != nil || neverSucceeded) && outbox.IsOwnEffect(name) { // each rejection of a refund or a line has its own warning
		spikeAt = s.Detector.LastBadAt
	}
	text, _ := json.Marshal(s) // numbers always can be
	return tx.sql.Do(sqlPutState, name, spikeAt, string(text))
}

const sqlCancelledByDeadline = `SELECT id FROM runs WHERE id IN (SELECT value FROM json_each($1)) AND cancelled_by = 'deadline' ORDER BY id`

// cancelledByDeadline returns a set of run ids. The charts count these as cancelled, and a spike as failed.
func (tx *Tx) cancelledByDeadline(samples []datedSample) (map[int64]bool, error) {
	var cancelled []int64
	for _, sample := range samples {
		if sample.Kind == outbox.SampleCancelled {
			cancelled = append(cancelled, sample.ID)
		}
	}
	if len(cancelled) == 0 {
		return nil, nil
	}
	ids, err := db.Collect(tx.sql, sqlCancelledByDeadline, []any{db.IDList(cancelled)}, db.ScanID)
	set := map[int64]bool{}
	for _, id := range ids {
		set[id] = true
	}
	return set, err
}

func (s *state) add(sample datedSample, isByDeadline bool) {
	switch sample.Kind {
	case outbox.SampleOK:
		s.Detector.add(sample.at, false)
		s.Rejections = nil
		return
	case outbox.SampleRejected:
		s.Rejections = append(s.Rejections, sample.ID)
	case outbox.SampleCancelled:
		if !isByDeadline { // somebody has wanted that
			return
		}
	}
	isOfRun := sample.Kind == outbox.SampleRolledBack || sample.Kind == outbox.SampleFailed || sample.Kind == outbox.SampleCancelled
	if isOfRun != s.IsWorkflow { // the ids are of another table
		s.Failures = nil
		s.LastBad = 0
		s.IsWorkflow = isOfRun
	}
	s.Failures = append(s.Failures, sample.ID)
	if isOfRun || sample.Kind == outbox.SampleRejected { // other failures are retried, and have the circuit breaker
		s.Detector.add(sample.at, true)
		s.LastBad = sample.ID
	}
}

// RollUpAll counts the requests and runs that have ended since its last call in any process.
func RollUpAll(ctx context.Context, db *outbox.DB) error {
	var hasMore bool
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		hasMore, err = HasSamples(In(tx))
		return err
	})
	for err == nil && hasMore {
		err = db.Update(ctx, func(tx *outbox.Tx) (err error) {
			hasMore, err = RollUp(In(tx))
			return err
		})
	}
	return err
}
