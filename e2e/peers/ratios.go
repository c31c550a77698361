package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// row is one line of the table of ratios.
type row struct {
	key, name string
	cells     []cell
	more      string // what comanda does in it that the peer does not
}

// cell is a trial's figure as a share of another's, or the figure itself if there is no other.
type cell struct {
	of, by trial
	aside  string // names one of the further figures of the trial, which then stands in place of its own
}

// table has the awaited runs last, since their contenders stay started.
func table() []row {
	return slices.Concat(deliveryRows(), workflowRows(), functionRows(), orderRows(), awaitedRows(), shapeRows(), kitRows())
}

// deliveryRows are what an application gets: it commits a ticket, and a request arrives.
func deliveryRows() []row {
	const (
		attempt = "each attempt is on disk before its send"
		gate    = attempt + "; the order's book, and the gate"
		modes   = ": default mode, at-least-once"
		slowly  = 20 * time.Millisecond
	)
	hooks := func(at distance, workers int, delay time.Duration) delivery {
		return delivery{at: at, errand: hook{}, workers: workers, delay: delay}
	}
	refunds := func(at distance) delivery { return delivery{at: at, errand: refund{}, workers: 16} }
	besideRiver := func(measure func(delivery) trial, d delivery) []cell {
		return []cell{{of: measure(d), by: measure(d.by(peerRiver))}}
	}
	inBothModes := func(measure func(delivery) trial, d delivery) []cell {
		repeating := d
		repeating.atLeastOnce = true
		return slices.Concat(besideRiver(measure, d), besideRiver(measure, repeating))
	}
	besideFresh := func(fresh delivery) []cell {
		large := fresh
		large.large = true
		return []cell{{of: backlog(large), by: backlog(fresh)}}
	}
	besideOneRelay := func(one delivery) (cells []cell) {
		one.relays = 1
		for _, relays := range []int{2, 4} {
			several := one
			several.relays = relays
			cells = append(cells, cell{of: backlog(several), by: backlog(one)})
		}
		return cells
	}
	memory := func(at distance) []cell {
		cells := inBothModes(backlog, hooks(at, 64, 0))
		return []cell{{of: cells[0].of, aside: asideMemory}, {of: cells[1].of, aside: asideMemory}}
	}
	return []row{
		{"sqlite-4", "SQLite, backlog, 4 workers, no delay, beside River" + modes, inBothModes(backlog, hooks(inFile, 4, 0)), attempt},
		{"sqlite-64", "SQLite, backlog, 64 workers, no delay, beside River" + modes, inBothModes(backlog, hooks(inFile, 64, 0)), attempt},
		{"pg-slow-4", "PostgreSQL, backlog, 4 workers, 20 ms, beside River" + modes, inBothModes(backlog, hooks(near, 4, slowly)), attempt},
		{"pg-slow-64", "PostgreSQL, backlog, 64 workers, 20 ms, beside River" + modes, inBothModes(backlog, hooks(near, 64, slowly)), attempt},
		{"pg-64", "PostgreSQL, backlog, 64 workers, no delay, beside River" + modes, inBothModes(backlog, hooks(near, 64, 0)), attempt},
		{"sqlite-large", "SQLite, backlog, 4 workers: a large database as a share of a fresh one", besideFresh(hooks(inFile, 4, 0)), ""},
		{"pg-large", "PostgreSQL, backlog, 4 workers: a large database as a share of a fresh one", besideFresh(hooks(near, 4, 0)), ""},
		{"sqlite-latency", "SQLite, from COMMIT to arrival at 20 a second, as a multiple of River's" + modes, inBothModes(latency, hooks(inFile, 4, 0)), attempt},
		{"pg-latency", "PostgreSQL, from COMMIT to arrival at 20 a second, as a multiple of River's" + modes, inBothModes(latency, hooks(near, 4, 0)), attempt},
		{"sqlite-refunds", "SQLite, backlog of orders' refunds, 16 workers, beside River", besideRiver(backlog, refunds(inFile)), gate},
		{"pg-refunds", "PostgreSQL, backlog of orders' refunds, 16 workers, beside River", besideRiver(backlog, refunds(near)), gate},
		{"relays", "PostgreSQL 2.5 ms away, 16 workers a relay, 200 ms: two and four relays, as multiples of one", besideOneRelay(hooks(far, 16, 200*time.Millisecond)), ""},
		{"relays-slow-sync", "PostgreSQL 2.5 ms away, 20 ms a sync, 4 workers a relay, no delay: two and four relays, as multiples of one", besideOneRelay(hooks(farWithSlowDisk, 4, 0)), ""},
		{"relays-quick-sync", "the same with 2.5 ms a sync", besideOneRelay(hooks(farWithQuickDisk, 4, 0)), ""},
		{"memory", "a server's own memory with 64 workers, MiB: both modes on SQLite, and both on PostgreSQL", slices.Concat(memory(inFile), memory(near)), ""},
	}
}

