package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// TestRandomGraphs plays random workflows with pivots, refusals, lost responses, cancellations and an operator's acts against
// the model of model_test.go. A subtest's name is its seed.
func TestRandomGraphs(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testrun.Size(1, 30)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			newGame(t, seed).play()
		})
	}
}

const runsInAGame = 10

// A backoff of a millisecond has no room for jitter, so a seed always takes the same course.
const gameSettings = `
retry-base   = "1ms"
retry-max    = "1ms"
retry-budget = 3
effect.keyed    = { url = "https://services.example/keyed?site=warehouse", verbatim = true }
effect.keyless  = { url = "https://services.example/keyless", verbatim = true, key-ttl = "0s" }
effect.repeated = { url = "https://services.example/repeated", verbatim = true, delivery = "at-least-once" }
effect.storing  = { url = "https://services.example/storing", verbatim = true, remembers-refusals = true }
effect.marking  = { url = "https://services.example/marking", verbatim = true }
`

// storingEffects replay the first outcome under a key, also a rejection. "marking" says so in a header, and has no setting.
var (
	storingEffects = []string{"storing", "marking", "storing_function"}
	gameEffects    = append([]string{"keyed", "keyless", "repeated", "function"}, storingEffects...)
)

// game is one seed: its runs, their services and their operator.
type game struct {
	t      *testing.T
	dice   *rand.Rand
	box    *comandatest.Box
	db     *store.DB // the operator's
	models []*model
	stored map[string]reply // by key, of storingEffects
	trace  []string
}

func newGame(t *testing.T, seed uint64) *game {
	g := &game{t: t, dice: rand.New(rand.NewPCG(seed, 0)), stored: map[string]reply{}}
	function := func(name string, options queue.EffectOptions) queue.Task {
		return queue.NewEffectWithResult(name, func(_ context.Context, sent queue.Ticket[json.RawMessage]) (any, error) {
			return returnOf(g.take(name, sent.Key, sent.Payload, http.Header{}))
		}, &options)
	}
	opt := comandatest.Options{Settings: gameSettings, Services: g, Now: newYearsNoon}
	opt.Queue.Tasks = []queue.Task{function("function", queue.EffectOptions{}), function("storing_function", queue.EffectOptions{RemembersRejections: true})}
	for i := range runsInAGame {
		m := &model{name: fmt.Sprint("flow", i), nodes: g.randomGraph(), began: newYearsNoon, jobs: map[job]*facts{}}
		g.models = append(g.models, m)
		opt.Settings += tablesOf(workflowOf(m))
	}
	g.box = comandatest.Open(t, opt)
	db, err := openStore(fileOf(t, g.box), g.box)
	check(t, err)
	t.Cleanup(func() { check(t, db.Close()) })
	g.db = db
	return g
}

func (g *game) oneIn(n int) bool { return g.dice.IntN(n) == 0 }

func (g *game) randomGraph() (nodes []*node) {
	mayHaveUndos := !g.oneIn(5)
	for i := range 2 + g.dice.IntN(5) {
		n := &node{name: fmt.Sprint("s", i), effect: gameEffects[g.dice.IntN(len(gameEffects))], items: 1,
			isSkipped: g.oneIn(8), hasEach: g.oneIn(4), hasUndo: mayHaveUndos && !g.oneIn(3), optional: g.oneIn(5)}
		n.waitsAtRejection = g.oneIn(3)
		if n.hasEach {
			n.items = g.dice.IntN(4)
		}
		if n.optional && g.oneIn(2) { // like a notification
			n.effect = "repeated"
			n.hasUndo = false
		}
		if g.oneIn(6) {
			n.delay = 90 * time.Second
		}
		for _, earlier := range nodes {
			if g.oneIn(2) {
				n.parents = append(n.parents, earlier)
			}
		}
		nodes = append(nodes, n)
	}
	if g.oneIn(2) {
		g.addPivots(nodes)
	} else if mayHaveUndos && g.oneIn(2) { // like a checkout whose author has forgotten the pivot
		nodes[0].hasUndo = true
		nodes = append(nodes, &node{name: "ship", effect: "keyed", items: 1, parents: []*node{nodes[0]}})
	}
	g.dice.Shuffle(len(nodes), func(a, b int) { nodes[a], nodes[b] = nodes[b], nodes[a] })
	return nodes
}

