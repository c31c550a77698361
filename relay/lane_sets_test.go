package relay

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

const setWorkers = 8

// inBacklog starts a loop with setWorkers workers on n tickets.
func inBacklog(t *testing.T, db *store.DB, g *gateway, n int) {
	t.Helper()
	put(t, db, n)
	remote := remoteOf(g)
	remote.Concurrency = setWorkers
	startLoop(t, remoteRunner(t, db, remote))
}

// after answers every request well, when d has passed.
func after(d time.Duration, g *gateway) func(context.Context, outbox.Request) outbox.Reply {
	return func(_ context.Context, l outbox.Request) outbox.Reply {
		time.Sleep(d)
		return g.perform(l)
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
	}{"a plain letter": {true, 1}, "a letter that needs a read": {false, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openRemote(t, "test"), newGateway()
				g.set(after(10*time.Millisecond, g))
				put(t, db, tickets)
				remote := remoteOf(g)
				remote.PlainLetters = c.plain
				before := db.Commits()
				startLoop(t, remoteRunner(t, db, remote))
				time.Sleep(time.Second)
				const forStartAndEnd = 10
				commits := db.Commits() - before
				if done := counts(t, db).Done; done != tickets || commits > c.commits*tickets+forStartAndEnd {
					t.Errorf("%d tickets are done after %d commits, want %d with %d each", done, commits, tickets, c.commits)
				}
			})
		})
	}
}

// What a reader sees as a request arrives is what a kill at that moment would leave.
func TestKillFindsEverySendAndFewDoubts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		const open = `SELECT count(*) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE outcome IS NULL AND status = 'processing'`
		g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if numberOf(t, db, open+` AND wire_key = '`+l.Key+`' AND number = 1`) != 1 {
				t.Errorf("%s is sent without its attempt", l.Key)
			}
			if doubts := numberOf(t, db, open); doubts > setWorkers {
				t.Errorf("%d tickets are in doubt, with %d workers", doubts, setWorkers)
			}
			time.Sleep(10 * time.Millisecond)
			return g.perform(l)
		})
		inBacklog(t, db, g, 60)
		time.Sleep(time.Second)
		if sent, _, did := g.seen(); sent != 60 || len(did) != 60 || counts(t, db).Done != 60 {
			t.Errorf("%d requests for %d keys: %+v", sent, len(did), counts(t, db))
		}
	})
}

// One statement writes the letters of a set, and one its results. The poisoned ticket leaves one claim with fewer letters than tickets.
func TestEachTicketOfASetKeepsItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tickets = 3 * setWorkers
		db, g := openRemote(t, "test"), newGateway()
		g.set(after(10*time.Millisecond, g))
		put(t, db, tickets)
		outside(t, db, `UPDATE outbox SET payload = CASE id WHEN 12 THEN 'poison' ELSE '"ñ\"' || id || '"' END`)
		remote := remoteOf(g)
		remote.Concurrency = setWorkers
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(time.Second)
		own := numberOf(t, db, `SELECT count(*) FROM outbox JOIN attempts ON outbox.id = ticket_id WHERE status = 'done' AND number = 1
			AND wire_key = idempotency_key AND receipt = 'rf_' || idempotency_key
			AND /*SQLite*/ CAST(wire_body AS TEXT) /*PostgreSQL as_text(wire_body)*/ = 'test ' || payload`)
		if own != tickets-1 || counts(t, db).Review != 1 {
			t.Errorf("%d tickets have their own letter and result, want %d: %+v", own, tickets-1, counts(t, db))
		}
	})
}

func TestSlowRequestHoldsUpNoOtherResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
			if l.Key == "test:O-3" {
				time.Sleep(10 * time.Second)
			}
			return g.perform(l)
		})
		inBacklog(t, db, g, 30)
		time.Sleep(time.Second)
		if c := counts(t, db); c.Done != 29 || c.Processing != 1 {
			t.Errorf("%+v, want all done but the slow one", c)
		}
		time.Sleep(10 * time.Second)
	})
}

