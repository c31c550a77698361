package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/store/lab/pglab"
)

// roundTrip is the added latency of a database in another building.
const roundTrip = 2500 * time.Microsecond

// distance says how the database is reached.
type distance string

const (
	inFile  distance = "in a file"
	near    distance = "on the same machine"
	counted distance = "through a proxy without delay"
	far     distance = "2.5 ms away"

	farWithQuickDisk distance = "2.5 ms away, 2.5 ms a sync"
	farWithSlowDisk  distance = "2.5 ms away, 20 ms a sync"
)

// syncDelays are added to each sync by PostgreSQL's commit_delay. Commits that come meanwhile share that sync, as on a slow disk.
var syncDelays = map[distance]time.Duration{farWithQuickDisk: 2500 * time.Microsecond, farWithSlowDisk: 20 * time.Millisecond}

func (d distance) isFar() bool { return d == far || syncDelays[d] > 0 }

func (d distance) database() string {
	if d == inFile {
		return "SQLite"
	}
	return "PostgreSQL"
}

// trial takes one figure on a fresh database.
type trial struct {
	name   string
	at     distance
	peer   string   // names the peer that runs in place of a built program
	large  bool     // its database is not fresh, but has the plan's done tickets
	asides []string // the further figures that are printed
	take   func(ctx context.Context, b bench) (float64, error)

	library   bool       // it measures package queue, and not the built program
	contender *contender // stays started from round to round; nil if each round has a fresh database
}

// bench is what a trial is given.
type bench struct {
	plan
	site
	exe   string
	line  *pglab.Proxy       // nil unless the trial is counted or far
	aside map[string]float64 // takes the trial's further figures

	started *started // the trial's contender, if it has one
}

// lab makes the databases of trials.
type lab struct {
	plan
	dir    string
	server *pglab.Server   // nil until a trial needs it
	large  map[string]site // by distance and program

	postgres string              // the URL of that server, or in a child of its parent's
	started  map[string]*started // by contender and program
	children map[string]*child   // by program
}

func newLab(p plan, dir string) *lab {
	return &lab{plan: p, dir: dir, large: map[string]site{}, started: map[string]*started{}, children: map[string]*child{}}
}

func (l *lab) close() (err error) {
	for _, s := range l.started {
		err = errors.Join(err, s.finish(context.Background(), s.runs))
	}
	for _, c := range l.children {
		err = errors.Join(err, c.close())
	}
	if l.server == nil {
		return err
	}
	return errors.Join(err, l.server.Close())
}

func (l *lab) startPostgres(ctx context.Context) (err error) {
	if l.postgres != "" {
		return nil
	}
	l.server, err = pglab.New(ctx)
	if err != nil {
		return err
	}
	l.postgres = l.server.URL()
	return nil
}

// newSite makes a directory, and names a file in it or a schema. The measured program makes either.
func (l *lab) newSite(ctx context.Context, at distance) (s site, err error) {
	if s.dir, err = os.MkdirTemp(l.dir, "trial-"); err != nil {
		return s, err
	}
	if at == inFile {
		s.direct = filepath.Join(s.dir, "peer.db")
		s.path = s.direct
		return s, nil
	}
	if err := l.startPostgres(ctx); err != nil {
		return s, err
	}
	s.schema = "peer_" + strings.ToLower(rand.Text())
	s.direct = l.postgres + "?search_path=" + s.schema
	if delay := syncDelays[at]; delay > 0 {
		s.direct += fmt.Sprintf("&commit_siblings=0&commit_delay=%d", delay.Microseconds())
	}
	s.path = s.direct
	return s, nil
}

// remove also spares the next trial the vacuum of this one's tables.
func (s site) remove(ctx context.Context) (err error) {
	if s.schema != "" {
		_, err = pglab.Ask(ctx, s.direct, `DROP SCHEMA IF EXISTS `+s.schema+` CASCADE`)
	}
	return errors.Join(err, os.RemoveAll(s.dir))
}

