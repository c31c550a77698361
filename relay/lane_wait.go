package relay

import (
	"cmp"
	"context"
	"maps"
	"math"
	"strings"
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
	recordsFailed bool // the read of its order's records, in this wait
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
	w.looked = time.Now()
	if all.of == nil {
		all.of = map[int64]wait{}
	}
	if time.Since(all.swept) > forgetWait {
		maps.DeleteFunc(all.of, func(_ int64, old wait) bool { return time.Since(old.looked) > forgetWait })
		all.swept = w.looked
	}
	all.of[ticket] = w
}

// running is the time since the relay's start. A single pass has none: each one would want the lists anew.
func (l *lane) running() time.Duration {
	if !l.looping.Load() {
		return math.MaxInt64
	}
	return time.Since(l.r.made)
}

// waiter describes a job's refund. A single pass has no memory of having waited.
func (l *lane) waiter(j *job, past store.Past) store.Waiter {
	_, keyless := l.remote.lists()
	source, _, _ := strings.Cut(j.ticket.AggregateID, "/") // the ids of a source's orders begin with its name
	w := store.Waiter{Ticket: j.ticket, Outgoing: j.outgoing, Through: j.wait.through, Running: l.running(), Waited: math.MaxInt64,
		Keyless: keyless && past.Unknown == 0, Records: !j.wait.recordsFailed && !l.listsRecords(source)}
	if l.looping.Load() {
		w.Waited = time.Since(cmp.Or(j.wait.since, time.Now()))
	}
	return w
}

// awaitNews puts a refund back that must still wait after it has lingered for so long. over means that the job has ended with e.
func (l *lane) awaitNews(ctx context.Context, j *job, linger time.Duration) (e end, over bool, err error) {
	giveUp := time.Now().Add(min(linger, l.spareTime(j)))
	for {
		why, err := l.lookAhead(j)
		if err != nil {
			return end{}, true, err
		}
		if why == "" {
			return end{}, false, nil
		}
		if ctx.Err() != nil || !time.Now().Before(giveUp) {
			e, err = l.keepWaiting(j, why)
			return e, true, err
		}
		time.Sleep(lingerEvery)
	}
}

// lookAhead finds out, before any request, what a refund's next step needs to have read, and why it must wait if it does.
// It only reads; planAndBegin decides.
func (l *lane) lookAhead(j *job) (why string, err error) {
	var w store.Wait
	err = l.r.opt.DB.ViewDraft(context.Background(), func(tx *store.Tx) error {
		past, err := tx.Past(j.ticket, l.remote.Name, l.remote.Address)
		if err != nil {
			return err
		}
		err = tx.Together(
			func() (err error) { w, err = shopOf(tx).RefundWait(l.waiter(j, past)); return err },
			func() (err error) { j.reads.garbled, err = shopOf(tx).Garbled(j.ticket.ID); return err },
			func() (err error) { j.reads.trouble, err = shopOf(tx).ListTrouble(l.remote.Name); return err })
		if err != nil {
			return err
		}
		next := l.remote.plan(j.ticket, past, int64(l.r.opt.RetryBudget))
		if next.do != stepSend {
			w.Why, w.Shop = "", ""
		}
		j.reads.hasOrder = w.HasOrder
		j.reads.list, j.reads.shop = w.HasOrder && l.remote.readsFirst(next, past), w.Shop
		return nil
	})
	j.wait.through = w.Through
	return w.Why, err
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
