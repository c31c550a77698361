package workflows

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

// TestRestoreTakesNoSecondPath plays random workflows through a backup, a deploy, a refresh and a restore, after which the services
// may answer otherwise. The operator follows the manual. What the services have done in both histories together must be one
// history of each run, and a run that does not wait must end. With -v it prints how many runs have waited without need.
func TestRestoreTakesNoSecondPath(t *testing.T) {
	t.Parallel()
	for name, hasFile := range map[string]bool{"with the replaced file": true, "without it": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var sum waitCounts
			for seed := range uint64(testrun.Size(1, 25)) {
				t.Run(fmt.Sprint(seed), func(t *testing.T) { newTwoHistories(t, seed).play(hasFile, &sum) })
			}
			t.Logf("%d runs: %d have waited, and %d of those would have repeated their path", sum.runs, sum.waited, sum.needless)
			if sum.waited == sum.needless && !t.Failed() {
				t.Error("no run was kept from a second path, so these seeds test nothing")
			}
		})
	}
}

type waitCounts struct{ runs, waited, needless int }

const (
	flowsInTwoHistories = 24

	twoHistoriesSettings = `
effect.work  = { url = "https://services.example/work", verbatim = true, key-ttl = "72h" }
effect.card  = { url = "https://services.example/card", verbatim = true, key-ttl = "72h" }
effect.undo  = { url = "https://services.example/undo", verbatim = true, key-ttl = "72h" }
effect.query = { url = "https://services.example/query", verbatim = true, delivery = "at-least-once" }
effect.end   = { url = "https://services.example/end", verbatim = true, key-ttl = "72h" }

[workflow.echo]
output = ".input"
step   = [{ name = "none", effect = "work", when = "false" }]
`
)

// place is one decision of one run of a chain.
type place struct {
	Run, Block string
	Round      int
}

// twoHistories is one seed.
type twoHistories struct {
	*scene
	dice  *rand.Rand
	flows []flow

	signals    []enqueue.Ticket // that the application has sent
	isSent     map[place]bool   // a signal, by whomever
	mayDiffer  map[string]bool  // by run: something may lead it another way, or it had a rejection
	isRestored bool

	mu      sync.Mutex
	answers map[place]bool     // those of this history
	keys    map[string]bool    // whose work is done
	jobs    map[place][]string // that are done
	undone  map[place][]string
	ends    map[string]int // by run: its tickets for on-end
}

func newTwoHistories(t *testing.T, seed uint64) *twoHistories {
	h := &twoHistories{dice: rand.New(rand.NewPCG(seed, 0)), isSent: map[place]bool{}, mayDiffer: map[string]bool{},
		answers: map[place]bool{}, keys: map[string]bool{}, jobs: map[place][]string{}, undone: map[place][]string{}, ends: map[string]int{}}
	for i := range flowsInTwoHistories {
		f := drawFlow(h.dice, fmt.Sprint("flow", i))
		h.flows = append(h.flows, f)
		for _, at := range f.places() {
			h.answers[at] = h.dice.IntN(3) > 0
		}
	}
	box := comandatest.Open(t, h.options())
	h.scene = &scene{Box: box, t: t, file: fileOf(t, box)}
	return h
}

func (f flow) places() (all []place) {
	for _, b := range f.blocks {
		all = append(all, place{f.name, b.id, 1})
		if f.isChain {
			all = append(all, place{f.name, b.id, 2})
		}
	}
	return all
}

func (h *twoHistories) options() comandatest.Options {
	opt := comandatest.Options{Settings: twoHistoriesSettings, Services: h, Now: newYearsNoon}
	for _, f := range h.flows {
		opt.Settings += tablesOf(f.definitions()...)
	}
	return opt
}

// listOfJobs has two lists with the same first job. Half of the runs have lists of the same length.
func listOfJobs(at place, answer bool) []string {
	if answer {
		return []string{"a", "b"}
	}
	return [][]string{{"a", "c"}, {"c", "a", "d"}}[len(at.Run)%2]
}

// ServeHTTP is every service. It remembers the keys of its successes, and forgets its rejections.
func (h *twoHistories) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var sent struct {
		place
		Job string
	}
	check(h.t, json.NewDecoder(req.Body).Decode(&sent))
	effect, key, answer := req.URL.Path[1:], req.Header.Get("Idempotency-Key"), h.answers[sent.place]
	w.Header().Set("Content-Type", "application/json")
	switch {
	case effect == "query":
		check(h.t, json.NewEncoder(w).Encode(map[string]any{"yes": answer, "jobs": listOfJobs(sent.place, answer)}))
		return
	case h.keys[key]:
	case effect == "card" && !answer:
		h.mayDiffer[sent.Run] = true
		respond(w, refuses, "")
		return
	case effect == "end":
		h.ends[sent.Run]++
	case effect == "undo":
		h.undone[sent.place] = append(h.undone[sent.place], sent.Job)
	default:
		h.jobs[sent.place] = append(h.jobs[sent.place], sent.Job)
	}
	h.keys[key] = true
	respond(w, succeeds, `{"id":"done"}`)
}

