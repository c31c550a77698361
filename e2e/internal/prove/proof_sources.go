package prove

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store"
	"comanda/store/db"
)

const claimSources message = "sources.claim"

const (
	tillOrders    = 40 // before the web shop opens; then one beside each of its orders
	tillCancelled = 10 // of these, while they wait
	webOrders     = 160
	webMore       = 80 // sent to two servers
	webClients    = 4
	unsent        = 8 // the web shop sends no webhook for an order whose number is a multiple of this
)

// sourceDeaths are the plans of the servers that take the web shop's orders, one after the other. The last one lives.
var sourceDeaths = []string{"triage.before_commit:5", "triage.after_commit:11", "triage.before_commit:17", "triage.after_commit:3", ""}

// sourceProof is proof sources under way.
type sourceProof struct {
	*Proof
	*shopSystem
	faultCounts faultCounts
	promised    map[string][]string // order → the tickets that the file must hold in the end
}

func proveSources(ctx context.Context, p *Proof) error {
	if err := p.MakeLab(ctx); err != nil {
		return err
	}
	shop, err := openShop(p)
	if err != nil {
		return err
	}
	defer shop.close()
	s := &sourceProof{Proof: p, shopSystem: shop, faultCounts: faultCounts{class: "faults.sources"}, promised: map[string][]string{}}
	p.say("sources.systems")
	last, err := s.proveBetween(ctx)
	if err != nil {
		return err
	}
	if last, err = s.proveRetries(ctx, last); err != nil {
		return err
	}
	if last, err = s.provePair(ctx, last); err != nil {
		return err
	}
	err = s.proveNothingLost(ctx)
	return errors.Join(err, s.CloseFile(), p.EndAll(ctx, last), s.judgeBooks(ctx)) // after an error too: it names the missing orders
}

// next starts a server after one has died, and times how long it takes until it listens.
func (s *sourceProof) next(plan string) (*harness.Child, error) {
	began := time.Now()
	server, err := s.Serve(plan)
	if err == nil && server.URL != "" {
		s.faultCounts.recovered = append(s.faultCounts.recovered, time.Since(began))
	}
	return server, err
}

// killed waits for the death of a server that was killed.
func (s *sourceProof) killed(ctx context.Context, c *harness.Child) error {
	s.faultCounts.tried++
	return c.WaitKilled(ctx)
}

const sqlDeliveries = "SELECT source, state, count(*) FROM deliveries GROUP BY source, state;"

// proveBetween kills a server between the 200 and the decision, and has orders cancelled while they wait.
func (s *sourceProof) proveBetween(ctx context.Context) (*harness.Child, error) {
	server, err := s.Serve("")
	if err != nil {
		return nil, err
	}
	s.sendTo(server)
	s.say("sources.held", "Orders", tillOrders)
	for id := 1; id <= tillOrders; id++ {
		if err := s.send(ctx, TillOrder(id)); err != nil {
			return nil, err
		}
	}
	s.say("sources.killed")
	server.Kill()
	if err := s.killed(ctx, server); err != nil {
		return nil, err
	}
	s.measure(ctx, "measure.webhooks", sqlDeliveries, fmt.Sprintf("till | waiting | %d", tillOrders))
	if server, err = s.next(""); err != nil {
		return nil, err
	}
	s.sendTo(server)
	s.say("sources.cancelled", "Orders", tillCancelled)
	for id := 1; id <= tillOrders; id++ {
		if id > tillCancelled {
			s.promiseRefund(id)
		} else if err := s.send(ctx, TillHook(id, `"cancelled":true`)); err != nil {
			return nil, err
		}
	}
	close(s.lookups)
	decided := "SELECT state, count(*) FROM sales WHERE source='till' GROUP BY state ORDER BY 1;"
	want := fmt.Sprintf("decided | %d\ngone | %d", tillOrders-tillCancelled, tillCancelled)
	err = s.Until(ctx, decided, want)
	s.measure(ctx, "measure.orders", decided, want)
	return server, err
}

// TillHook returns a webhook of the source "till". says holds its JSON members beside the id.
func TillHook(id int, says string) Hook {
	return Hook{source: "till", id: id, Body: fmt.Appendf(nil, `{"id":%d,%s}`, id, says)}
}

// TillOrder is the one webhook of an order that stands in no list.
func TillOrder(id int) Hook {
	return TillHook(id, `"customer":"CUS-7","total":"99.90","lines":[{"sku":"CF-ARA-500","quantity":1}]`)
}

// promiseRefund notes that an order of the till is to be refunded, since its customer has no credit.
func (s *sourceProof) promiseRefund(id int) {
	s.promised[fmt.Sprintf("till/%d", id)] = []string{fmt.Sprintf("refund:till/%d", id)}
}

// proveRetries kills one server after the other while the web shop sends its orders, some again and some never.
func (s *sourceProof) proveRetries(ctx context.Context, server *harness.Child) (*harness.Child, error) {
	s.say("sources.retries", "Orders", webOrders, "Unsent", unsent, "Kills", len(sourceDeaths)-1)
	if err := s.CloseFile(); err != nil {
		return nil, err
	}
	if err := s.EndAll(ctx, server); err != nil {
		return nil, err
	}
	sent := s.sendAll(ctx, 1, webOrders)
	for i, plan := range sourceDeaths {
		var err error
		if server, err = s.next(plan); err != nil {
			return nil, errors.Join(err, <-sent)
		}
		s.sendTo(server)
		if i == len(sourceDeaths)-1 {
			break
		}
		if err := s.killed(ctx, server); err != nil {
			return nil, errors.Join(err, <-sent)
		}
	}
	return server, <-sent
}

