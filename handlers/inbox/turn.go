package inbox

import (
	"cmp"
	"context"
	"time"

	"comanda/store"
)

// A list that is relied on is read every minute. Its server therefore holds the turn for a stint of several reads, which
// write nothing unless they find an order or fail. Other servers wait for sources.pull_at, the end of that stint.
const (
	stint      = 5 * time.Minute
	stintSpare = 30 * time.Second // for the read that is under way
	leaveIn    = 2 * time.Second  // a server that stops gives its stint back

	firstPullPause = time.Minute     // after a read that did not end whole; twice as long after each further one
	mostPullPause  = 5 * time.Minute // of a list that is relied on, if it fails or is slow
	mostRetryAfter = time.Hour
	restTimes      = 4 // a slow shop rests so many times as long as its list took
)

// reader is what a server remembers between two reads of a list. One goroutine uses it.
type reader struct {
	until  int64 // the pull_at of its stint, or 0
	from   int64 // when the last whole read of that stint began, or 0
	byShop bool  // from is by the shop's clock

	thorough     time.Time // when the last whole read with the long overlap began
	refusal      error     // with a Retry-After
	refusedUntil time.Time
}

// turn is one server's right to read a list.
type turn struct {
	wait  time.Duration   // until the next one is due; 0 is now
	began int64           // Unix milliseconds
	start time.Time       // the same moment, for measuring
	from  int64           // when the last whole pull began
	first bool            // there was none, and from is the go-live
	row   store.Source    // as the turn left it
	list  store.ListState // as the turn found it
}

// clocksAgree is the difference up to which a shop's clock and ours count as the same, in milliseconds.
const clocksAgree = 60_000

// beganAt is the turn's beginning by the shop's clock, if that is known. A list that was asked from a time of a fast
// clock of ours would leave orders out.
func (t turn) beganAt(s *Source) (began int64, byShop bool) {
	var now time.Time
	if clock, has := s.API.(interface{ Now() (time.Time, bool) }); has {
		now, byShop = clock.Now()
	}
	if there := now.Add(-time.Since(t.start)).UnixMilli(); byShop && max(there-t.began, t.began-there) > clocksAgree {
		return there, true
	}
	return t.began, byShop
}

// lease is how far a turn moves pull_at, and whether that is a stint.
func (s *Source) lease(row store.Source) (d time.Duration, isStint bool) {
	pace := s.Pace(row.ReliesOnList())
	if row.ReliesOnList() && pace < stint {
		return stint + pace + stintSpare, true
	}
	return pace, false
}

// holds reports whether the stint is still this server's. A step of the clock ends it, as does another server's start.
func (r *reader) holds(row store.Source) bool { return r.until != 0 && r.until == row.PullAt }

// note puts the progress of the stint into the row.
func (r *reader) note(row *store.Source) {
	if r.holds(*row) && r.from != 0 {
		row.PulledAt, row.ByShop = r.from, r.byShop
	}
}

func (b *Inbox) takeTurn(ctx context.Context, s *Source) (t turn, err error) {
	within := false
	if s.reader.until != 0 {
		err = b.director.DB.View(ctx, func(tx *store.Tx) (err error) {
			t, within, err = s.turnWithinStint(tx)
			return err
		})
	}
	if err != nil || within {
		return t, err
	}
	err = b.director.DB.Update(ctx, func(tx *store.Tx) (err error) {
		t, err = s.newTurn(tx)
		return err
	})
	s.reader.until, s.reader.from = 0, 0
	if _, isStint := s.lease(t.row); err == nil && t.wait == 0 && isStint {
		s.reader.until = t.row.PullAt
	}
	return t, err
}

// turnWithinStint only reads. It reports false if the stint is over, or a refund waits for the list.
func (s *Source) turnWithinStint(tx *store.Tx) (t turn, within bool, err error) {
	t = turn{began: tx.Now(), start: time.Now(), from: s.reader.from}
	if t.row, _, err = tx.Source(s.Name); err != nil {
		return t, false, err
	}
	t.list, err = tx.ListState(s.Name)
	lease, _ := s.lease(t.row)
	spent := lease - time.Duration(t.row.PullAt-t.began)*time.Millisecond
	return t, s.reader.holds(t.row) && t.from != 0 && t.list == store.ListRead && spent >= 0 && spent < stint, err
}

