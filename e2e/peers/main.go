// Command peers measures comanda beside what a shop could pick instead. On SQLite these are River, goqite, backlite, the
// plain version by hand with a transaction each, and on request PocketBase. All get the same tickets, the same pragmas
// and a fresh file in the same directory. On PostgreSQL it is River. They are measured in turns, and medians are printed.
// It is a module of its own, so that none of them is ever a dependency of comanda.
//
//	cd e2e/peers && go run . [-short] [-lone | -postgres] [-rounds N] [-pocketbase] [-dir DIR]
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

	sqlite, postgres bool // which of the two comparisons are made
	pocketbase       bool // is measured too; it takes minutes to build
}

var (
	full = plan{rounds: 3, accept: time.Second, tickets: 1_500, ours: 9_000, sqlite: true, postgres: true}
	lone = plan{rounds: 7, accept: 700 * time.Millisecond, tickets: 300, ours: 3_000, sqlite: true}
)

func main() {
	brief := flag.Bool("short", false, "only show that everything runs; the figures mean nothing")
	alone := flag.Bool("lone", false, "only one caller on SQLite, in more rounds")
	server := flag.Bool("postgres", false, "only comanda and River on a PostgreSQL that it starts")
	pocketbase := flag.Bool("pocketbase", false, "PocketBase too, which takes minutes to build")
	rounds := flag.Int("rounds", 0, "how often each is measured (default 3, and 7 with -lone)")
	dir := flag.String("dir", "", "directory of the files; its disk is what is measured (default: the system's for temporary files)")
	flag.Parse()
	p := full
	switch {
	case *server:
		p.sqlite = false
	case *alone:
		p, callers, columns = lone, callers[:1], 2
	}
	if *brief {
		p.rounds, p.accept, p.tickets, p.ours = 1, 50*time.Millisecond, 90, 90
	}
	if *rounds > 0 {
		p.rounds = *rounds
	}
	p.pocketbase = *pocketbase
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
	if p.sqlite {
		if err := runSQLite(ctx, p, exe, dir); err != nil {
			return err
		}
	}
	if p.postgres {
		return runPostgres(ctx, os.Stdout, p, exe, dir)
	}
	return nil
}

func runSQLite(ctx context.Context, p plan, exe, dir string) error {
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
