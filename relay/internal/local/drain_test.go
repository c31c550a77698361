package local

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// A drain claims each batch but the first while it settles the one before: one commit a batch, and one more. Each
// ticket is claimed once, on disk, before it is carried out, and each claim passes its crash point once.
func TestDrainClaimsWithTheSettlement(t *testing.T) {
	db := relaytest.OpenFile(t)
	const batch, batches = 5, 6
	var mu sync.Mutex
	var claims, unclaimed int
	r := newRunner(t, db, func(_ context.Context, w outbox.Work) error {
		err := db.View(t.Context(), func(tx *outbox.Tx) error {
			all, err := tx.Tickets(outbox.TicketFilter{AggregateID: w.AggregateID, Limit: 1})
			if err == nil && all[0].Status != "processing" {
				mu.Lock()
				defer mu.Unlock()
				unclaimed++
			}
			return err
		})
		return err
	}, func(o *config.Settings) {
		o.Batch = batch
		o.Crash = func(point string) {
			if point == "relay.claimed" {
				claims++
			}
		}
	})
	relaytest.Put(t, db, batch*batches)
	before := db.Commits()
	if _, err := r.Drain(t.Context(), func() {}); err != nil {
		t.Fatal(err)
	}
	if commits, want := db.Commits()-before, pgtest.Either[int64](batches+1, 2*batches); commits != want {
		t.Errorf("%d commits for %d batches, want %d", commits, batches, want)
	}
	if c := relaytest.Counts(t, db); c.Done != batch*batches || claims != batches || unclaimed != 0 {
		t.Errorf("%+v, %d claims, %d carried out unclaimed", c, claims, unclaimed)
	}
	for id := range int64(batch * batches) {
		if got := relaytest.Ticket(t, db, id+1); got.Attempts != 1 {
			t.Errorf("ticket %d was claimed %d times", got.ID, got.Attempts)
		}
	}
}

// A drain holds one claim at a time and runs exactly as many effects at once as it has workers.
func TestDrainKeepsToItsWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenRemote(t)
		var mu sync.Mutex
		var running, most, claims int
		r := newRunner(t, db, func(context.Context, outbox.Work) error {
			claimed, err := claimsAtWork(t.Context(), db)
			mu.Lock()
			running++
			most, claims = max(most, running), max(claims, claimed)
			mu.Unlock()
			time.Sleep(time.Millisecond)
			mu.Lock()
			defer mu.Unlock()
			running--
			return err
		}, func(o *config.Settings) { o.Batch, o.Workers = 10, 3 })
		relaytest.Put(t, db, 30)
		if _, err := r.Drain(t.Context(), func() {}); err != nil {
			t.Fatal(err)
		}
		if done := relaytest.Counts(t, db).Done; done != 30 || claims != 1 || most != 3 {
			t.Errorf("%d done, %d claims and %d effects at once; want 30, 1 and 3", done, claims, most)
		}
		if got := relaytest.Ticket(t, db, 10).Attempts; got != 1 {
			t.Errorf("the last ticket of a batch was claimed %d times, want once", got)
		}
	})
}

func claimsAtWork(ctx context.Context, db *store.DB) (n int, err error) {
	tokens := map[string]bool{}
	err = db.View(ctx, func(tx *outbox.Tx) error {
		all, err := tx.Tickets(outbox.TicketFilter{Status: "processing", Limit: 1000})
		for _, t := range all {
			tokens[*t.ClaimToken] = true
		}
		return err
	})
	return len(tokens), err
}

// One failed ticket does not end a drain.
func TestDrainGoesOnAfterAFailedTicket(t *testing.T) {
	db := relaytest.OpenFile(t)
	r := newRunner(t, db, func(_ context.Context, w outbox.Work) error {
		if w.AggregateID == "O-5" {
			return errors.New("not now")
		}
		return nil
	}, func(o *config.Settings) { o.Batch = 2 })
	relaytest.Put(t, db, 20)
	if _, err := r.Drain(t.Context(), func() {}); err != nil {
		t.Fatal(err)
	}
	if c := relaytest.Counts(t, db); c.Done != 19 || c.Pending != 1 {
		t.Errorf("%+v, want 19 done and 1 pending", c)
	}
}

