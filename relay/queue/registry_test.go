package queue

import (
	"bytes"
	"context"
	"errors"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"comanda/effects"
	"comanda/store/lab/testrun"
)

func idle[P any](name string, options *EffectOptions) *Effect[P] {
	return NewEffect(name, func(context.Context, Ticket[P]) error { return nil }, options)
}

func TestWrongConfigTouchesNoFile(t *testing.T) {
	pay := idle[order]("pay", nil)
	tasks := func(all ...Task) Config { return Config{Tasks: all} }
	steps := func(all ...Step) Config { return tasks(&Workflow[order, order]{Name: "w", Steps: all}) }
	endpoint := func(e Endpoint) Config {
		return tasks(NewHTTPEffect[order]("hook", e, &EffectOptions{AtLeastOnce: true}))
	}
	const url = "https://service.example/"
	loop := &Workflow[order, order]{Name: "loop"}
	loop.Steps = []Step{{Name: "a", Do: loop}}

	for want, c := range map[string]Config{
		"Tasks is empty":                     {},
		`are called "pay"`:                   tasks(pay, idle[order]("pay", nil)),
		`are called "w"`:                     steps(Step{Name: "a", Do: idle[order]("w", nil)}),
		"such as app.issue_refund":           tasks(idle[order]("issue_refund", nil)),
		"lower case":                         tasks(idle[order]("Pay", nil)),
		"Tasks[0] is nil":                    tasks((*Effect[order])(nil)),
		"its function is nil":                tasks(NewEffect[order]("pay", nil, nil)),
		"Config.Lease bounds":                tasks(idle[order]("pay", &EffectOptions{Timeout: time.Hour})),
		"Rate must be":                       tasks(idle[order]("pay", &EffectOptions{Rate: math.NaN()})),
		"RetryMax must be":                   tasks(idle[order]("pay", &EffectOptions{RetryBase: time.Hour, RetryMax: time.Second})),
		"excludes RemembersRejections":       tasks(idle[order]("pay", &EffectOptions{AtLeastOnce: true, RemembersRejections: true})),
		"either Do or Signal":                steps(Step{Name: "a"}),
		"must be a queue.Undo":               steps(Step{Name: "a", Do: pay, Undo: idle[order]("void", nil)}),
		"workflow w: step a":                 steps(Step{Name: "a", Do: pay, Payload: "{"}),
		".result.cents would always be null": steps(Step{Name: "a", Signal: Signal[line]("s"), FailWhen: ".result.cents < 5 | not"}),
		".input.Gift.Price would":            steps(Step{Name: "a", Do: pay, Payload: `{id: "no. \(.input.Gift.Price)"}`}),
		"the step a has OnlyWakes": steps(Step{Name: "a", Signal: Signal[line]("s"), OnlyWakes: true},
			Step{Name: "b", Do: pay, When: ".steps.a.id"}),
		".steps.a.N would":           steps(Step{Name: "a", Signal: Signal[line]("s")}, Step{Name: "b", Do: pay, Each: "[.steps.a.N]"}),
		"workflow loop":              tasks(loop),
		"must be queue.Slot":         {Periodic: []Periodic{{Name: "p", Cron: "@daily", Do: pay}}},
		"five fields":                {Periodic: []Periodic{{Name: "p", Cron: "often", Do: idle[Slot]("tick", nil)}}},
		`can't be "Local"`:           {Tasks: []Task{pay}, Zone: "Local"},
		"complete address":           endpoint(Endpoint{}),
		"InsecureHTTP":               endpoint(Endpoint{URL: "http://service.example/"}),
		"placeholder":                endpoint(Endpoint{URL: url + "{id}"}),
		`can't have "Authorization"`: endpoint(Endpoint{URL: url, Header: map[string]string{"Authorization": "x"}}),
		"line break":                 endpoint(Endpoint{URL: url, Token: "secret\n"}),
		"at the host of URL":         endpoint(Endpoint{URL: url, Token: "secret", LookupURL: "https://other.example/{key}"}),
		"leave out KeyTTL":           endpoint(Endpoint{URL: url, IgnoresKeys: true}),
	} {
		dir := t.TempDir()
		c.Database = filepath.Join(dir, "app.db")
		_, err := Open(t.Context(), c)
		files, _ := os.ReadDir(dir)
		if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), want) || len(files) > 0 {
			t.Errorf("%v and %d files, want %q and none", err, len(files), want)
		}
	}
}

