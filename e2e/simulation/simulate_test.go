//go:build integration

package simulation

import (
	"bufio"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/e2e/simulation/internal/seeded"
)

// The flags of .ci/simulate.
var (
	seedFlag      = flag.Uint64("seed", 0, "the seed of TestSimulate")
	stirFlag      = flag.Uint64("stir", 0, "gives the goroutines other turns in the same scenario, as a change of the code does")
	daysFlag      = flag.Float64("days", 2, "how many days the shop lives")
	ordersFlag    = flag.Int("orders", 10, "orders a day")
	stormFlag     = flag.Int("storm", 3, "other steps for each order")
	idleFlag      = flag.Duration("idle", 6*time.Hour, "stretches the program's idle intervals; 0 leaves those that are shipped")
	controlFlag   = flag.String("control", "", "keys or sync: breaks a condition of the program's promises, so that the run must be red")
	goOnFlag      = flag.Bool("go-on", false, "goes on after a fault that is about one order, and prints all at the end")
	oftenFlag     = flag.String("often", "", "makes the steps frequent whose names match this regular expression")
	outboxFlag    = flag.Bool("outbox", false, "an application uses the box as its outbox, in place of a shop")
	workflowsFlag = flag.Bool("workflows", false, "an application starts runs of workflows, in place of a shop")
	treesFlag     = flag.Bool("trees", false, "an application starts exclusive runs with children and chains, in place of a shop")
	orderRunsFlag = flag.Bool("order-runs", false, "runs pack and ship web orders that change, and an application takes the keys of refunds")
	shelfFlag     = flag.Bool("shelf", false, "a WooCommerce and the counter sell from one shelf, which the judge compares with both stocks")
	staffFlag     = flag.Bool("staff", false, "the tills have cashiers with limited rights, who hand cash over, steal and mistype")
	recoveryFlag  = flag.Bool("recovery", false, "a page of the file is blanked and repaired, and a shop that was begun anew is replaced by an older backup")
	matchingFlag  = flag.Bool("matching", false, "the shop's staff often retry and discard by a filter, as all that match")
	traceFlag     = flag.String("trace", "", "a file for every request, answer, story and line of the log")
	countsFlag    = flag.String("counts", "", "a file for the counts; for TestSum, a pattern of such files")
)

// result is what a run has found.
type result struct {
	counts
	broken  []string
	history string
	clocks  string
}

// firstDay is far from the real date, which the files' metadata keep.
var firstDay = time.Date(2040, 1, 2, 8, 0, 0, 0, time.UTC)

// simulate runs a scenario in a bubble of its own.
func simulate(t *testing.T, s scenario, trace io.Writer) (r result) {
	dir, began := seeded.Folder(t), cpuTime()
	r.counts = counts{Seeds: 1, Of: map[string]int{}}
	seeded.Reseed(t, s.seed+s.stir<<32)
	synctest.Test(t, func(*testing.T) {
		time.Sleep(time.Until(firstDay))
		w := &walk{world: newWorld(s.seed, &r.counts, newHistory(dir, trace)), scenario: s, byID: map[string]*order{}, paused: map[string]bool{}, losses: map[lostRows]time.Time{},
			listReadAt: map[string]time.Time{}, traces: traces{printed: map[string]int{}, asked: map[string]grams{}, got: map[string]grams{}}}
		w.jitter = w.stream("jitter")
		w.watch()
		w.drawSettings()
		if s.outbox {
			w.openApplication()
		}
		if s.workflows {
			w.openWorkflows()
		}
		if s.trees {
			w.openTrees()
		}
		if s.orderRuns {
			w.openOrderRuns()
		}
		if s.oneShelf {
			w.openShelf()
		}
		w.box = openSite(w, dir)
		defer w.box.close()
		w.drawClocks()
		w.run()
		r.clocks = w.clocks
		r.broken, r.history = w.broken, w.history.String()
	})
	r.CPU = (cpuTime() - began).Seconds()
	return r
}

// again is the command that repeats a scenario.
func (s scenario) again() string {
	command := fmt.Sprintf(".ci/simulate --seed %d --days %v --orders %d --storm %d --idle %v", s.seed, s.days, s.orders, s.storm, s.idle)
	if s.stir != 0 {
		command += fmt.Sprint(" --stir ", s.stir)
	}
	if s.control != "" {
		command += " --control " + string(s.control)
	}
	if s.often != "" {
		command += " --often '" + s.often + "'"
	}
	if s.outbox {
		command += " --outbox"
	}
	if s.workflows {
		command += " --workflows"
	}
	if s.trees {
		command += " --trees"
	}
	if s.orderRuns {
		command += " --order-runs"
	}
	if s.oneShelf {
		command += " --shelf"
	}
	if s.staffed {
		command += " --staff"
	}
	if s.recovery {
		command += " --recovery"
	}
	if s.matching {
		command += " --matching"
	}
	if s.goOn {
		command += " --go-on"
	}
	return command
}

