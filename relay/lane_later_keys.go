package relay

import (
	"context"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// laterKeys continues the lookup of a presumed send whose present key has had no effect. The original file may have
// retired that key, and a refused key leaves no trace, so the next keyBudget keys are all asked for. keys ends with the
// first one that the target knows, and is nil if it knows none. If the present key has failed and the target does not say
// what became of the later ones, the failure stands, and keys has the next one, to which the doubt passes.
func (l *lane) laterKeys(ctx context.Context, j *job, present lookupResult) (a lookupResult, keys []string) {
	o := j.outgoing
	o.Receipt = ""
	for range keyBudget {
		if l.noTimeLeft(ctx, j.claim) {
			why := outbox.NewReason("no time was left to ask for later keys", outbox.CauseLookup, "kind", "no_time_for_later_keys")
			unasked := outbox.Finding{Lookup: outbox.CouldNotAsk}.Saying(why)
			return lookupResult{Finding: unasked, interrupted: ctx.Err() != nil}, nil
		}
		o.Retired++
		o.Key = l.remote.Client.Key(o)
		keys = append(keys, o.Key)
		a = l.lookup(ctx, o)
		ignoresKey := a.Lookup == present.Lookup && a.Receipt == present.Receipt // it gives every key the same answer
		switch {
		case a.Lookup == outbox.Absent, ignoresKey:
			continue
		case a.Lookup == outbox.Unclear && present.Lookup == outbox.FoundFailed:
			return present, keys[:1]
		case a.Lookup == outbox.CouldNotAsk, a.Lookup == outbox.Unclear:
			return a, nil
		default:
			return present, keys
		}
	}
	return present, nil
}

// skipKeys moves a ticket on to the last of keys, and returns nil: its next step looks it up under that one.
func (l *lane) skipKeys(j *job, attempt int64, a lookupResult, keys []string) *end {
	last := len(keys) - 1
	detail := a.Detail + "; the original may have gone on with the later key " + keys[last]
	why := outbox.NewReason(detail, outbox.CauseLookup, "kind", "later_key", "key", keys[last]).Quoting(a.Why())
	var ours bool
	err := l.write(j, func(tx *outbox.Tx) (err error) {
		row := outbox.Ended{ID: attempt, Outcome: string(a.Lookup), Status: a.Status, Receipt: a.Receipt, Detail: detail, Cause: why.Cause}
		if err := tx.EndAttempt(row); err != nil {
			return err
		}
		if a.Lookup == outbox.FoundFailed {
			if err := noteFailedKey(tx, j, a.Receipt); err != nil {
				return err
			}
		}
		ours, err = tx.SkipKeys(j.claim.Token, j.ticket.ID, keys[:last])
		return err
	})
	if err != nil {
		return &end{outcome: orLost(ours, outcomeRetried), detail: detail, err: err}
	}
	if !ours {
		return &end{outcome: outcomeLost, detail: detail}
	}
	return nil
}

// noteFailedKey books a failure that a lookup has found, unless it is of another key or refund. Otherwise a refund that
// the backup had as pending would count as under way for ever.
func noteFailedKey(tx *outbox.Tx, j *job, receipt string) error {
	now, err := tx.Outgoing(j.ticket.ID, j.outgoing.LedgerType)
	if err != nil {
		return err
	}
	if now.Key != j.outgoing.Key { // another worker has moved on
		return nil
	}
	old, err := tx.OfRetiredKey(j.ticket.ID, receipt)
	if err != nil {
		return err
	}
	other, err := shop.In(tx).OfAnotherRefund(j.ticket, receipt)
	if err != nil {
		return err
	}
	if old || other {
		return nil
	}
	return shop.In(tx).KeyHasFailed(j.ticket.ID)
}