func (h *twoHistories) play(hasFile bool, sum *waitCounts) {
	h.start(h.flows[:len(h.flows)/2])
	h.passHour()
	backup := h.backup()
	h.start(h.flows)
	deployAt := h.dice.IntN(3)
	for hour := range 3 {
		if hour == deployAt {
			h.deployAndRefresh()
		}
		h.passHour()
	}
	h.changeAnswers()

	for range 1 + h.dice.IntN(2) { // the second restore replaces the file of the first
		h.Stop()
		if !hasFile && !h.isRestored {
			check(h.t, os.Remove(h.file))
		}
		h.command("restore", backup)
		h.isRestored = true
		h.Start(h.options())
		h.followManual()
	}
	h.finish()

	waiting := h.waitingRuns()
	for _, f := range h.flows {
		h.judge(f, waiting[f.name], hasFile)
	}
	h.letAllGoOn()
	for _, f := range h.flows {
		sum.runs++
		if waiting[f.name] != "" {
			sum.waited++
		}
		if waiting[f.name] != "" && h.secondPath(f) == "" {
			sum.needless++
		}
	}
}

func (h *twoHistories) start(flows []flow) {
	for _, f := range flows {
		input := fmt.Appendf(nil, `{"run":%q,"round":1,"total":300}`, f.name)
		h.Add(enqueue.Ticket{Type: f.name, Key: f.name, AggregateID: f.name, Payload: input})
	}
	h.Drain()
}

// passHour sends some of the signals for which runs wait.
func (h *twoHistories) passHour() {
	h.signalSome(func() bool { return h.dice.IntN(2) == 0 })
	h.Advance(time.Hour)
}

func (h *twoHistories) signalSome(isDue func() bool) {
	for _, f := range h.flows {
		for _, b := range f.blocks {
			at := place{f.name, b.id, 1}
			if !b.hasSignal() || h.isSent[at] || !h.awaits(at) || !isDue() {
				continue
			}
			data := fmt.Sprintf(`{"yes":%t}`, h.answers[at])
			if b.decision == approval && h.dice.IntN(2) == 0 { // the operator is asked again after the restore
				h.command("runs", "signal", "--key", f.name, b.id, "--data", data)
				h.mayDiffer[f.name] = true
				continue
			}
			signal := enqueue.Signal{Run: f.name, Name: b.id, Key: f.name + b.id, AggregateID: f.name, Data: []byte(data)}.Ticket()
			h.Add(signal)
			h.signals = append(h.signals, signal)
			h.isSent[at] = true
		}
	}
	h.Drain()
}

func (h *twoHistories) awaits(at place) (waits bool) {
	const query = `SELECT count(*) > 0 FROM run_steps AS s JOIN runs AS r ON r.id = s.run_id
		WHERE r.workflow = $1 AND s.step = $2 AND s.passed = 'waiting' AND r.held = 0`
	check(h.t, h.DB().QueryRow(query, at.Run, at.Block).Scan(&waits))
	return waits
}

func (h *twoHistories) deployAndRefresh() {
	for i, f := range h.flows {
		next, mayAsk := f.deployed(h.dice)
		h.flows[i] = next
		h.mayDiffer[f.name] = h.mayDiffer[f.name] || mayAsk
	}
	h.Stop()
	h.Start(h.options())
	for _, f := range h.flows {
		if h.dice.IntN(2) == 0 {
			h.byFilter("runs", "refresh", "--workflow", f.name)
		}
	}
	h.Drain()
}

func (h *twoHistories) changeAnswers() {
	for _, f := range h.flows {
		isCalm := h.dice.IntN(2) == 0
		for _, at := range f.places() {
			h.answers[at] = h.answers[at] == isCalm
		}
		readsTime := func(b block) bool { return b.decision == clock || b.decision == timeout || b.decision == expiry }
		h.mayDiffer[f.name] = h.mayDiffer[f.name] || !isCalm || slices.ContainsFunc(f.blocks, readsTime)
	}
}

