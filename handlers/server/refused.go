package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"comanda/handlers/server/problem"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The keeper's limits: one body each refusedEvery, and refusedBurst different orders more in as many of these periods.
// refusedQueue of them wait for the file, each for refusedWait.
const (
	refusedEvery = time.Second
	refusedBurst = 100
	refusedQueue = 2*refusedBurst + 4
	refusedWait  = 5 * time.Second
)

// unsignedEvery is how often an unsigned body is kept. Any stranger can send one, and at this pace needs days to push
// out the refused bodies of real senders.
const unsignedEvery = 10 * time.Minute

// keeper stores refused bodies for a person to read. It works in the background and at a bounded pace, so a
// sender gone mad fills neither disk nor memory and delays no answer. Other refusals are only logged.
type keeper struct {
	db    *store.DB
	log   *slog.Logger
	now   func() time.Time
	queue chan shop.Refused
	done  chan struct{}

	mu     sync.Mutex
	paces  [2]refusalPace // of the others, of the unsigned
	closed bool
}

// refusalPace bounds how many refused bodies are kept, and lets each order of a batch through once.
type refusalPace struct {
	last   time.Time // when a body was last taken in its turn
	since  time.Time // when orders was emptied
	orders map[string]bool
}

// admits reports whether a body is kept. order tells its order from others; "" if it names none.
func (p *refusalPace) admits(order string, now time.Time, every time.Duration) bool {
	if p.orders == nil || now.Sub(p.since).Abs() >= refusedBurst*every {
		p.since, p.orders = now, map[string]bool{}
	}
	fresh := order != "" && !p.orders[order] && len(p.orders) < refusedBurst
	if fresh {
		p.orders[order] = true
	}
	if now.Sub(p.last).Abs() < every {
		return fresh
	}
	p.last = now
	return true
}

// errTight: the room that is left is for orders.
var errTight = errors.New("the disk is nearly full")

func newKeeper(db *store.DB, log *slog.Logger, now func() time.Time) *keeper {
	k := &keeper{db: db, log: log, now: now, queue: make(chan shop.Refused, refusedQueue), done: make(chan struct{})}
	go k.run()
	return k
}

// offer takes r or not, and reports which. It never waits.
func (k *keeper) offer(r shop.Refused) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	now, kind, every := k.now(), 0, refusedEvery
	if r.Problem == problem.Unsigned {
		kind, every = 1, unsignedEvery
	}
	order := cmp.Or(r.OrderID, r.EventID)
	if r.Source != "" {
		order = string(r.Digest)
	}
	if k.closed || !k.paces[kind].admits(order, now, every) {
		return false
	}
	r.Size, r.Body = max(r.Size, len(r.Body)), bytes.Clone(r.Body[:min(len(r.Body), shop.RefusedBytes)])
	select {
	case k.queue <- r:
		return true
	default:
		return false
	}
}

func (k *keeper) run() {
	defer close(k.done)
	for r := range k.queue {
		batch := []shop.Refused{r}
		for range len(k.queue) {
			batch = append(batch, <-k.queue)
		}
		if err := k.keep(batch...); err != nil {
			k.log.Warn("a refused body was not kept", "problem", r.Problem, "bodies", len(batch), "error", err)
		}
	}
}

func (k *keeper) keep(batch ...shop.Refused) error {
	if k.db.Tight() {
		return errTight
	}
	ctx, cancel := context.WithTimeout(context.Background(), refusedWait)
	defer cancel()
	return k.db.Accept(ctx, func(tx *outbox.Tx) error {
		for _, r := range batch {
			if err := shop.In(tx).KeepRefused(r); err != nil {
				return err
			}
		}
		return nil
	})
}

// close writes the queued bodies and takes no more.
func (k *keeper) close() {
	k.mu.Lock()
	if !k.closed {
		k.closed = true
		close(k.queue)
	}
	k.mu.Unlock()
	<-k.done
}
