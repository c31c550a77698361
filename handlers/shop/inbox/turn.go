package inbox

import (
	"cmp"
	"context"
	"time"

	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// One server at a time reads a shop's list: it moves sources.pull_at ahead, and the others wait until then. A list that is
// relied on is mostly read every minute. Its server therefore reserves it for several reads, which write nothing unless they
// find an order or fail.
const (
	reserveFor   = 5 * time.Minute
	reserveSpare = 30 * time.Second // for the read that is under way
	releaseIn    = 2 * time.Second  // the time that a stopping server has to give its reservation back

	firstPullPause = time.Minute     // after a read that did not end whole; twice as long after each further one
	mostPullPause  = 5 * time.Minute // of a list that is relied on, if it fails or is slow
	mostRetryAfter = time.Hour
	restTimes      = 4 // a slow shop rests so many times as long as its list took
)

// reader is what a server remembers between two reads of a list. One goroutine uses it.
type reader struct {
	until  int64         // the pull_at of its reservation, or 0
	pace   time.Duration // for which that reservation was made
	from   int64         // when the last whole read under that reservation began, or 0
	byShop bool          // from is by the shop's clock

	responded    bool      // a read has succeeded
	lastOrder    time.Time // when a read last found an order
	lastWhole    time.Time // when the last whole read began
	thorough     time.Time // when the last whole read with the long overlap began
	refusal      error     // with a Retry-After
	refusedUntil time.Time
}

// turn is one server's right to read a list.
type turn struct {
	wait  time.Duration  // until the next one is due; 0 is now
	pace  time.Duration  // that its lease allows for
	began int64          // Unix milliseconds
	start time.Time      // the same moment, for measuring
	from  int64          // when the last whole pull began
	first bool           // there was none, and from is the go-live
	row   shop.Source    // as the turn left it
	list  shop.ListState // as the turn found it
	epoch int64          // the epoch in which it began; 0 without one, and in the further turns of a reservation
}

// paceNow is the time between two reads. Where the vendor's allowance makes an idle list slow, it is quick while orders come.
func (s *Source) paceNow(row shop.Source) time.Duration {
	quick, lasts := s.QuickPace()
	ordersCome := time.Since(s.reader.lastOrder) < lasts
	if row.ReliesOnList() && ordersCome {
		return quick
	}
	return s.Pace(row.ReliesOnList())
}

// lease is how far a turn moves pull_at, and whether that reserves the list for several reads.
func (t turn) lease() (d time.Duration, reserves bool) {
	if t.row.ReliesOnList() && t.pace < reserveFor {
		return reserveFor + t.pace + reserveSpare, true
	}
	return t.pace, false
}

// holds reports whether the reservation is still this server's. A step of the clock ends it, as does another server's start.
func (r *reader) holds(row shop.Source) bool { return r.until != 0 && r.until == row.PullAt }

// note puts into the row how far the reads under the reservation have come.
func (r *reader) note(row *shop.Source) {
	if r.holds(*row) && r.from != 0 {
		row.PulledAt, row.ByShop = r.from, r.byShop
	}
}

// takeTurn gets the right to read the list once, or a turn that only says how long to wait.
func (b *Inbox) takeTurn(ctx context.Context, s *Source) (t turn, err error) {
	if s.reader.until != 0 {
		var reserved bool
		err = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
			t, reserved, err = s.reservedTurn(tx)
			return err
		})
		if err != nil {
			return turn{}, err
		}
		if reserved {
			return t, nil
		}
	}
	err = b.director.DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		t, err = s.newTurn(tx)
		return err
	})
	s.reader.until, s.reader.from = 0, 0 // the old reservation is over, also after an error
	if err != nil {
		return turn{}, err
	}
	_, reserves := t.lease()
	if reserves && t.wait == 0 {
		s.reader.until, s.reader.pace = t.row.PullAt, t.pace
	}
	return t, nil
}

// reservedTurn is a further turn under this server's reservation, and only reads. It reports false if the reservation is
// over, or a refund waits for the list.
func (s *Source) reservedTurn(tx *outbox.Tx) (t turn, reserved bool, err error) {
	t = turn{began: tx.Now(), start: time.Now(), from: s.reader.from, pace: s.reader.pace}
	t.row, _, err = shop.In(tx).Source(s.Name)
	if err != nil {
		return t, false, err
	}
	t.list, err = shop.In(tx).ListState(s.Name)
	if err != nil {
		return t, false, err
	}
	lease, _ := t.lease()
	left := time.Duration(t.row.PullAt-t.began) * time.Millisecond
	spent := lease - left
	lasts := s.reader.holds(t.row) && spent >= 0 && spent < reserveFor
	hasReadWhole := t.from != 0
	noRefundWaits := t.list == shop.ListRead
	return t, lasts && hasReadWhole && noRefundWaits, nil
}

