package relay

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A request ends with its timeout, but nothing can stop a function that ignores its context. If its lease ran out, the ticket
// would take one worker after the other, and the undo of its step could overtake it. So a running call renews its lease.

// calls are the calls of functions that are running in this process. It is safe for concurrent use.
type calls struct {
	mu        sync.Mutex
	isOverdue map[*job]bool
}

// call sends a letter. If that calls a function, the job keeps its lease until the function returns.
func (l *lane) call(ctx context.Context, j *job, letter outbox.Request) outbox.Reply {
	if !l.remote.inCode() {
		return l.remote.Client.Send(ctx, letter)
	}
	if l.remote.Transactional {
		ctx = l.withLeaseCheck(ctx, j)
		ctx = context.WithValue(ctx, noTxStepsBeforeKey{}, j.step.hasNoTxStepsBefore)
	}
	l.r.calls.begin(j)
	defer l.r.calls.end(j)
	returned := make(chan struct{})
	defer close(returned)
	// Most calls have returned by then, and cost no goroutine and no write.
	renewal := time.AfterFunc(j.claim.Left()/3, func() { l.keepRenewing(j, returned) })
	defer renewal.Stop()
	return l.remote.Client.Send(ctx, letter)
}

func (l *lane) keepRenewing(j *job, returned <-chan struct{}) {
	for {
		if l.uptime()-j.next.at > l.remote.Timeout {
			l.r.calls.markOverdue(j)
		}
		var err error
		if j.ticket.ID != 0 { // a function inside its transition has no row yet
			err = l.r.opt.DB.Update(context.Background(), func(tx *outbox.Tx) error { return outbox.RenewLease(tx, j.claim, j.ticket.ID) })
		}
		if errors.Is(err, db.ErrClosed) {
			return
		}
		wait := l.r.opt.Lease / 4
		if err != nil {
			l.log.Warn("the lease of a running call could not be renewed", "id", j.ticket.ID, "error", err)
			wait = min(wait, time.Second)
		}
		select {
		case <-returned:
			return
		case <-time.After(wait):
		}
	}
}

func (c *calls) begin(j *job) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isOverdue == nil {
		c.isOverdue = map[*job]bool{}
	}
	c.isOverdue[j] = false
}

func (c *calls) end(j *job) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.isOverdue, j)
}

func (c *calls) markOverdue(j *job) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, isRunning := c.isOverdue[j]
	if isRunning {
		c.isOverdue[j] = true
	}
}

// holds reports whether a call of a lease is running. This process never frees such a lease, even if a renewal has failed.
func (c *calls) holds(lease outbox.VoidLease) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for j := range c.isOverdue {
		if j.claim.Token == lease.Token {
			return true
		}
	}
	return false
}

// troubles names the overdue calls, oldest ticket first.
func (c *calls) troubles() (all health.List) {
	c.mu.Lock()
	defer c.mu.Unlock()
	byTicket := func(a, b *job) int { return cmp.Compare(a.ticket.ID, b.ticket.ID) }
	for _, j := range slices.SortedFunc(maps.Keys(c.isOverdue), byTicket) {
		var ticket any = j.ticket.ID
		if j.ticket.ID == 0 {
			ticket = j.ticket.Key
		}
		if c.isOverdue[j] {
			all = append(all, health.New(health.CallOverdue, j.ticket.EffectType, "Ticket", ticket))
		}
	}
	return all
}
