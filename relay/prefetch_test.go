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

	"comanda/relay/config"
	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/seats"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

// The bounds that these tests expect of packages seats and pace.
const (
	prefetchFor       = 50 * time.Millisecond
	slowestPrefetched = 100 * time.Millisecond
	sendsPerSlot      = 8
	timerSlack        = 2 * time.Millisecond
)

const quickly = 10 * time.Millisecond

// openAtLeastOnce is openRemote for an effect in that mode.
func openAtLeastOnce(t *testing.T, ordered bool) *store.DB {
	t.Helper()
	db := relaytest.OpenRemote(t, "test")
	relaytest.MarkAtLeastOnce(t, db, relaytest.GatewayAddress, ordered)
	return db
}

func sentOf(g *relaytest.Gateway) int {
	sent, _, _ := g.Seen()
	return sent
}

// waitingOf counts the tickets that have an open attempt, and have not reached the gateway.
func waitingOf(t *testing.T, db *store.DB, g *relaytest.Gateway) int {
	return int(numberOf(t, db, `SELECT count(*) FROM attempts WHERE coalesce(outcome, '') <> 'not sent'`)) - sentOf(g)
}

// withFullPrefetch runs two workers on 200 tickets, until some are prefetched. The two requests under way end 5 ms later.
func withFullPrefetch(t *testing.T, db *store.DB, g *relaytest.Gateway) (r *Runner, stop func()) {
	t.Helper()
	relaytest.Put(t, db, 200)
	r = remoteRunner(t, db, relaytest.Prefetching(g, 2))
	_, stop = startLoop(t, r)
	time.Sleep(20*quickly + quickly/2)
	if waiting := waitingOf(t, db, g); waiting < 4 {
		t.Fatalf("%d tickets are prefetched", waiting)
	}
	return r, stop
}

func wantNoDoubtAndNoCharge(t *testing.T, db *store.DB) {
	t.Helper()
	const query = `SELECT (SELECT count(*) FROM attempts WHERE outcome IS NULL) + (SELECT count(*) FROM outbox WHERE status = 'processing' OR failures > 0)`
	if n := numberOf(t, db, query); n > 0 {
		t.Errorf("%d open attempts, claims and charges are left", n)
	}
}

func TestPrefetchKeepsConcurrencyAndOrder(t *testing.T) {
	for name, plain := range map[string]bool{"a plain request": true, "a formula or a function": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const tickets = 60
				db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
				var sending, mostWaiting atomic.Int64
				g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
					defer sending.Add(-1)
					if sending.Add(1) > 1 {
						t.Error("two requests at once, with one worker")
					}
					if numberOf(t, db, `SELECT count(*) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE wire_key = '`+l.Key+`'`) != 1 {
						t.Errorf("%s is sent without its attempt", l.Key)
					}
					time.Sleep(quickly)
					mostWaiting.Store(max(mostWaiting.Load(), int64(waitingOf(t, db, g))))
					return g.Perform(l)
				})
				relaytest.Put(t, db, tickets)
				remote := relaytest.Prefetching(g, 1)
				remote.PlainRequests = plain
				startLoop(t, remoteRunner(t, db, remote))
				time.Sleep(time.Second)
				relaytest.WantAllDoneOnce(t, db, g, tickets)
				if most := mostWaiting.Load(); most < 2 || most > int64(1+prefetchFor/quickly) {
					t.Errorf("up to %d tickets waited with their attempts, want about %v of work", most, prefetchFor)
				}
				for i, key := range g.Sent {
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
		change  func(*config.Remote)
		latency time.Duration
	}{
		"the default mode in this process": {func(r *config.Remote) { r.Delivery = outbox.ExactlyOnce }, quickly},
		"a request that asks the target":   {func(r *config.Remote) { r.RequestsAskNothing = false }, quickly},
		"a short timeout":                  {func(r *config.Remote) { r.Timeout = time.Second }, quickly},
		"a function with one try":          {func(r *config.Remote) { r.Address = outbox.InCode; r.RetryBudget = 1 }, quickly},
		"a slow target":                    {func(*config.Remote) {}, 2 * slowestPrefetched},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
				g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
					time.Sleep(c.latency)
					if claimed := relaytest.Counts(t, db).Processing; claimed > 1 {
						t.Errorf("%d tickets are claimed for one worker", claimed)
					}
					return g.Perform(l)
				})
				relaytest.Put(t, db, 25)
				remote := relaytest.Prefetching(g, 1)
				c.change(&remote)
				relaytest.MarkAtLeastOnce(t, db, remote.Address, false)
				startLoop(t, remoteRunner(t, db, remote))
				time.Sleep(10 * time.Second)
				relaytest.WantAllDoneOnce(t, db, g, 25)
			})
		})
	}
}

