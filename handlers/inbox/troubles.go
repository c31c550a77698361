package inbox

import (
	"context"
	"fmt"
	"time"

	"comanda/store"
	"comanda/store/wake"
)

// troublesAfter is how soon after a commit the inbox checks for troubles.
const troublesAfter = time.Minute

// trouble is one thing that a person should hear of while it lasts.
type trouble struct{ cause, detail string }

// Troubles returns the result of the last check, without asking the file: causes, and a sentence for each.
func (b *Inbox) Troubles() (causes, details []string) {
	found := b.found.Load()
	if found == nil {
		return nil, nil
	}
	for _, t := range *found {
		causes, details = append(causes, t.cause), append(details, t.detail)
	}
	return causes, details
}

// watchTroubles checks for troubles until ctx ends.
func (b *Inbox) watchTroubles(ctx context.Context) {
	b.director.DB.Jobs().Run(ctx, wake.Job{Own: troublesAfter, Others: troublesAfter, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		b.findTroubles(ctx)
		return wake.Asleep()
	}})
}

// listTroubles finds lists that fail and webhooks that are silent.
func (b *Inbox) listTroubles(tx *store.Tx) (all []trouble, err error) {
	known, err := tx.Sources()
	for _, row := range known {
		s := b.sources[row.Name]
		if s == nil {
			continue
		}
		causes, details := row.Troubles()
		for i := range causes {
			all = append(all, trouble{causes[i], details[i]})
		}
		if row.ReliesOnList() && s.refundListFails.Load() {
			all = append(all, trouble{"refunds of source " + s.Name + " unread", fmt.Sprintf("refunds that are made at the source %s are not found: check that its key may read them; the log has the vendor's answer", s.Name)})
		}
	}
	return all, err
}

func (b *Inbox) findTroubles(ctx context.Context) {
	b.finding.Lock()
	defer b.finding.Unlock()
	var all []trouble
	err := b.director.DB.View(ctx, func(tx *store.Tx) error {
		var err error
		if all, err = b.listTroubles(tx); err != nil {
			return err
		}
		waiting, err := tx.WaitingSources()
		for _, w := range waiting {
			if b.sources[w.Source] == nil {
				all = append(all, trouble{"source " + w.Source + " missing", fmt.Sprintf("%d messages of the source %s wait, and the settings name no such source: put its [[source]] back into comanda.toml, and they are decided", w.N, w.Source)})
			}
		}
		if err != nil {
			return err
		}
		if !b.refundsAll {
			return nil
		}
		known, err := tx.HasCreditLimits()
		if !known {
			all = append(all, trouble{"no credit limits", "refunds are real and no customer has a credit limit, so every order is given back: set limits with `comanda credit set`, or say in comanda.toml what your orders need"})
		}
		return err
	})
	if err != nil {
		return // the next check tells
	}
	for _, s := range b.order {
		if s.Signed != nil && s.Signed.Warning() != "" {
			all = append(all, trouble{"secret of source " + s.Name, s.Signed.Warning()})
		}
	}
	b.found.Store(&all)
}