// take gives a trial its database and its line. It returns the trial's figures by their names.
func (l *lab) take(ctx context.Context, t trial, exe string) (got map[string]float64, err error) {
	b := bench{plan: l.plan, exe: exe, aside: map[string]float64{}}
	switch {
	case t.contender != nil:
		b.started, err = l.start(ctx, t.contender, exe)
	case t.large:
		b.site, err = l.largeSite(ctx, t.at, exe)
	default:
		b.site, err = l.newSite(ctx, t.at)
	}
	if err != nil {
		return nil, err
	}
	if t.at == counted || t.at.isFar() {
		if b.line, err = pglab.NewProxy(b.direct); err != nil {
			return nil, err
		}
		defer b.line.Close()
		b.path = b.line.URL()
	}
	if t.at.isFar() {
		b.line.Delay(roundTrip)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute+10*l.accept+2*l.limit)
	defer cancel()
	figure, err := t.take(ctx, b)
	if err != nil {
		return nil, err
	}
	got = map[string]float64{t.name: figure}
	for name, value := range b.aside {
		got[t.aside(name)] = value
	}
	if t.large || t.contender != nil {
		return got, nil
	}
	return got, b.remove(ctx)
}

// aside is the full name of one of the trial's further figures.
func (t trial) aside(name string) string { return t.name + ": " + name }

// serve starts comanda, runs fn, and has the doctor look at what is left.
func (b bench) serve(ctx context.Context, servers int, relays bool, fn func(*comanda) (float64, error), flags ...string) (float64, error) {
	c, err := (&comanda{exe: b.exe, site: b.site, relays: relays, flags: flags}).open(ctx, servers)
	if err != nil {
		return 0, err
	}
	figure, err := fn(c)
	return figure, errors.Join(err, c.close())
}

// orders counts answers. Relays that run carry the tickets out meanwhile, and the rest of them after the clock has stopped.
func orders(d distance, servers, senders int, relays bool) trial {
	name := fmt.Sprintf("orders/s, %s, senders %d, servers %d, relays %s", d, senders, servers, onOrOff(relays))
	return trial{name: name, at: d, take: func(ctx context.Context, b bench) (float64, error) {
		return b.serve(ctx, servers, relays, func(c *comanda) (float64, error) { return accept(ctx, c, senders, b.accept) })
	}}
}

func riverOrders(d distance, senders int, workers bool) trial {
	name := fmt.Sprintf("orders/s, %s, senders %d, River, workers %s", d, senders, onOrOff(workers))
	return trial{name: name, at: d, peer: peerRiver, take: func(ctx context.Context, b bench) (figure float64, err error) {
		x, err := openRiverOnServer(ctx, b.site)
		if err != nil {
			return 0, err
		}
		defer func() { err = errors.Join(err, x.close()) }()
		if workers {
			if err := x.start(ctx); err != nil {
				return 0, err
			}
		}
		return accept(ctx, x, senders, b.accept)
	}}
}

func onOrOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

// describe says how the trials were made.
func (l *lab) describe(ctx context.Context, w io.Writer, all []trial) error {
	fmt.Fprintf(w, "\na backlog had up to %d tickets and %v from its COMMIT; a large database had %d done tickets\n", l.deliveries, l.limit, l.done)
	fmt.Fprintf(w, "River %s ran in the application's process, with as many workers, a fetch cooldown and a poll of 1 ms, and no log\n", version(riverKind.module))
	if slices.ContainsFunc(all, func(t trial) bool { return t.peer == peerDBOS }) {
		fmt.Fprintf(w, "DBOS %s ran likewise; its backlogs had a queue that is polled every 1 ms\n", version(dbosModule))
	}
	if slices.ContainsFunc(all, func(t trial) bool { return t.contender != nil }) {
		fmt.Fprintf(w, "awaited runs were measured in turns of %v\n", l.accept)
	}
	if slices.ContainsFunc(l.rows, func(r row) bool { return strings.HasPrefix(r.key, apiPrefix) }) {
		if err := restateCanRun(); err != nil {
			fmt.Fprintln(w, "Restate is left out:", err)
		} else {
			fmt.Fprintf(w, "Restate %s had one partition and its default fsync; its service ran in the clients' process\n", restateVersion)
		}
	}
	if l.server == nil {
		return nil
	}
	release, err := pglab.Ask(ctx, l.server.URL(), `SHOW server_version`)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "PostgreSQL %s on the same cores; orders were sent for %v each, after half as long to warm up\n", release, l.accept)
	if !slices.ContainsFunc(all, func(t trial) bool { return t.at.isFar() }) {
		return nil
	}
	return l.describeLine(ctx, w)
}

// describeLine says what the delay really is. Even the quickest round trip may not beat it.
func (l *lab) describeLine(ctx context.Context, w io.Writer) error {
	line, err := pglab.NewProxy(l.server.URL())
	if err != nil {
		return err
	}
	defer line.Close()
	line.Delay(roundTrip)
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
