package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// courier takes an application's tickets to the receiver. It is comanda or a peer, and runs before any ticket is there.
type courier interface {
	// commit adds the named tickets at once, and returns the time at which it began to commit them.
	commit(ctx context.Context, names []string) (time.Time, error)
	// stop lets the requests under way end, and returns what the database then says of the committed tickets.
	stop(ctx context.Context) (states, error)
}

// states counts tickets.
type states struct{ done, waiting int }

// delivery is the setting of a trial.
type delivery struct {
	at      distance
	errand  errand
	workers int           // requests at once
	relays  int           // processes, each with so many workers; 0 is one
	delay   time.Duration // of the receiver's answers
	peer    string        // names the courier; "" is comanda
	large   bool          // the database has the plan's done tickets

	atLeastOnce bool // comanda's delivery mode; the peers have no other
}

// The figures that a trial of deliveries takes beside its own.
const (
	asideFirst  = "ms until the first arrival"
	asideShare  = "% that arrived within the limit"
	asideMemory = "the server's own memory at its most (RssAnon), MiB"
)

// The peers that can be a courier.
const (
	peerRiver = "River"
	peerDBOS  = "DBOS"
)

func (d delivery) allWorkers() int { return d.workers * max(d.relays, 1) }

func (d delivery) by(peer string) delivery {
	d.peer = peer
	d.atLeastOnce = false
	return d
}

func (d delivery) trial(figure string, take func(context.Context, bench, courier, *receiver) (float64, error)) trial {
	name := fmt.Sprintf("%s, %s, %d workers", figure, d.at.database(), d.workers)
	if d.delay > 0 {
		name += fmt.Sprint(", delay ", d.delay)
	}
	if d.relays > 0 {
		name += fmt.Sprintf(", %s, relays %d", d.at, d.relays)
	}
	if d.large {
		name += ", large"
	}
	if d.atLeastOnce {
		name += ", at-least-once"
	}
	if d.peer != "" {
		name += ", " + d.peer
	}
	return trial{name: name, at: d.at, peer: d.peer, large: d.large, take: func(ctx context.Context, b bench) (float64, error) {
		return d.run(ctx, b, func(c courier, r *receiver) (float64, error) { return take(ctx, b, c, r) })
	}}
}

// run starts a receiver and a courier, warms them up, takes a figure, and compares what arrived with the database.
func (d delivery) run(ctx context.Context, b bench, take func(courier, *receiver) (float64, error)) (float64, error) {
	r := newReceiver(d.errand, d.delay)
	defer r.server.Close()
	open := openComandaCourier
	switch d.peer {
	case peerRiver:
		open = openRiverCourier
	case peerDBOS:
		open = openDBOSCourier
	}
	c, err := open(ctx, b, d, r.server.URL)
	if err != nil {
		return 0, err
	}
	var figure float64
	err = deliverAll(ctx, c, r, newNames(d.allWorkers()))
	if err == nil {
		figure, err = take(c, r)
	}
	stored, stopErr := c.stop(ctx)
	if err := errors.Join(err, stopErr); err != nil {
		return 0, err
	}
	return figure, agree(r, stored)
}

func deliverAll(ctx context.Context, c courier, r *receiver, names []string) error {
	if r.errand == (approval{}) {
		_, err := approveAll(ctx, c, r, names)
		return err
	}
	r.expect(names)
	if _, err := c.commit(ctx, names); err != nil {
		return err
	}
	return r.await(ctx, time.Now().Add(patience))
}

// agree wants every ticket that has arrived to be done, and every other one still waiting.
func agree(r *receiver, stored states) error {
	arrived, missing, fault := r.state()
	if fault != nil {
		return fault
	}
	if stored != (states{done: arrived, waiting: missing}) {
		return fmt.Errorf("%d requests arrived and %d did not, but the database has %d done and %d waiting", arrived, missing, stored.done, stored.waiting)
	}
	return nil
}

// newNames returns names that rise, as an application's ids do, and that no earlier trial has used.
func newNames(n int) []string {
	prefix := "T" + strconv.FormatInt(time.Now().UnixNano(), 36)
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%07d", prefix, i)
	}
	return names
}

// backlog counts arrivals a second, from the COMMIT of all tickets to the last arrival, or else to the plan's limit.
func backlog(d delivery) trial {
	figure := "deliveries/s"
	if d.errand == (refund{}) {
		figure = "refunds/s"
	}
	t := d.trial(figure, func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		names := newNames(d.size(b.plan))
		r.expect(names)
		began, err := c.commit(ctx, names)
		if err != nil {
			return 0, err
		}
		err = r.await(ctx, began.Add(b.limit))
		cutShort := errors.Is(err, errMissing)
		if cutShort { // the time limit has ended the trial, which then counts what has arrived
			err = nil
		}
		if err != nil {
			return 0, err
		}
		waits := r.since(began, names...)
		took := time.Since(began)
		if !cutShort {
			took = slices.Max(waits)
		}
		b.aside[asideShare] = 100 * float64(len(waits)) / float64(len(names))
		b.aside[asideFirst] = milliseconds(slices.Min(append(waits, took)))
		return float64(len(waits)) / took.Seconds(), nil
	})
	t.asides = []string{asideFirst, asideShare}
	return t
}

// size is the number of tickets in a backlog.
func (d delivery) size(p plan) int {
	n := p.deliveries
	if d.errand == (refund{}) {
		n /= 5 // each is made by an order, which takes longer than the trial
	}
	if d.delay > 0 {
		n = min(n, d.allWorkers()*int(p.limit/d.delay)/2) // what the receiver can answer in half of the limit
	}
	return max(n, 1)
}

// latency is the median time from a lone ticket's COMMIT to its arrival.
func latency(d delivery) trial {
	return d.trial("ms from COMMIT to arrival", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		names := newNames(int(b.limit/meanGap) + 1)
		return medianLatency(ctx, r, c.commit, names, names)
	})
}

// committer writes for some names in one transaction, and returns the time at which it began to commit.
type committer func(ctx context.Context, names []string) (time.Time, error)

const meanGap = 50 * time.Millisecond

// medianLatency commits for each name alone, and times the request of the same position. The commits come at random, 20 a
// second, since an even pace could keep step with a poll. Every trial has the same gaps.
func medianLatency(ctx context.Context, r *receiver, commit committer, names, requests []string) (float64, error) {
	r.expectRequests(requests)
	gaps, next := rand.New(rand.NewPCG(1, 2)), time.Now()
	committed := map[string]time.Time{}
	for i, name := range names {
		next = next.Add(time.Duration(gaps.ExpFloat64() * float64(meanGap)))
		time.Sleep(time.Until(next))
		at, err := commit(ctx, []string{name})
		if err != nil {
			return 0, err
		}
		committed[requests[i]] = at
	}
	if err := r.await(ctx, time.Now().Add(patience)); err != nil {
		return 0, err
	}
	var waits []float64
	for name, at := range committed {
		waits = append(waits, milliseconds(r.since(at, name)[0]))
	}
	return median(waits), nil
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
