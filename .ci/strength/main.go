// Strength builds bugs into comanda, one at a time, and lists those that the simulation finds.
//
//	go run ./.ci/strength [-seeds N] [-cpu TIME] [-only REGEXP] [-first SEED]
//	go run ./.ci/strength -model [-only REGEXP] [-first SEED]
//
// All bugs are laid over the tree and built into one test binary, and COMANDA_BUG chooses one. Each seed runs first without
// a bug, and notes the bugs that it reaches. If that run is green, it is repeated with each of them that is not found yet.
//
// A missed bug is a result. The exit code is 1 if a bug no longer fits its file, or if no seed is green.
//
// With -model, the bugs of schema/book are tried against the pure model of the world. There a missed bug is an error.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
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

// switches is added to each package that has a bug.
const switches = `package %s
import ("os"; "strconv"; "sync/atomic")
var seededBugChosen = os.Getenv("COMANDA_BUG")
var seededBugReached [%d]atomic.Bool
func seededBug(n int, name string) bool {
	if !seededBugReached[n].Swap(true) {
		os.Stderr.WriteString("reached " + strconv.Quote(name) + "\n")
	}
	return name == seededBugChosen
}
`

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
	open := slices.DeleteFunc(slices.Clone(bugs), func(b bug) bool { return !wanted.MatchString(b.name) })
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
	for _, b := range open {
		fmt.Printf("%-66s missed: %d seeds were tried, and it changed the history of %d\n", b.name, p.tried[b.name], p.changed[b.name])
	}
	fmt.Printf("found %d of %d in %v of processor time, with the seeds %v\n", all-len(open), all, p.spent.Round(time.Second), p.green)
	return nil
}

// withBugs returns the texts of the changed and the added files, by their names from the top.
func withBugs() (map[string]string, error) {
	files := map[string]string{}
	var misfits error
	for n, b := range bugs {
		if b.file == "" {
			continue
		}
		text, err := os.ReadFile(b.file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", b.name, err)
		}
		if files[b.file] == "" {
			files[b.file] = string(text)
		}
		if times := strings.Count(files[b.file], b.old); times != 1 {
			misfits = errors.Join(misfits, fmt.Errorf("%s: %s holds this %d times, not once: %s", b.name, b.file, times, b.old))
		}
		changed := strings.NewReplacer("OLD", b.old, "BUG", fmt.Sprintf("seededBug(%d, %q)", n, b.name)).Replace(b.new)
		files[b.file] = strings.Replace(files[b.file], b.old, changed, 1)
		folder := filepath.Dir(b.file)
		files[filepath.Join(folder, "seeded_bug.go")] = fmt.Sprintf(switches, filepath.Base(folder), len(bugs))
	}
	return files, misfits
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
	var overlay struct{ Replace map[string]string }
	text, err := os.ReadFile(filepath.Join(dir, "overlay.json"))
	if err := errors.Join(err, json.Unmarshal(text, &overlay)); err != nil {
		return err
	}
	list, err := writeOverlay(dir, overlay.Replace)
	if err != nil {
		return err
	}
	_, err = goTool(ctx, "test", "-c", "-vet=off", "-overlay", list, "-tags", "seeded,comanda_mutants", "-o", program, "./e2e/simulation")
	return err
}

// writeOverlay adds the files with bugs to those that are replaced already, and returns the name of their list.
func writeOverlay(dir string, replace map[string]string) (string, error) {
	files, err := withBugs()
	if err != nil {
		return "", err
	}
	for name, text := range files {
		replace[name] = filepath.Join(dir, "bug-"+strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	list := filepath.Join(dir, "overlay.json")
	return list, os.WriteFile(list, text, 0o600)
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
	program        string
	spent          time.Duration
	green          []int
	tried, changed map[string]int // seeds, by a bug's name
}

func (p *pass) over(ctx context.Context) bool { return p.spent >= *budget || ctx.Err() != nil }

var history = regexp.MustCompile(`(?m)^history \S+`)

// try runs a seed with each open bug that it reaches, and returns those that stay open.
func (p *pass) try(ctx context.Context, seed int, open []bug) []bug {
	clean, broken := p.run(ctx, seed, bug{})
	if broken != "" || !history.MatchString(clean) {
		fmt.Printf("seed %d is not green without a bug, and is left out\n", seed)
		return open
	}
	p.green = append(p.green, seed)
	return slices.DeleteFunc(open, func(b bug) bool {
		if p.over(ctx) || (b.file != "" && !strings.Contains(clean, fmt.Sprintf("reached %q", b.name))) {
			return false
		}
		said, broken := p.run(ctx, seed, b)
		p.tried[b.name]++
		if history.FindString(said) != history.FindString(clean) {
			p.changed[b.name]++
		}
		if broken != "" {
			fmt.Printf("%-66s %.200s\n", b.name, broken)
		}
		return broken != ""
	})
}

var verdict = regexp.MustCompile(`(?m)^(seed \d+|panic|fatal error): .*`)

// run lives through a stormy day. broken is the first broken rule, or the cause of a crash.
func (p *pass) run(ctx context.Context, seed int, b bug) (said, broken string) {
	ctx, cancel := context.WithTimeout(ctx, runLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", limited, p.program, "-test.run", "^TestSimulate$", "-seed", fmt.Sprint(seed), "-days", "0.7", "-orders", "30", "-storm", "8")
	// A run that is killed leaves its files behind.
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "TMPDIR="+filepath.Dir(p.program), "COMANDA_BUG="+b.name, "COMANDA_WITHOUT="+b.guard)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState != nil {
		p.spent += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	said = string(out)
	if err == nil {
		return said, ""
	}
	if broken = verdict.FindString(said); broken == "" {
		fmt.Printf("%-66s seed %d has no verdict: %v\n", b.name, seed, err)
	} else if !strings.HasPrefix(broken, "seed") {
		broken = fmt.Sprintf("seed %d: %s", seed, broken)
	}
	return said, broken
}
