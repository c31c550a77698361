package prove

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"comanda/e2e/internal/harness"
)

// The parts of proofs C, relays and world in which PostgreSQL itself fails.

const (
	outages        = 3
	betweenOutages = 25 // refunds that must be done before each, and after the last
)

// proveOutageAtEachPoint is the table of proof C for a process that lives and loses its database.
func proveOutageAtEachPoint(ctx context.Context, p *Proof) error {
	p.say("outage.table", "Fault", p.text(p.pg.outageClass()))
	for _, c := range crashCases() {
		got, err := outageAt(ctx, p, c)
		if err != nil {
			return fmt.Errorf("outage at %s: %w", c.point, err)
		}
		want := fmt.Sprintf(outageRow, c.before, "1 1 done")
		p.add(Step{Text: fmt.Sprintf("%-21s", c.point), Answer: got, Want: want, OK: got == want, row: true})
	}
	return nil
}

const outageRow = "%-15s →  %s"

// outageAt returns an order's state after the outage, and after the same process has gone on.
func outageAt(ctx context.Context, p *Proof, c crashCase) (string, error) {
	s := NewStorm(p, "")
	if err := s.Start(c.point+":stop", fmt.Sprint("--no-relay=", c.who == "serve")); err != nil {
		return "", err
	}
	server, state := s.Server.Load(), sqlState("refund:"+c.order)
	var sender sync.WaitGroup
	defer func() { s.Abandoned.Store(true); server.Kill(); sender.Wait() }()
	sender.Go(func() {
		s.sendUntilAnswered(c.order, harness.OrderBody("EVT-"+c.order, c.order, "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12}))
	})
	if err := errors.Join(server.WaitStopped(ctx), p.pg.outage(ctx)); err != nil {
		return "", err
	}
	before, err := p.Query(ctx, state)
	if err != nil {
		return "", err
	}
	server.Resume()
	sender.Wait()
	if len(s.Wrong) > 0 {
		return "", fmt.Errorf("expected 200 or 503 for the order, found %s", s.Wrong[0])
	}
	running := []*harness.Child{server}
	if c.who == "serve" {
		r, err := p.Relay("relay", "")
		if err != nil {
			return "", err
		}
		running = append(running, r)
	}
	if err := p.UntilDrained(ctx); err != nil {
		return "", err
	}
	after, err := p.Query(ctx, state)
	return fmt.Sprintf(outageRow, before, after), errors.Join(err, p.EndAll(ctx, running...))
}

// outageStorm has outages strike while clients send orders.
type outageStorm struct {
	*Storm
	faultCounts
	relays []*harness.Child
}

// startOutageStorm starts a server and so many relays. Without any, the server has its own.
func startOutageStorm(ctx context.Context, p *Proof, relays int, relayFlags ...string) (*outageStorm, error) {
	o := &outageStorm{Storm: NewStorm(p, faultPrefix), faultCounts: faultCounts{class: p.pg.outageClass()}}
	o.Pause = killingPause
	if err := o.Start("", fmt.Sprint("--no-relay=", relays > 0)); err != nil {
		return nil, err
	}
	for i := range relays {
		r, err := p.Relay(fmt.Sprint("relay ", i+1), "", relayFlags...)
		if err != nil {
			return nil, err
		}
		o.relays = append(o.relays, r)
	}
	return o, o.Open(ctx)
}

// run returns when the outages are over and the rail is drained. The first relay dies with the last outage.
func (o *outageStorm) run(ctx context.Context) error {
	o.Proof.say("outage.load", "Clients", killingClients, "Times", outages, "Fault", o.Proof.text(o.class))
	sending, cancel := context.WithCancel(ctx)
	var clients sync.WaitGroup
	for i := range killingClients {
		clients.Go(func() { o.Send(sending, i, rand.New(rand.NewPCG(rand.Uint64(), 0))) })
	}
	err := o.awaitRefunds(ctx)
	for ; o.tried < outages && err == nil; o.tried++ {
		if o.tried == outages-1 && len(o.relays) > 0 {
			o.relays[0].Kill()
		}
		err = o.strike(ctx)
	}
	o.Abandoned.Store(err != nil)
	cancel()
	clients.Wait()
	if err != nil {
		return err
	}
	return o.Proof.UntilDrained(ctx)
}

// strike is one outage. It is timed from its beginning until a new order is acknowledged.
func (o *outageStorm) strike(ctx context.Context) error {
	began, order := time.Now(), fmt.Sprintf("%sORD-AFTER-%d", o.Prefix, o.tried)
	if err := o.Proof.pg.outage(ctx); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { o.Abandoned.Store(true) })()
	o.sendUntilAnswered(order, harness.OrderBody("EVT-"+order, order, o.poor(), "100.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1}))
	o.recovered = append(o.recovered, time.Since(began))
	if lost, err := o.Proof.Query(ctx, `SELECT sum(orders) FROM lost_commits HAVING count(*) > 0`); err == nil && lost != harness.NoRow {
		return fmt.Errorf("the database has lost acknowledged commits, with %s orders", lost)
	}
	return o.awaitRefunds(ctx)
}

func (o *outageStorm) awaitRefunds(ctx context.Context) error {
	const refunds = `SELECT count(*) FROM ledger WHERE effect_type = 'refund'`
	n, err := o.Proof.Query(ctx, refunds)
	if err != nil {
		return err
	}
	return o.Proof.Until(ctx, fmt.Sprintf(`SELECT (%s) >= %s + %d`, refunds, n, betweenOutages), "1")
}

// judge compares the database with the acknowledged orders. simulated says whose effects must stand in it.
func (o *outageStorm) judge(ctx context.Context, simulated func(order string) bool) error {
	db, err := o.Proof.OpenFile(ctx)
	if err != nil {
		return err
	}
	a, err := examine(ctx, db, o.Prefix, o.Acknowledged, simulated)
	if err != nil {
		return err
	}
	o.count(a, "after the outages")
	for _, w := range o.Wrong {
		o.find(finding{"during the outages", "200 for every order, with the same tickets each time", w})
	}
	o.Proof.say("outage.orders", "Orders", Thousands(len(o.Acknowledged)), "Again", Thousands(o.Unanswered))
	o.Proof.answerFor(&o.faultCounts)
	return o.Proof.EndAll(ctx, o.Server.Load())
}

func proveOutagesOfServer(ctx context.Context, p *Proof) error { return proveOutages(ctx, p, 0) }

func proveOutagesOfRelays(ctx context.Context, p *Proof) error {
	p.say("outage.relays")
	return proveOutages(ctx, p, 2)
}

func proveOutages(ctx context.Context, p *Proof, relays int) error {
	o, err := startOutageStorm(ctx, p, relays)
	if err != nil {
		return err
	}
	if err := o.run(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.open", SQLNotDone, "0")
	return o.judge(ctx, func(string) bool { return true })
}

// proveOutagesOfSends uses a gateway without keys, which would show every send that the database has forgotten.
func proveOutagesOfSends(ctx context.Context, p *Proof) error {
	const atOnce = 4
	p.say("outage.world", "Sends", atOnce)
	w, err := p.World("0")
	if err != nil {
		return err
	}
	flags := append(TimeoutFlags(LongTimeout), "--refund-key-ttl", "0", "--refund-concurrency", fmt.Sprint(atOnce))
	o, err := startOutageStorm(ctx, p, 2, p.ToWorld(w, flags)...)
	if err != nil {
		return err
	}
	if err := o.run(ctx); err != nil {
		return err
	}
	p.Show(ctx, sqlByStatus)
	p.measure(ctx, "measure.stuck", "SELECT id, status FROM outbox WHERE status <> 'done' AND id NOT IN\n  (SELECT ticket_id FROM attempts WHERE kind='send' AND coalesce(outcome, 'unknown')='unknown');", harness.NoRow)
	if err := o.countAtGateway(ctx); err != nil {
		return err
	}
	return o.judge(ctx, func(order string) bool { return len(o.Acknowledged[order]) > 1 }) // the orders with credit have two lines
}

// countAtGateway counts the refunds that the gateway has made twice, and the done ones that it has not made.
func (o *outageStorm) countAtGateway(ctx context.Context) error {
	log, logErr := AskOnce(o.Proof.WorldFile(), `SELECT effect_key FROM external_effects_log`)
	done, err := o.Proof.Query(ctx, `SELECT idempotency_key FROM outbox WHERE effect_type = 'issue_refund' AND status = 'done'`)
	if err = errors.Join(err, logErr); err != nil {
		return err
	}
	made := map[string]int{}
	for key := range strings.SplitSeq(log, "\n") {
		made[key]++
		if made[key] == 2 {
			o.doubled++
		}
	}
	for key := range strings.SplitSeq(done, "\n") {
		if made[key] == 0 {
			o.lost++
		}
	}
	o.Proof.expect(o.Proof.text("world.doubled"), fmt.Sprintf("%d, %d", o.doubled, o.lost), "0, 0")
	return nil
}
