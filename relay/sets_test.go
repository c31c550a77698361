package relay

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// inBacklog starts a loop with many workers on n tickets.
func inBacklog(t *testing.T, db *store.DB, g *relaytest.Gateway, n int) {
	t.Helper()
	relaytest.Put(t, db, n)
	remote := relaytest.Remote(g)
	remote.Concurrency = relaytest.SetWorkers
	startLoop(t, remoteRunner(t, db, remote))
}

// after answers every request well, when d has passed.
func after(d time.Duration, g *relaytest.Gateway) func(context.Context, outbox.Request) outbox.Reply {
	return func(_ context.Context, l outbox.Request) outbox.Reply {
		time.Sleep(d)
		return g.Perform(l)
	}
}

func numberOf(t *testing.T, db *store.DB, query string) int64 {
	t.Helper()
	answer, err := db.Query(t.Context(), query)
	if err != nil {
		t.Error(err)
		return 0
	}
	return answer.Rows[0][0].(int64)
}

// With one worker no commit is shared between tickets, so the count shows which steps are joined.
func TestCommitsOfASend(t *testing.T) {
	const tickets = 40
	for name, c := range map[string]struct {
		plain   bool
		commits int64
	}{"a plain request": {true, 1}, "a request that needs a read": {false, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				g.Set(after(10*time.Millisecond, g))
				relaytest.Put(t, db, tickets)
				remote := relaytest.Remote(g)
				remote.PlainRequests = c.plain
				remote.Template = &outbox.Request{} // without which PostgreSQL begins no send with its claim
				before := db.Commits()
				startLoop(t, remoteRunner(t, db, remote))
				time.Sleep(time.Second)
				const forStartAndEnd = 10
				commits := db.Commits() - before
				if done := relaytest.Counts(t, db).Done; done != tickets || commits > c.commits*tickets+forStartAndEnd {
					t.Errorf("%d tickets are done after %d commits, want %d with %d each", done, commits, tickets, c.commits)
				}
			})
		})
	}
}

// What a reader sees as a request arrives is what a kill at that moment would leave.
func TestKillFindsEverySendAndFewDoubts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		const open = `SELECT count(*) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE outcome IS NULL AND status = 'processing'`
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if numberOf(t, db, open+` AND wire_key = '`+l.Key+`' AND number = 1`) != 1 {
				t.Errorf("%s is sent without its attempt", l.Key)
			}
			if doubts := numberOf(t, db, open); doubts > relaytest.SetWorkers {
				t.Errorf("%d tickets are in doubt, with %d workers", doubts, relaytest.SetWorkers)
			}
			time.Sleep(10 * time.Millisecond)
			return g.Perform(l)
		})
		inBacklog(t, db, g, 60)
		time.Sleep(time.Second)
		if sent, _, did := g.Seen(); sent != 60 || len(did) != 60 || relaytest.Counts(t, db).Done != 60 {
			t.Errorf("%d requests for %d keys: %+v", sent, len(did), relaytest.Counts(t, db))
		}
	})
}

// One statement writes the requests of a set, and one its results. The poisoned ticket leaves one claim with fewer requests than tickets.
func TestEachTicketOfASetKeepsItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tickets = 3 * relaytest.SetWorkers
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		g.Set(after(10*time.Millisecond, g))
		relaytest.Put(t, db, tickets)
		relaytest.Outside(t, db, `UPDATE outbox SET payload = CASE id WHEN 12 THEN 'poison' ELSE '"ñ\"' || id || '"' END`)
		remote := relaytest.Remote(g)
		remote.Concurrency = relaytest.SetWorkers
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(time.Second)
		own := numberOf(t, db, `SELECT count(*) FROM outbox JOIN attempts ON outbox.id = ticket_id WHERE status = 'done' AND number = 1
			AND wire_key = idempotency_key AND receipt = 'rf_' || idempotency_key
			AND /*SQLite*/ CAST(wire_body AS TEXT) /*PostgreSQL as_text(wire_body)*/ = 'test ' || payload`)
		if own != tickets-1 || relaytest.Counts(t, db).Review != 1 {
			t.Errorf("%d tickets have their own request and result, want %d: %+v", own, tickets-1, relaytest.Counts(t, db))
		}
	})
}

func TestSlowRequestHoldsUpNoOtherResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if l.Key == "test:O-3" {
				time.Sleep(10 * time.Second)
			}
			return g.Perform(l)
		})
		inBacklog(t, db, g, 30)
		time.Sleep(time.Second)
		if c := relaytest.Counts(t, db); c.Done != 29 || c.Processing != 1 {
			t.Errorf("%+v, want all done but the slow one", c)
		}
		time.Sleep(10 * time.Second)
	})
}

