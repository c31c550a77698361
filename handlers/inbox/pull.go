package inbox

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"comanda/handlers/mapping"
	"comanda/store"
	"comanda/store/wake"
)

const (
	pullOverlap    = time.Hour   // of two pulls: vendors' lists lag behind, and their clocks are not ours
	firstPullPause = time.Minute // after one that did not end whole; twice as long after each further one
	wantedAfter    = time.Second // from a commit to the check whether a refund wants the list
)

// keepPulling asks a shop for its list of orders again and again, for those whose webhook never came.
func (b *Inbox) keepPulling(ctx context.Context, s *Source) {
	if !s.hasList() {
		return
	}
	jobs, pause := b.director.DB.Jobs(), firstPullPause
	var due time.Time
	jobs.Run(ctx, wake.Job{Own: wantedAfter, Others: wantedAfter, Do: func(ctx context.Context, why wake.Cause) wake.Next {
		if time.Until(due) > 0 && !why.Has(wake.Clock) && !b.listWanted(ctx, s) {
			return wake.In(time.Until(due))
		}
		wait, err := b.pull(ctx, s)
		if err != nil && ctx.Err() == nil {
			b.log.Warn("the shop's list of orders could not be read whole", "source", s.Name, "error", err, "again_in", pause)
			wait, pause = pause, min(2*pause, s.Pace(s.ByList()))
		} else {
			pause = firstPullPause
		}
		due = time.Now().Add(wait)
		return wake.In(wait)
	}})
}

func (s *Source) hasList() bool { return s.API != nil && s.Pulls() }

// listWanted reports whether a refund wants the list read. That may be another process's refund.
func (b *Inbox) listWanted(ctx context.Context, s *Source) bool {
	var list store.ListState
	_ = b.director.DB.View(ctx, func(tx *store.Tx) (err error) { // the lanes warn of a file that can't be read
		list, err = tx.ListState(s.Name)
		return err
	})
	return list == store.ListWanted
}

// pull reads the list once, if it is due and no other server does so. It returns how long to wait.
func (b *Inbox) pull(ctx context.Context, s *Source) (wait time.Duration, err error) {
	turn, err := b.takeTurn(ctx, s)
	if err != nil || turn.wait > 0 {
		return turn.wait, err
	}
	found := 0
	_, err = s.API.Pull(ctx, turn.since, func(item []byte, headers map[string]string) error {
		fresh, err := b.keepPulled(ctx, s, turn, item, headers)
		if fresh {
			found++
		}
		return err
	})
	err = b.withoutRefundList(s, err)
	if found > 0 {
		b.Wake()
		b.log.Info("orders found in the shop's list", "source", s.Name, "new_or_changed", found)
	}
	return s.Pace(s.ByList()), b.endPull(ctx, s, turn, err)
}

// turn is one server's right to read a list.
type turn struct {
	wait  time.Duration   // until the next one is due; 0 is now
	began int64           // Unix milliseconds
	start time.Time       // the same moment, for measuring
	from  int64           // when the last whole pull began
	since time.Time       // orders that changed from then on are asked for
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

func (b *Inbox) takeTurn(ctx context.Context, s *Source) (t turn, err error) {
	every := s.Pace(s.ByList())
	err = b.director.DB.Update(ctx, func(tx *store.Tx) error {
		t = turn{began: tx.Now(), start: time.Now()}
		row, _, err := tx.OpenSource(s.Name)
		if err != nil {
			return err
		}
		if t.list, err = tx.ListState(s.Name); err != nil {
			return err
		}
		if wait := time.Duration(row.PullAt-tx.Now()) * time.Millisecond; wait > 0 && wait <= every && t.list != store.ListWanted {
			t.wait = wait
			return nil
		}
		if t.list != store.ListRead {
			if err := tx.SetListState(s.Name, store.ListReading); err != nil {
				return err
			}
		}
		from, overlap := row.PulledAt, pullOverlap
		if from == 0 && row.LiveAt != nil {
			from, overlap = *row.LiveAt, 0
		}
		if from == 0 {
			from = tx.Now()
		}
		t.from, t.since = from, time.UnixMilli(from).Add(-overlap)
		row.PullAt = tx.Now() + every.Milliseconds()
		return tx.PutSource(row)
	})
	return t, err
}

// endPull moves the time from which the next pull asks, if this one ended whole.
func (b *Inbox) endPull(ctx context.Context, s *Source, t turn, failed error) error {
	err := b.director.DB.Update(ctx, func(tx *store.Tx) error {
		row, _, err := tx.OpenSource(s.Name)
		if err != nil {
			return err
		}
		row.PullError = ""
		if failed != nil {
			row.PullError, row.PullAt = failed.Error(), 0
		} else {
			row.PulledAt, row.ByShop = t.beganAt(s)
		}
		if err := endListWait(tx, s, t, failed == nil); err != nil {
			return err
		}
		return tx.PutSource(row)
	})
	if failed != nil {
		return failed
	}
	return err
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

// keepPulled stores one order of the list as a delivery, unless it says nothing new.
func (b *Inbox) keepPulled(ctx context.Context, s *Source, t turn, item []byte, headers map[string]string) (fresh bool, err error) {
	kept, err := json.Marshal(headers)
	if err != nil {
		return false, fmt.Errorf("keep the headers of a pulled order: %w", err)
	}
	d := store.Delivery{Source: s.Name, CameBy: store.ByPull, Headers: kept, Body: item, Digest: digestOf(kept, item)}
	if old, err := b.saysNothingNew(ctx, s, d); err != nil || old {
		return false, err
	}
	err = b.director.DB.Accept(ctx, func(tx *store.Tx) error {
		if began, byShop := t.beganAt(s); began-t.from > s.CatchUp.Or(defaultCatchUp).Milliseconds() { // the shop has worked by hand meanwhile
			row, _, err := tx.OpenSource(s.Name)
			if err != nil {
				return err
			}
			if row.BackAt < began-clocksAgree {
				row.BackAt, row.ByShop = began, byShop
				if err := tx.PutSource(row); err != nil {
					return err
				}
			}
		}
		fresh, err = tx.KeepDelivery(d)
		return err
	})
	return fresh, err
}

// saysNothingNew reports whether an order of the list is unpaid, or would change neither its sale nor the book. One that needs a look-up counts as
// new.
func (b *Inbox) saysNothingNew(ctx context.Context, s *Source, d store.Delivery) (bool, error) {
	r := reading{delivery: d, source: s}
	if !b.single(ctx, &r) {
		return false, nil
	}
	if l, skipped, err := b.lookup(ctx, r); err != nil || skipped != nil || l.Address != "" && !l.Optional {
		return skipped != nil, nil //nolint:nilerr // the same error sets the delivery aside, where a person sees it
	}
	result, err := b.mapOne(ctx, r)
	if r.result = result; err != nil || result.Kind != mapping.Order {
		return err == nil && result.Kind == mapping.Skip, nil
	}
	same := false
	err = b.director.DB.View(ctx, func(tx *store.Tx) (err error) {
		same, err = b.newSale(r).isKnown(tx)
		return err
	})
	return same, err
}
