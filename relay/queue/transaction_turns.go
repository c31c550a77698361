package queue

import (
	"context"
	"database/sql"
	"sync/atomic"
	"time"

	"comanda/store/appdb"
)

// The transactional effects of a process share the application's pool with the application itself. This file bounds their part.

const (
	mostConnections = 16
	// How long a turn is withheld: one of the process after "too many clients", and one of the effect after a conflict. Sixteen
	// transactions that all conflict get less done than one.
	afterTooManyClients = time.Minute
	afterConflict       = time.Second

	tooManyClients = "53300"
)

// connectionsFor is how many transactions may be open at once: at most half of a bounded pool.
func connectionsFor(pool *sql.DB) int {
	if bound := pool.Stats().MaxOpenConnections; bound > 0 {
		return max(1, min(mostConnections, bound/2))
	}
	return mostConnections
}

// addWorkers gives each effect that shares the connections a worker for each of them, unless Config.AppDB is a file, which has
// one writer. If that can't be reached, transactions.open says so.
func (r *registry) addWorkers() {
	shared := r.transactions.shared
	if len(shared) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if isSQLite, _ := appdb.IsSQLite(ctx, r.config.AppDB); isSQLite {
		return
	}
	for i, remote := range r.assembled.Remotes {
		if turns := shared[remote.Name]; turns != nil {
			r.assembled.Remotes[i].Concurrency = cap(turns.taken)
		}
	}
}

// turns bounds the open transactions. A nil one bounds nothing.
type turns struct {
	taken    chan struct{}
	withheld atomic.Int64
}

func newTurns(n int) *turns { return &turns{taken: make(chan struct{}, n)} }

// take waits for a turn, and is false after giveUp. The turn also ends with ctx, which rolls the transaction back even if its
// function hangs.
func (t *turns) take(ctx context.Context, giveUp time.Time) (end func(), hasTurn bool) {
	if t == nil {
		return func() {}, true
	}
	if ctx.Err() != nil {
		return nil, false
	}
	select {
	case t.taken <- struct{}{}:
	case <-time.After(time.Until(giveUp)):
		return nil, false
	case <-ctx.Done():
		return nil, false
	}
	stopWaiting := context.AfterFunc(ctx, func() { <-t.taken })
	return func() {
		if stopWaiting() {
			<-t.taken
		}
	}, true
}

// lower withholds the next free turn for a while, unless it is the last one.
func (t *turns) lower(forHowLong time.Duration) {
	if t == nil {
		return
	}
	if t.withheld.Add(1) >= int64(cap(t.taken)) {
		t.withheld.Add(-1)
		return
	}
	go func() {
		t.taken <- struct{}{}
		time.AfterFunc(forHowLong, func() {
			<-t.taken
			t.withheld.Add(-1)
		})
	}()
}
