package relay

import (
	"bytes"
	"context"
	"fmt"
	"math/big"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/job"
	"comanda/relay/internal/relaytest"
	"comanda/relay/internal/sets"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// passAsOneSet makes a pass whose refunds all begin in one set, and whose sends take a second. meanwhile, which may be nil,
// runs after their lists were read.
func (s *till) passAsOneSet(meanwhile func()) {
	s.g.Set(after(time.Second, s.g.Gateway))
	s.remote.Concurrency = relaytest.SetWorkers
	s.passes(0, 0)
	release := hold(setsOf(s.runner).Begins)
	var pass sync.WaitGroup
	pass.Go(func() {
		if _, err := s.runner.RunOnce(s.Context()); err != nil {
			s.Error(err)
		}
	})
	synctest.Wait()
	if meanwhile != nil {
		meanwhile()
	}
	release()
	pass.Wait()
}

// wantRefunds checks the number of requests so far, and the numbers of tickets that are done and in review.
func (s *till) wantRefunds(sends int, done, inReview int64) {
	s.Helper()
	sent, _, _ := s.g.Seen()
	if c := relaytest.Counts(s.T, s.db); sent != sends || c.Done != done || c.Review != inReview {
		s.Fatalf("%d sends and %+v; want %d sends, %d done and %d in review", sent, c, sends, done, inReview)
	}
}

// refundOrders gives back 300 each of n new orders, whose ids begin with the prefix and whose payments with "pi_" and it.
func (s *till) refundOrders(prefix string, n int) {
	for i := range n {
		order := fmt.Sprint(prefix, i)
		s.sell(order, "pi_"+order)
		s.part(order, "a")
	}
}

func TestRefundsOfOneOrderInASet(t *testing.T) {
	atTill(t, "the payment covers only one", func(s *till) {
		relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
			payload := shop.RefundPayload("600.00", "MXN")
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "P", EffectType: outbox.TicketIssueRefund, Payload: payload, Key: "refund:first"},
				outbox.NewTicket{AggregateID: "P", EffectType: outbox.TicketIssueRefund, Payload: payload, Key: "refund:second"})
			return err
		})
		s.refundOrders("O", 2)
		s.passAsOneSet(nil)
		s.wantRefunds(3, 3, 1)
		if held := s.value(`SELECT idempotency_key FROM outbox WHERE status = 'review'`); held != "refund:second" {
			s.Errorf("%s is held, want the younger one", held)
		}
	})
	atTill(t, "it covers all, so none waits for another claim", func(s *till) {
		for _, part := range []string{"a", "b", "c"} {
			s.part("P", part)
		}
		s.passAsOneSet(nil)
		s.wantRefunds(3, 3, 0)
		if claims := s.value(`SELECT max(attempts) FROM outbox`); claims != "1" {
			s.Errorf("one was claimed %s times", claims)
		}
		s.asks()
	})
}

func TestRefundsOfOnePaymentInASet(t *testing.T) {
	for name, c := range map[string]struct {
		keyless bool
		payment string
		sends   int
	}{
		"a keyless gateway gets one at a time": {true, "pi_1", 1},
		"also under another name":              {true, "ch_1", 1},
		"but not of another payment":           {true, "pi_2", 2},
		"a gateway with keys gets both":        {false, "pi_1", 2},
	} {
		atTill(t, name, func(s *till) {
			s.g.keyless = c.keyless
			relaytest.Write(s.T, s.db, func(tx *outbox.Tx) error {
				return shop.In(tx).Book("P", "shop", book.Report{Payments: []string{"pi_1", "ch_1"}})
			})
			s.sell("Q", c.payment)
			s.part("P", "a")
			s.part("Q", "a")
			seen := make(chan int, 1)
			time.AfterFunc(time.Second/2, func() { sends, _, _ := s.g.Seen(); seen <- sends })
			s.passAsOneSet(nil)
			if sendsAtOnce := <-seen; sendsAtOnce != c.sends {
				s.Errorf("%d sends were under way at once, want %d", sendsAtOnce, c.sends)
			}
		})
	}
}