// provePair has two servers on the file, both of which are sent every order, and kills one.
func (s *sourceProof) provePair(ctx context.Context, server *harness.Child) (*harness.Child, error) {
	s.say("sources.pair", "Orders", webMore)
	doomed, err := s.next("triage.before_commit:20")
	if err != nil {
		return nil, err
	}
	s.sendTo(server, doomed)
	if err := <-s.sendAll(ctx, webOrders+1, webOrders+webMore); err != nil {
		return nil, err
	}
	doomed.Kill() // if it has not come so far by itself
	return server, s.killed(ctx, doomed)
}

// sendAll has several clients send the web shop's orders from..to. The error comes when all are answered.
func (s *sourceProof) sendAll(ctx context.Context, from, to int) <-chan error {
	for id := from; id <= to; id++ {
		order := fmt.Sprintf("shop/%d", id)
		s.promised[order] = []string{"inventory:" + order + ":CF-ARA-500", "inventory:" + order + ":TE-CHM-100"}
		s.promiseRefund(tillOrders + id)
	}
	next := atomic.Int64{}
	next.Store(int64(from))
	errs := make([]error, webClients)
	var clients sync.WaitGroup
	for c := range errs {
		clients.Go(func() {
			for id := int(next.Add(1) - 1); id <= to && errs[c] == nil; id = int(next.Add(1) - 1) {
				errs[c] = s.sell(ctx, id)
			}
		})
	}
	sent := make(chan error, 1)
	go func() { clients.Wait(); sent <- errors.Join(errs...) }()
	return sent
}

// sell puts an order into the web shop's list and sends its two webhooks at once, one of them twice, as if its answer had
// been lost. The till sells one too.
func (s *sourceProof) sell(ctx context.Context, id int) error {
	body := s.webOrder(id)
	s.list(body)
	hooks := []Hook{TillOrder(tillOrders + id)}
	if id%unsent != 0 {
		paid := Hook{"shop", "orders/paid", id, body}
		hooks = append(hooks, paid, Hook{"shop", "orders/updated", id, body}, paid)
	}
	errs := make([]error, len(hooks))
	var all sync.WaitGroup
	for i, h := range hooks {
		all.Go(func() { errs[i] = s.send(ctx, h) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// The measures, which fit any shop's file. Effects sent to a real target stand only in the ledger.
const (
	sqlUndecided = "SELECT count(*) AS undecided FROM deliveries WHERE state='waiting' OR state='aside';"
	sqlLost      = `SELECT count(*) AS lost FROM deliveries WHERE state='decided' AND (order_id NOT IN (SELECT order_id FROM orders)
  OR order_id IN (SELECT aggregate_id FROM outbox WHERE status='done' AND idempotency_key NOT IN (SELECT effect_key FROM ledger)));`
	sqlDoubled = "SELECT count(*) AS doubled FROM (SELECT 1 FROM external_effects_log GROUP BY effect_key HAVING count(*) > 1) AS twice;"
)

// proveNothingLost waits until every order is decided and carried out, and asks the file.
func (s *sourceProof) proveNothingLost(ctx context.Context) error {
	all := fmt.Sprint(webOrders + webMore)
	err := s.Until(ctx, "SELECT count(*) FROM sales WHERE source='shop' AND state='decided'", all)
	if err == nil {
		err = s.Until(ctx, "SELECT count(*) FROM deliveries WHERE state='waiting'", "0")
	}
	if err == nil {
		err = s.UntilDrained(ctx)
	}
	s.say("sources.sent", "Tries", s.tries.Load(), "Failed", s.failed.Load())
	s.measure(ctx, "measure.orders", "SELECT source, state, count(*) FROM sales GROUP BY source, state ORDER BY 1, 2;",
		fmt.Sprintf("shop | decided | %s\ntill | decided | %d\ntill | gone | %d", all, webOrders+webMore+tillOrders-tillCancelled, tillCancelled))
	s.say("sources.pulled")
	s.measure(ctx, "measure.came-by", fmt.Sprintf("SELECT came_by, count(*) FROM sales WHERE source='shop' AND CAST(substr(order_id, 6) AS INTEGER) %% %d = 0 GROUP BY came_by;", unsent),
		fmt.Sprintf("pull | %d", (webOrders+webMore)/unsent))
	s.say("sources.measures")
	s.measureAll(ctx, []string{sqlUndecided, SQLNotDone, sqlLost, sqlDoubled}, "0")
	s.Invariants(ctx)
	return err
}

// judgeBooks compares the closed file with the orders that the shop's systems sold.
func (s *sourceProof) judgeBooks(ctx context.Context) error {
	db, err := store.Open(ctx, s.File, db.Options{MustExist: true, ReadFor: examineFor})
	if err != nil {
		return err
	}
	defer db.Close()
	a, err := Audit(ctx, db, "", s.promised)
	if err != nil {
		return err
	}
	s.say("sources.books", "Orders", len(s.promised))
	s.faultCounts.count(a, "the shop's books")
	s.answerFor(&s.faultCounts)
	return nil
}
