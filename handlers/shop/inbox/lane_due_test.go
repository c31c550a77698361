package inbox

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// A postponed delivery is decided at its time, though nothing polls for it.
func TestPostponedDeliveryIsDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, shopSource(t))
		defer r.db.Jobs().Listening()()
		r.keep(`{"id":"1",` + line + `}`)
		r.exec(fmt.Sprint(`UPDATE deliveries SET due_at = `, r.db.Now().Add(time.Minute).UnixMilli()))
		ctx, cancel := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer cancel()
		go r.inbox.Run(ctx)
		for _, c := range []struct {
			after   time.Duration
			waiting int64
		}{{time.Minute - time.Second, 1}, {2 * time.Second, 0}} {
			time.Sleep(c.after)
			if n := r.count(`SELECT count(*) FROM deliveries WHERE state = 'waiting'`); n != c.waiting {
				t.Errorf("%d deliveries wait, want %d", n, c.waiting)
			}
		}
	})
}
