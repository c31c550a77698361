package workflows

import (
	"encoding/json"
	"testing"

	"comanda/schema/workflow"
)

// askForPayment gives $run to a service, and waits for the signal that the service sends back with it.
func askForPayment() []workflow.Step {
	return []workflow.Step{
		{Name: "ask", Effect: "reserve", Payload: `{run: $run}`, Undo: "free", UndoPayload: `{run: $run}`},
		{Name: "paid", Signal: "payment", After: []string{"ask"}, FailWhen: `.result != $run`},
	}
}

// runsToldTo lists the keys that an effect has got, oldest first.
func (sc *scene) runsToldTo(effect string) (keys []string) {
	sc.t.Helper()
	rows, err := sc.DB().Query(`SELECT payload ->> 'run' FROM outbox WHERE effect_type = $1 ORDER BY id`, effect)
	check(sc.t, err)
	defer rows.Close()
	for rows.Next() {
		var key string
		check(sc.t, rows.Scan(&key))
		keys = append(keys, key)
	}
	check(sc.t, rows.Err())
	return keys
}

// payFor sends a signal that fails every run but the one with this key.
func (sc *scene) payFor(key string) (signal string) {
	data, _ := json.Marshal(key)
	signal = sc.Signal(key, "payment", string(data))
	sc.Drain()
	return signal
}

func TestEveryExpressionHasTheRunsKey(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{output: `[$run, .steps]`, again: `if $run == "run" then null else error end`, steps: []workflow.Step{
		{Name: "a", Effect: "reserve", When: `$run == "run"`, Each: `[$run]`, Payload: `{$run, item}`, Result: `$run`,
			NotBefore: `{run: "2001-01-01T00:00:00Z"}[$run]`},
		{Name: "b", Effect: "charge", Payload: `.input.total as $run | {$run}`},
	}})
	sc.begin()
	sc.RequireDone("run")
	sc.sent("reserve", `{"item":"run","run":"run"}`)
	sc.sent("charge", `{"run":12}`)
	got := sc.Run("run").Output
	if got != `["run",{"a":["run"],"b":{"id":"charge-1"}}]` {
		t.Errorf("the output is %s", got)
	}
}

func TestRunsKeySignalsEachChild(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{
		steps:    []workflow.Step{{Name: "parts", Workflow: "part", Each: `[{}, {}]`, Pivot: true}},
		children: []workflow.Definition{{Name: "part", Steps: askForPayment()}},
	})
	sc.begin()
	keys := sc.runsToldTo("reserve")
	sc.payFor(keys[1])
	sc.Require(keys[0], "running")
	sc.Require(keys[1], "completed")
	sc.payFor(keys[0])
	sc.ends("completed", "reserve reserve")
}

func TestRunsKeySignalsOnlyItsRunOfAChain(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: askForPayment(), again: `if .input.total < 14 then {total: (.input.total + 1)} else null end`})
	sc.begin()
	sc.payFor(sc.runsToldTo("reserve")[0])
	second := sc.runsToldTo("reserve")[1]
	sc.payFor(second)
	sc.Require(second, "completed")

	sc.Require(sc.payFor(second), "dead") // the third run must not take it
	sc.payFor(sc.runsToldTo("reserve")[2])
	sc.ends("completed", "reserve reserve reserve")
}

func TestRunsKeySignalsARerun(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: askForPayment()})
	sc.begin()
	sc.act(cancel)
	sc.sent("free", `{"run":"run"}`)
	sc.rerun("run")
	sc.Drain()
	sc.payFor(sc.runsToldTo("reserve")[1])
	sc.Require(rerunKey, "completed")
}
