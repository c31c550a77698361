package workflows

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/handlers/app"
	"comanda/relay"
	"comanda/relay/queue"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/enqueue"
	"comanda/store/outbox"
	"comanda/store/runs"
)

const day = 24 * time.Hour

// checkout returns the workflow of most tests. Its effects are called like its steps.
func checkout() []workflow.Step {
	return []workflow.Step{
		{Name: "reserve", Effect: "reserve", Undo: "free", UndoPayload: `{reservation: .result.id}`},
		{Name: "charge", Effect: "charge", After: []string{"reserve"}, Payload: `{reservation: .steps.reserve.id}`, Undo: "void", UndoPayload: `.input`},
		{Name: "ship", Effect: "ship", After: []string{"charge"}},
	}
}

func withoutUndos(steps []workflow.Step) []workflow.Step {
	for i := range steps {
		steps[i].Undo = ""
		steps[i].UndoPayload = ""
	}
	return steps
}

// Settings of an effect.
const (
	atLeastOnce   = `delivery = "at-least-once"`
	honoursNoKeys = `key-ttl = "0s"`
	hasLookup     = `lookup-url = "https://services.example/lookup?key={key}"`

	remembersRefusals = `remembers-refusals = true`

	asRememberingFunc = "a function that remembers refusals"
	asFunc            = "a function"
	asAtLeastOnceFunc = "an at-least-once function"
	leftOut           = "left out"
)

var saysWhatRepeats = regexp.MustCompile(`key-ttl|at-least-once|preset`)

// setup describes an application with one workflow, "checkout".
type setup struct {
	steps    []workflow.Step   // nil means checkout()
	effects  map[string]string // the settings of some effects
	others   string            // the settings of the rest
	settings string            // further tables

	deadline, output, onEnd, again, exclusive string
	onEndInput                                bool

	maxRuns   int
	maxRunsBy string

	children       []workflow.Definition
	lacksWorkflows bool // it has only the effects
	hasConsole     bool
}

// scene is a box with its services. Its methods are about the run with the key "run".
type scene struct {
	*comandatest.Box
	*services
	t    *testing.T
	file string
}

func newScene(t *testing.T, s setup) *scene {
	t.Helper()
	return openScene(t, s, func(opt comandatest.Options) *comandatest.Box { return comandatest.Open(t, opt) })
}

func openScene(t *testing.T, s setup, open func(comandatest.Options) *comandatest.Box) *scene {
	t.Helper()
	sc := &scene{t: t, services: newServices()}
	sc.Box = open(sc.options(s))
	sc.file = fileOf(t, sc.Box)
	return sc
}

func fileOf(t *testing.T, box *comandatest.Box) (path string) {
	t.Helper()
	check(t, box.DB().QueryRow(`SELECT file FROM pragma_database_list`).Scan(&path))
	return path
}

func (sc *scene) options(s setup) comandatest.Options {
	if s.steps == nil {
		s.steps = checkout()
	}
	opt := comandatest.Options{Settings: s.settings, Services: sc.services, Console: s.hasConsole}
	for _, name := range []string{"reserve", "free", "charge", "void", "ship", "recall"} {
		settings, hasOwn := s.effects[name]
		if !hasOwn {
			settings = s.others
		}
		switch settings {
		case leftOut:
		case asFunc, asRememberingFunc, asAtLeastOnceFunc:
			options := queue.EffectOptions{AtLeastOnce: settings == asAtLeastOnceFunc, RemembersRejections: settings == asRememberingFunc}
			opt.Queue.Tasks = append(opt.Queue.Tasks, sc.asFunc(name, options))
		default:
			if !saysWhatRepeats.MatchString(settings) {
				settings = "key-ttl = '24h'\n" + settings // as the services do
			}
			opt.Settings += fmt.Sprintf("\n[effect.%s]\nurl = 'https://services.example/%[1]s'\nverbatim = true\nretry-budget = 3\n%s\n", name, settings)
		}
	}
	if !s.lacksWorkflows {
		checkout := workflow.Definition{Name: "checkout", Steps: s.steps, Deadline: s.deadline, Output: s.output, OnEnd: s.onEnd,
			Again: s.again, Exclusive: s.exclusive, MaxRuns: s.maxRuns, MaxRunsBy: s.maxRunsBy, OnEndInput: s.onEndInput}
		opt.Settings += tablesOf(checkout) + tablesOf(s.children...)
	}
	return opt
}

func (sc *scene) deploy(s setup) {
	sc.t.Helper()
	sc.Stop()
	sc.Start(sc.options(s))
}

func runTicket(key, input string) enqueue.Ticket {
	return enqueue.Ticket{Type: "checkout", Key: key, AggregateID: "cart-" + key[:min(len(key), 20)], Payload: []byte(input)}
}

// begin starts the run, and drains.
func (sc *scene) begin() {
	sc.t.Helper()
	sc.Add(runTicket("run", `{"total":12}`))
	sc.Drain()
}

// id is that of an effect's first ticket, for a command.
func (sc *scene) id(effect string) string {
	sc.t.Helper()
	all := sc.Tickets(effect)
	if len(all) == 0 {
		sc.t.Fatalf("there is no ticket of %s", effect)
	}
	return fmt.Sprint(all[0].ID)
}

// do runs a command that must succeed, and drains.
func (sc *scene) do(args ...string) {
	sc.t.Helper()
	sc.command(args...)
	sc.Drain()
}

func (sc *scene) command(args ...string) string {
	sc.t.Helper()
	output, err := sc.Command(args...)
	if err != nil {
		sc.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, output)
	}
	return output
}