func TestRightPathsAreAccepted(t *testing.T) {
	const payload = `.input.x = 1 | {a: .input.x}`
	const when = `.input.id and .input.Cents and .input.Lines[0].Cents and (.input.Lines | any(.input.other))`
	w := &Workflow[order, any]{Name: "w", Steps: []Step{{Name: "a", Do: idle[any]("any", nil), Payload: payload, When: when, FailWhen: ".result.x"}}}
	w.Output = `[(.input | .x, {y}), .input."x", .input["x"]]` // wrong, but released versions accept these
	if err := newRegistry(Config{Tasks: []Task{w}}.withDefaults(), new(effects.Network)).err(); err != nil {
		t.Error(err)
	}
}

// A new key of the settings needs its field here too.
func TestEveryFieldOfADefinitionCanBeSet(t *testing.T) {
	anything := idle[any]("any", nil)
	child := &Workflow[any, any]{Name: "child"}
	w := &Workflow[any, any]{Name: "w", Output: ".", Deadline: 1, OnEnd: anything, Again: ".", Exclusive: "skip", Steps: []Step{
		{Name: "a", After: []string{"b"}, Do: anything, Payload: ".", Undo: anything, UndoPayload: ".", When: ".", Each: ".", Parallel: 1,
			Result: ".", FailWhen: ".", Delay: 1, NotBefore: ".", Optional: true, Pivot: true, Timeout: 1, GiveUp: true, OnlyWakes: true,
			OnRejection: "wait"},
		{Signal: Signal[int]("s")},
		{Do: child},
	}}
	w.OnEndInput = true
	w.MaxRuns = 1
	w.MaxRunsBy = "."
	r := registryOf(t, anything)
	w.register(r)
	d := r.assembled.Workflows[1]
	step := d.Steps[0]
	step.Signal = d.Steps[1].Signal
	step.Workflow = d.Steps[2].Workflow
	for _, whole := range []any{d, step} {
		for field, value := range reflect.ValueOf(whole).Fields() {
			isKey := field.Tag.Get("toml") != "-" // comanda sets the others itself
			if isKey && value.IsZero() {
				t.Errorf("nothing sets %T.%s", whole, field.Name)
			}
		}
	}
}

func TestLinksNoAppliance(t *testing.T) {
	const mostModules = 26
	out, err := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}} {{$.ImportPath}}{{end}}").Output()
	if err != nil {
		t.Fatal(err)
	}
	modules := map[string]bool{}
	for line := range strings.Lines(string(out)) {
		module, pkg, _ := strings.Cut(line, " ")
		modules[module] = true
		if strings.HasPrefix(pkg, "comanda/handlers") || strings.HasPrefix(pkg, "comanda/e2e") {
			t.Errorf("it links %s", pkg)
		}
	}
	delete(modules, "comanda")
	if !modules["modernc.org/sqlite"] || len(modules) > mostModules {
		t.Errorf("it links %d other modules, want at most %d: %v", len(modules), mostModules, modules)
	}
}

// One call of reflect.Value.MethodByName with a variable name, as in text/template, keeps every exported method.
func TestLinkerDropsTheShop(t *testing.T) {
	testrun.Slow(t, "links a program")
	program := filepath.Join(t.TempDir(), "small")
	out, err := exec.Command("go", "build", "-o", program, "./testdata/small").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	binary, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(binary, []byte("runs.(*Tx).StoreTransitions")) || bytes.Contains(binary, []byte("views.(*Tx).ListOrders")) {
		t.Error("it must have the planner's queries, and none of the console's: go build -ldflags=-dumpdep shows why, at <ReflectMethod>")
	}
}

func TestDefaultsOfAnEndpoint(t *testing.T) {
	const url = "https://service.example/"
	for _, c := range []struct {
		endpoint    Endpoint
		options     EffectOptions
		keyTTL      time.Duration
		workers     int
		lacksKeyTTL bool
	}{
		{endpoint: Endpoint{URL: url}, workers: 4, lacksKeyTTL: true},
		{endpoint: Endpoint{URL: url, IgnoresKeys: true}, workers: 4},
		{endpoint: Endpoint{URL: url, LookupURL: url + "{key}"}, workers: 16},
		{endpoint: Endpoint{URL: url}, options: EffectOptions{AtLeastOnce: true}, workers: 16},
		{endpoint: Endpoint{URL: url, KeyTTL: time.Hour}, keyTTL: time.Hour, workers: 64},
		{endpoint: Endpoint{URL: url}, options: EffectOptions{RemembersRejections: true, Concurrency: 2}, keyTTL: 24 * time.Hour, workers: 2},
	} {
		got := registryOf(t, NewHTTPEffect[order]("hook", c.endpoint, &c.options)).assembled.Remotes[0]
		if got.KeyTTL != c.keyTTL || got.Concurrency != c.workers || got.LacksKeyTTL() != c.lacksKeyTTL {
			t.Errorf("%+v gives the KeyTTL %s and %d workers, and lacks a KeyTTL: %v", c, got.KeyTTL, got.Concurrency, got.LacksKeyTTL())
		}
	}
}