// Its order's gate must be asked just before its send.
func TestTicketOfAnOrderIsNotPrefetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(quickly)
			if l.Key != "test:O-38" {
				return g.Perform(l)
			}
			next, own := relaytest.Ticket(t, db, 39).Status, relaytest.Ticket(t, db, 40).Status
			if next != outbox.StatusProcessing || own != outbox.StatusPending {
				t.Errorf("ticket 39 is %s, and the order's is %s", next, own)
			}
			return g.Perform(l)
		})
		relaytest.Put(t, db, 50)
		relaytest.Outside(t, db, relaytest.SaleOf("O-40"))
		startLoop(t, remoteRunner(t, db, relaytest.Prefetching(g, 1)))
		time.Sleep(time.Second)
		relaytest.WantAllDoneOnce(t, db, g, 50)
	})
}

// largeRequests makes requests of 40 KiB from ticket 21 on.
type largeRequests struct{ *relaytest.Gateway }

func (g largeRequests) Request(ctx context.Context, o outbox.Outgoing) (outbox.Request, error) {
	request, err := g.Gateway.Request(ctx, o)
	if o.Payload != "{}" {
		request.Body = make([]byte, 40<<10)
	}
	return request, err
}

func TestLargeRequestsAreNotPrefetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			time.Sleep(quickly)
			if n := numberOf(t, db, `SELECT count(*) FROM attempts WHERE ticket_id > 20 AND outcome IS NULL`); n > 1 {
				t.Errorf("%d large requests are begun for one worker", n)
			}
			return g.Perform(l)
		})
		relaytest.Put(t, db, 30)
		relaytest.Outside(t, db, `UPDATE outbox SET payload = '[]' WHERE id > 20`)
		remote := relaytest.Prefetching(g, 1)
		remote.Client = largeRequests{g}
		remote.PlainRequests = false
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(5 * time.Second)
		relaytest.WantAllDoneOnce(t, db, g, 30)
	})
}

// A function's tickets get their attempts after their claim, and all of a queue must have them in time.
func TestPrefetchOnASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tickets = 400
		slowSync := func(int, time.Duration, error) { time.Sleep(quickly) }
		db, g := storetest.New(t, db.Options{Boot: relaytest.FakeBoot, Synchronous: "OFF", Committed: slowSync}), relaytest.NewGateway()
		relaytest.MarkAtLeastOnce(t, db, relaytest.GatewayAddress, false)
		relaytest.Put(t, db, tickets)
		remote := relaytest.Prefetching(g, 2)
		remote.PlainRequests = false
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(10 * time.Second)
		relaytest.WantAllDoneOnce(t, db, g, tickets)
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
				db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
				g.Set(after(quickly, g))
				withFullPrefetch(t, db, g)
				relaytest.Write(t, db, func(tx *outbox.Tx) error { return set(tx, true) })
				before := sentOf(g)
				time.Sleep(time.Second)
				if sent := sentOf(g); sent != before {
					t.Errorf("%d requests began after the pause", sent-before)
				}
				wantNoDoubtAndNoCharge(t, db)
				wantTicket(t, db, int64(before+3), outbox.StatusPending, "send not sent")

				relaytest.Write(t, db, func(tx *outbox.Tx) error { return set(tx, false) })
				time.Sleep(5 * time.Second)
				relaytest.WantAllDoneOnce(t, db, g, 200)
			})
		})
	}
}

// The lane learns of it with its next claim, which comes when half of the queue is gone.
func TestPauseByAnotherProcessStopsThePrefetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		g.Set(after(quickly, g))
		withFullPrefetch(t, db, g)
		last := sentOf(g) + waitingOf(t, db, g)
		relaytest.Outside(t, db, `UPDATE relay_state SET paused = 1`)
		paused := time.Now()
		time.Sleep(time.Second)
		if sent := sentOf(g); sent >= last {
			t.Errorf("%d requests, although only %d tickets were claimed at the pause", sent, last)
		}
		if late := g.At[len(g.At)-1].Sub(paused); late > prefetchFor {
			t.Errorf("a request began %v after the pause", late)
		}
		wantNoDoubtAndNoCharge(t, db)
	})
}

func TestRetryAfterStopsThePrefetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		g.Set(after(quickly, g))
		withFullPrefetch(t, db, g)
		before := sentOf(g)
		g.Set(always(outbox.Reply{Evidence: outbox.NotYet, Status: 429, RetryAfter: time.Minute}))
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
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		var requests atomic.Int64
		g.Set(func(ctx context.Context, l outbox.Request) outbox.Reply {
			if requests.Add(1)%100 >= 98 {
				return after(2*seats.LongestQueued, g)(ctx, l)
			}
			return after(time.Millisecond, g)(ctx, l)
		})
		relaytest.Put(t, db, tickets)
		startLoop(t, remoteRunner(t, db, relaytest.Prefetching(g, 2)))
		time.Sleep(20 * time.Second)
		relaytest.WantAllDoneOnce(t, db, g, tickets)
		const firstQueue, laterQueues = 102, 5 * (2 + 100/sendsPerSlot)
		if n := numberOf(t, db, `SELECT count(*) FROM attempts WHERE outcome = 'not sent'`); n == 0 || n > firstQueue+laterQueues {
			t.Errorf("%d tickets were given back, want up to %d", n, firstQueue+laterQueues)
		}
	})
}

// Another relay can then take them, and no lease runs out in the queue.
func TestHangingWorkersGiveThePrefetchBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		g.Set(after(quickly, g))
		withFullPrefetch(t, db, g)
		g.Set(after(10*time.Second, g))
		time.Sleep(seats.LongestQueued + 2*quickly)
		if claimed := relaytest.Counts(t, db).Processing; claimed != 2 {
			t.Errorf("%d tickets are claimed, want those of the two workers", claimed)
		}
		g.Set(after(quickly, g))
		time.Sleep(20 * time.Second)
		relaytest.WantAllDoneOnce(t, db, g, 200)
	})
}

func TestGivingBackIsFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
		g.Set(after(quickly, g))
		_, stop := withFullPrefetch(t, db, g)
		taken := waitingOf(t, db, g)
		relaytest.Outside(t, db, `UPDATE outbox SET claim_token = 'another', lease_holder = 'by hand' WHERE status = 'processing'`)
		stop()
		if kept := relaytest.Counts(t, db).Processing; kept != int64(taken) {
			t.Errorf("another claim has kept %d of its %d unsent tickets", kept, taken)
		}
	})
}

func TestStopGivesThePrefetchBack(t *testing.T) {
	for name, stopsRunner := range map[string]bool{"of the loop": false, "of the runner alone": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
				g.Set(after(quickly, g))
				runner, stopLoop := withFullPrefetch(t, db, g)
				before := sentOf(g)
				if stopsRunner {
					<-runner.Stopped()
				} else {
					stopLoop()
				}
				if sent, done := sentOf(g), relaytest.Counts(t, db).Done; sent != before || done != int64(sent) {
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
				db, g := openAtLeastOnce(t, false), relaytest.NewGateway()
				g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
					if sentOf(g) <= rate { // so the first second's requests wait longer than those of the next
						time.Sleep(quickly)
					}
					return g.Perform(l)
				})
				relaytest.Put(t, db, tickets)
				remote := relaytest.Prefetching(g, 1)
				remote.Own = true
				remote.Rate = rate
				_, stop := startLoop(t, remoteRunner(t, db, remote))
				if restarts {
					time.Sleep(time.Second / 2)
					stop()
					startLoop(t, remoteRunner(t, db, remote))
				}
				time.Sleep(10 * time.Second)
				relaytest.WantAllDoneOnce(t, db, g, tickets)
				for i := rate; i < len(g.At); i++ {
					if span := g.At[i].Sub(g.At[i-rate]); span < time.Second-timerSlack {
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
		db, g := openAtLeastOnce(t, true), relaytest.NewGateway()
		var mu sync.Mutex
		ended := map[int][]int{}
		var mostWaiting int
		g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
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
			return g.Perform(l)
		})
		var tickets []outbox.NewTicket
		for i := range aggregates * each {
			aggregate, n := i/each, i%each
			tickets = append(tickets, outbox.NewTicket{AggregateID: fmt.Sprint(aggregate), EffectType: "test", Payload: "{}", Key: fmt.Sprintf("test:%d:%d", aggregate, n)})
		}
		relaytest.Write(t, db, func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(tickets...)
			return err
		})
		remote := relaytest.Prefetching(g, 3)
		remote.Ordered = true
		startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(5 * time.Second)
		relaytest.WantAllDoneOnce(t, db, g, len(tickets))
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
