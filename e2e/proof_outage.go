package e2e

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"
)

// The parts of proofs C, relays and world in which PostgreSQL itself fails.

const (
	outages        = 3
	betweenOutages = 25 // refunds that must be done before each, and after the last
)

// proveOutageAtEachPoint is the table of proof C for a process that lives and loses its database.
func proveOutageAtEachPoint(ctx context.Context, p *proof) error {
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
func outageAt(ctx context.Context, p *proof, c crashCase) (string, error) {
	s := newStorm(p, "")
	if err := s.start(c.point+":stop", fmt.Sprint("--no-relay=", c.who == "serve")); err != nil {
		return "", err
	}
	server, state := s.server.Load(), sqlState("refund:"+c.order)
	var sender sync.WaitGroup
	defer func() { s.abandoned.Store(true); server.kill(); sender.Wait() }()
	sender.Go(func() {
		s.sendUntilAnswered(c.order, orderBody("EVT-"+c.order, c.order, "CUS-7", "2154.00", line{"CF-ARA-500", 12}))
	})
	if err := errors.Join(server.waitStopped(ctx), p.pg.outage(ctx)); err != nil {
		return "", err
	}
	before, err := p.query(ctx, state)
	if err != nil {
		return "", err
	}
	server.resume()
	sender.Wait()
	if len(s.wrong) > 0 {
		return "", fmt.Errorf("expected 200 or 503 for the order, found %s", s.wrong[0])
	}
	running := []*child{server}
	if c.who == "serve" {
		r, err := p.relay("relay", "")
		if err != nil {
			return "", err
		}
		running = append(running, r)
	}
	if err := p.untilDrained(ctx); err != nil {
		return "", err
	}
	after, err := p.query(ctx, state)
	return fmt.Sprintf(outageRow, before, after), errors.Join(err, p.endAll(ctx, running...))
}

// outageStorm has outages strike while clients send orders.
type outageStorm struct {
	*storm
	faultCounts
	relays []*child
}

// startOutageStorm starts a server and so many relays. Without any, the server has its own.
func startOutageStorm(ctx context.Context, p *proof, relays int, relayFlags ...string) (*outageStorm, error) {
	o := &outageStorm{storm: newStorm(p, faultPrefix), faultCounts: faultCounts{class: p.pg.outageClass()}}
	o.pause = killingPause
	if err := o.start("", fmt.Sprint("--no-relay=", relays > 0)); err != nil {
		return nil, err
	}
	for i := range relays {
		r, err := p.relay(fmt.Sprint("relay ", i+1), "", relayFlags...)
		if err != nil {
			return nil, err
		}
		o.relays = append(o.relays, r)
	}
	return o, o.open(ctx)
}

// run returns when the outages are over and the rail is drained. The first relay dies with the last outage.
func (o *outageStorm) run(ctx context.Context) error {
	o.p.say("outage.load", "Clients", killingClients, "Times", outages, "Fault", o.p.text(o.class))
	sending, cancel := context.WithCancel(ctx)
	var clients sync.WaitGroup
	for i := range killingClients {
		clients.Go(func() { o.send(sending, i, rand.New(rand.NewPCG(rand.Uint64(), 0))) })
	}
	err := o.awaitRefunds(ctx)
	for ; o.tried < outages && err == nil; o.tried++ {
		if o.tried == outages-1 && len(o.relays) > 0 {
			o.relays[0].kill()
		}
		err = o.strike(ctx)
	}
	o.abandoned.Store(err != nil)
	cancel()
	clients.Wait()
	if err != nil {
		return err
	}
	return o.p.untilDrained(ctx)
}

// strike is one outage. It is timed from its beginning until a new order is acknowledged.
func (o *outageStorm) strike(ctx context.Context) error {
	began, order := time.Now(), fmt.Sprintf("%sORD-AFTER-%d", o.prefix, o.tried)
	if err := o.p.pg.outage(ctx); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { o.abandoned.Store(true) })()
	o.sendUntilAnswered(order, orderBody("EVT-"+order, order, o.poor(), "100.00", line{"CF-ARA-500", 1}))
	o.recovered = append(o.recovered, time.Since(began))
	if lost, err := o.p.query(ctx, `SELECT sum(orders) FROM lost_commits HAVING count(*) > 0`); err == nil && lost != noRow {
		return fmt.Errorf("the database has lost acknowledged commits, with %s orders", lost)
	}
	return o.awaitRefunds(ctx)
}

