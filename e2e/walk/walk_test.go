package walk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"comanda/store/testrun"
)

const stepsOfASeed = 120

// Whoever pays a customer back, and in whatever order the program hears of it: no customer is paid twice without a
// person's word, none goes unpaid without a notice, every view agrees with the outside world, and an ordinary refund
// meets no question.
func TestWalk(t *testing.T) {
	exe, all := program(t), &counts{of: map[string]int{}}
	first, last := seeds(t)
	t.Cleanup(func() {
		t.Logf("seeds %d to %d\n%s", first, last, all)
		for _, s := range steps {
			if last-first >= 50 && all.of[s.name] == 0 {
				t.Errorf("no seed took the step %q", s.name)
			}
		}
	})
	var walks sync.WaitGroup
	turns := make(chan struct{}, max(4, runtime.NumCPU())) // a walk mostly waits for the program
	for seed := first; seed <= last; seed++ {
		turns <- struct{}{}
		walks.Go(func() {
			defer func() { <-turns }()
			t.Run(fmt.Sprint(seed), func(t *testing.T) { newWalk(t, exe, seed, all).run() })
		})
	}
	walks.Wait()
}

func program(t *testing.T) string {
	if exe := os.Getenv("COMANDA_WALK_PROGRAM"); exe != "" {
		return exe
	}
	exe := filepath.Join(t.TempDir(), "comanda")
	if said, err := exec.Command("go", "build", "-o", exe, "comanda").CombinedOutput(); err != nil {
		t.Fatalf("build the program: %v\n%s", err, said)
	}
	return exe
}

func seeds(t *testing.T) (first, last int) {
	given := os.Getenv("COMANDA_WALK")
	if given == "" {
		return 1, testrun.Size(2, 8)
	}
	from, to, isRange := strings.Cut(given, "-")
	if !isRange {
		to = from
	}
	first, errFirst := strconv.Atoi(from)
	last, errLast := strconv.Atoi(to)
	if errFirst != nil || errLast != nil || first > last {
		t.Fatalf("COMANDA_WALK is %q: give a seed such as 17, or a range such as 1-200", given)
	}
	return first, last
}

// walk is one seed's day.
type walk struct {
	*world
	t      *testing.T
	box    *box
	seed   int
	dice   *rand.Rand
	counts *counts

	n         int // of the step
	ids       int
	orders    []*order
	accounts  []*account
	sends     []send // that are not judged yet
	requests  []request
	closing   bool // every webhook arrives, and every refund succeeds
	paused    map[string]bool
	simulated bool  // there is no gateway yet
	restored  bool  // and not caught up
	listsFrom int64 // the program is to read the vendors' lists after this time; 0 once it has
}

func newWalk(t *testing.T, exe string, seed int, all *counts) *walk {
	w := &walk{world: newWorld(t), t: t, seed: seed, dice: rand.New(rand.NewPCG(uint64(seed), 0)), counts: all,
		paused: map[string]bool{}, simulated: seed%4 == 0}
	w.box = newBox(t, exe, w.world)
	w.box.started, w.gateway.kill, w.gateway.asked, w.warehouse.moved = w.started, w.box.kill, w.noteSend, w.judgeMove
	w.box.configure(!w.simulated)
	w.box.start()
	w.openShop()
	return w
}

func (w *walk) run() {
	total := 0
	for _, s := range steps {
		total += s.weight
	}
	for w.n < stepsOfASeed {
		at := w.dice.IntN(total)
		w.take(steps[slices.IndexFunc(steps, func(s step) bool { at -= s.weight; return at < 0 })])
	}
	w.closeShop()
}

// take takes a step if it is possible now, and judges what follows.
func (w *walk) take(s step) bool {
	if !s.take(w) {
		return false
	}
	w.counts.add(s.name)
	w.settle()
	w.n++
	return true
}

// settle lets the program and the post come to rest, and judges the orders that have changed.
func (w *walk) settle() {
	for w.rest(); w.mail(); {
		w.rest()
	}
	for _, o := range w.orders {
		if o.changed {
			w.look(o)
			w.judge(o)
		}
	}
}

// tell adds a line to an order's story.
func (w *walk) tell(o *order, format string, args ...any) {
	line := fmt.Sprintf("%3d  ", w.n) + fmt.Sprintf(format, args...)
	if w.down {
		line += " (in an outage)"
	}
	if paused := slices.Sorted(maps.Keys(w.paused)); len(paused) > 0 {
		line += fmt.Sprintf(" (paused: %s)", strings.Join(paused, ", "))
	}
	o.story, o.changed = append(o.story, line), true
}

func (w *walk) newID(prefix string) string {
	w.ids++
	return fmt.Sprint(prefix, w.ids)
}

func (w *walk) chance(percent int) bool { return w.dice.IntN(100) < percent }

// oneOf is the zero value if there is no choice.
func oneOf[T any](w *walk, choices ...T) (chosen T) {
	if len(choices) > 0 {
		chosen = choices[w.dice.IntN(len(choices))]
	}
	return chosen
}

func those[T any](all []T, fits func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !fits(one) })
}

// order chooses among the newest orders that fit, so that much happens to each. One whose money has gone wrong is left alone.
func (w *walk) order(fits func(*order) bool) *order {
	found := those(w.orders, func(o *order) bool { return !o.spoilt() && !o.twin && fits(o) })
	return oneOf(w, found[max(0, len(found)-3):]...)
}

// counts are those of all seeds.
type counts struct {
	sync.Mutex
	of map[string]int
}

func (c *counts) add(name string) {
	c.Lock()
	defer c.Unlock()
	c.of[name]++
}

func (c *counts) String() string {
	var text strings.Builder
	rest := maps.Clone(c.of)
	row := func(name string) {
		fmt.Fprintf(&text, "%7d  %s\n", rest[name], name)
		delete(rest, name)
	}
	for _, name := range []counter{paidTwice, neverPaid, viewDiffers, needlessQuestion} {
		row(string(name))
	}
	text.WriteString("paid twice, where the program could not know:\n")
	for _, name := range []excuse{untold, moment, inTheMail, lookalike} {
		row(string(name))
	}
	text.WriteString("steps:\n")
	for _, s := range steps {
		row(s.name)
	}
	text.WriteString("within them:\n")
	for _, name := range slices.Sorted(maps.Keys(rest)) {
		row(name)
	}
	return text.String()
}
