package relay

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

const quickly = 10 * time.Millisecond

// openAtLeastOnce is openRemote for an effect in that mode.
func openAtLeastOnce(t *testing.T, ordered bool) *store.DB {
	t.Helper()
	db := openRemote(t, "test")
	markAtLeastOnce(t, db, gatewayAddress, ordered)
	return db
}

func markAtLeastOnce(t *testing.T, db *store.DB, address string, ordered bool) {
	t.Helper()
	effect := outbox.TargetAddress{Name: "test", URL: address, Credential: "token", Ordered: ordered}
	effect.Delivery = outbox.AtLeastOnce
	write(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{effect}, "test")
		return err
	})
}

func prefetching(g *gateway, workers int) Remote {
	remote := remoteOf(g)
	remote.Delivery = outbox.AtLeastOnce
	remote.LettersAskNothing = true
	remote.Concurrency = workers
	return remote
}

func sentOf(g *gateway) int {
	sent, _, _ := g.seen()
	return sent
}

// waitingOf counts the tickets that have an open attempt, and have not reached the gateway.
func waitingOf(t *testing.T, db *store.DB, g *gateway) int {
	return int(numberOf(t, db, `SELECT count(*) FROM attempts WHERE coalesce(outcome, '') <> 'not sent'`)) - sentOf(g)
}

// withFullPrefetch runs two workers on 200 tickets, until some are prefetched. The two requests under way end 5 ms later.
func withFullPrefetch(t *testing.T, db *store.DB, g *gateway) (r *Runner, stop func()) {
	t.Helper()
	put(t, db, 200)
	r = remoteRunner(t, db, prefetching(g, 2))
	_, stop = startLoop(t, r)
	time.Sleep(20*quickly + quickly/2)
	if waiting := waitingOf(t, db, g); waiting < 4 {
		t.Fatalf("%d tickets are prefetched", waiting)
	}
	return r, stop
}

func wantAllDoneOnce(t *testing.T, db *store.DB, g *gateway, tickets int) {
	t.Helper()
	sent, _, did := g.seen()
	if done := counts(t, db).Done; done != int64(tickets) || sent != tickets || len(did) != tickets {
		t.Errorf("%d tickets are done after %d requests for %d keys, want %d", done, sent, len(did), tickets)
	}
}

func wantNoDoubtAndNoCharge(t *testing.T, db *store.DB) {
	t.Helper()
	const query = `SELECT (SELECT count(*) FROM attempts WHERE outcome IS NULL) + (SELECT count(*) FROM outbox WHERE status = 'processing' OR failures > 0)`
	if n := numberOf(t, db, query); n > 0 {
		t.Errorf("%d open attempts, claims and charges are left", n)
	}
}

func TestPrefetchKeepsConcurrencyAndOrder(t *testing.T) {
	for name, plain := range map[string]bool{"a plain letter": true, "a formula or a function": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const tickets = 60
				db, g := openAtLeastOnce(t, false), newGateway()
				var sending, mostWaiting atomic.Int64
				g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
					defer sending.Add(-1)
					if sending.Add(1) > 1 {
						t.Error("two requests at once, with one worker")
					}
					if numberOf(t, db, `SELECT count(*) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE wire_key = '`+l.Key+`'`) != 1 {
						t.Errorf("%s is sent without its attempt", l.Key)
					}
					time.Sleep(quickly)
					mostWaiting.Store(max(mostWaiting.Load(), int64(waitingOf(t, db, g))))
					return g.perform(l)
				})
				put(t, db, tickets)
				remote := prefetching(g, 1)
				remote.PlainLetters = plain
				startLoop(t, remoteRunner(t, db, remote))
				time.Sleep(time.Second)
				wantAllDoneOnce(t, db, g, tickets)
				if most := mostWaiting.Load(); most < 2 || most > int64(1+prefetchFor/quickly) {
					t.Errorf("up to %d tickets waited with their attempts, want about %v of work", most, prefetchFor)
				}
				for i, key := range g.sent {
					if want := fmt.Sprint("test:O-", i+1); key != want {
						t.Fatalf("request %d is for %s, want %s", i+1, key, want)
					}
				}
			})
		})
	}
}

