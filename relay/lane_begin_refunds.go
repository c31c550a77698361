package relay

import (
	"cmp"
	"slices"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// The gates of a set are asked before any of its attempts is written. Refunds must still get the answers that they would
// get one after the other, and there are three ways in which one depends on the attempt of another:
//
//   - The gate counts the sends of its order's other refunds against the payment. The later refund is deferred.
//   - At a keyless gateway a refund waits for the sends of every order with its payment. It is deferred too.
//   - The refund limits count all sends. The store weighs the whole set in its order.

// deferDependent returns the jobs that may begin together, oldest first, so that the older ticket gets the remainder of a
// payment. Each of the others begins alone, after the set's commit.
func (l *lane) deferDependent(tx *outbox.Tx, jobs []*job) (independent []*job, err error) {
	if !l.sendsRefunds() || len(jobs) == 1 {
		return jobs, nil
	}
	oldestFirst := slices.SortedFunc(slices.Values(jobs), func(a, b *job) int { return cmp.Compare(a.ticket.ID, b.ticket.ID) })
	beginning := map[string]bool{} // by order
	for _, j := range oldestFirst {
		orders, err := l.ordersThatConcern(tx, j)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(orders, func(order string) bool { return beginning[order] }) {
			j.next = planned{deferred: true}
			continue
		}
		beginning[j.ticket.AggregateID] = true
		independent = append(independent, j)
	}
	return independent, nil
}

// ordersThatConcern lists the orders whose attempts can change a refund's next step.
func (l *lane) ordersThatConcern(tx *outbox.Tx, j *job) ([]string, error) {
	_, keyless := l.remote.lists()
	if !keyless {
		return []string{j.ticket.AggregateID}, nil
	}
	orders, err := shop.In(tx).OrdersPaidBy(j.outgoing.Refs()["payment"])
	return append(orders, j.ticket.AggregateID), err
}

// holdOverLimit counts the refunds that are about to be sent against the limits, and parks those that have no room.
func (l *lane) holdOverLimit(tx *outbox.Tx, jobs []*job) error {
	if len(l.r.opt.RefundLimits) == 0 {
		return nil
	}
	var weighed []*job
	for _, j := range jobs {
		isRepeat := j.next.past.Unknown > 0 // it has been counted
		if j.next.do == stepSend && !isRepeat {
			weighed = append(weighed, j)
		}
	}
	exceeded, err := shop.In(tx).ExceededLimits(ticketsOf(weighed), l.r.opt.RefundLimits)
	if err != nil {
		return err
	}
	for _, j := range weighed {
		limit := exceeded[j.ticket.ID]
		if limit == nil {
			continue
		}
		why := "nothing was sent: it would exceed the refund limit of " + limit.Text + ". If it is right, retry it with --confirm 'send again', or in the console"
		j.next.step = parks(outbox.NewReason(why, outbox.CauseOverLimit, "limit", limit.Text))
	}
	return nil
}