// orderRows are a shop's orders on PostgreSQL. Their effects are simulated, except in the count of a refund's round trips.
func orderRows() []row {
	const request = "HTTP, decoding, the log and the order index"
	const shares, share = ": two and four servers, as a share of one", ": four servers, as a share of one"
	several := func(relays bool, senders func(servers int) int, servers ...int) (cells []cell) {
		for _, n := range servers {
			cells = append(cells, cell{of: orders(far, n, senders(n), relays), by: orders(far, 1, senders(1), relays)})
		}
		return cells
	}
	inAll, each := func(int) int { return 32 }, func(servers int) int { return servers }
	besideRiver := func(d distance, relays bool, senders ...int) (cells []cell) {
		for _, n := range senders {
			cells = append(cells, cell{of: orders(d, 1, n, relays), by: riverOrders(d, n, relays)})
		}
		return cells
	}
	return []row{
		{"river-relay", "orders beside River, 2.5 ms away: one sender, relay and workers on", besideRiver(far, true, 1), request},
		{"river", "orders beside River, 2.5 ms away: one sender, 64 senders", besideRiver(far, false, 1, 64), request},
		{"river-near", "orders beside River, on the same machine: one sender, 64 senders", besideRiver(near, false, 1, 64), request},
		{"servers", "2.5 ms away, 32 senders in all, relays off" + shares, several(false, inAll, 2, 4), ""},
		{"servers-relays", "2.5 ms away, 32 senders in all, relays on" + shares, several(true, inAll, 2, 4), ""},
		{"each", "2.5 ms away, one sender for each server, relays off" + share, several(false, each, 4), ""},
		{"each-relays", "2.5 ms away, one sender for each server, relays on" + share, several(true, each, 4), ""},
		{"trips", "round trips: an isolated order, and in a backlog a real refund and a shop's order", []cell{{of: loneTrips}, {of: refundTrips}, {of: shopTrips}}, ""},
		{"application", "an application's transactions with a ticket, as a share of those with a plain table", []cell{{of: application("outbox"), by: application("plain")}}, ""},
	}
}

func keys(rows []row) string {
	var all []string
	for _, r := range rows {
		all = append(all, r.key)
	}
	return strings.Join(all, ", ")
}

// groups are keys that stand for several rows.
var groups = map[string]func() []row{
	"deliveries": deliveryRows, "workflows": workflowRows, "functions": functionRows, "awaited": awaitedRows, "shapes": shapeRows,
	"kit": kitRows,
}

// choose returns the rows whose keys are in a list with commas.
func choose(rows []row, list string) (chosen []row, err error) {
	for key := range strings.SplitSeq(list, ",") {
		group, isGroup := groups[strings.TrimSpace(key)]
		if isGroup {
			chosen = append(chosen, group()...)
			continue
		}
		i := slices.IndexFunc(rows, func(r row) bool { return r.key == strings.TrimSpace(key) })
		if i < 0 {
			return nil, fmt.Errorf("there is no row %q: choose from %s", key, keys(rows))
		}
		chosen = append(chosen, rows[i])
	}
	return chosen, nil
}

