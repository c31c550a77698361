// Command peers measures comanda beside what a shop could pick instead, in one run: River on SQLite,
// goqite, backlite, the plain version by hand with a transaction each, and PocketBase. All get the same tickets, the
// same SQLite, the same pragmas and a fresh file in the same directory; who measures what is in turns,
// and the medians are told, ratios first. It is a module of its own, so that none of them is ever a
// dependency of comanda.
//
//	cd e2e/peers && go run . [-short | -lone | -postgres] [-dir DIR]
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"time"
)

// plan is how much is measured.
type plan struct {
	rounds  int
	accept  time.Duration // of each measurement of accepting
	tickets int           // that each of the others works in one measurement
	ours    int           // that comanda works: it would be done with the others' before the clock has turned

	postgres   bool // see runPostgres
	pocketbase bool // is measured too; it takes a minute to build
}

var (
	full  = plan{rounds: 5, accept: 2 * time.Second, tickets: 6_000, ours: 60_000, pocketbase: true}
	short = plan{rounds: 3, accept: 350 * time.Millisecond, tickets: 1_500, ours: 15_000}
	lone  = plan{rounds: 7, accept: 700 * time.Millisecond, tickets: 300, ours: 3_000}
)

func main() {
	brief := flag.Bool("short", false, "less of everything, without PocketBase, in under a minute")
	alone := flag.Bool("lone", false, "one caller only, without PocketBase, in about a minute")
	server := flag.Bool("postgres", false, "comanda and River on a PostgreSQL that it starts, in about two minutes")
	dir := flag.String("dir", "", "directory of the files; its disk is what is measured (default: the system's for temporary files)")
	flag.Parse()
	p := full
	if *brief {
		p = short
	}
	if *alone {
		p, callers, columns = lone, callers[:1], 2
	}
	if *server {
		p, callers, columns = onPostgres, []int{1, 64}, 3
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, p, *dir); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, p plan, parent string) (err error) {
	dir, err := os.MkdirTemp(parent, "peers-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	exe := filepath.Join(dir, "comanda")
	if err := build(ctx, exe); err != nil {
		return err
	}
	if p.postgres {
		return runPostgres(ctx, os.Stdout, p, exe, dir)
	}
	ours, others := ours(exe, p.ours), others()
	if p.pocketbase {
		more, err := pocketbaseKinds(ctx, filepath.Join(dir, "pocketbase"))
		if err != nil {
			return err
		}
		others = append(others, more...)
	}
	figures, err := measure(ctx, p, slices.Concat(ours, others), dir)
	if err != nil {
		return err
	}
	return printAll(ctx, os.Stdout, p, ours, others, figures, dir)
}

// ours is comanda: as a shop runs it, and called as those are that are no programs.
func ours(exe string, tickets int) []kind {
	return append(calledKinds(tickets), comandaKind(exe, tickets))
}

// others are those that comanda is measured beside.
func others() []kind { return []kind{riverKind, goqiteKind, backliteKind, plainKind, plainHTTPKind} }