func TestRefundsOfASetShareTheLimit(t *testing.T) {
	atTill(t, "two of five fit", func(s *till) {
		limit := shop.Limit{Text: "700 MXN/h", Most: big.NewRat(700, 1), Currency: "MXN", Within: time.Hour}
		s.change = append(s.change, func(o *Options) { o.RefundLimits = []shop.Limit{limit} })
		s.refundOrders("O", 5)
		s.passAsOneSet(nil)
		s.wantRefunds(2, 2, 3)
		if held := s.value(`SELECT count(*) FROM outbox WHERE id > 2 AND cause = '` + string(outbox.CauseOverLimit) + `'`); held != "3" {
			s.Errorf("%s of the three newest are held by the limit", held)
		}
	})
	atTill(t, "one that the gate refuses takes nothing of it", func(s *till) {
		limit := shop.Limit{Text: "600 MXN/h", Most: big.NewRat(600, 1), Currency: "MXN", Within: time.Hour}
		s.change = append(s.change, func(o *Options) { o.RefundLimits = []shop.Limit{limit} })
		s.refundOrders("O", 3)
		s.passAsOneSet(func() { relaytest.Write(s.T, s.db, refundByHand("pi_O1")) })
		s.wantRefunds(2, 2, 1)
		if weighed := s.value(`SELECT count(*) FROM limited_refunds`); weighed != "2" {
			s.Errorf("%s were weighed", weighed)
		}
	})
}

func refundByHand(payment string) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error { return shop.In(tx).Book("", "stripe", listedRefund("re_9", payment)) }
}

func TestGateStopsOneRefundOfASet(t *testing.T) {
	atTill(t, "a refund by hand after the list was read", func(s *till) {
		s.refundOrders("O", 3)
		s.passAsOneSet(func() { relaytest.Write(s.T, s.db, refundByHand("pi_O1")) })
		s.want(2, outbox.StatusReview, "re_9", 2)
		s.wantRefunds(2, 2, 1)
	})
	atTill(t, "an unreadable book", func(s *till) {
		s.refundOrders("O", 3)
		relaytest.Outside(s.T, s.db, `UPDATE returns SET line_items = '[1]' WHERE order_id = 'O1'`)
		s.passAsOneSet(nil)
		s.want(2, outbox.StatusReview, "can't be read", 2)
		s.wantRefunds(2, 2, 1)
	})
}

// The book of each is followed, although they are read and written together.
func TestEachRefundOfASetIsFollowed(t *testing.T) {
	atTill(t, "its checks are planned, and its dates kept", func(s *till) {
		s.refundOrders("O", 3)
		s.g.Set(func(_ context.Context, l outbox.Request) outbox.Reply {
			reply := s.g.Perform(l)
			reply.Dates = outbox.ResponseDates{Header: 1000, Made: 2000}
			return reply
		})
		s.remote.Concurrency = relaytest.SetWorkers
		s.passes(0, 0)
		time.AfterFunc(time.Second, hold(setsOf(s.runner).Results))
		s.passes(1, 0)
		checks := s.value(`SELECT count(*) FROM rechecks AS r JOIN movements AS m ON m.seq = r.movement AND m.order_id = r.order_id`)
		dates := s.value(`SELECT count(*) FROM vendor_dates AS d JOIN outbox AS t ON t.idempotency_key = d.effect_key AND t.aggregate_id = d.order_id`)
		if checks != "3" || dates != "6" {
			s.Errorf("%s checks and %s dates", checks, dates)
		}
	})
}

// A set that has taken a second waits for the second job of a claim, which never comes.
func TestOnlyRefundsWaitForTheirClaimsAtEachStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenRemote(t)
		for target, waits := range map[string]bool{outbox.LedgerRefund: true, outbox.LedgerInventory: false} {
			remote := relaytest.Remote(relaytest.NewGateway())
			remote.Name, remote.Concurrency = target, 2
			all := setsOf(remoteRunner(t, db, remote))
			for i, step := range []*sets.Batcher[*job.Job]{all.Loads, all.LookAheads, all.Begins, all.Results} {
				_ = step.Join(&job.Job{}, 0, sets.Unforeseen, func([]*job.Job) error { time.Sleep(time.Second); return nil })
				claimed := []*job.Job{{}, {}}
				sets.KeepTogether(claimed)
				began := time.Now()
				_ = step.Join(claimed[0], 0, sets.Unforeseen, func([]*job.Job) error { return nil })
				if waited := time.Since(began); (waited > 0) != waits {
					t.Errorf("%s, step %d: it has waited for %v", target, i+1, waited)
				}
			}
		}
	})
}

// tillOn is a till on PostgreSQL in real time, whose relay has so many workers.
func tillOn(t *testing.T, db *store.DB, workers int, limits ...shop.Limit) *till {
	s := &till{T: t, db: db, g: &listingGateway{Gateway: relaytest.NewGateway(), can: true}}
	relaytest.MarkReal(t, s.db, outbox.LedgerRefund)
	s.remote = relaytest.Remote(s.g.Gateway)
	s.remote.Name = outbox.LedgerRefund
	s.remote.Client = s.g
	s.remote.Concurrency = workers
	s.change = append(s.change, func(o *Options) { o.RefundLimits = limits })
	s.passes(0, 0)
	return s
}

