package relay

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/views"
)

var tooMany = outbox.Reply{Evidence: outbox.NotYet, Status: 429, Detail: "429"}

// failures are the answers that a bad ticket and an outage have in common.
var failures = map[string]outbox.Reply{"403": forbidden, "404": noPlace, "429": tooMany, "500": broken, "no answer": timedOut}

// picky is a running relay with the shipped waits, beside a target that fails the tickets whose name begins with "bad".
type picky struct {
	*testing.T
	db    *store.DB
	g     *relaytest.Gateway
	added int

	mu           sync.Mutex
	reply        outbox.Reply
	now, most    int // sends at once
	healthyTakes time.Duration
}

func besidePicky(t *testing.T, name string, reply outbox.Reply, change func(*config.Remote), story func(p *picky)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			p := &picky{T: t, db: relaytest.OpenRemote(t, "test"), g: relaytest.NewGateway(), reply: reply}
			defer p.db.Jobs().Listening()()
			remote := relaytest.Remote(p.g)
			remote.Concurrency = 4
			if change != nil {
				change(&remote)
			}
			p.g.Set(p.answer)
			_, stop := startLoop(t, remoteRunner(t, p.db, remote, func(o *Options) { o.Backoff = nil }))
			defer stop()
			story(p)
			most := p.mostAtOnce()
			if most > remote.Concurrency {
				t.Errorf("%d sends at once", most)
			}
		})
	})
}

func (p *picky) answer(ctx context.Context, l outbox.Request) outbox.Reply {
	p.mu.Lock()
	reply, takes := p.reply, p.healthyTakes
	p.now++
	p.most = max(p.most, p.now)
	p.mu.Unlock()
	defer p.set(func() { p.now-- })
	if !strings.HasPrefix(l.Key, "test:bad") || reply.Evidence == outbox.Happened {
		time.Sleep(takes)
		return p.g.Perform(l)
	}
	if reflect.DeepEqual(reply, timedOut) {
		<-ctx.Done()
	}
	return reply
}

func (p *picky) mostAtOnce() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.most
}