// addPivots makes one or two neighbours pivots, in a list that has parents first. Only optional steps without an undo may
// stay beside them.
func (g *game) addPivots(nodes []*node) {
	first := 1 + g.dice.IntN(len(nodes)-1)
	end := min(len(nodes), first+1+g.dice.IntN(2))
	for _, pivot := range nodes[first:end] {
		pivot.isPivot = true
		pivot.hasUndo = false
		pivot.optional = false
		if g.oneIn(3) {
			pivot.hasEach = true
			pivot.items = 3
		}
		for _, earlier := range nodes[:first] {
			mayStayBeside := earlier.optional && !earlier.hasUndo
			if !mayStayBeside && !pivot.dependsOn(earlier) {
				pivot.parents = append(pivot.parents, earlier)
			}
		}
		for _, later := range nodes[end:] {
			later.hasUndo = false
			if !later.optional && !later.dependsOn(pivot) {
				later.parents = append(later.parents, pivot)
			}
		}
	}
}

func workflowOf(m *model) workflow.Definition {
	w := workflow.Definition{Name: m.name}
	for _, n := range m.nodes {
		s := workflow.Step{Name: n.name, Effect: n.effect, Optional: n.optional, Pivot: n.isPivot, When: fmt.Sprint(!n.isSkipped)}
		item := "0"
		if n.hasEach {
			s.Each = fmt.Sprintf("[range(%d)]", n.items)
			s.Parallel = max(n.items-1, 0) // so that the last element waits for a slot
			item = ".item"
		}
		names := fmt.Sprintf(`run: .input.run, step: %q, item: %s`, n.name, item)
		s.Payload = "{" + names + ", saw: .steps}"
		if n.hasUndo {
			s.Undo = n.effect
			s.UndoPayload = "{" + names + ", undo: true, saw: .result}"
		}
		if n.waitsAtRejection {
			s.OnRejection = "wait"
		}
		if n.delay > 0 {
			s.Delay = n.delay.String()
		}
		for _, parent := range n.parents {
			s.After = append(s.After, parent.name)
		}
		w.Steps = append(w.Steps, s)
	}
	return w
}

func (g *game) note(format string, args ...any) {
	g.trace = append(g.trace, fmt.Sprintf(format, args...))
}

func (g *game) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	payload, _ := io.ReadAll(req.Body)
	r, result := g.take(req.URL.Path[1:], req.Header.Get("Idempotency-Key"), payload, w.Header())
	w.Header().Set("Content-Type", "application/json")
	respond(w, r, result)
}

// take is every service. One that stores no outcomes may refuse the repeat of a request whose work it has done.
func (g *game) take(effect, key string, payload []byte, header http.Header) (reply, string) {
	var sent struct {
		job
		Saw json.RawMessage
	}
	if err := json.Unmarshal(payload, &sent); err != nil {
		g.t.Errorf("%s got %s: %v", effect, payload, err)
		return refuses, ""
	}
	j := sent.job
	m := g.models[j.Run[len("flow")]-'0']
	m.requested(j, sent.Saw, g.box.Now())

	g.cancelSometimes(m, j)
	m.of(j).inFlight = false

	outcome := succeeds
	if g.oneIn(4) || (m.of(j).inDoubt && g.oneIn(2)) {
		outcome = []reply{refuses, fails}[g.dice.IntN(2)]
	}
	isKnownStored := false
	if outcome != fails && slices.Contains(storingEffects, effect) {
		outcome, isKnownStored = g.storeOrReplay(effect, key, outcome, header)
	}
	if outcome == succeeds {
		m.worked(j, key, effect != "keyless", g.box.Now())
	}
	isOftenLost := g.stored[key] == refuses || effect == "repeated" // these doubts have rules of their own
	isLost := g.oneIn(8) || (isOftenLost && g.oneIn(2))
	g.note("%+v by %s %s; response lost: %t", j, effect, []string{"succeeds", "is refused", "fails"}[outcome], isLost)
	switch {
	case isLost:
		m.doubted(j)
		return losesResponse, ""
	case outcome == fails:
		m.doubted(j)
	case outcome == refuses:
		m.refused(j, isKnownStored)
	default:
		m.learnt(j)
	}
	return outcome, j.result()
}

