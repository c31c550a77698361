package relay

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/schema/schedule"
	"comanda/store/outbox"
)

// aboutToBeKilled is the cause of a stop that leaves little time.
type aboutToBeKilled struct{ error }

func (aboutToBeKilled) StopWait() time.Duration { return 3 * time.Second }

func TestOnlyARequestThatCantBeRepeatedProlongsAStop(t *testing.T) {
	for name, c := range map[string]struct {
		keyTTL      time.Duration
		cause       error
		ignoresStop bool
		takes       time.Duration
		inTime      bool
	}{
		"no keys":                    {0, context.Canceled, false, 15 * time.Second, true},
		"keys":                       {time.Hour, context.Canceled, false, 8 * time.Second, true},
		"a call that goes on":        {time.Hour, context.Canceled, true, 10 * time.Second, false},
		"the process will be killed": {0, aboutToBeKilled{context.Canceled}, false, 3 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				g.Set(func(ctx context.Context, l outbox.Request) outbox.Reply {
					if c.ignoresStop {
						ctx = context.WithoutCancel(ctx)
					}
					select {
					case <-time.After(15 * time.Second):
						return g.Perform(l)
					case <-ctx.Done():
						return timedOut
					}
				})
				remote := relaytest.Remote(g)
				remote.KeyTTL = c.keyTTL
				relaytest.Put(t, db, 1)
				ticks, _ := schedule.Parse("@every 1h")
				ctx, stop := context.WithCancelCause(t.Context())
				r := remoteRunner(t, db, remote, func(o *Options) { o.LongStopWait = 25 * time.Second })
				ended := NewLoop(r, ticks).Start(ctx, 10*time.Second)
				synctest.Wait()
				began := time.Now()
				stop(c.cause)
				if inTime := ended(); inTime != c.inTime || time.Since(began) != c.takes {
					t.Errorf("the stop took %s, want %s; in time: %t", time.Since(began), c.takes, inTime)
				}
				time.Sleep(time.Minute)
			})
		})
	}
}
