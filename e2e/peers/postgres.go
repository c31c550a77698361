package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/store/pglab"
)

// roundTrip is the added latency of a database in another building.
const roundTrip = 2500 * time.Microsecond

// distance says how the database is reached.
type distance string

const (
	near    distance = "on the same machine"
	counted distance = "through a proxy without delay"
	far     distance = "2.5 ms away"
)

// trial takes one figure on a fresh database.
type trial struct {
	name    string
	at      distance
	foreign bool // it runs no built program
	take    func(ctx context.Context, b bench) (float64, error)
}

// bench is what a trial is given.
type bench struct {
	plan
	site
	exe  string
	line *pglab.Proxy
}

// lab is a PostgreSQL for trials.
type lab struct {
	plan
	server *pglab.Server
	dir    string
}

func newLab(ctx context.Context, p plan, dir string) (*lab, error) {
	server, err := pglab.New(ctx)
	return &lab{p, server, dir}, err
}

// take gives a trial a schema, a directory and a line of its own.
func (l *lab) take(ctx context.Context, t trial, exe string) (figure float64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute+10*l.accept)
	defer cancel()
	b, schema := bench{plan: l.plan, exe: exe}, "peer_"+strings.ToLower(rand.Text())
	if b.dir, err = os.MkdirTemp(l.dir, schema); err != nil {
		return 0, err
	}
	b.direct = l.server.URL() + "?search_path=" + schema
	if b.line, err = pglab.NewProxy(b.direct); err != nil {
		return 0, err
	}
	defer b.line.Close()
	b.path = b.line.URL()
	switch t.at {
	case near:
		b.path = b.direct
	case far:
		b.line.Delay(roundTrip)
	}
	if figure, err = t.take(ctx, b); err == nil { // or its vacuum would fall on the next
		_, err = pglab.Ask(ctx, b.direct, `DROP SCHEMA IF EXISTS `+schema+` CASCADE`)
	}
	return figure, errors.Join(err, os.RemoveAll(b.dir))
}

// serve starts comanda, runs fn, and has the doctor look at what is left.
func (b bench) serve(ctx context.Context, servers int, relays bool, fn func(*comanda) (float64, error), flags ...string) (float64, error) {
	c, err := (&comanda{exe: b.exe, site: b.site, relays: relays, flags: flags}).open(ctx, servers)
	if err != nil {
		return 0, err
	}
	figure, err := fn(c)
	return figure, errors.Join(err, c.close())
}

func (b bench) river(ctx context.Context, fn func(peer) (float64, error)) (float64, error) {
	x, err := openRiverOnServer(ctx, b.site)
	if err != nil {
		return 0, err
	}
	figure, err := fn(x)
	return figure, errors.Join(err, x.close())
}

// orders counts answers. Relays that run carry the tickets out meanwhile, and the rest of them after the clock has stopped.
func orders(d distance, servers, senders int, relays bool) trial {
	name := fmt.Sprintf("orders/s, %s, senders %d, servers %d, relays %s", d, senders, servers, map[bool]string{true: "on", false: "off"}[relays])
	return trial{name: name, at: d, take: func(ctx context.Context, b bench) (float64, error) {
		return b.serve(ctx, servers, relays, func(c *comanda) (float64, error) { return accept(ctx, c, senders, b.accept) })
	}}
}

func riverOrders(d distance, senders int) trial {
	return trial{name: fmt.Sprintf("orders/s, %s, senders %d, River", d, senders), at: d, foreign: true, take: func(ctx context.Context, b bench) (float64, error) {
		return b.river(ctx, func(x peer) (float64, error) { return accept(ctx, x, senders, b.accept) })
	}}
}

func tickets(d distance) trial {
	return trial{name: fmt.Sprintf("tickets/s, %s", d), at: d, take: func(ctx context.Context, b bench) (float64, error) {
		return b.serve(ctx, 1, false, func(c *comanda) (float64, error) { return work(ctx, c, b.tickets) })
	}}
}

func riverTickets(d distance) trial {
	return trial{name: fmt.Sprintf("tickets/s, %s, River", d), at: d, foreign: true, take: func(ctx context.Context, b bench) (float64, error) {
		return b.river(ctx, func(x peer) (float64, error) { return work(ctx, x, b.tickets) })
	}}
}

func onFile(k kind) trial {
	return trial{name: "orders/s, SQLite, one caller, " + k.name, at: near, foreign: true, take: func(ctx context.Context, b bench) (float64, error) {
		return measureOne(ctx, b.plan, k, 0, b.dir)
	}}
}

// describe names the server, and says what the delay really is. Even the quickest round trip may not beat it.
func (l *lab) describe(ctx context.Context, w io.Writer) error {
	version, err := pglab.Ask(ctx, l.server.URL(), `SHOW server_version`)
	if err != nil {
		return err
	}
	line, err := pglab.NewProxy(l.server.URL())
	if err != nil {
		return err
	}
	defer line.Close()
	line.Delay(roundTrip)
	fmt.Fprintf(w, "\nPostgreSQL %s on the same cores; orders were sent for %v each, after half as long to warm up\n", version, l.accept)
	for _, sessions := range []int{1, 4, 16} {
		took, err := pings(ctx, line.URL(), sessions)
		if err != nil {
			return err
		}
		if least := time.Duration(slices.Min(took)); least < roundTrip || least > roundTrip*5/4 {
			return fmt.Errorf("the quickest round trip took %v instead of %v", least, roundTrip)
		}
		fmt.Fprintf(w, "an empty round trip %s, %d at once, takes %.2f ms at the median\n", far, sessions, median(took)/1e6)
	}
	return nil
}

// pings returns the nanoseconds of a hundred round trips of each session.
func pings(ctx context.Context, url string, sessions int) ([]float64, error) {
	const each = 100
	took, errs := make([]float64, sessions*each), make([]error, sessions)
	var all sync.WaitGroup
	for s := range sessions {
		c, err := pgconn.Connect(ctx, url)
		errs[s] = err
		if err != nil {
			break
		}
		defer c.Close(ctx)
		all.Go(func() {
			for i := 0; i < each && errs[s] == nil; i++ {
				began := time.Now()
				errs[s] = c.Ping(ctx)
				took[s*each+i] = float64(time.Since(began))
			}
		})
	}
	all.Wait()
	return took, errors.Join(errs...)
}