// A claim is written before the results that it joins, so it must not join one that asks for a wait.
func TestNoTicketIsBegunWithAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(10 * time.Millisecond)
			if l.Key == "test:O-5" {
				return outbox.Reply{Evidence: outbox.NotYet, Status: 429, RetryAfter: time.Minute}
			}
			return g.Perform(l)
		})
		relaytest.Put(t, db, 10)
		startLoop(t, remoteRunner(t, db, relaytest.Remote(g)))
		time.Sleep(30 * time.Second)
		if sent, _, _ := g.Seen(); sent != 5 {
			t.Errorf("%d requests, want none after the fifth", sent)
		}
	})
}

func TestBrokenTicketOfASet(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const tickets = 30
	for name, trigger := range map[string]string{
		"its attempt":         pgtest.Trigger("own", `BEFORE INSERT ON attempts`, `NEW.ticket_id = 12 AND NEW.kind = 'send'`, abort),
		"its attempt ignored": pgtest.Trigger("own", `BEFORE INSERT ON attempts`, `NEW.ticket_id = 12`, ignore),
		"its request ignored": pgtest.Trigger("own", `BEFORE UPDATE OF wire_key ON outbox`, `NEW.id = 12`, ignore),
		"its claim ignored":   pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `NEW.id = 12 AND NEW.status = 'processing'`, ignore),
		"its ledger row":      pgtest.Trigger("own", `BEFORE INSERT ON ledger`, `NEW.order_id = 'O-12'`, abort),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
				g.Set(after(10*time.Millisecond, g))
				relaytest.Outside(t, db, trigger)
				inBacklog(t, db, g, tickets)
				time.Sleep(500 * time.Millisecond)
				if c := relaytest.Counts(t, db); c.Done != tickets-1 {
					t.Errorf("%+v, want the others done at once", c)
				}
				time.Sleep(time.Minute)
				sent, _, did := g.Seen()
				if sent != len(did) || (did["test:O-12"] == 1) != (name == "its ledger row") {
					t.Errorf("%d requests for %v", sent, slices.Sorted(maps.Keys(did)))
				}
				if got := relaytest.Ticket(t, db, 12); got.Status != outbox.StatusReview {
					t.Errorf("the broken ticket is %s: %s", got.Status, got.Detail)
				}
			})
		})
	}
}

// The attempt's row bounds the time in which bytes can leave, also if it was written with the claim.
func TestTimeoutCountsFromTheAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		var left atomic.Int64
		g.Set(func(ctx context.Context, l outbox.Request) outbox.Reply {
			deadline, _ := ctx.Deadline()
			left.Store(int64(time.Until(deadline)))
			return g.Perform(l)
		})
		relaytest.Put(t, db, 1)
		const stall = 15 * time.Second
		remote := relaytest.Remote(g)
		remote.Template = &outbox.Request{}
		runOnce(t, remoteRunner(t, db, remote, stallAfterClaim(stall)))
		if got, want := time.Duration(left.Load()), remote.Timeout-stall; got != want {
			t.Errorf("the request had %v, want %v", got, want)
		}
	})
}

// A probe that ends without a request must not make the next one wait for the rate.
func TestUnusedProbeCostsNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		g.Set(always(outbox.Reply{Evidence: outbox.NotYet, Status: 429}))
		relaytest.Put(t, db, 5)
		relaytest.Outside(t, db, `UPDATE outbox SET payload = 'poison' WHERE id > 2`)
		remote := relaytest.Remote(g)
		remote.Rate = 0.5
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(3 * time.Second)
		if sent, _, _ := g.Seen(); sent != 2 || relaytest.Counts(t, db).Review != 3 {
			t.Errorf("%d requests and %+v, want the second request right after three unusable probes", sent, relaytest.Counts(t, db))
		}
	})
}

// An effect that has only Carry is checked by it, and may write to the database there.
func TestCarryRunsOutsideTheClaim(t *testing.T) {
	db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
	relaytest.Put(t, db, 1)
	writes := relaytest.Carrier{Name: "test", Do: func(ctx context.Context, _ outbox.Work) error {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		err := db.Update(ctx, func(*outbox.Tx) error { return nil })
		if err != nil {
			t.Errorf("Carry could not write: %v", err)
		}
		return err
	}}
	if got := runOnce(t, remoteRunner(t, db, relaytest.Remote(g), func(o *Options) { o.Effects["test"] = writes })); got.Done != 1 {
		t.Errorf("%+v", got)
	}
}
