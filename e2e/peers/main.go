// Command peers measures comanda beside what a shop could pick instead. On SQLite these are River, goqite, backlite, the
// plain version by hand with a transaction each, and on request PocketBase. All get the same tickets, the same pragmas
// and a fresh file in the same directory. On PostgreSQL it is River, a plain table, and fewer servers (ratios.go).
// They are measured in turns, and medians are printed.
// It is a module of its own, so that none of them is ever a dependency of comanda.
//
//	cd e2e/peers && go run . [-short] [-lone | -postgres | -rows A,B] [-program FILE]… [-rounds N] [-time D] [-pocketbase] [-dir DIR]
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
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
	backlog int           // refunds or orders whose round trips are counted

	sqlite     bool  // the comparison with all others on SQLite is made
	rows       []row // of the table
	pocketbase bool  // is measured too; it takes minutes to build
}

var (
	full = plan{rounds: 3, accept: time.Second, tickets: 1_500, ours: 9_000, backlog: 200, sqlite: true, rows: table()}
	lone = plan{rounds: 7, accept: 700 * time.Millisecond, tickets: 300, ours: 3_000, sqlite: true}
)

func (p plan) short() plan {
	p.rounds, p.accept, p.tickets, p.ours, p.backlog = 1, 50*time.Millisecond, 90, 90, 20
	return p
}

func main() {
	p, programs := full, []string(nil)
	brief := flag.Bool("short", false, "only show that everything runs; the figures mean nothing")
	alone := flag.Bool("lone", false, "only one caller on SQLite, in more rounds")
	server := flag.Bool("postgres", false, "only the table of ratios, on a PostgreSQL that it starts")
	flag.Func("rows", "only these rows of that table, with commas between: "+keys(table()), func(list string) (err error) {
		*server = true
		p.rows, err = choose(table(), list)
		return err
	})
	flag.Func("program", "measure this built comanda in place of the tree's; given more than once, the table has a column for each", func(path string) error {
		path, err := exec.LookPath(path)
		if err == nil {
			path, err = filepath.Abs(path)
		}
		programs = append(programs, path)
		return err
	})
	pocketbase := flag.Bool("pocketbase", false, "PocketBase too, which takes minutes to build")
	rounds := flag.Int("rounds", 0, "how often each is measured (default 3, and 7 with -lone)")
	each := flag.Duration("time", 0, "how long orders are sent for one figure (default 1s)")
	dir := flag.String("dir", "", "directory of the files; its disk is what is measured (default: the system's for temporary files)")
	flag.Parse()
	switch {
	case *server:
		p.sqlite = false
	case *alone:
		p, callers, columns = lone, callers[:1], 2
	}
	if *brief {
		p = p.short()
	}
	p.rounds, p.accept, p.pocketbase = cmp.Or(max(*rounds, 0), p.rounds), cmp.Or(max(*each, 0), p.accept), *pocketbase
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, p, programs, *dir); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, p plan, programs []string, parent string) (err error) {
	dir, err := os.MkdirTemp(parent, "peers-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if dir, err = filepath.Abs(dir); err == nil && len(programs) == 0 {
		programs = []string{filepath.Join(dir, "comanda")}
		err = build(ctx, programs[0])
	}
	if err == nil && p.sqlite {
		err = runSQLite(ctx, p, programs[0], dir)
	}
	if err == nil && len(p.rows) > 0 {
		err = runTable(ctx, os.Stdout, p, programs, dir)
	}
	return err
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