// followManual has the application add all again, and the operator confirm the manual's commands unread.
func (h *twoHistories) followManual() {
	h.start(h.flows)
	for _, signal := range h.signals {
		h.Add(signal)
	}
	h.Drain()
	h.do("restore", "--caught-up")
	h.do("runs", "continue", "--restored", "--yes")
}

func (h *twoHistories) finish() {
	for range 8 {
		h.do("runs", "continue", "--restored", "--yes")
		h.signalSome(func() bool { return true })
		h.Advance(90 * time.Minute)
	}
}

// waitingRuns has the cause of each tree or chain that waits for an operator.
func (h *twoHistories) waitingRuns() map[string]string {
	rows, err := h.DB().Query(`SELECT o.aggregate_id, r.waits_for FROM runs AS r JOIN outbox AS o ON o.id = r.id
		WHERE r.waits_for NOT IN ('', 'child', 'uncompensated', 'child_failed')`)
	check(h.t, err)
	defer rows.Close()
	waiting := map[string]string{}
	for rows.Next() {
		var run, cause string
		check(h.t, rows.Scan(&run, &cause))
		waiting[run] = cause
	}
	check(h.t, rows.Err())
	return waiting
}

// letAllGoOn answers every question so that its run goes on, to see which were needed.
func (h *twoHistories) letAllGoOn() {
	for range 6 {
		var runs, tickets string
		check(h.t, h.DB().QueryRow(`SELECT (SELECT coalesce(group_concat(id, ' '), '') FROM runs WHERE waits_for = 'restored'),
			(SELECT coalesce(group_concat(id, ' '), '') FROM outbox WHERE status = 'review' AND cause = 'differs')`).Scan(&runs, &tickets))
		if runs != "" {
			h.command(append([]string{"runs", "continue", "--yes"}, strings.Fields(runs)...)...)
		}
		for _, id := range strings.Fields(tickets) {
			h.command("tickets", "retry", id, "--confirm", "send again")
		}
		h.Drain()
		h.signalSome(func() bool { return true })
		h.Advance(90 * time.Minute)
	}
}

func (h *twoHistories) judge(f flow, waitsFor string, hasFile bool) {
	fault := h.secondPath(f)
	run := h.Run(f.name)
	mayFail := slices.ContainsFunc(f.blocks, func(b block) bool { return b.decision == queryCheck })
	switch {
	case fault != "":
	case waitsFor == "" && run.WaitsFor == "" && !run.State.Ended():
		fault = "it neither waits nor ends"
	case waitsFor != "" && hasFile && !h.mayDiffer[f.name] && !mayFail:
		fault = "nothing was otherwise, and yet it waits as " + waitsFor
	default:
		return
	}
	h.t.Errorf("%s: %s\n%s%s", f.name, fault, tablesOf(f.definitions()...), h.command("runs", "show", "--key", f.name))
}

// secondPath says how the services' books fit no single history of a run, or returns "".
func (h *twoHistories) secondPath(f flow) string {
	if h.ends[f.name] > 1 {
		return "it has announced two ends"
	}
	run := h.Run(f.name)
	for _, at := range f.places() {
		done := slices.Sorted(slices.Values(h.jobs[at]))
		isList := func(answer bool) bool {
			return slices.Equal(done, slices.Sorted(slices.Values(listOfJobs(at, answer))))
		}
		isWhole := isList(true) || isList(false) || slices.Equal(done, []string{"left"}) || slices.Equal(done, []string{"right"})
		isUndone := slices.Equal(done, slices.Sorted(slices.Values(h.undone[at])))
		switch {
		case len(done) > 0 && !isWhole:
			return fmt.Sprintf("%+v has done %q", at, done)
		case run.State == "completed" && (len(done) == 0 || len(h.undone[at]) > 0):
			return fmt.Sprintf("it has completed, and %+v has done %q and undone %q", at, done, h.undone[at])
		case run.State.Ended() && run.State != "completed" && !isUndone && h.hasNotSeen(f, at):
			return fmt.Sprintf("it is %s, and knows nothing of the jobs %q of %+v", run.State, done, at)
		}
	}
	return ""
}

// hasNotSeen reports whether the database lacks a done ticket for the jobs of a place.
func (h *twoHistories) hasNotSeen(f flow, at place) (lacks bool) {
	const query = `SELECT count(*) = 0 FROM outbox WHERE aggregate_id = $1 AND effect_type IN ('work', 'card') AND status = 'done'
		AND payload ->> 'block' = $2 AND payload ->> 'round' = $3`
	check(h.t, h.DB().QueryRow(query, f.name, at.Block, at.Round).Scan(&lacks))
	return lacks
}