// The store's own refusals are in TestPrefetchTakesOnlyWhatMayWait.
func TestLaneThatMustNotPrefetch(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*Remote)
		latency time.Duration
	}{
		"the default mode in this process": {func(r *Remote) { r.Delivery = outbox.ExactlyOnce }, quickly},
		"a letter that asks the target":    {func(r *Remote) { r.LettersAskNothing = false }, quickly},
		"a short timeout":                  {func(r *Remote) { r.Timeout = time.Second }, quickly},
		"a function with one try":          {func(r *Remote) { r.Address = outbox.InCode; r.RetryBudget = 1 }, quickly},
		"a slow target":                    {func(*Remote) {}, 2 * slowestPrefetched},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openAtLeastOnce(t, false), newGateway()
				g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
					time.Sleep(c.latency)
					if claimed := counts(t, db).Processing; claimed > 1 {
						t.Errorf("%d tickets are claimed for one worker", claimed)
					}
					return g.perform(l)
				})
				put(t, db, 25)
				remote := prefetching(g, 1)
				c.change(&remote)
				markAtLeastOnce(t, db, remote.Address, false)
				startLoop(t, remoteRunner(t, db, remote))
				time.Sleep(10 * time.Second)
				wantAllDoneOnce(t, db, g, 25)
			})
		})
	}
}

// Its order's gate must be asked just before its send.
func TestTicketOfAnOrderIsNotPrefetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), newGateway()
		g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(quickly)
			if l.Key != "test:O-38" {
				return g.perform(l)
			}
			next, own := ticket(t, db, 39).Status, ticket(t, db, 40).Status
			if next != outbox.StatusProcessing || own != outbox.StatusPending {
				t.Errorf("ticket 39 is %s, and the order's is %s", next, own)
			}
			return g.perform(l)
		})
		put(t, db, 50)
		outside(t, db, saleOf("O-40"))
		startLoop(t, remoteRunner(t, db, prefetching(g, 1)))
		time.Sleep(time.Second)
		wantAllDoneOnce(t, db, g, 50)
	})
}

// saleOf makes an aggregate an order of the shop.
func saleOf(order string) string {
	return `INSERT INTO sales (order_id, source, state, cause, first_at) VALUES ('` + order + `', 'shop', 'held', 'unpaid', 1)`
}

// largeLetters makes requests of 40 KiB from ticket 21 on.
type largeLetters struct{ *gateway }

func (g largeLetters) Letter(ctx context.Context, o outbox.Outgoing) (outbox.Request, error) {
	letter, err := g.gateway.Letter(ctx, o)
	if o.Payload != "{}" {
		letter.Body = make([]byte, 40<<10)
	}
	return letter, err
}

func TestLargeRequestsAreNotPrefetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), newGateway()
		g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(quickly)
			if n := numberOf(t, db, `SELECT count(*) FROM attempts WHERE ticket_id > 20 AND outcome IS NULL`); n > 1 {
				t.Errorf("%d large requests are begun for one worker", n)
			}
			return g.perform(l)
		})
		put(t, db, 30)
		outside(t, db, `UPDATE outbox SET payload = '[]' WHERE id > 20`)
		remote := prefetching(g, 1)
		remote.Client = largeLetters{g}
		remote.PlainLetters = false
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(5 * time.Second)
		wantAllDoneOnce(t, db, g, 30)
	})
}

// A function's tickets get their attempts after their claim, and all of a queue must have them in time.
func TestPrefetchOnASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tickets = 400
		slowSync := func(int, time.Duration, error) { time.Sleep(quickly) }
		db, g := storetest.New(t, db.Options{Boot: fakeBoot, Synchronous: "OFF", Committed: slowSync}), newGateway()
		markAtLeastOnce(t, db, gatewayAddress, false)
		put(t, db, tickets)
		remote := prefetching(g, 2)
		remote.PlainLetters = false
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(10 * time.Second)
		wantAllDoneOnce(t, db, g, tickets)
		if n := numberOf(t, db, `SELECT count(*) FROM attempts WHERE outcome = 'not sent'`); n > 0 {
			t.Errorf("%d tickets were given back", n)
		}
	})
}

