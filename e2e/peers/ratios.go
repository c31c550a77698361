package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

// row is one line of the table of ratios.
type row struct {
	key, name string
	cells     []cell
}

// cell is a trial's figure as a share of another's, or the figure itself if there is no other.
type cell struct{ of, by trial }

func table() []row {
	const shares, share = ": two and four servers, as a share of one", ": four servers, as a share of one"
	several := func(relays bool, senders func(servers int) int, servers ...int) (cells []cell) {
		for _, n := range servers {
			cells = append(cells, cell{orders(far, n, senders(n), relays), orders(far, 1, senders(1), relays)})
		}
		return cells
	}
	inAll, each := func(int) int { return 32 }, func(servers int) int { return servers }
	besideRiver := func(d distance) []cell {
		return []cell{{orders(d, 1, 1, false), riverOrders(d, 1)}, {orders(d, 1, 64, false), riverOrders(d, 64)}}
	}
	return []row{
		{"servers", "2.5 ms away, 32 senders in all, relays off" + shares, several(false, inAll, 2, 4)},
		{"servers-relays", "2.5 ms away, 32 senders in all, relays on" + shares, several(true, inAll, 2, 4)},
		{"each", "2.5 ms away, one sender for each server, relays off" + share, several(false, each, 4)},
		{"each-relays", "2.5 ms away, one sender for each server, relays on" + share, several(true, each, 4)},
		{"river", "orders beside River, 2.5 ms away: one sender, 64 senders", besideRiver(far)},
		{"river-near", "orders beside River, on the same machine: one sender, 64 senders", besideRiver(near)},
		{"work", "tickets worked beside River: 2.5 ms away, on the same machine", []cell{{tickets(far), riverTickets(far)}, {tickets(near), riverTickets(near)}}},
		{"trips", "round trips: a lone order, and in a backlog a real refund and a shop's order", []cell{{of: loneTrips}, {of: refundTrips}, {of: shopTrips}}},
		{"application", "an application's transactions with a ticket, as a share of those with a plain table", []cell{{application("outbox"), application("plain")}}},
		{"sqlite", "SQLite, tickets alone, one caller, beside backlite (this tree, whatever the program)", []cell{{onFile(calledKinds(0)[1]), onFile(backliteKind)}}},
	}
}

func keys(rows []row) string {
	var all []string
	for _, r := range rows {
		all = append(all, r.key)
	}
	return strings.Join(all, ", ")
}

// choose returns the rows whose keys are in a list with commas.
func choose(rows []row, list string) (chosen []row, err error) {
	for key := range strings.SplitSeq(list, ",") {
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

// runTable takes every trial with every program, in turns, on a PostgreSQL of its own.
func runTable(ctx context.Context, w io.Writer, p plan, programs []string, dir string) error {
	l, err := newLab(ctx, p, dir)
	if err != nil {
		return err
	}
	defer l.server.Close()
	all, got := trials(p.rows), figures{}
	for _, t := range all {
		got[t.name] = make([][]float64, len(programs))
	}
	for round := range p.rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, p.rounds)
		for _, t := range all {
			var figure float64
			for i := range programs {
				column := (i + round) % len(programs)
				if i == 0 || !t.foreign {
					if figure, err = l.take(ctx, t, programs[column]); err != nil {
						return fmt.Errorf("%s: %w", t.name, err)
					}
				}
				got[t.name][column] = append(got[t.name][column], figure)
			}
		}
		slices.Reverse(all) // nobody is always first, and the two sides of a ratio stay close in time
	}
	if err := printTable(w, p, programs, got); err != nil {
		return err
	}
	return l.describe(ctx, w)
}

func printTable(w io.Writer, p plan, programs []string, got figures) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	line := func(name string, text func(column int) string) {
		fmt.Fprint(t, name)
		for column := range programs {
			fmt.Fprint(t, "\t", text(column))
		}
		fmt.Fprintln(t)
	}
	program := func(column int) string { return filepath.Base(programs[column]) }
	line(fmt.Sprintf("\nmedian of %d rounds", p.rounds), program)
	for _, r := range p.rows {
		line(r.name, func(column int) string { return r.text(got, column) })
	}
	line("\nthe figures behind them: median (least–most)", program)
	for _, one := range trials(p.rows) {
		line(one.name, func(column int) string {
			rounds := got[one.name][column]
			return fmt.Sprintf("%s (%s–%s)", number(median(rounds)), number(slices.Min(rounds)), number(slices.Max(rounds)))
		})
	}
	return t.Flush()
}

func (r row) text(got figures, column int) string {
	var all []string
	for _, c := range r.cells {
		if of := got[c.of.name][column]; c.by.take == nil {
			all = append(all, number(median(of)))
		} else {
			all = append(all, ratio(of, got[c.by.name][column]))
		}
	}
	return strings.Join(all, ", ")
}

func number(x float64) string {
	if x < 100 {
		return fmt.Sprintf("%.1f", x)
	}
	return fmt.Sprintf("%.0f", x)
}
