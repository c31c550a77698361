package relay

import (
	"context"
	"slices"
	"time"

	"comanda/store"
)

// After a restore, a line or a refund of an order of the gap leaves only once the other decision's target has been asked for
// that decision's keys. A target that is simulated, or has no lookup, can't be asked, and holds nothing up.

// compareAgain is how soon the other target is asked again after it could not be. The pause grows with the ticket's tries.
func compareAgain(t store.Ticket) time.Duration {
	return store.Pace{Least: 10 * time.Second, Most: 5 * time.Minute}.After(t.Attempts * 2000)
}

// comparison is the result of those lookups.
type comparison struct {
	asked, found bool
	wait         store.Requeue // has a detail if they could not be made
}

func (c comparison) letsGo() bool { return !c.found && c.wait.Detail == "" }

// compare looks up the keys of the other decision on a claimed ticket's order, if that is due.
func (r *Runner) compare(ctx context.Context, claim store.Claim, t store.Ticket) (c comparison, err error) {
	var others []store.Outgoing
	var at *lane
	var state string
	err = r.opt.DB.View(context.Background(), func(tx *store.Tx) (err error) {
		if others, err = shopOf(tx).OtherDecision(t); err != nil || len(others) == 0 {
			return err
		}
		if at = r.laneToAsk(others[0]); at != nil {
			target, err := tx.Target(at.remote.Name)
			state = target.State(tx.Now())
			return err
		}
		return nil
	})
	if err != nil || at == nil {
		return c, err
	}
	later := func(after time.Duration, why string) (comparison, error) {
		return comparison{wait: store.Requeue{WaitMS: min(after, r.opt.RetryMax).Milliseconds(),
			Detail: "this file was restored: waits until " + at.remote.Name + " has said whether this order was decided the other way before; " + why}}, nil
	}
	if state == "paused" || state == "held" {
		return later(compareAgain(t), "it is "+state)
	}
	for _, o := range withLaterKeys(others) {
		if ctx.Err() != nil || claim.Left() < at.remote.Timeout {
			return later(time.Second, "no time was left to ask")
		}
		o.Key = at.remote.Client.Key(o)
		switch a := at.lookup(ctx, o); a.Knowledge {
		case store.Found, store.FoundPending:
			return comparison{asked: true, found: true}, nil
		case store.CouldNotAsk:
			return later(max(compareAgain(t), a.RetryAfter), a.Detail)
		}
	}
	return comparison{asked: true}, nil
}

// withLaterKeys adds the keys that may have followed a refund's first.
func withLaterKeys(others []store.Outgoing) []store.Outgoing {
	for o := others[0]; o.LedgerType == store.LedgerRefund && o.Retired < keyBudget; {
		o.Retired++
		others = append(others, o)
	}
	return others
}

// laneToAsk is the lane that would have sent a ticket, if it can look it up; otherwise nil.
func (r *Runner) laneToAsk(o store.Outgoing) *lane {
	for _, l := range r.lanes {
		if store.Family(l.remote.Name) == o.LedgerType && l.remote.CanLookup && (l.remote.Serves == nil || l.remote.Serves(o.Refs()["gateway"])) {
			return l
		}
	}
	return nil
}

// record puts back the claimed tickets of an order that must not leave now, and notes the result, which stops them if the
// other decision was found.
func (c comparison) record(tx *store.Tx, token string, tickets ...store.Ticket) error {
	for _, t := range tickets {
		if c.letsGo() {
			break
		}
		if _, err := tx.Requeue(token, t.ID, c.wait); err != nil {
			return err
		}
	}
	if !c.asked {
		return nil
	}
	return shopOf(tx).Compared(tickets[0].AggregateID, c.found)
}

// compareFirst runs before a job's first send. over means that the ticket was put back.
func (l *lane) compareFirst(ctx context.Context, j *job) (e end, over bool, err error) {
	if !j.restored || j.outgoing.WentOut {
		return e, false, nil
	}
	c, err := l.r.compare(ctx, j.claim, j.ticket)
	if err == nil && (c.asked || !c.letsGo()) {
		err = l.write(j, func(tx *store.Tx) error { return c.record(tx, j.claim.Token, j.ticket) })
	}
	return end{released, c.wait.Detail}, !c.letsGo(), err
}

// compareLocal does the same for a claim of simulated effects, and returns the tickets that may be carried out.
func (r *Runner) compareLocal(ctx context.Context, claim store.Claim) []store.Ticket {
	if len(claim.Tickets) == 0 || !slices.ContainsFunc(r.lanes, func(l *lane) bool { return l.remote.CanLookup }) || !r.mayBeRestored() {
		return claim.Tickets
	}
	var orders []string
	byOrder := map[string][]store.Ticket{}
	for _, t := range claim.Tickets {
		if t.EffectType == store.TicketInventorySync || t.EffectType == store.TicketIssueRefund {
			if byOrder[t.AggregateID] = append(byOrder[t.AggregateID], t); len(byOrder[t.AggregateID]) == 1 {
				orders = append(orders, t.AggregateID)
			}
		}
	}
	back, asking := map[int64]bool{}, ctx
	for _, order := range orders {
		tickets := byOrder[order]
		c, err := r.compare(asking, claim, tickets[0])
		if err == nil && (c.asked || !c.letsGo()) {
			err = r.opt.DB.Update(context.Background(), func(tx *store.Tx) error { return c.record(tx, claim.Token, tickets...) })
		}
		if err != nil { // its tickets come free with the lease
			r.opt.Log.Error("the other decision could not be looked up", "order_id", order, "error", err)
		}
		if c.wait.Detail != "" { // one silent target must not cost the batch a timeout an order
			var cancel func()
			asking, cancel = context.WithCancel(ctx)
			cancel()
		}
		for _, t := range tickets {
			back[t.ID] = err != nil || !c.letsGo()
		}
	}
	return slices.DeleteFunc(claim.Tickets, func(t store.Ticket) bool { return back[t.ID] })
}

// mayBeRestored is false if the file has surely had no epoch.
func (r *Runner) mayBeRestored() bool {
	var e store.Epoch
	err := r.opt.DB.View(context.Background(), func(tx *store.Tx) (err error) { e, err = tx.Epoch(); return err })
	return err != nil || e.Number > 0
}
