package relay

import (
	"cmp"
	"context"
	"maps"
	"math"
	"sync"
	"time"

	"comanda/store"
)

// waiting is the outcome of a try after which a refund waits for news.
const waiting = "waiting"

// The pace of a refund that waits for news.
const (
	lingerFor   = time.Second // it keeps its claim, since most deliveries are read within milliseconds
	lingerEvery = 20 * time.Millisecond
	soonestLook = 250 * time.Millisecond
	latestLook  = 30 * time.Second
	forgetWait  = 5 * time.Minute // another process has taken the ticket
)

// waits remembers, from one claim of a refund to the next, which deliveries it waits for. Losing that costs only time.
type waits struct {
	mu    sync.Mutex
	of    map[int64]wait // by ticket
	swept time.Time
}

type wait struct {
	through       int64 // as in store.Wait
	since, looked time.Time
}

// take removes and returns a ticket's wait; the zero value if it has none.
func (all *waits) take(ticket int64) wait {
	all.mu.Lock()
	defer all.mu.Unlock()
	w := all.of[ticket]
	delete(all.of, ticket)
	if time.Since(w.looked) > forgetWait {
		return wait{}
	}
	return w
}

func (all *waits) put(ticket int64, w wait) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if w.looked = time.Now(); all.of == nil {
		all.of = map[int64]wait{}
	}
	if time.Since(all.swept) > forgetWait {
		maps.DeleteFunc(all.of, func(_ int64, old wait) bool { return time.Since(old.looked) > forgetWait })
		all.swept = w.looked
	}
	all.of[ticket] = w
}

// waiter describes a job's refund. A single pass has no start and no memory of its own: each one would want the lists anew.
func (l *lane) waiter(j *job, past store.Past) store.Waiter {
	_, keyless := l.remote.lists()
	w := store.Waiter{Ticket: j.ticket, Outgoing: j.outgoing, Through: j.wait.through, Running: math.MaxInt64, Waited: math.MaxInt64, Keyless: keyless && past.Unknown == 0}
	if l.looping.Load() {
		w.Running, w.Waited = time.Since(l.r.made), time.Since(cmp.Or(j.wait.since, time.Now()))
	}
	return w
}

// lookAhead finds out, before any request, whether a refund's next step needs the payment's list, and why it must wait
// if it does. It only reads; planAndBegin decides.
func (l *lane) lookAhead(ctx context.Context, j *job) (reads bool, why string, err error) {
	j.wait, j.listed = l.waits.take(j.ticket.ID), false
	giveUp := time.Now().Add(min(lingerFor, j.claim.Left()-2*l.remote.Timeout))
	for {
		var w store.Wait
		err = l.r.opt.DB.ViewDraft(context.Background(), func(tx *store.Tx) error {
			past, err := tx.Past(j.ticket, l.remote.Name, l.remote.Address)
			if err != nil {
				return err
			}
			next := l.remote.plan(j.ticket, past, int64(l.r.opt.RetryBudget))
			if w, err = shopOf(tx).RefundWait(l.waiter(j, past)); next.do != stepSend {
				w.Why = ""
			}
			reads = w.HasOrder && l.remote.readsFirst(next, past)
			return err
		})
		j.wait.through = w.Through
		if err != nil || w.Why == "" || !j.wait.since.IsZero() || ctx.Err() != nil || !time.Now().Before(giveUp) {
			return reads, w.Why, err
		}
		time.Sleep(lingerEvery)
	}
}

// keepWaiting puts a refund back, with no charge, until its next look.
func (l *lane) keepWaiting(j *job, why string) (e end, err error) {
	if j.wait.since.IsZero() {
		j.wait.since = time.Now()
	}
	l.waits.put(j.ticket.ID, j.wait)
	pace := store.Pace{Least: soonestLook, Most: max(soonestLook, min(latestLook, l.r.opt.RetryMax))}
	again := store.Requeue{WaitMS: pace.After(time.Since(j.wait.since).Milliseconds() / 4).Milliseconds(), Detail: why}
	err = l.write(j, func(tx *store.Tx) (err error) {
		e, err = requeueIn(tx, j, waiting, again)
		return err
	})
	return e, err
}