// refused runs a command that must fail for a reason.
func (sc *scene) refused(reason string, args ...string) {
	sc.t.Helper()
	output, err := sc.Command(args...)
	if err == nil || !strings.Contains(output+err.Error(), reason) {
		sc.t.Fatalf("%s: want a refusal with %q, got %v\n%s", strings.Join(args, " "), reason, err, output)
	}
}

var previewToken = regexp.MustCompile(`--previewed[ =]([\w.:-]+)`)

// byFilter previews an act on tickets, and confirms it if the preview has found any that it may take.
func (sc *scene) byFilter(args ...string) {
	sc.t.Helper()
	output, err := sc.Command(args...)
	token := previewToken.FindStringSubmatch(fmt.Sprint(output, err))
	if err != nil && strings.HasPrefix(err.Error(), "exit code 2") && token == nil {
		sc.t.Fatalf("%s: %v", strings.Join(args, " "), err)
	}
	if token != nil {
		_, _ = sc.Command(append(args, "--previewed", token[1])...) // it fails if it must leave some out
	}
}

// openStore is another program's view of a box's file.
func openStore(file string, box *comandatest.Box) (*store.DB, error) {
	return store.Open(context.Background(), file, db.Options{MustExist: true, Readers: 1, Synchronous: "OFF", Now: box.Now, Boot: noBootClock, WatchWAL: noWatch})
}

func noBootClock() (string, int64)                    { return "", 0 }
func noWatch(context.Context, string) <-chan struct{} { return nil }

// try is a person's act on the run. It may be called while a request is in flight.
func (sc *scene) try(act runs.RunAction) error {
	db, err := openStore(sc.file, sc.Box)
	if err != nil {
		return err
	}
	defer db.Close()
	act.Who = "test"
	return db.Update(context.Background(), func(tx *outbox.Tx) error {
		run, err := runs.In(tx).RunByKey("run")
		if err != nil {
			return err
		}
		_, err = runs.In(tx).ActOnRun(run.ID, act)
		return err
	})
}

// act is try for an act that must succeed, and drains.
func (sc *scene) act(act runs.RunAction) {
	sc.t.Helper()
	check(sc.t, sc.try(act))
	sc.Drain()
}

var (
	cancel  = runs.RunAction{Do: runs.RunCancel}
	goOn    = runs.RunAction{Do: runs.RunContinue}
	refresh = runs.RunAction{Do: runs.RunRefresh}
)

func supply(step, result string) runs.RunAction {
	return runs.RunAction{Do: runs.RunSupply, Step: step, Result: result}
}

// stallPlanner makes every plan fail, so that a test can act between the end of a step and the next plan.
func (sc *scene) stallPlanner() {
	_, err := sc.DB().Exec(`CREATE TRIGGER my_stall BEFORE UPDATE OF failed_step ON runs BEGIN SELECT RAISE(ABORT, 'stalled'); END`)
	if err != nil {
		sc.t.Error(err)
	}
}

// resumePlanner restarts the box, since a relay leaves a run alone for a while after its plan has failed.
func (sc *scene) resumePlanner(s setup) {
	sc.t.Helper()
	_, err := sc.DB().Exec(`DROP TRIGGER my_stall`)
	check(sc.t, err)
	sc.deploy(s)
	sc.Drain()
}

// secondRelay opens another relay on a box's file. It has the box's settings and functions, and reaches no service.
func secondRelay(t *testing.T, file string, box *comandatest.Box, opt comandatest.Options, atPoint func(string)) (*relay.Runner, error) {
	var runner *relay.Runner
	env := app.Env{Queue: opt.Queue, Stderr: t.Output(), Environ: []string{},
		Now: box.Now, Boot: noBootClock, Machine: "comandatest", NoBallast: true, Disk: db.Options{Readers: 1, Synchronous: "OFF", WatchWAL: noWatch}}
	env.Dial = refuseConnections
	env.Lab.Drive = func(_ *store.DB, r *relay.Runner) { runner = r }
	env.Lab.CrashPoints = func(app.Env, func(func())) (func(string), error) { return atPoint, nil }
	appliance, err := app.Open(t.Context(), env, "relay", "--db", file, "--log-level", "error")
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { check(t, appliance.Close()) })
	return runner, nil
}

func refuseConnections(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }

// waits requires the run to need a person for a cause, at a step.
func (sc *scene) waits(state string, cause workflow.WaitCause, step string) {
	sc.t.Helper()
	sc.Require("run", state)
	run := sc.Run("run")
	if run.WaitsFor != cause || run.WaitsStep != step {
		sc.t.Fatalf("the run waits for %q at %q, want %q at %q: %+v", run.WaitsFor, run.WaitsStep, cause, step, run.Steps)
	}
}

// ends requires the run's end, and all the work that the services have done.
func (sc *scene) ends(state, happened string) {
	sc.t.Helper()
	sc.waits(state, "", "")
	sc.did(happened)
}

func (sc *scene) did(want string) {
	sc.t.Helper()
	if !slices.Equal(sc.happened, strings.Fields(want)) {
		sc.t.Fatalf("the services did %q, want %q", sc.happened, want)
	}
}

func (sc *scene) got(want string) {
	sc.t.Helper()
	if !slices.Equal(sc.requests, strings.Fields(want)) {
		sc.t.Fatalf("the services got the requests %q, want %q", sc.requests, want)
	}
}

func (sc *scene) sent(effect, want string) {
	sc.t.Helper()
	if got := sc.payloads[effect]; got != want {
		sc.t.Fatalf("%s got %s, want %s", effect, got, want)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
