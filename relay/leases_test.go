package relay

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/outbox"
)

// stallAfterClaim lets time pass between a claim and its work, under a lease of a minute.
func stallAfterClaim(d time.Duration) func(*Options) {
	return func(o *Options) {
		o.Lease = time.Minute
		o.Crash = func(point string) {
			if point == "relay.claimed" {
				time.Sleep(d)
			}
		}
	}
}

func wantReleased(t *testing.T, db *store.DB, id int64) {
	t.Helper()
	if got := relaytest.Ticket(t, db, id); got.Status != "pending" || got.Failures != 0 || got.DueAt != 0 || len(attempts(t, db, id)) > 0 {
		t.Errorf("%+v with attempts %v, want it pending and not charged", got, attempts(t, db, id))
	}
}

// A request that outlived its lease could run beside that of the next claim.
func TestSendNeedsALeaseThatOutlastsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		relaytest.Put(t, db, 1)
		remote := relaytest.Remote(g)
		remote.PlainRequests = false // so that time can pass between claim and attempt
		spare := time.Minute - remote.Timeout
		runOnce(t, remoteRunner(t, db, remote, stallAfterClaim(spare+time.Second)))
		wantReleased(t, db, 1)
		if got := runOnce(t, remoteRunner(t, db, remote, stallAfterClaim(spare-time.Second))); got.Done != 1 {
			t.Errorf("with a second to spare: %+v", got)
		}
	})
}

func TestLocalTicketIsNotBegunAfterItsLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenRemote(t)
		relaytest.Put(t, db, 2)
		runOnce(t, newRunner(t, db, nil, stallAfterClaim(time.Minute), func(o *Options) { o.Effects["test"] = relaytest.Checker(func(string) error { return nil }) }))
		wantReleased(t, db, 1)

		slow := func(context.Context, outbox.Work) error { time.Sleep(time.Minute); return nil }
		runOnce(t, newRunner(t, db, slow, func(o *Options) { o.Lease, o.Workers = time.Minute, 1 }))
		wantReleased(t, db, 2)
	})
}

func TestEffectCutOffByAStopHasNotFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenRemote(t)
		relaytest.Put(t, db, 1)
		ctx, stop := context.WithCancel(t.Context())
		r := newRunner(t, db, func(ctx context.Context, _ outbox.Work) error { stop(); <-ctx.Done(); return ctx.Err() })
		if _, err := r.RunOnce(ctx); err != nil {
			t.Fatal(err)
		}
		wantReleased(t, db, 1)
	})
}

// The disk fails for a while. The settlement waits for it, but neither beyond its lease nor beyond claims.SettleFor.
func TestSettlementIsNotTriedAfterItsLease(t *testing.T) {
	for _, c := range []struct {
		lease, ill time.Duration
		done       int
	}{{time.Minute, time.Second, 1}, {time.Second / 2, time.Second, 0}, {time.Minute, claims.SettleFor + time.Second, 0}} {
		synctest.Test(t, func(t *testing.T) {
			db, disk := sickFile(t)
			relaytest.Put(t, db, 1)
			r := newRunner(t, db, func(context.Context, outbox.Work) error {
				disk.Break(failing(new(atomic.Int64), noWrites))
				time.AfterFunc(c.ill, func() { disk.Break(nil) })
				return nil
			}, func(o *Options) { o.Lease = c.lease })
			if got, err := r.RunOnce(t.Context()); got.Done != c.done || (err == nil) != (c.done == 1) {
				t.Errorf("%+v: %+v, %v", c, got, err)
			}
			time.Sleep(c.ill)
			if got := relaytest.Ticket(t, db, 1); got.Failures != 0 {
				t.Errorf("%+v: the disk's fault was charged to the ticket", c)
			}
		})
	}
}

// A failure that is settled after another relay has taken the ticket is not counted as a retry.
func TestLateFailureIsLost(t *testing.T) {
	db := relaytest.OpenFile(t)
	relaytest.Put(t, db, 1)
	r := newRunner(t, db, func(context.Context, outbox.Work) error {
		setTicket(t, db, `claim_token = 'another'`, 1)
		return context.DeadlineExceeded
	})
	if got := runOnce(t, r); got != (claims.Tally{Claimed: 1}) || relaytest.Ticket(t, db, 1).Status != "processing" {
		t.Errorf("%+v, %+v", got, relaytest.Ticket(t, db, 1))
	}
}
