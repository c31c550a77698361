package inbox

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// The bounds of one pass over the waiting deliveries. Further ones are looked through for cancellations alone.
const (
	passDeliveries = 1024
	passBytes      = 8 << 20
	passPage       = 64
	passWorkers    = 64 // deliveries settled at the same time, whose commits are then one
	readWorkers    = 8  // deliveries mapped at the same time
)

// passAfter is how soon a lane passes after a commit that did not wake it, such as the delivery of another server, which
// may have left it behind.
const passAfter = 2 * time.Second

// yieldFor is how long a lane pauses while requests keep coming, since a sender waits for a response and not for a decision.
//   - Between two passes it lets webhooks share the commit of their decisions. A longer pause would make that commit long
//     enough to delay the next response.
//   - Between two pages of a backlog it leaves the CPUs to the requests: mapping can fill all of them.
const yieldFor = 5 * time.Millisecond

// lane decides the deliveries of one source, so that a shop that does not answer holds up no other.
type lane struct {
	*Inbox
	source *Source
	ahead  int64         // the last delivery that readAhead has seen
	soon   time.Duration // until the first postponed delivery is due, by the last pass
	found  bool          // the last pass has found a due delivery
	beaten time.Time     // when the last sign of life was written
}

func (l *lane) run(ctx context.Context) {
	l.director.DB.Jobs().Run(ctx, wake.Job{Own: passAfter, Others: passAfter, Bell: l.bells[l.source.Name], Do: l.round})
}

// round makes one pass, and says when the next delivery or sign of life is due.
func (l *lane) round(ctx context.Context, _ wake.Cause) wake.Next {
	l.soon = beatEvery
	l.found = false
	more, err := l.beatAndPass(ctx)
	if ctx.Err() != nil {
		return wake.End()
	}
	if err != nil {
		l.ahead = 0 // a failover may give ids out again
		l.log.Warn("messages wait: the file can't be read or written", "source", l.source.Name, "error", err)
		return wake.Pause(passAfter)
	}
	if more {
		return wake.In(0)
	}
	l.ahead = 0
	anotherHasCome := len(l.bells[l.source.Name]) > 0
	if l.found && anotherHasCome {
		_ = wake.Sleep(ctx, yieldFor) // the job ends with ctx
		return wake.In(0)
	}
	sinceBeat := l.now().Round(0).Sub(l.beaten).Abs()
	return wake.In(min(l.soon, beatEvery-sinceBeat))
}

func (l *lane) beatAndPass(ctx context.Context) (more bool, err error) {
	if err := l.beat(ctx); err != nil {
		return false, err
	}
	return l.pass(ctx)
}

// pass maps the due deliveries before it decides any, so that a later cancellation counts. more reports that due
// deliveries remain.
func (l *lane) pass(ctx context.Context) (more bool, err error) {
	if l.source.AddsTickets() {
		return l.replayTickets(ctx)
	}
	var sales []reading
	var after, bytes int64
	for len(sales) < passDeliveries && bytes < passBytes {
		page, err := l.waiting(ctx, after)
		if err != nil { // the orders that were read are decided all the same
			return false, errors.Join(err, l.decide(ctx, sales))
		}
		if len(page) == 0 {
			return false, l.decide(ctx, sales)
		}
		l.found = true
		after = page[len(page)-1].ID
		began := time.Now()
		readings := l.readAll(ctx, page)
		l.yieldInBacklog(ctx, page, began)
		for _, r := range readings {
			bytes += int64(len(r.delivery.Body))
		}
		found, err := l.settleFirst(ctx, readings)
		if err != nil {
			return false, err
		}
		sales = append(sales, found...)
	}
	if err := l.readAhead(ctx, after); err != nil {
		return false, err
	}
	return true, l.decide(ctx, sales)
}

// yieldInBacklog pauses after the mapping of a full page, if an order or a message was accepted since that began.
func (l *lane) yieldInBacklog(ctx context.Context, page []shop.Delivery, began time.Time) {
	if len(page) == passPage && l.director.DB.OptimisticAcceptSince(began) {
		_ = wake.Sleep(ctx, yieldFor) // the pass's next transaction fails with ctx
	}
}

// waiting reads the next deliveries of the source that are due. Those that it passes over shorten l.soon.
func (l *lane) waiting(ctx context.Context, after int64) (due []shop.Delivery, err error) {
	err = l.director.DB.View(ctx, func(tx *outbox.Tx) error {
		due = due[:0]
		for len(due) == 0 {
			page, err := shop.In(tx).WaitingDeliveries(l.source.Name, after, passPage)
			if err != nil {
				return err
			}
			if len(page) == 0 {
				return nil
			}
			after = page[len(page)-1].ID
			for _, d := range page {
				if d.DueAt <= tx.Now() {
					due = append(due, d)
				} else {
					l.soon = time.Duration(min(l.soon.Milliseconds(), d.DueAt-tx.Now())) * time.Millisecond
				}
			}
		}
		return nil
	})
	return due, err
}

// readAhead settles the cancellations and refunds among the deliveries that this pass does not reach. It maps each once.
func (l *lane) readAhead(ctx context.Context, after int64) error {
	after = max(after, l.ahead)
	for {
		page, err := l.waiting(ctx, after)
		if err != nil {
			return err
		}
		if len(page) == 0 {
			return nil
		}
		began := time.Now()
		readings := readEach(page, func(d shop.Delivery) reading {
			r := reading{delivery: d, source: l.source, asked: d.Asked}
			if l.single(ctx, &r) {
				r.result, r.err = l.mapOne(ctx, r)
			}
			return r
		})
		l.yieldInBacklog(ctx, page, began)
		back := slices.DeleteFunc(readings, func(r reading) bool { return !r.takesBack() })
		if _, err := l.settleFirst(ctx, back); err != nil {
			return err
		}
		after = page[len(page)-1].ID
		l.ahead = after
	}
}

// each calls do for every item, several at a time, so that one commit serves many.
func each[T any](all []T, do func(T) error) error {
	var group errgroup.Group
	group.SetLimit(passWorkers)
	for _, one := range all {
		group.Go(func() error { return do(one) })
	}
	return group.Wait()
}