func (r result) report(s scenario) string {
	return fmt.Sprintf("seed %d: %s\nclocks: %s\nagain: %s", s.seed, strings.Join(r.broken, "\n\n"), cmp.Or(r.clocks, "all are right"), s.again())
}

// TestSimulate is the command .ci/simulate. Without flags it is two stormy days. A plain `go test` can't repeat a history,
// so a fault that it found by chance could not be looked into: there it is a calm day.
func TestSimulate(t *testing.T) {
	s := scenario{seed: *seedFlag, stir: *stirFlag, days: *daysFlag, orders: *ordersFlag, storm: *stormFlag, idle: *idleFlag, control: control(*controlFlag), goOn: *goOnFlag, often: *oftenFlag, outbox: *outboxFlag, workflows: *workflowsFlag, trees: *treesFlag, orderRuns: *orderRunsFlag, oneShelf: *shelfFlag, staffed: *staffFlag, recovery: *recoveryFlag, matching: *matchingFlag}
	byCommand := false
	flag.Visit(func(f *flag.Flag) { byCommand = byCommand || !strings.HasPrefix(f.Name, "test.") })
	if !byCommand {
		s = calmDay
		if seeded.Exact {
			s = stormyDays
		}
	}
	if !(s.days > 0 && s.days <= 36500) || s.orders < 1 || s.orders > 1000 || s.storm < 0 || s.storm > 1000 || s.idle < 0 || s.idle > 6*time.Hour || (s.control != "" && s.control != shortKeys && s.control != noSync) {
		t.Fatal("give --days above 0 and up to 36500, --orders from 1 and --storm from 0, both up to 1000, --idle up to 6h, and --control as keys or sync")
	}
	modes := those([]bool{s.outbox, s.workflows, s.trees, s.orderRuns, s.oneShelf, s.staffed, s.recovery}, func(isSet bool) bool { return isSet })
	if len(modes) > 1 {
		t.Fatal("give only one of --outbox, --workflows, --trees, --order-runs, --shelf, --staff and --recovery")
	}
	r := simulate(t, s, traceFile(t))
	if *countsFlag != "" {
		text, _ := json.Marshal(r.counts)
		check(os.WriteFile(*countsFlag, text, 0o600))
	} else if byCommand {
		fmt.Print(&r.counts)
	}
	if len(r.broken) > 0 {
		t.Fail()
		fmt.Println(r.report(s))
	} else if unreached := r.unreached(); len(unreached) > 0 && *countsFlag == "" {
		t.Fail()
		fmt.Printf("never reached: %q\n", unreached)
	}
	if s.faultless && (r.Of["order"] == 0 || r.Of["ticket done"] == 0) {
		t.Errorf("a calm day without an order or a ticket that is done:\n%s", &r.counts)
	}
	fmt.Println("history", r.history)
}

var (
	stormyDays = scenario{seed: 1, days: 2, orders: 8, storm: 10, idle: 6 * time.Hour}
	calmDay    = scenario{seed: 1, days: 0.5, orders: 30, idle: 6 * time.Hour, faultless: true}
)

// traceFile opens a file even if no trace is wanted, because a history can depend on how many files are open.
func traceFile(t *testing.T) io.Writer {
	file, err := os.Create(cmp.Or(*traceFlag, os.DevNull))
	if err != nil {
		t.Fatal(err)
	}
	buffered := bufio.NewWriter(file)
	t.Cleanup(func() { check(buffered.Flush()); check(file.Close()) })
	return buffered
}

// TestSum adds up the counts of several seeds. Without any, it holds that a year which has reached nothing is red.
func TestSum(t *testing.T) {
	all := counts{Of: map[string]int{}}
	if *countsFlag == "" {
		all.Days = 365
		if len(all.unreached()) < len(steps) {
			t.Error("a year without a step is not red")
		}
		return
	}
	files, _ := filepath.Glob(*countsFlag)
	for _, name := range files {
		var one counts
		text, err := os.ReadFile(name)
		check(err)
		check(json.Unmarshal(text, &one))
		all.merge(one)
	}
	fmt.Print(&all)
	if unreached := all.unreached(); len(unreached) > 0 || len(files) == 0 {
		t.Errorf("%d seeds have never reached %q", len(files), unreached)
	}
}