// newTurn moves pull_at ahead for this server, unless the list is not due.
func (s *Source) newTurn(tx *outbox.Tx) (t turn, err error) {
	t = turn{began: tx.Now(), start: time.Now()}
	if t.row, _, err = shop.In(tx).OpenSource(s.Name); err != nil {
		return t, err
	}
	if t.list, err = shop.In(tx).ListState(s.Name); err != nil {
		return t, err
	}
	wait := time.Duration(t.row.PullAt-t.began) * time.Millisecond
	longestWait := max(s.Pace(false), mostRetryAfter) // a pull_at beyond it was written by a wrong clock
	notDue := wait > 0 && wait <= longestWait
	refundWaits := t.list == shop.ListWanted
	if notDue && !refundWaits && !s.reader.holds(t.row) {
		return turn{wait: wait}, nil
	}
	if !t.row.ByList {
		if err := shop.In(tx).CountMissedWebhooks(&t.row, s.Pace(false)); err != nil {
			return t, err
		}
	}
	if t.list != shop.ListRead {
		if err := shop.In(tx).SetListState(s.Name, shop.ListReading); err != nil {
			return t, err
		}
	}
	epoch, err := tx.Epoch()
	if err != nil {
		return t, err
	}
	t.epoch = epoch.Number
	s.reader.note(&t.row)
	t.correctGoLive(s)
	t.from = t.row.PulledAt
	if t.from == 0 && t.row.LiveAt != nil {
		t.from = *t.row.LiveAt
		t.first = true
	}
	if t.from == 0 { // a trial has no go-live
		t.from = t.began
	}
	t.pace = s.paceNow(t.row)
	lease, _ := t.lease()
	t.row.PullAt = t.began + lease.Milliseconds()
	return t, shop.In(tx).PutSource(t.row)
}

// rest is how long the shop is left alone after a turn.
func (s *Source) rest(t turn, failed bool) time.Duration {
	pace := s.paceNow(t.row)
	most := pace
	if t.row.ReliesOnList() {
		most = max(pace, mostPullPause)
	}
	if failed {
		backoff := min(firstPullPause<<min(t.row.PullFailures, 10), most)
		return max(backoff, time.Until(s.reader.refusedUntil))
	}
	return min(max(pace, restTimes*time.Since(t.start)), most)
}

// endTurn moves the time from which the next pull asks, if this one ended whole. It returns how long to wait.
func (b *Inbox) endTurn(ctx context.Context, s *Source, t turn, got haul, failure error) (time.Duration, error) {
	r := &s.reader
	whole := failure == nil
	rest := s.rest(t, !whole)
	// A failure ends the reservation. So does a slow or an idle shop, which rests longer than the reservation allows for.
	staysReserved := r.until != 0 && whole && rest <= max(t.pace, reserveSpare)
	slowest := max(s.Pace(t.row.ReliesOnList()), rest.Truncate(time.Second))
	if whole {
		r.from, r.byShop = t.beganAt(s)
		r.lastWhole = t.start
	}
	sameLimits := got.noted(t.row, slowest) == t.row
	relisted := whole && t.epoch > 0
	nothingToWrite := staysReserved && t.list == shop.ListRead && t.row.PullError == "" && !relisted
	if nothingToWrite && sameLimits {
		return rest, nil
	}
	// Only this server knows that an order has made the pace quick, so it reserves the list before another takes a turn.
	next := turn{row: t.row, pace: s.paceNow(t.row)}
	nextLease, nextReserves := next.lease()
	hasQuickened := whole && r.until == 0 && nextReserves && rest <= next.pace
	var reservedUntil int64
	err := b.director.DB.Update(ctx, func(tx *outbox.Tx) error {
		reservedUntil = 0
		row, _, err := shop.In(tx).OpenSource(s.Name)
		if err != nil {
			return err
		}
		r.note(&row)
		if whole {
			row.PulledAt, row.ByShop = r.from, r.byShop
			row.PullError, row.PullFailures = "", 0
			row = got.noted(row, slowest)
		} else {
			row.PullError = translate.Text(failure)
			row.PullFailures++
		}
		stillOurs := row.PullAt == t.row.PullAt
		switch {
		case stillOurs && hasQuickened:
			row.PullAt = tx.Now() + nextLease.Milliseconds()
			reservedUntil = row.PullAt
		case stillOurs && !staysReserved:
			row.PullAt = tx.Now() + rest.Milliseconds()
		}
		if relisted {
			if err := shop.In(tx).NoteRelisted(s.Name, t.epoch); err != nil {
				return err
			}
		}
		if err := endListWait(tx, s, t, whole); err != nil {
			return err
		}
		return shop.In(tx).PutSource(row)
	})
	if err != nil {
		return rest, cmp.Or(failure, err)
	}
	if !staysReserved {
		r.until, r.pace = reservedUntil, next.pace
	}
	return rest, failure
}

// endListWait lets the refunds go that have waited for this pull, however it has ended. A failure that none has waited
// for is an outage, after which the next refund wants the list again. A wish that came meanwhile stands.
func endListWait(tx *outbox.Tx, s *Source, t turn, whole bool) error {
	list, err := shop.In(tx).ListState(s.Name)
	if err != nil {
		return err
	}
	wantedMeanwhile := list == shop.ListWanted
	if wantedMeanwhile {
		return nil
	}
	refundHasWaited := t.list == shop.ListWanted
	if !whole && !refundHasWaited {
		return shop.In(tx).SetListState(s.Name, shop.ListBehind)
	}
	if list != shop.ListReading {
		return nil
	}
	if whole { // the shop answers again
		if err := shop.In(tx).RetryUnread(s.Name); err != nil {
			return err
		}
	}
	return shop.In(tx).SetListState(s.Name, shop.ListRead)
}

// releaseList lets another server go on at once. If that fails, the reservation ends by itself.
func (b *Inbox) releaseList(ctx context.Context, s *Source) {
	if s.reader.until == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseIn)
	defer cancel()
	_ = b.director.DB.Update(ctx, func(tx *outbox.Tx) error {
		row, _, err := shop.In(tx).OpenSource(s.Name)
		if err != nil {
			return err
		}
		if !s.reader.holds(row) {
			return nil
		}
		s.reader.note(&row)
		row.PullAt = 0
		return shop.In(tx).PutSource(row)
	})
}