// A claim is written before the results that it joins, so it must not join one that asks for a wait.
func TestNoTicketIsBegunWithAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(10 * time.Millisecond)
			if l.Key == "test:O-5" {
				return outbox.Reply{Evidence: outbox.NotYet, Status: 429, RetryAfter: time.Minute}
			}
			return g.perform(l)
		})
		put(t, db, 10)
		startLoop(t, remoteRunner(t, db, remoteOf(g)))
		time.Sleep(30 * time.Second)
		if sent, _, _ := g.seen(); sent != 5 {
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
		"its letter ignored":  pgtest.Trigger("own", `BEFORE UPDATE OF wire_key ON outbox`, `NEW.id = 12`, ignore),
		"its claim ignored":   pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `NEW.id = 12 AND NEW.status = 'processing'`, ignore),
		"its ledger row":      pgtest.Trigger("own", `BEFORE INSERT ON ledger`, `NEW.order_id = 'O-12'`, abort),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openRemote(t, "test"), newGateway()
				g.set(after(10*time.Millisecond, g))
				outside(t, db, trigger)
				inBacklog(t, db, g, tickets)
				time.Sleep(500 * time.Millisecond)
				if c := counts(t, db); c.Done != tickets-1 {
					t.Errorf("%+v, want the others done at once", c)
				}
				time.Sleep(time.Minute)
				sent, _, did := g.seen()
				if sent != len(did) || (did["test:O-12"] == 1) != (name == "its ledger row") {
					t.Errorf("%d requests for %v", sent, slices.Sorted(maps.Keys(did)))
				}
				if got := ticket(t, db, 12); got.Status != outbox.StatusReview {
					t.Errorf("the broken ticket is %s: %s", got.Status, got.Detail)
				}
			})
		})
	}
}

// The attempt's row bounds the time in which bytes can leave, also if it was written with the claim.
func TestTimeoutCountsFromTheAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		var left atomic.Int64
		g.set(func(ctx context.Context, l outbox.Request) outbox.Reply {
			deadline, _ := ctx.Deadline()
			left.Store(int64(time.Until(deadline)))
			return g.perform(l)
		})
		put(t, db, 1)
		const stall = 15 * time.Second
		runOnce(t, remoteRunner(t, db, remoteOf(g), stallAfterClaim(stall)))
		if got, want := time.Duration(left.Load()), remoteOf(g).Timeout-stall; got != want {
			t.Errorf("the request had %v, want %v", got, want)
		}
	})
}

// A probe that ends without a request must not make the next one wait for the rate.
func TestUnusedProbeCostsNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openRemote(t, "test"), newGateway()
		g.set(always(outbox.Reply{Evidence: outbox.NotYet, Status: 429}))
		put(t, db, 5)
		outside(t, db, `UPDATE outbox SET payload = 'poison' WHERE id > 2`)
		remote := remoteOf(g)
		remote.Rate = 0.5
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(3 * time.Second)
		if sent, _, _ := g.seen(); sent != 2 || counts(t, db).Review != 3 {
			t.Errorf("%d requests and %+v, want the second request right after three unusable probes", sent, counts(t, db))
		}
	})
}

// An effect that has only Carry is checked by it, and may write to the database there.
func TestCarryRunsOutsideTheClaim(t *testing.T) {
	db, g := openRemote(t, "test"), newGateway()
	put(t, db, 1)
	writes := effect{kind: "test", carry: func(ctx context.Context, _ outbox.Work) error {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		err := db.Update(ctx, func(*outbox.Tx) error { return nil })
		if err != nil {
			t.Errorf("Carry could not write: %v", err)
		}
		return err
	}}
	if got := runOnce(t, remoteRunner(t, db, remoteOf(g), func(o *Options) { o.Effects["test"] = writes })); got.Done != 1 {
		t.Errorf("%+v", got)
	}
}