// After a panic in a drain its claims are void at once, and the next drain finishes the work.
func TestDrainPanics(t *testing.T) {
	testrun.Slow(t, "many tickets")
	for at := range int32(4) {
		db := relaytest.OpenFile(t)
		var told, running atomic.Int32
		r := newRunner(t, db, func(context.Context, outbox.Work) error {
			running.Add(1)
			defer running.Add(-1)
			time.Sleep(2 * time.Millisecond)
			return nil
		}, func(o *config.Settings) {
			o.Batch = 2
			o.Observe.Settled = func(string, string, time.Duration) {
				if told.Add(1) == at+1 {
					panic("here")
				}
			}
		})
		relaytest.Put(t, db, 40)
		err := wake.Guarded(func() { _, _ = r.Drain(t.Context(), func() {}) })
		if err == nil || !strings.Contains(err.Error(), "panic: ") || !strings.Contains(err.Error(), "here") {
			t.Fatalf("turn %d: drain ended with %v", at+1, err)
		}
		if n := running.Load(); n != 0 {
			t.Errorf("turn %d: %d effects were under way when drain ended", at+1, n)
		}
		if _, err := r.Drain(t.Context(), func() {}); err != nil {
			t.Fatal(err)
		}
		if c := relaytest.Counts(t, db); c.Done != 40 {
			t.Errorf("turn %d: %+v after the next drain", at+1, c)
		}
	}
}

// A stop in the middle of a drain releases the batch that was claimed with the last settlement, and counts no failure.
func TestStopGivesBackTheNextClaim(t *testing.T) {
	db := relaytest.OpenFile(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var carried []string
	r := newRunner(t, db, func(_ context.Context, w outbox.Work) error { carried = append(carried, w.AggregateID); return nil }, func(o *config.Settings) {
		o.Batch, o.Workers = 2, 1
		o.Crash = func(point string) {
			if point == "effect.after_commit" {
				cancel()
			}
		}
	})
	relaytest.Put(t, db, 6)
	if _, err := r.Drain(ctx, func() {}); err != nil {
		t.Fatal(err)
	}
	if c := relaytest.Counts(t, db); c.Done != 2 || c.Pending != 4 || !slices.Equal(carried, []string{"O-1", "O-2"}) {
		t.Errorf("%+v after %v, want 2 done and 4 pending", c, carried)
	}
	if got := relaytest.Ticket(t, db, 3); got.Failures != 0 || got.Crashes != 0 || got.Attempts != pgtest.Either[int64](1, 0) {
		t.Errorf("%+v, want it charged nothing, and claimed once if the claim came with the settlement", got)
	}
}

// A next claim that fails costs the settlement nothing.
func TestNextClaimFailsAlone(t *testing.T) {
	db := relaytest.OpenFile(t)
	r := newRunner(t, db, nil, func(o *config.Settings) { o.Batch = 2 })
	relaytest.Put(t, db, 4)
	relaytest.Outside(t, db, pgtest.Trigger("no_claim", `BEFORE UPDATE OF status ON outbox`, `NEW.status = 'processing' AND NEW.id > 2`, pgtest.Refuse("no")))
	if _, err := r.Drain(t.Context(), func() {}); err != nil {
		t.Error(err)
	}
	if c := relaytest.Counts(t, db); c.Done != 2 || c.Pending != 2 {
		t.Errorf("%+v, want 2 done and 2 pending", c)
	}
}

// A single pass in the middle of a long drain waits for the current batch only.
func TestDrainHandsOver(t *testing.T) {
	testrun.Slow(t, "many tickets")
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenFile(t)
		var r *Runner
		left := make(chan int64, 1)
		r = newRunner(t, db, func(_ context.Context, w outbox.Work) error {
			if w.AggregateID != "O-1" {
				time.Sleep(time.Millisecond) // so the drain stands still while the caller of that pass counts
				return nil
			}
			go func() {
				if _, err := r.Run(t.Context(), OneBatch); err != nil {
					t.Error(err)
				}
				left <- relaytest.Counts(t, db).Pending
			}()
			for r.waiters.Load() == 0 {
				time.Sleep(time.Millisecond)
			}
			return nil
		}, func(o *config.Settings) { o.Batch = 2 })
		relaytest.Put(t, db, 200)
		if _, err := r.Drain(t.Context(), func() {}); err != nil {
			t.Fatal(err)
		}
		if n := <-left; n == 0 {
			t.Error("who asked for a pass waited for the end of the drain")
		}
	})
}

