package inbox

import (
	"context"
	"slices"
	"time"

	"comanda/schema/health"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// troublesAfter is how soon after a commit the inbox checks for troubles.
const troublesAfter = time.Minute

// Problems returns the result of the last check, without asking the file.
func (b *Inbox) Problems() health.List {
	found := b.found.Load()
	if found == nil {
		return nil
	}
	return slices.Clone(*found)
}

// watchTroubles checks for troubles until ctx ends.
func (b *Inbox) watchTroubles(ctx context.Context) {
	b.director.DB.Jobs().Run(ctx, wake.Job{Own: troublesAfter, Others: troublesAfter, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		b.findTroubles(ctx)
		return wake.Asleep()
	}})
}

// clocksFarApart is the difference between a source's clock and ours from which a person is told.
const clocksFarApart = 5 * time.Minute

// compareClocks follows a successful read of the list. It reports whether the trouble about the clocks has changed.
func (s *Source) compareClocks(t turn) (changed bool) {
	atShop, _ := t.beganAt(s)
	ahead := time.UnixMilli(atShop).Sub(time.UnixMilli(t.began)).Round(time.Minute)
	var minutes int64
	if ahead.Abs() >= clocksFarApart {
		minutes = int64(ahead / time.Minute)
	}
	return s.minutesAhead.Swap(minutes) != minutes
}

// listTroubles finds lists that fail, webhooks that are silent and clocks that differ.
func (b *Inbox) listTroubles(tx *outbox.Tx) (all health.List, err error) {
	known, err := shop.In(tx).Sources()
	for _, row := range known {
		s := b.sources[row.Name]
		if s == nil {
			continue
		}
		all = append(all, row.Problems()...)
		if row.ReliesOnList() && s.refundListFails.Load() {
			all = append(all, health.New(health.RefundsUnread, s.Name))
		}
		ahead := s.minutesAhead.Load()
		if ahead != 0 {
			all = append(all, health.New(health.SourceClock, s.Name, "Minutes", max(ahead, -ahead), "Ahead", ahead > 0))
		}
	}
	return all, err
}

func (b *Inbox) findTroubles(ctx context.Context) {
	b.finding.Lock()
	defer b.finding.Unlock()
	var all health.List
	err := b.director.DB.View(ctx, func(tx *outbox.Tx) error {
		var err error
		if all, err = b.listTroubles(tx); err != nil {
			return err
		}
		debts, err := b.debtTroubles(tx)
		if err != nil {
			return err
		}
		all = append(all, debts...)
		waiting, err := shop.In(tx).WaitingSources()
		for _, w := range waiting {
			if b.sources[w.Source] == nil {
				all = append(all, health.New(health.SourceMissing, w.Source, "N", w.N))
			}
		}
		if err != nil {
			return err
		}
		if !b.refundsAll {
			return nil
		}
		known, err := shop.In(tx).HasCreditLimits()
		if !known {
			all = append(all, health.New(health.NoCreditLimits, ""))
		}
		return err
	})
	if err != nil {
		return // the next check tells
	}
	for _, s := range b.order {
		if s.Signed != nil {
			all = append(all, s.Signed.Mistakes(s.Name)...)
		}
	}
	b.found.Store(&all)
}
