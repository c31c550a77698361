package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"comanda/store/pglab"
)

// roundTrip is the added latency of a database in another building.
const roundTrip = 2500 * time.Microsecond

// runPostgres measures comanda on a file, and comanda and River on a server of its own, near and far.
func runPostgres(ctx context.Context, w io.Writer, p plan, exe, dir string) (err error) {
	server, err := pglab.New(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	far, err := pglab.NewProxy(server.URL())
	if err != nil {
		return err
	}
	defer far.Close()
	far.Delay(roundTrip)
	all := []kind{comandaKind(exe, p.ours)}
	for _, at := range []struct{ name, url string }{{"PostgreSQL", server.URL()}, {"PostgreSQL behind " + roundTrip.String(), far.URL()}} {
		fresh := func() string { return fmt.Sprintf("%s?search_path=peer_%.8x", at.url, rand.Text()) }
		all = append(all,
			kind{name: "comanda, " + at.name, open: func(ctx context.Context, path string) (peer, error) {
				return openComanda(ctx, exe, fresh(), path+".log")
			}},
			kind{name: "River, " + at.name, open: func(ctx context.Context, _ string) (peer, error) { return openRiverOnServer(ctx, fresh()) }})
	}
	got, err := measure(ctx, p, all, dir)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\nmedian of %d (least–most)", p.rounds)
	for _, n := range callers {
		fmt.Fprintf(table, "\torders/s, %d at once", n)
	}
	fmt.Fprintln(table, "\ttickets/s")
	for _, k := range all {
		fmt.Fprint(table, k.name)
		for _, rates := range got[k.name] {
			slices.Sort(rates)
			fmt.Fprintf(table, "\t%.0f (%.0f–%.0f)", rates[len(rates)/2], rates[0], rates[len(rates)-1])
		}
		fmt.Fprintln(table)
	}
	return table.Flush()
}
