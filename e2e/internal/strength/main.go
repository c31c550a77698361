// Strength tries the seeded bugs of package bugs, one at a time, and lists those that the simulation finds.
//
//	go run ./e2e/internal/strength [-seeds N] [-cpu TIME] [-only REGEXP] [-first SEED]
//	go run ./e2e/internal/strength -model [-only REGEXP] [-first SEED]
//
// All bugs are laid over the tree and built into one test binary, and COMANDA_BUG chooses one. Each seed runs first without
// a bug, and notes the bugs that it reaches. If that run is green, it is repeated with each of them that is not found yet.
//
// The exit code is 1 if a bug is missed that the simulation must see, if a bug no longer fits its file, or if no seed is green.
//
// With -model, the bugs that the pure model of the book must see are tried against that.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/e2e/internal/bugs"
)

var (
	first  = flag.Int("first", 1, "the first seed")
	seeds  = flag.Int("seeds", 100, "how many seeds are tried at most")
	budget = flag.Duration("cpu", 2*time.Hour, "processor time of all runs, after which no further one begins")
	only   = flag.String("only", "", "try only the bugs whose name matches")
	model  = flag.Bool("model", false, "try the book's bugs against the pure model, in place of the simulation")
)

// The limits end a run that spins or hangs. Such a run is not green, and has found nothing. The first counts processor
// time, so that a busy machine changes no verdict.
const (
	limited  = `ulimit -t 90 && exec "$0" "$@"`
	runLimit = 10 * time.Minute
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "strength:", err)
		os.Exit(1)
	}
}

func measure(ctx context.Context) error {
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	open := slices.DeleteFunc(slices.Clone(bugs.All), func(b bugs.Bug) bool { return !wanted.MatchString(b.Name) })
	if len(open) == 0 {
		return fmt.Errorf("no bug's name matches %q", *only)
	}
	dir, err := os.MkdirTemp("", "strength")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if *model {
		return measureModel(ctx, dir, open)
	}
	p := pass{program: filepath.Join(dir, "simulation.test"), tried: map[string]int{}, changed: map[string]int{}}
	if err := build(ctx, dir, p.program); err != nil {
		return err
	}
	all := len(open)
	for seed := *first; seed < *first+*seeds && len(open) > 0 && !p.over(ctx); seed++ {
		open = p.try(ctx, seed, open)
	}
	if len(p.green) == 0 {
		return errors.New("no seed is green without a bug")
	}
	var missed error
	for _, b := range open {
		fmt.Printf("%-66s missed: %d seeds were tried, and it changed the history of %d\n", b.Name, p.tried[b.Name], p.changed[b.Name])
		if b.Simulation {
			missed = errors.Join(missed, fmt.Errorf("the simulation must see: %s", b.Name))
		}
	}
	fmt.Printf("found %d of %d in %v of processor time, with the seeds %v\n", all-len(open), all, p.processorTime().Round(time.Second), p.green)
	return missed
}

// build adds the bugs to the overlay of .ci/simulate. Without that overlay a seed's verdict would vary.
func build(ctx context.Context, dir, program string) error {
	root, err := goTool(ctx, "env", "GOROOT")
	if err != nil {
		return err
	}
	if _, err := goTool(ctx, "run", "./e2e/simulation/internal/overlay", root, dir); err != nil {
		return err
	}
	list, err := bugs.Overlay(dir, ".")
	if err != nil {
		return err
	}
	_, err = goTool(ctx, "test", "-c", "-vet=off", "-overlay", list, "-tags", "integration,seeded", "-o", program, "./e2e/simulation")
	return err
}

func goTool(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w", args[0], err)
	}
	return strings.TrimSpace(string(out)), nil
}

// pass is the runs so far.
type pass struct {
	program string
	green   []int
	spent   atomic.Int64 // processor time, in nanoseconds

	mu             sync.Mutex
	tried, changed map[string]int // seeds, by a bug's name
}

func (p *pass) processorTime() time.Duration { return time.Duration(p.spent.Load()) }

func (p *pass) over(ctx context.Context) bool {
	return p.processorTime() >= *budget || ctx.Err() != nil
}

var history = regexp.MustCompile(`(?m)^history \S+`)

// try runs a seed with each open bug that it reaches, and returns those that stay open.
func (p *pass) try(ctx context.Context, seed int, open []bugs.Bug) []bugs.Bug {
	clean, broken := p.run(ctx, seed, bugs.Bug{Name: bugs.None})
	if broken != "" || !history.MatchString(clean) {
		fmt.Printf("seed %d is not green without a bug, and is left out\n", seed)
		return open
	}
	p.green = append(p.green, seed)
	found := make([]bool, len(open))
	var runs errgroup.Group
	runs.SetLimit(runtime.GOMAXPROCS(0)) // a run uses one processor
	for i, b := range open {
		if strings.Contains(clean, b.Reached()) {
			runs.Go(func() error {
				found[i] = p.finds(ctx, seed, b, history.FindString(clean))
				return nil
			})
		}
	}
	_ = runs.Wait() // no run returns an error
	var left []bugs.Bug
	for i, b := range open {
		if !found[i] {
			left = append(left, b)
		}
	}
	return left
}

// finds reports whether a seed turns red with a bug.
func (p *pass) finds(ctx context.Context, seed int, b bugs.Bug, cleanHistory string) bool {
	if p.over(ctx) {
		return false
	}
	said, broken := p.run(ctx, seed, b)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tried[b.Name]++
	if history.FindString(said) != cleanHistory {
		p.changed[b.Name]++
	}
	if broken != "" {
		fmt.Printf("%-66s %.200s\n", b.Name, broken)
	}
	return broken != ""
}

var verdict = regexp.MustCompile(`(?m)^(seed \d+|panic|fatal error): .*`)

// run lives through a stormy day. broken is the first broken rule, or the cause of a crash.
func (p *pass) run(ctx context.Context, seed int, b bugs.Bug) (said, broken string) {
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", limited, p.program, "-test.run", "^TestSimulate$", "-seed", fmt.Sprint(seed), "-days", "0.7", "-orders", "30", "-storm", "8")
	// A run that is killed leaves its files behind.
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "TMPDIR="+filepath.Dir(p.program), bugs.Var+"="+b.Name, bugs.TellVar+"=1")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState != nil {
		p.spent.Add(int64(cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()))
	}
	said = string(out)
	if err == nil {
		return said, ""
	}
	if broken = verdict.FindString(said); broken == "" {
		fmt.Printf("%-66s seed %d has no verdict: %v\n", b.Name, seed, err)
	} else if !strings.HasPrefix(broken, "seed") {
		broken = fmt.Sprintf("seed %d: %s", seed, broken)
	}
	return said, broken
}