func (o *outageStorm) awaitRefunds(ctx context.Context) error {
	const refunds = `SELECT count(*) FROM ledger WHERE effect_type = 'refund'`
	n, err := o.p.query(ctx, refunds)
	if err != nil {
		return err
	}
	return o.p.until(ctx, fmt.Sprintf(`SELECT (%s) >= %s + %d`, refunds, n, betweenOutages), "1")
}

// judge compares the database with the acknowledged orders. simulated says whose effects must stand in it.
func (o *outageStorm) judge(ctx context.Context, simulated func(order string) bool) error {
	db, err := o.p.openFile(ctx)
	if err != nil {
		return err
	}
	a, err := examine(ctx, db, o.prefix, o.acknowledged, simulated)
	if err != nil {
		return err
	}
	o.count(a, "after the outages")
	for _, w := range o.wrong {
		o.find(finding{"during the outages", "200 for every order, with the same tickets each time", w})
	}
	o.p.say("outage.orders", "Orders", thousands(len(o.acknowledged)), "Again", thousands(o.unanswered))
	o.p.answerFor(&o.faultCounts)
	return o.p.endAll(ctx, o.server.Load())
}

func proveOutagesOfServer(ctx context.Context, p *proof) error { return proveOutages(ctx, p, 0) }

func proveOutagesOfRelays(ctx context.Context, p *proof) error {
	p.say("outage.relays")
	return proveOutages(ctx, p, 2)
}

func proveOutages(ctx context.Context, p *proof, relays int) error {
	o, err := startOutageStorm(ctx, p, relays)
	if err != nil {
		return err
	}
	if err := o.run(ctx); err != nil {
		return err
	}
	p.measure(ctx, "measure.open", sqlNotDone, "0")
	return o.judge(ctx, func(string) bool { return true })
}

// proveOutagesOfSends uses a gateway without keys, which would show every send that the database has forgotten.
func proveOutagesOfSends(ctx context.Context, p *proof) error {
	const atOnce = 4
	p.say("outage.world", "Sends", atOnce)
	w, err := p.world("0")
	if err != nil {
		return err
	}
	flags := append(timeoutFlags(longTimeout), "--refund-key-ttl", "0", "--refund-concurrency", fmt.Sprint(atOnce))
	o, err := startOutageStorm(ctx, p, 2, p.toWorld(w, flags)...)
	if err != nil {
		return err
	}
	if err := o.run(ctx); err != nil {
		return err
	}
	p.show(ctx, sqlByStatus)
	p.measure(ctx, "measure.stuck", "SELECT id, status FROM outbox WHERE status <> 'done' AND id NOT IN\n  (SELECT ticket_id FROM attempts WHERE kind='send' AND coalesce(outcome, 'unknown')='unknown');", noRow)
	if err := o.countAtGateway(ctx); err != nil {
		return err
	}
	return o.judge(ctx, func(order string) bool { return len(o.acknowledged[order]) > 1 }) // the orders with credit have two lines
}

// countAtGateway counts the refunds that the gateway has made twice, and the done ones that it has not made.
func (o *outageStorm) countAtGateway(ctx context.Context) error {
	log, logErr := askOnce(o.p.worldFile(), `SELECT effect_key FROM external_effects_log`)
	done, err := o.p.query(ctx, `SELECT idempotency_key FROM outbox WHERE effect_type = 'issue_refund' AND status = 'done'`)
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
	o.p.expect(o.p.text("world.doubled"), fmt.Sprintf("%d, %d", o.doubled, o.lost), "0, 0")
	return nil
}