// A long drain frees the tickets of a relay that dies meanwhile, before its own end.
func TestDrainFreesTheDead(t *testing.T) {
	testrun.Slow(t, "many tickets")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenFile(t)
		other, err := db.NewHolder(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		var left atomic.Int64
		r := newRunner(t, db, func(_ context.Context, w outbox.Work) error {
			if w.AggregateID == "O-1" {
				left.Store(relaytest.Counts(t, db).Pending)
			}
			time.Sleep(claims.VoidEvery / 20)
			return nil
		}, func(o *config.Settings) {
			o.Batch, o.Workers = 2, 2
			die := sync.OnceFunc(func() { _ = other.Close() })
			o.Crash = func(string) { die() } // the drain has just seen it alive
		})
		relaytest.Put(t, db, 61)
		relaytest.Outside(t, db, `UPDATE outbox SET status = 'processing', claim_token = 'other', lease_holder = '`+other.ID+`', lease_ms = 3600000 WHERE id = 1`)
		if _, err := r.Drain(t.Context(), func() {}); err != nil {
			t.Fatal(err)
		}
		if c := relaytest.Counts(t, db); c.Done != 61 || left.Load() == 0 {
			t.Errorf("%+v; when the dead one's ticket was carried out %d others waited", c, left.Load())
		}
	})
}

// When a drain returns, the log has one line for each ticket, however slow the log is.
func TestDrainLogsEveryTicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, log := relaytest.OpenRemote(t), &testrun.Log{}
		slow := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr { time.Sleep(time.Millisecond); return a }}
		r := newRunner(t, db, nil, func(o *config.Settings) { o.Batch, o.Log = 2, slog.New(slog.NewTextHandler(log, slow)) })
		relaytest.Put(t, db, 6)
		if _, err := r.Drain(t.Context(), func() {}); err != nil {
			t.Fatal(err)
		}
		if n := relaytest.LinesWith(log, "outcome=done"); n != 6 {
			t.Errorf("%d lines, want 6:\n%s", n, log)
		}
		time.Sleep(time.Second) // lets a stray logger end inside the bubble
	})
}

// Repeated tickets are noted one by one, which is slow on a distant server. The batch is settled within its lease.
func TestSlowRepeatsEndAtHalfTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenFile(t)
		relaytest.Put(t, db, 10)
		relaytest.Outside(t, db, `UPDATE outbox SET attempts = 1`)
		r := newRunner(t, db, nil, func(o *config.Settings) {
			o.Lease = time.Second
			o.Effects["test"] = relaytest.Checker(func(string) error { time.Sleep(200 * time.Millisecond); return nil })
		})
		if got, c := runOnce(t, r), relaytest.Counts(t, db); got.Done == 0 || got.Done > 3 || c.Done+c.Pending != 10 {
			t.Errorf("the pass is %+v and leaves %+v, want up to 3 done and the others pending", got, c)
		}
	})
}

func TestOnlyOrdersAskForARest(t *testing.T) {
	pgtest.Long(t)
	for name, c := range map[string]struct {
		batch         int
		orders, rests bool
		done          int64
	}{
		"no order comes":              {batch: 10, done: 2},
		"an order comes":              {batch: 10, orders: true, rests: true, done: 2},
		"an order comes in a backlog": {batch: 2, orders: true, done: 3},
	} {
		t.Run(name, func(t *testing.T) {
			db := relaytest.OpenOnServer(t, pgtest.URL(t))
			relaytest.Put(t, db, 2)
			carry := func(context.Context, outbox.Work) error { return nil }
			if c.orders {
				carry = relaytest.OrdersDuringFirst(db)
			}
			rest, err := newRunner(t, db, carry, func(o *config.Settings) { o.Batch = c.batch }).Drain(t.Context(), func() {})
			if err != nil {
				t.Fatal(err)
			}
			if (rest > 0) != c.rests || rest > longestRest {
				t.Errorf("it asks for a rest of %v", rest)
			}
			if done := relaytest.Counts(t, db).Done; done != c.done {
				t.Errorf("%d tickets are done, want %d", done, c.done)
			}
		})
	}
}