// storeOrReplay returns the first outcome under a key, and whether comanda can know that it is stored.
func (g *game) storeOrReplay(effect, key string, fresh reply, header http.Header) (outcome reply, isKnownStored bool) {
	_, isReplay := g.stored[key]
	if !isReplay {
		g.stored[key] = fresh
	}
	if effect != "marking" {
		return g.stored[key], true
	}
	header.Set("Idempotent-Replayed", fmt.Sprint(isReplay))
	return g.stored[key], isReplay
}

// cancelSometimes is called during a request. It favours the moment at which a cancellation can do most harm, and also
// strikes other runs between their sends.
func (g *game) cancelSometimes(m *model, inFlight job) {
	n := m.node(inFlight.Step)
	followsUndo := slices.ContainsFunc(n.ancestors(), func(earlier *node) bool { return earlier.hasUndo })
	isRisky := followsUndo && !n.hasUndo && !m.isPastPivot()
	if g.oneIn(40) || (isRisky && g.oneIn(2)) {
		g.cancel(m)
	}
	if g.oneIn(40) {
		g.cancel(g.models[g.dice.IntN(len(g.models))])
	}
}

// actOnRun fills in the list of a cancellation that has one.
func (g *game) actOnRun(m *model, act runs.RunAction) error {
	act.Who = "test"
	return g.db.Update(context.Background(), func(tx *outbox.Tx) error {
		run, err := runs.In(tx).RunByKey(m.name)
		if err != nil {
			return err
		}
		if act.DoneSteps != nil {
			act.DoneSteps, err = runs.In(tx).DoneSteps(run)
			if err != nil {
				return err
			}
		}
		_, err = runs.In(tx).ActOnRun(run.ID, act)
		return err
	})
}

func (g *game) cancel(m *model) {
	act := cancel
	hasPreview := g.oneIn(2)
	if hasPreview {
		act = confirming()
	}
	err := g.actOnRun(m, act)
	g.note("%s: cancel: %v", m.name, err)
	var conflict *runs.RunConflict
	if errors.As(err, &conflict) && conflict.State.Ended() { // judge checks that end
		return
	}
	if (err == nil) != m.mayBeCancelled() {
		m.fault("a cancellation gives %v", err)
	}
	if err == nil {
		m.cancel(hasPreview)
	}
}

// decide answers a rollback's question about a step that can't be undone.
func (g *game) decide(m *model) {
	act := goOn
	if g.oneIn(2) {
		act = runs.RunAction{Do: runs.RunEnd}
		m.ending = true
	} else {
		m.acceptDoneSteps()
	}
	g.note("%s: %s", m.name, act.Do)
	check(g.t, g.actOnRun(m, act))
}

// actOnTicket reports whether the act was allowed.
func (g *game) actOnTicket(j job, id int64, act operator.TicketAction) bool {
	act.Who = "test"
	act.Reason = "test"
	err := g.db.Update(context.Background(), func(tx *outbox.Tx) error {
		t, err := tx.Ticket(id)
		if err != nil {
			return err
		}
		act.LedgerType = t.EffectType
		_, err = shop.Operator(tx).Act(id, act)
		return err
	})
	var conflict *outbox.Conflict
	if err != nil && !errors.As(err, &conflict) {
		g.t.Fatal(err)
	}
	g.note("%+v: %s, happened %t: %v", j, act.Do, act.Happened, err)
	return err == nil
}

func (g *game) play() {
	for _, m := range g.models {
		g.box.Add(enqueue.Ticket{Type: m.name, Key: m.name, AggregateID: m.name, Payload: fmt.Appendf(nil, `{"run":%q}`, m.name)})
	}
	g.box.Drain()
	for round, isBusy := 0, true; isBusy && round < 200; round++ {
		isBusy = false
		for _, m := range g.models {
			if run := g.box.Run(m.name); !run.State.Ended() && len(m.faults) == 0 {
				isBusy = true
				g.operate(m, run)
			}
		}
		g.box.Advance(time.Duration(g.dice.IntN(2)) * time.Minute)
	}
	for _, m := range g.models {
		g.tryToRevive(m)
	}
	g.box.Advance(time.Hour)
	for _, m := range g.models {
		g.judge(m)
	}
}