func TestPauseStopsThePrefetch(t *testing.T) {
	for name, set := range map[string]func(tx *outbox.Tx, paused bool) error{
		"of the relay": func(tx *outbox.Tx, paused bool) error { return tx.Pause(paused, "test") },
		"of the target": func(tx *outbox.Tx, paused bool) error {
			if paused {
				return tx.PauseTarget("test", "test", "")
			}
			return tx.ResumeTarget("test", "test")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openAtLeastOnce(t, false), newGateway()
				g.set(after(quickly, g))
				withFullPrefetch(t, db, g)
				write(t, db, func(tx *outbox.Tx) error { return set(tx, true) })
				before := sentOf(g)
				time.Sleep(time.Second)
				if sent := sentOf(g); sent != before {
					t.Errorf("%d requests began after the pause", sent-before)
				}
				wantNoDoubtAndNoCharge(t, db)
				wantTicket(t, db, int64(before+3), outbox.StatusPending, "send not sent")

				write(t, db, func(tx *outbox.Tx) error { return set(tx, false) })
				time.Sleep(5 * time.Second)
				wantAllDoneOnce(t, db, g, 200)
			})
		})
	}
}

// The lane learns of it with its next claim, which comes when half of the queue is gone.
func TestPauseByAnotherProcessStopsThePrefetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), newGateway()
		g.set(after(quickly, g))
		withFullPrefetch(t, db, g)
		last := sentOf(g) + waitingOf(t, db, g)
		outside(t, db, `UPDATE relay_state SET paused = 1`)
		paused := time.Now()
		time.Sleep(time.Second)
		if sent := sentOf(g); sent >= last {
			t.Errorf("%d requests, although only %d tickets were claimed at the pause", sent, last)
		}
		if late := g.at[len(g.at)-1].Sub(paused); late > prefetchFor {
			t.Errorf("a request began %v after the pause", late)
		}
		wantNoDoubtAndNoCharge(t, db)
	})
}

func TestRetryAfterStopsThePrefetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), newGateway()
		g.set(after(quickly, g))
		withFullPrefetch(t, db, g)
		before := sentOf(g)
		g.set(always(outbox.Reply{Evidence: outbox.NotYet, Status: 429, RetryAfter: time.Minute}))
		time.Sleep(30 * time.Second)
		if refused := sentOf(g) - before; refused < 1 || refused > 2 {
			t.Errorf("%d requests were refused, want at most one for each worker", refused)
		}
	})
}

// Both workers stall once in 100 requests. A queue that came back at its full length would be given back each time.
func TestPrefetchStartsSlowlyAfterAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tickets = 600
		db, g := openAtLeastOnce(t, false), newGateway()
		var requests atomic.Int64
		g.set(func(ctx context.Context, l outbox.Request) outbox.Reply {
			if requests.Add(1)%100 >= 98 {
				return after(2*longestQueued, g)(ctx, l)
			}
			return after(time.Millisecond, g)(ctx, l)
		})
		put(t, db, tickets)
		startLoop(t, remoteRunner(t, db, prefetching(g, 2)))
		time.Sleep(20 * time.Second)
		wantAllDoneOnce(t, db, g, tickets)
		const firstQueue, laterQueues = 102, 5 * (2 + 100/sendsPerSlot)
		if n := numberOf(t, db, `SELECT count(*) FROM attempts WHERE outcome = 'not sent'`); n == 0 || n > firstQueue+laterQueues {
			t.Errorf("%d tickets were given back, want up to %d", n, firstQueue+laterQueues)
		}
	})
}

// Another relay can then take them, and no lease runs out in the queue.
func TestHangingWorkersGiveThePrefetchBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), newGateway()
		g.set(after(quickly, g))
		withFullPrefetch(t, db, g)
		g.set(after(10*time.Second, g))
		time.Sleep(longestQueued + 2*quickly)
		if claimed := counts(t, db).Processing; claimed != 2 {
			t.Errorf("%d tickets are claimed, want those of the two workers", claimed)
		}
		g.set(after(quickly, g))
		time.Sleep(20 * time.Second)
		wantAllDoneOnce(t, db, g, 200)
	})
}

func TestGivingBackIsFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), newGateway()
		g.set(after(quickly, g))
		_, stop := withFullPrefetch(t, db, g)
		taken := waitingOf(t, db, g)
		outside(t, db, `UPDATE outbox SET claim_token = 'another', lease_holder = 'by hand' WHERE status = 'processing'`)
		stop()
		if kept := counts(t, db).Processing; kept != int64(taken) {
			t.Errorf("another claim has kept %d of its %d unsent tickets", kept, taken)
		}
	})
}

func TestStopGivesThePrefetchBack(t *testing.T) {
	for name, stopsRunner := range map[string]bool{"of the loop": false, "of the runner alone": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openAtLeastOnce(t, false), newGateway()
				g.set(after(quickly, g))
				runner, stopLoop := withFullPrefetch(t, db, g)
				before := sentOf(g)
				if stopsRunner {
					<-runner.Stopped()
				} else {
					stopLoop()
				}
				if sent, done := sentOf(g), counts(t, db).Done; sent != before || done != int64(sent) {
					t.Errorf("%d requests before the stop and %d after it, and %d tickets are done", before, sent, done)
				}
				wantNoDoubtAndNoCharge(t, db)
			})
		})
	}
}

// A prefetched ticket begins later than its claim and its attempt, and so must its turn.
func TestRateHoldsWithPrefetch(t *testing.T) {
	for name, restarts := range map[string]bool{"in one process": false, "across a restart": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const rate, tickets = 40, 200
				db, g := openAtLeastOnce(t, false), newGateway()
				g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
					if sentOf(g) <= rate { // so the first second's requests wait longer than those of the next
						time.Sleep(quickly)
					}
					return g.perform(l)
				})
				put(t, db, tickets)
				remote := prefetching(g, 1)
				remote.Own = true
				remote.Rate = rate
				_, stop := startLoop(t, remoteRunner(t, db, remote))
				if restarts {
					time.Sleep(time.Second / 2)
					stop()
					startLoop(t, remoteRunner(t, db, remote))
				}
				time.Sleep(10 * time.Second)
				wantAllDoneOnce(t, db, g, tickets)
				for i := rate; i < len(g.at); i++ {
					if span := g.at[i].Sub(g.at[i-rate]); span < time.Second-timerSlack {
						t.Fatalf("%d requests within %v, up to number %d", rate+1, span, i+1)
					}
				}
			})
		})
	}
}

// A worker goes on before its success is recorded, but the next ticket of that aggregate does not.
func TestOrderHoldsWithPrefetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const aggregates, each = 12, 8
		db, g := openAtLeastOnce(t, true), newGateway()
		var mu sync.Mutex
		ended := map[int][]int{}
		var mostWaiting int
		g.set(func(_ context.Context, l outbox.Request) outbox.Reply {
			var aggregate, n int
			if _, err := fmt.Sscanf(l.Key, "test:%d:%d", &aggregate, &n); err != nil {
				t.Error(err)
			}
			time.Sleep(quickly * time.Duration(1+(aggregate+n)%3) / 2)
			waiting := waitingOf(t, db, g)
			mu.Lock()
			defer mu.Unlock()
			mostWaiting = max(mostWaiting, waiting)
			ended[aggregate] = append(ended[aggregate], n)
			return g.perform(l)
		})
		var tickets []outbox.NewTicket
		for i := range aggregates * each {
			aggregate, n := i/each, i%each
			tickets = append(tickets, outbox.NewTicket{AggregateID: fmt.Sprint(aggregate), EffectType: "test", Payload: "{}", Key: fmt.Sprintf("test:%d:%d", aggregate, n)})
		}
		write(t, db, func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(tickets...)
			return err
		})
		remote := prefetching(g, 3)
		remote.Ordered = true
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(5 * time.Second)
		wantAllDoneOnce(t, db, g, len(tickets))
		if mostWaiting < 3 {
			t.Errorf("at most %d tickets were prefetched", mostWaiting)
		}
		for aggregate, order := range ended {
			if !slices.IsSorted(order) {
				t.Errorf("the tickets of aggregate %d ended in the order %v", aggregate, order)
			}
		}
	})
}