func (p *picky) set(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

// add adds n tickets that are named by their kind and their id.
func (p *picky) add(n int, kind string, notBefore time.Time) {
	first := p.added + 1
	p.added += n
	relaytest.Write(p.T, p.db, func(tx *outbox.Tx) error {
		for id := first; id <= p.added; id++ {
			name := fmt.Sprint(kind, id)
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: name, EffectType: "test", Payload: "{}", Key: "test:" + name, NotBefore: notBefore})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

var atOnce time.Time

// sends returns the names and times of the sends since the gateway has last forgotten them.
func (p *picky) sends() (names []string, at []time.Time) {
	p.g.Mu.Lock()
	defer p.g.Mu.Unlock()
	for _, key := range p.g.Sent {
		names = append(names, strings.TrimPrefix(key, "test:"))
	}
	return names, slices.Clone(p.g.At)
}

// wantAmongNextTwo checks that the ticket that was added last is one of the next two sends.
func (p *picky) wantAmongNextTwo(within time.Duration) {
	p.Helper()
	p.g.Forget()
	time.Sleep(within)
	names, _ := p.sends()
	place := slices.Index(names, fmt.Sprint("good", p.added))
	if place < 0 || place > 1 {
		p.Errorf("the sends within %v were %v", within, names)
	}
}

func (p *picky) number(query string) int64 {
	p.Helper()
	a, err := p.db.Query(p.Context(), query)
	if err != nil {
		p.Fatal(err)
	}
	return a.Rows[0][0].(int64)
}

func TestArrivalBehindBadTickets(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, reply := range failures {
		besidePicky(t, name+", early", reply, nil, func(p *picky) {
			p.add(300, "bad", atOnce)
			time.Sleep(50*time.Second + time.Second/3)
			p.add(1, "good", atOnce)
			within := 10 * time.Second
			if reflect.DeepEqual(reply, timedOut) { // all workers may hang, and none is cut off
				within += 20 * time.Second
			}
			p.wantAmongNextTwo(within)
		})
		besidePicky(t, name+", late", reply, nil, func(p *picky) {
			testrun.Slow(p, "a long simulated time")
			p.add(300, "bad", atOnce)
			time.Sleep(40*time.Minute + time.Second/3)
			p.add(1, "good", atOnce)
			p.wantAmongNextTwo(3 * time.Minute)
		})
	}
	besidePicky(t, "one whose time comes", broken, nil, func(p *picky) {
		p.add(1, "good", time.Now().Add(30*time.Second))
		p.add(300, "bad", atOnce)
		time.Sleep(40 * time.Second)
		if got := relaytest.Ticket(p.T, p.db, 1); got.Status != outbox.StatusDone {
			p.Errorf("it is %s", got.Status)
		}
	})
}

func TestProbesAlternateAndSlowDown(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, reply := range failures {
		besidePicky(t, name, reply, func(r *config.Remote) { r.Concurrency = 8 }, func(p *picky) {
			p.add(100, "bad", atOnce)
			for target(p.T, p.db).State(time.Now().UnixMilli()) == outbox.TargetUp {
				time.Sleep(time.Second / 10)
			}
			synctest.Wait()
			began := time.Now()
			p.g.Forget()
			time.Sleep(6 * time.Minute)
			names, at := p.sends()
			if len(names) < 4 || names[0] != "bad100" || names[2] != "bad99" || names[1] == "bad98" {
				p.Fatalf("the probes were %v", names)
			}
			last := began
			for _, next := range at {
				gap, lasted := next.Sub(last), last.Sub(began)
				tooSlow := gap > time.Minute+time.Second || (lasted < 119*time.Second && gap > 5*time.Second && !reflect.DeepEqual(reply, timedOut))
				tooFast := lasted > 2*time.Minute && gap < time.Minute
				if tooSlow || tooFast {
					p.Errorf("after %v the next probe took %v", lasted, gap)
				}
				last = next
			}
			if len(at) < 25 {
				p.Errorf("only %d probes", len(at))
			}
			if charged := p.number(`SELECT count(*) FROM outbox WHERE failures > 1 OR id > 20 AND failures > 0`); charged > 0 {
				p.Errorf("the outage is charged to %d tickets", charged)
			}
		})
	}
}

func TestBadTicketSpendsItsOwnBudget(t *testing.T) {
	for name, reply := range failures {
		besidePicky(t, name, reply, func(r *config.Remote) { r.RetryBudget = 4 }, func(p *picky) {
			p.add(1, "bad", atOnce)
			time.Sleep(21 * time.Second)
			p.add(10, "good", atOnce)
			time.Sleep(5 * time.Second)
			if c := relaytest.Counts(p.T, p.db); c.Done != 10 {
				p.Errorf("5 s after the healthy ones: %+v", c)
			}
			time.Sleep(10 * time.Minute)
			if got := relaytest.Ticket(p.T, p.db, 1); got.Status != outbox.StatusReview {
				p.Errorf("the bad one is %s after %v", got.Status, attempts(p.T, p.db, 1))
			}
			if state := target(p.T, p.db).State(time.Now().UnixMilli()); state != outbox.TargetUp {
				p.Errorf("the target is %s", state)
			}
		})
	}
}

func TestLookupGivesABadTicketNoNewBudget(t *testing.T) {
	besidePicky(t, "500", broken, func(r *config.Remote) { r.RetryBudget, r.CanLookup = 4, true }, func(p *picky) {
		p.add(1, "bad", atOnce)
		synctest.Wait()
		p.add(1, "good", atOnce)
		time.Sleep(20 * time.Minute)
		names, _ := p.sends()
		if got := relaytest.Ticket(p.T, p.db, 1); got.Status != outbox.StatusReview || len(names) > 5 {
			p.Errorf("it is %s after the sends %v", got.Status, names)
		}
	})
}

func TestBadTicketsStandAtTheBack(t *testing.T) {
	const knownToBeBad = `UPDATE outbox SET failed_seq = seq, fails_alone = 1; UPDATE targets SET failed_seq = 1`
	besidePicky(t, "and leave a worker free", timedOut, nil, func(p *picky) {
		p.add(30, "bad", time.Now().Add(time.Second))
		relaytest.Outside(p.T, p.db, knownToBeBad)
		time.Sleep(3 * time.Second)
		p.add(10, "good", atOnce)
		time.Sleep(time.Second)
		if c := relaytest.Counts(p.T, p.db); c.Done != 10 || c.Processing != 3 {
			p.Errorf("%+v", c)
		}
	})
	besidePicky(t, "but not behind a whole backlog", broken, func(r *config.Remote) { r.Concurrency = 1 }, func(p *picky) {
		p.set(func() { p.healthyTakes = time.Second / 10 })
		p.add(1, "bad", time.Now().Add(time.Second))
		relaytest.Outside(p.T, p.db, knownToBeBad)
		p.add(120, "good", atOnce)
		time.Sleep(12 * time.Second)
		names, _ := p.sends()
		if place := slices.Index(names, "bad1"); place != 100 {
			p.Errorf("it was overtaken by %d", place)
		}
	})
}

// A success that was under way when the outage began is no proof against the ticket that met it first.
func TestSuccessFromBeforeTheOutage(t *testing.T) {
	besidePicky(t, "502", outbox.Reply{Evidence: outbox.Unknown, Status: 502, Unreachable: true}, nil, func(p *picky) {
		p.set(func() { p.healthyTakes = time.Second })
		p.add(1, "good", atOnce)
		time.Sleep(time.Second / 2)
		p.add(1, "bad", atOnce)
		time.Sleep(10 * time.Minute)
		if got := relaytest.Ticket(p.T, p.db, 2); got.Failures != 1 {
			p.Errorf("%d failures are charged", got.Failures)
		}
	})
}

func TestTooManyRequestsForADay(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	besidePicky(t, "429", tooMany, nil, func(p *picky) {
		p.add(20, "bad", atOnce)
		hours := testrun.Size(1, 24)
		time.Sleep(time.Duration(hours) * time.Hour)
		names, _ := p.sends()
		if len(names) > 60*hours+40 || p.number(`SELECT count(*) FROM outbox WHERE failures > 0 OR status = 'review'`) > 0 {
			p.Errorf("%d sends, and %+v", len(names), relaytest.Counts(p.T, p.db))
		}
		if got := target(p.T, p.db); !got.HeldLong(time.Now().UnixMilli()) {
			p.Errorf("no alert for %+v", got)
		}
		p.set(func() { p.reply.Evidence = outbox.Happened })
		time.Sleep(61 * time.Second)
		if c := relaytest.Counts(p.T, p.db); c.Done != 20 {
			p.Errorf("%+v", c)
		}
	})
}

func TestProbesKeepToRetryAfterAndRate(t *testing.T) {
	wantGaps := func(p *picky, least time.Duration) {
		p.add(20, "bad", atOnce)
		time.Sleep(2 * time.Minute)
		_, at := p.sends()
		for i := 1; i < len(at); i++ {
			if gap := at[i].Sub(at[i-1]); gap < least-time.Millisecond {
				p.Errorf("send %d came after %v", i+1, gap)
			}
		}
		if len(at) < 3 {
			p.Errorf("only %d sends", len(at))
		}
	}
	for name, reply := range map[string]outbox.Reply{"403": forbidden, "429": tooMany} {
		reply.RetryAfter = 30 * time.Second
		besidePicky(t, name, reply, func(r *config.Remote) { r.Concurrency = 1 }, func(p *picky) { wantGaps(p, 30*time.Second) })
	}
	besidePicky(t, "rate", forbidden, func(r *config.Remote) { r.Rate = 0.1 }, func(p *picky) { wantGaps(p, 10*time.Second) })
}

func TestStray401(t *testing.T) {
	for name, isOwn := range map[string]bool{"an own service is probed within seconds": true, "a vendor is left alone": false} {
		besidePicky(t, name, denied, func(r *config.Remote) { r.Own = isOwn }, func(p *picky) {
			p.add(1, "bad", atOnce)
			synctest.Wait()
			p.set(func() { p.reply = outbox.Reply{Evidence: outbox.Happened} })
			p.add(5, "good", atOnce)
			time.Sleep(30 * time.Second)
			want := views.Counts{Pending: 6}
			if isOwn {
				want = views.Counts{Done: 6}
			}
			if got := relaytest.Counts(p.T, p.db); got != want {
				p.Errorf("%+v, want %+v", got, want)
			}
		})
	}
}

func TestOwnServiceNamesItsWaitWithA401(t *testing.T) {
	reply := denied
	reply.RetryAfter = time.Minute
	besidePicky(t, "401", reply, func(r *config.Remote) { r.Own = true }, func(p *picky) {
		p.add(1, "bad", atOnce)
		time.Sleep(50 * time.Second)
		if names, _ := p.sends(); len(names) != 1 {
			p.Errorf("the sends were %v", names)
		}
	})
}

func TestLookupKeepsThePaceOfAWrongCredential(t *testing.T) {
	besidePicky(t, "401", denied, func(r *config.Remote) { r.CanLookup, r.KeyTTL = true, 0 }, func(p *picky) {
		p.g.OnLookup = func(context.Context, string) outbox.Finding {
			return outbox.Finding{Lookup: outbox.CouldNotAsk, Status: 401}
		}
		p.set(func() { p.reply = broken })
		p.add(1, "bad", atOnce)
		synctest.Wait()
		relaytest.Write(p.T, p.db, func(tx *outbox.Tx) error {
			return errors.Join(outboxtest.Deny(tx, "test", "401", "token"), tx.ProbeIn("test", time.Minute))
		})
		p.g.Forget()
		time.Sleep(30 * time.Minute)
		if _, asked, _ := p.g.Seen(); asked != 1 {
			p.Errorf("%d lookups in half an hour", asked)
		}
	})
}

// Without keys and a lookup, each probe that fails needs a person.
func TestCautiousProbes(t *testing.T) {
	besidePicky(t, "no keys", broken, func(r *config.Remote) { r.KeyTTL, r.Concurrency = 0, 1 }, func(p *picky) {
		p.add(100, "bad", atOnce)
		time.Sleep(2 * time.Minute)
		if c := relaytest.Counts(p.T, p.db); c.Review > 10 || !target(p.T, p.db).Cautious() {
			p.Errorf("%+v, at %+v", c, target(p.T, p.db))
		}
		p.add(1, "good", atOnce)
		p.g.Forget()
		relaytest.Write(p.T, p.db, func(tx *outbox.Tx) error { return tx.ResumeTarget("test", "ana") })
		time.Sleep(2 * time.Second)
		if names, _ := p.sends(); len(names) == 0 || names[0] != "good101" {
			p.Errorf("the button has tried %v", names)
		}
	})
}

func TestProbeWithoutARequestTakesNoTurn(t *testing.T) {
	besidePicky(t, "its payload can't be read", forbidden, nil, func(p *picky) {
		p.add(8, "bad", atOnce)
		time.Sleep(3 * time.Minute)
		p.add(1, "good", atOnce)
		p.add(5, "unreadable", atOnce)
		relaytest.Outside(p.T, p.db, `UPDATE outbox SET payload = 'poison' WHERE id > 9`)
		time.Sleep(2 * time.Minute)
		if got := relaytest.Ticket(p.T, p.db, 9); got.Status != outbox.StatusDone {
			p.Errorf("it is %s", got.Status)
		}
	})
}

// Forget clears a refusal on its ticket. It does not reach the target's row, or the operator log's lines about the target.
func TestPauseKeepsNoWordsAboutATicket(t *testing.T) {
	refusal := outbox.Reply{Evidence: outbox.Denied, Status: 403, Detail: "403 Forbidden: no mailbox ana@example.org"}
	besidePicky(t, "403", refusal, func(r *config.Remote) { r.Own = true }, func(p *picky) {
		p.add(1, "bad", atOnce)
		time.Sleep(time.Second / 2)
		for from, want := range map[string]int64{
			`outbox WHERE detail LIKE '%ana@%'`:                   1,
			`targets WHERE paused_why = '403 Forbidden'`:          1,
			`targets WHERE paused_cause_args LIKE '%ana@%'`:       0,
			`operator_log WHERE detail || act_args LIKE '%ana@%'`: 0,
		} {
			if got := p.number(`SELECT count(*) FROM ` + from); got != want {
				p.Errorf("%d rows in %s, want %d", got, from, want)
			}
		}
	})
}