// operate takes one act on a run. The operator never lies, but also tries what is forbidden.
func (g *game) operate(m *model, run runs.RunStory) {
	awaited := job{Run: m.name, Step: run.WaitsStep, Item: run.WaitsItem, Undo: run.WaitsUndo}
	if run.WaitsFor != "" && !m.needsOperator(string(run.WaitsFor), awaited) {
		m.fault("the wait for %+v is needless: %s", awaited, run.WaitsFor)
	}
	if g.oneIn(25) {
		g.cancel(m)
		return
	}
	for _, i := range g.dice.Perm(len(run.Steps)) {
		step := run.Steps[i]
		j := job{Run: m.name, Step: step.Step, Item: step.Item, Undo: step.Undo}
		isAskedFor := run.WaitsFor != "" && j == awaited
		switch {
		case m.isAbandoned(j):
			continue
		case isAskedFor && run.WaitsFor == "irreversible":
			g.decide(m)
		case isAskedFor && run.WaitsFor == "missing_result":
			check(g.t, g.actOnRun(m, runs.RunAction{Do: runs.RunSupply, Step: j.Step, Item: j.Item, Result: j.result()}))
		case m.of(j).inDoubt && g.oneIn(5): // allowed or not, it must leave the doubt
			g.retry(m, j, step.TicketID)
		case m.of(j).inDoubt && (isAskedFor || g.oneIn(4)):
			g.resolve(m, j, step.TicketID)
		case isAskedFor && g.oneIn(2):
			if !g.retry(m, j, step.TicketID) && run.WaitsFor == "refused" {
				m.fault("%+v waits after its rejection, and can't be retried", j)
			}
		case isAskedFor, step.Status == "unsent" && g.oneIn(20):
			if g.actOnTicket(j, step.TicketID, operator.TicketAction{Do: outbox.ActDiscard}) {
				m.gaveUp(j)
			}
		default:
			continue
		}
		return
	}
}

func (g *game) retry(m *model, j job, id int64) (isAllowed bool) {
	isAllowed = g.actOnTicket(j, id, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
	if isAllowed {
		m.retried(j)
	}
	return isAllowed
}

func (g *game) resolve(m *model, j job, id int64) {
	if g.actOnTicket(j, id, operator.TicketAction{Do: outbox.ActDiscard}) {
		m.fault("%+v was discarded in doubt", j)
	}
	if !g.actOnTicket(j, id, operator.TicketAction{Do: outbox.ActResolve, Happened: m.of(j).key != ""}) {
		m.fault("%+v is in doubt, and can't be resolved", j)
	}
	m.of(j).resolved = true
	m.learnt(j)
}

func (g *game) tryToRevive(m *model) {
	for _, step := range g.box.Run(m.name).Steps {
		j := job{Run: m.name, Step: step.Step, Item: step.Item, Undo: step.Undo}
		act := operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}
		if step.Status == "done" {
			act = operator.TicketAction{Do: outbox.ActResend, SendAgain: true}
		}
		if step.TicketID != 0 && g.actOnTicket(j, step.TicketID, act) {
			m.fault("%+v was revived after its run's end", j)
		}
	}
}

func (g *game) judge(m *model) {
	state, incomplete := m.end()
	run := g.box.Run(m.name)
	if string(run.State) != state || run.Incomplete != incomplete {
		m.fault("the run is %s, incomplete %t, and waits for %q; want %s, %t", run.State, run.Incomplete, run.WaitsFor, state, incomplete)
	}
	for _, step := range run.Steps {
		j := job{Run: m.name, Step: step.Step, Item: step.Item, Undo: step.Undo}
		if m.of(j).inDoubt != (step.Status == "abandoned") {
			m.fault("%+v is shown as %s; in doubt: %t", j, step.Status, m.of(j).inDoubt)
		}
	}
	g.t.Logf("%s is %s", m.name, run.State)
	if len(m.faults) == 0 {
		return
	}
	var story []string
	for _, line := range g.trace {
		if strings.Contains(line, m.name) && len(story) < 60 {
			story = append(story, line)
		}
	}
	definition, _ := json.Marshal(run.Definition)
	g.t.Errorf("%s\n%s\n%s", strings.Join(m.faults, "\n"), definition, strings.Join(story, "\n"))
}
