package shop

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/outbox"
)

// Why the wall clock is not to be trusted, as it stands in events.clock_untrusted.
const (
	ClockUnsynchronised = "not synchronised"      // nothing keeps it right; it may still be
	ClockBeforeBuild    = "before the build"      // it can't be as early as that
	ClockBehindFile     = "before the newest row" // or the rows are from the future: one of both is wrong
)

// oldestBuild is a date that every build of this program is younger than, for one that does not know its own.
var oldestBuild = time.Date(2026, time.December, 1, 0, 0, 0, 0, time.UTC)

// doubtFor is how long an answer of ClockDoubt holds, unless the clock is set.
const doubtFor = time.Second

// ClockDoubt tells whether the wall clock is to be trusted, often and at little cost.
type ClockDoubt struct {
	db           *DB
	built        time.Time
	synchronised func() (bool, error)

	last atomic.Pointer[string]

	mu      sync.Mutex    // held during a check; other callers take the last answer
	askedAt time.Time     // with its monotonic reading
	offset  time.Duration // of the wall clock from the monotonic one, then
	until   time.Time     // the newest row that the clock was once seen to stand before
}

// NewClockDoubt asks DB.ClockSynchronised, the date of the build (the zero time where that is not known) and the file.
func NewClockDoubt(db *DB, built time.Time) *ClockDoubt {
	if built.Before(oldestBuild) {
		built = oldestBuild
	}
	return &ClockDoubt{db: db, built: built, synchronised: db.ClockSynchronised}
}

// Reason is why the clock is not to be trusted, or "". A clock that was behind the file is doubted until it has passed
// that row, though newer rows were written meanwhile: they carry its own wrong times. A check that fails gives no reason.
func (c *ClockDoubt) Reason(ctx context.Context) string {
	if last := c.last.Load(); last == nil {
		c.mu.Lock()
	} else if !c.mu.TryLock() {
		return *last
	}
	defer c.mu.Unlock()
	now := c.db.Options().Now()
	offset := now.Sub(c.db.began.Round(0)) - time.Since(c.db.began)
	last := c.last.Load()
	wasSet := (offset - c.offset).Abs() >= outbox.ClockStep
	if last != nil && time.Since(c.askedAt) < doubtFor && !wasSet {
		return *last
	}
	reason := c.check(ctx, now)
	c.askedAt = time.Now()
	c.offset = offset
	c.last.Store(&reason)
	return reason
}

// check tries the signs of a wrong clock, the surest first.
func (c *ClockDoubt) check(ctx context.Context, now time.Time) string {
	if now.Before(c.built) {
		return ClockBeforeBuild
	}
	ctx, cancel := context.WithTimeout(ctx, doubtFor)
	defer cancel()
	_ = c.db.View(ctx, func(tx *Tx) error { // a file that can't be read gives no reason
		behind, err := tx.ClockBehind()
		if behind > 0 {
			c.until = now.Add(behind)
		}
		return err
	})
	if now.Before(c.until) {
		return ClockBehindFile
	}
	synchronised, err := c.synchronised()
	if err != nil {
		return ""
	}
	if !synchronised {
		return ClockUnsynchronised
	}
	return ""
}

// The times of the newest rows, by id and not by time: a few steps at the ends of the tables.
const sqlLastTime = `SELECT max(max(coalesce((SELECT decided_at FROM orders ORDER BY rowid DESC LIMIT 1), 0), coalesce((SELECT created_at FROM outbox ORDER BY id DESC LIMIT 1), 0)),
	max(coalesce((SELECT begun_at FROM attempts ORDER BY id DESC LIMIT 1), 0), coalesce((SELECT at FROM operator_log ORDER BY id DESC LIMIT 1), 0)))`

// ClockBehind is how far the wall clock stands before the file's newest row; 0 when it does not.
func (tx *Tx) ClockBehind() (time.Duration, error) {
	var last int64
	if _, err := tx.sql.Find(sqlLastTime, nil, &last); err != nil {
		return 0, err
	}
	behind := time.Duration(min(last-tx.Now(), int64(1<<63-1)/1_000_000)) * time.Millisecond
	if behind <= ClockSlack {
		return 0, nil
	}
	return behind, nil
}

// ClockSlack is how far ahead a row may be that another process writes while this one reads.
const ClockSlack = 2 * time.Second