// trials are those that the rows need, each once.
func trials(rows []row) (all []trial) {
	for _, r := range rows {
		for _, c := range r.cells {
			for _, t := range []trial{c.by, c.of} {
				if t.take != nil && !slices.ContainsFunc(all, func(other trial) bool { return other.name == t.name }) {
					all = append(all, t)
				}
			}
		}
	}
	return all
}

// runTable takes every trial with every program, in turns.
func runTable(ctx context.Context, w io.Writer, p plan, programs []string, dir string) (err error) {
	l := newLab(p, dir)
	defer func() { err = errors.Join(err, l.close()) }()
	all, got := trials(p.rows), figures{}
	for round := range p.rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, p.rounds)
		for _, t := range all {
			if err := l.takeWithEach(ctx, t, programs, round, got); err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
		}
		slices.Reverse(all) // nobody is always first, and the two sides of a ratio stay close in time
	}
	if err := printTable(w, p, programs, got); err != nil {
		return err
	}
	return l.describe(ctx, w, all)
}

// takeWithEach adds a trial's figures of one round to every program's column. A peer's trial is taken once for all.
func (l *lab) takeWithEach(ctx context.Context, t trial, programs []string, round int, got figures) (err error) {
	take := l.take
	if t.library && l.namedPrograms {
		take = l.takeInChild
	}
	var taken map[string]float64
	for i := range programs {
		column := (i + round) % len(programs)
		if i == 0 || t.peer == "" {
			taken, err = take(ctx, t, programs[column])
			if err != nil {
				return err
			}
		}
		for name, figure := range taken {
			if got[name] == nil {
				got[name] = make([][]float64, len(programs))
			}
			got[name][column] = append(got[name][column], figure)
		}
	}
	return nil
}

func printTable(w io.Writer, p plan, programs []string, got figures) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	line := func(name string, text func(column int) string, remark string) {
		fmt.Fprint(t, name)
		for column := range programs {
			fmt.Fprint(t, "\t", text(column))
		}
		fmt.Fprintln(t, "\t"+remark)
	}
	spread := func(name string) func(column int) string {
		return func(column int) string {
			rounds := got[name][column]
			return fmt.Sprintf("%s (%s–%s)", number(median(rounds)), number(slices.Min(rounds)), number(slices.Max(rounds)))
		}
	}
	program := func(column int) string { return filepath.Base(programs[column]) }
	line(fmt.Sprintf("\nmedian of %d rounds (min–max)", p.rounds), program, "what comanda does and the peer does not")
	for _, r := range p.rows {
		line(r.key+": "+r.name, func(column int) string { return r.text(got, column) }, r.more)
	}
	line("\nthe figures behind them: median (min–max)", program, "")
	for _, one := range trials(p.rows) {
		line(one.name, spread(one.name), "")
		for _, name := range one.asides {
			line("    "+name, spread(one.aside(name)), "")
		}
	}
	if len(programs) > 1 {
		line("\nas a multiple of the first program's", program, "")
		for _, one := range trials(p.rows) {
			if one.peer == "" {
				line(one.name, func(column int) string { return ratioAndRange(got[one.name][column], got[one.name][0]) }, "")
			}
		}
	}
	return t.Flush()
}

func (r row) text(got figures, column int) string {
	var all []string
	for _, c := range r.cells {
		switch {
		case c.aside != "":
			all = append(all, number(median(got[c.of.aside(c.aside)][column])))
		case c.by.take == nil:
			all = append(all, number(median(got[c.of.name][column])))
		default:
			all = append(all, ratioAndRange(got[c.of.name][column], got[c.by.name][column]))
		}
	}
	return strings.Join(all, ", ")
}

// ratioAndRange is the median of the rounds' ratios, with the lowest and the highest.
func ratioAndRange(a, b []float64) string {
	all := ratios(a, b)
	return fmt.Sprintf("%s (%.2f–%.2f)", ratio(a, b), slices.Min(all), slices.Max(all))
}

func number(x float64) string {
	if x < 100 {
		return fmt.Sprintf("%.1f", x)
	}
	return fmt.Sprintf("%.0f", x)
}
