package upkeep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store"
	"comanda/store/wake"
)

// watchServer polls a PostgreSQL server, so that an idle process also notices that it is away. The store logs the cause.
func (w *Watchdog) watchServer(ctx context.Context) {
	w.DB.Jobs().Run(ctx, wake.Job{Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		w.unreached.CompareAndSwap(nil, new(time.Now()))
		err := w.DB.View(ctx, func(*store.Tx) error { return nil })
		if !errors.Is(err, store.ErrAway) && !errors.Is(err, store.ErrTooLong) {
			w.unreached.Store(nil)
		}
		return wake.Poll(min(cmp.Or(w.Every, checkAfter), checkAfter))
	}})
}

// serverTroubles is fileTroubles for a server. A restart would not bring that back, and would forget the acknowledged
// commits by which a failover's loss is counted.
func (w *Watchdog) serverTroubles(writer store.WriterState, limit time.Duration) []Trouble {
	if since := w.unreached.Load(); since != nil && time.Since(*since) > limit {
		detail := fmt.Sprintf("the database has been out of reach for %s: check the PostgreSQL server and the network", time.Since(*since).Round(time.Second))
		return []Trouble{{store.Condition{Cause: "database away", Detail: detail}, false}}
	}
	if writer.For <= limit || writer.Away { // watchServer knows whether it still is
		return nil
	}
	cause := map[store.Doing]string{store.Locked: "database held", store.Working: "writer wedged", store.Syncing: "commit unanswered"}[writer.Doing]
	return []Trouble{{store.Condition{Cause: cause, Detail: writer.String()}, writer.Doing == store.Working}}
}
