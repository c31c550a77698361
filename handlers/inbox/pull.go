package inbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"comanda/handlers/mapping"
	"comanda/handlers/vendor"
	"comanda/store"
	"comanda/store/wake"
)

// Two reads overlap, since vendors' lists lag behind and their clocks are not ours. Most reads of a list that is relied on
// are glances with a short overlap.
const (
	pullOverlap   = time.Hour
	glanceOverlap = 3 * time.Minute
	thoroughEvery = 15 * time.Minute
	wantedAfter   = time.Second // from a commit to the check whether a refund wants the list
)

// keepPulling asks a shop for its list of orders again and again.
func (b *Inbox) keepPulling(ctx context.Context, s *Source) {
	if !s.hasList() {
		return
	}
	defer b.leaveStint(ctx, s)
	var due time.Time
	var told string // the failure that the log has
	b.director.DB.Jobs().Run(ctx, wake.Job{Own: wantedAfter, Others: wantedAfter, Do: func(ctx context.Context, why wake.Cause) wake.Next {
		if time.Until(due) > 0 && !why.Has(wake.Clock) && !b.listWanted(ctx, s) {
			return wake.In(time.Until(due))
		}
		wait, err := b.pull(ctx, s)
		switch {
		case ctx.Err() != nil:
		case err == nil:
			told = ""
		case err.Error() != told:
			told = err.Error()
			b.log.Warn("the shop's list of orders could not be read whole", "source", s.Name, "error", err, "again_in", wait)
		}
		due = time.Now().Add(wait)
		return wake.In(wait)
	}})
}

func (s *Source) hasList() bool { return s.API != nil && s.Pulls() }

// listWanted reports whether a refund wants the list read, or a server has left its stint. Either may be another process.
func (b *Inbox) listWanted(ctx context.Context, s *Source) (wanted bool) {
	_ = b.director.DB.View(ctx, func(tx *store.Tx) (err error) { // the lanes warn of a file that can't be read
		wanted, err = tx.ListIsDue(s.Name)
		return err
	})
	return wanted
}

// pull reads the list once, if it is due and no other server does so. It returns how long to wait.
func (b *Inbox) pull(ctx context.Context, s *Source) (wait time.Duration, err error) {
	t, err := b.takeTurn(ctx, s)
	switch {
	case err != nil:
		return firstPullPause, err
	case t.wait > 0:
		return t.wait, nil
	}
	found := 0
	err = b.withoutRefundList(s, s.readList(ctx, t, func(item []byte, headers map[string]string) error {
		fresh, err := b.keepPulled(ctx, s, t, item, headers)
		if fresh {
			found++
		}
		return err
	}))
	if found > 0 {
		b.Wake()
		b.log.Info("orders found in the shop's list", "source", s.Name, "new_or_changed", found)
	}
	if wait, err = b.endTurn(ctx, s, t, err); err != nil || t.row.PullError != "" {
		b.findTroubles(ctx)
	}
	return wait, err
}

// glancer is an API that can make a read cheaper if a thorough one follows soon.
type glancer interface {
	Glance(ctx context.Context, since time.Time, take func(item []byte, headers map[string]string) error) (pages int, err error)
}

// readList asks the vendor, unless its Retry-After still holds. A read that a refund waits for is never a glance.
func (s *Source) readList(ctx context.Context, t turn, take func([]byte, map[string]string) error) error {
	r := &s.reader
	if t.start.Before(r.refusedUntil) {
		return r.refusal
	}
	read, overlap := s.API.Pull, pullOverlap
	glance := t.row.ReliesOnList() && t.list == store.ListRead && t.start.Sub(r.thorough) < thoroughEvery
	if t.first {
		overlap = 0
	} else if glance {
		overlap = glanceOverlap
	}
	if api, can := s.API.(glancer); can && glance {
		read = api.Glance
	}
	_, err := read(ctx, time.UnixMilli(t.from).Add(-overlap), take)
	if refused, is := errors.AsType[*vendor.Refused](err); is && vendor.IsOutage(err) {
		r.refusal, r.refusedUntil = err, time.Now().Add(min(refused.RetryAfter, mostRetryAfter))
	}
	if !glance && (err == nil || errors.Is(err, vendor.ErrRefundList)) {
		r.thorough = t.start
	}
	return err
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

// saysNothingNew reports whether an order of the list is stored already, is unpaid, or would change neither its sale nor the
// book. It only reads. One that needs a look-up counts as new until it is stored.
func (b *Inbox) saysNothingNew(ctx context.Context, s *Source, d store.Delivery) (bool, error) {
	same := false
	err := b.director.DB.View(ctx, func(tx *store.Tx) (err error) {
		same, err = tx.HasDelivery(d.Source, d.Digest)
		return err
	})
	if err != nil || same {
		return same, err
	}
	if b.deaths.suspects(d) { // its lane finds out
		return false, nil
	}
	r := reading{delivery: d, source: s}
	if !b.single(ctx, &r) {
		return false, nil
	}
	if l, skipped, err := b.lookup(ctx, r); err != nil || skipped != nil || (l.Address != "" && !l.Optional) {
		return skipped != nil, nil //nolint:nilerr // the same error sets the delivery aside, where a person sees it
	}
	result, err := b.mapOne(ctx, r)
	r.result = result
	if err != nil || result.Kind != mapping.Order {
		return err == nil && result.Kind == mapping.Skip, nil
	}
	err = b.director.DB.View(ctx, func(tx *store.Tx) (err error) {
		same, err = b.newSale(r).isKnown(tx)
		return err
	})
	return same, err
}
