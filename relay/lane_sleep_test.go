package relay

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
)

// An idle relay hardly touches the file, is not late for that, and still hears of another program's ticket at once, also
// if its commit ends long after its last write.
func TestIdleLaneSleeps(t *testing.T) {
	pgtest.FileOnly(t, "the watch of its -wal")
	synctest.Test(t, func(t *testing.T) {
		var transactions atomic.Int64
		written := make(chan struct{}, 1)
		db, g := openStill(t, db.Options{Boot: fakeBoot,
			Now:      func() time.Time { transactions.Add(1); return time.Now() }, // also read at each glance
			WatchWAL: func(context.Context, string) <-chan struct{} { return written },
		}), newGateway()
		markReal(t, db, "test")
		l, stop := startLoop(t, remoteRunner(t, db, remoteOf(g), func(o *Options) { o.Listen = ListenEvery }))
		defer stop()
		time.Sleep(time.Minute)
		before := transactions.Load()
		time.Sleep(47 * time.Minute)
		late := l.Problems().Only(health.LoopStalled, health.LaneStalled)
		if n := transactions.Load() - before; n > 47*5 || len(late) > 0 {
			t.Errorf("the clock was read %d times in 47 idle minutes; late: %v", n, late)
		}
		for i, sync := range []time.Duration{0, 5 * time.Second} {
			written <- struct{}{}
			time.Sleep(sync)
			outside(t, db, fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O-%d', 'test', '{}', 'test:O-%[1]d')`, i))
			time.Sleep(20*time.Millisecond + sync/5)
			if sent, _, _ := g.seen(); sent != i+1 {
				t.Errorf("after a sync of %v: %d sends, want %d", sync, sent, i+1)
			}
			time.Sleep(20 * time.Second)
		}
	})
}