// passInFullSets makes a pass on a server. It holds up each step of the lane until all jobs that will reach it have done so. It
// needs a synctest bubble.
func (s *till) passInFullSets() {
	all := setsOf(s.runner)
	releases := []func(){hold(all.Loads), hold(all.LookAheads), hold(all.Begins), hold(all.Results)}
	passed := make(chan error, 1)
	go func() {
		_, err := s.runner.RunOnce(s.Context())
		passed <- err
	}()
	for _, release := range releases {
		synctest.Wait()
		release()
	}
	if err := <-passed; err != nil {
		s.Fatal(err)
	}
}

// Another process books a refund by hand when the gates have been asked, and the attempts are on their way to the server.
func TestRefundByHandOvertakesASet(t *testing.T) {
	pgtest.Long(t)
	url := pgtest.URL(t)
	line := pgtest.Proxy(t, url+"&sslmode=disable")
	other := relaytest.OpenOnServer(t, url)
	var once sync.Once
	line.CutWhen(func(toServer bool, data []byte) bool {
		writesAttempts := toServer && bytes.Contains(data, []byte(`\"send\"`)) // among the rows, which are quoted twice
		if writesAttempts {
			once.Do(func() {
				if err := other.Update(t.Context(), refundByHand("pi_O1")); err != nil {
					t.Error(err)
				}
			})
		}
		return false
	})
	synctest.Test(t, func(t *testing.T) {
		s := tillOn(t, relaytest.OpenOnServer(t, line.URL()), relaytest.SetWorkers)
		s.refundOrders("O", 3)
		before := s.db.OptimisticCounts()
		s.passInFullSets()
		s.want(2, outbox.StatusReview, "re_9", 2)
		s.wantRefunds(2, 2, 1)
		if now := s.db.OptimisticCounts(); now.Refused == before.Refused || now.Locked != before.Locked+1 {
			t.Errorf("the optimistic transactions went from %+v to %+v; want a refusal, and only the settlement under the lock", before, now)
		}
	})
}

func TestCostOfRefundsInASet(t *testing.T) {
	pgtest.Long(t)
	const refunds = 15
	const mostStatements = 20 // of each refund, with its share of the claim
	line := pgtest.Proxy(t, pgtest.URL(t)+"&sslmode=disable")
	synctest.Test(t, func(t *testing.T) {
		db := relaytest.OpenWithoutHeartbeat(t, line.URL())
		s := tillOn(t, db, refunds+1, shop.Limit{Text: "100/h", Most: big.NewRat(100, 1), Within: time.Hour})
		s.refundOrders("O", refunds)

		locked := s.db.OptimisticCounts().Locked
		pass := line.CountOf(s.passInFullSets)
		each := float64(pass.Statements) / refunds
		t.Logf("%.1f statements a refund", each)

		s.wantRefunds(refunds, refunds, 0)
		if each < 1 || each > mostStatements {
			t.Errorf("a refund costs %.1f statements, want at most %d", each, mostStatements)
		}
		if now := s.db.OptimisticCounts().Locked; now != locked+1 { // the settlement, since a round trip takes no time in the bubble
			t.Errorf("%d transactions ran under the lock", now-locked)
		}
	})
}

// A result is written by two rehearsals and its commit, also when its transaction claims the next refunds.
func TestRehearsalsOfRefundsInABacklog(t *testing.T) {
	pgtest.Long(t)
	const refunds, workers = 40, 4
	const mostWrites = 3*refunds + 2*workers // an optimistic transaction may be overtaken
	url := pgtest.URL(t)
	s := tillOn(t, relaytest.OpenOnServer(t, url), workers)
	ask := func(query string) string {
		answer, err := pglab.Ask(t.Context(), url, query)
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	// A sequence also counts the writes that are rolled back.
	ask(`CREATE SEQUENCE writes; CREATE FUNCTION count_write() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('writes'); RETURN NEW; END $$;
		CREATE TRIGGER count_write BEFORE INSERT ON ledger FOR EACH ROW EXECUTE FUNCTION count_write()`)
	s.refundOrders("O", refunds)
	startLoopBy(t, s.runner, "@every 1s")
	wantEachSentOnce(t, s.db, s.g.Gateway, refunds)
	writes, err := strconv.Atoi(ask(`SELECT last_value FROM writes`))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d writes", writes)
	if writes > mostWrites {
		t.Errorf("the results of %d refunds were written %d times, want at most %d", refunds, writes, mostWrites)
	}
}