func (s *Source) newTurn(tx *store.Tx) (t turn, err error) {
	t = turn{began: tx.Now(), start: time.Now()}
	if t.row, _, err = tx.OpenSource(s.Name); err != nil {
		return t, err
	}
	if t.list, err = tx.ListState(s.Name); err != nil {
		return t, err
	}
	wait := time.Duration(t.row.PullAt-t.began) * time.Millisecond
	if wait > 0 && wait <= max(s.Pace(false), mostRetryAfter) && t.list != store.ListWanted && !s.reader.holds(t.row) {
		return turn{wait: wait}, nil
	}
	if !t.row.ByList {
		if err := tx.CountMissedWebhooks(&t.row, s.Pace(false)); err != nil {
			return t, err
		}
	}
	if t.list != store.ListRead {
		if err := tx.SetListState(s.Name, store.ListReading); err != nil {
			return t, err
		}
	}
	s.reader.note(&t.row)
	if t.from = t.row.PulledAt; t.from == 0 && t.row.LiveAt != nil {
		t.from, t.first = *t.row.LiveAt, true
	}
	lease, _ := s.lease(t.row)
	t.from, t.row.PullAt = cmp.Or(t.from, t.began), t.began+lease.Milliseconds()
	return t, tx.PutSource(t.row)
}

// rest is how long the shop is left alone after a turn.
func (s *Source) rest(t turn, failed bool) time.Duration {
	pace := s.Pace(t.row.ReliesOnList())
	most := pace
	if t.row.ReliesOnList() {
		most = max(pace, mostPullPause)
	}
	if failed {
		return max(min(firstPullPause<<min(t.row.PullFailures, 10), most), time.Until(s.reader.refusedUntil))
	}
	return min(max(pace, restTimes*time.Since(t.start)), most)
}

// endTurn moves the time from which the next pull asks, if this one ended whole. It returns how long to wait.
func (b *Inbox) endTurn(ctx context.Context, s *Source, t turn, failed error) (time.Duration, error) {
	r, rest := &s.reader, s.rest(t, failed != nil)
	goesOn := r.until != 0 && failed == nil && rest <= max(s.Pace(true), stintSpare)
	if failed == nil {
		r.from, r.byShop = t.beganAt(s)
	}
	if goesOn && t.list == store.ListRead && t.row.PullError == "" {
		return rest, nil
	}
	err := b.director.DB.Update(ctx, func(tx *store.Tx) error {
		row, _, err := tx.OpenSource(s.Name)
		if err != nil {
			return err
		}
		r.note(&row)
		if failed != nil {
			row.PullError, row.PullFailures = failed.Error(), row.PullFailures+1
		} else {
			row.PulledAt, row.ByShop, row.PullError, row.PullFailures = r.from, r.byShop, "", 0
		}
		if !goesOn && row.PullAt == t.row.PullAt {
			row.PullAt = tx.Now() + rest.Milliseconds()
		}
		if err := endListWait(tx, s, t, failed == nil); err != nil {
			return err
		}
		return tx.PutSource(row)
	})
	if !goesOn && err == nil {
		r.until = 0
	}
	return rest, cmp.Or(failed, err)
}

// endListWait lets the refunds go that have waited for this pull, however it has ended. A failure that none has waited
// for is an outage, after which the next refund wants the list again. A wish that came meanwhile stands.
func endListWait(tx *store.Tx, s *Source, t turn, whole bool) error {
	list, err := tx.ListState(s.Name)
	switch {
	case err != nil || list == store.ListWanted:
		return err
	case !whole && t.list != store.ListWanted:
		return tx.SetListState(s.Name, store.ListBehind)
	case list != store.ListReading:
		return nil
	case whole: // the shop answers again
		if err := tx.RetryUnread(s.Name); err != nil {
			return err
		}
	}
	return tx.SetListState(s.Name, store.ListRead)
}

// leaveStint lets another server go on at once. If that fails, the stint ends by itself.
func (b *Inbox) leaveStint(ctx context.Context, s *Source) {
	if s.reader.until == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveIn)
	defer cancel()
	_ = b.director.DB.Update(ctx, func(tx *store.Tx) error {
		row, _, err := tx.OpenSource(s.Name)
		if err != nil || !s.reader.holds(row) {
			return err
		}
		s.reader.note(&row)
		row.PullAt = 0
		return tx.PutSource(row)
	})
}
