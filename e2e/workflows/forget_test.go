package workflows

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
)

func (sc *scene) addFor(effect, key, aggregate, payload string) {
	sc.Add(enqueue.Ticket{Type: effect, Key: key, AggregateID: aggregate, Payload: []byte(payload)})
}

// texts is all that forget can clear of tickets and runs.
func (sc *scene) texts() (stored string) {
	check(sc.t, sc.DB().QueryRow(`SELECT (SELECT group_concat(payload) FROM outbox)
		|| (SELECT group_concat(element || coalesce(result, '')) FROM run_steps)
		|| (SELECT group_concat(coalesce(output, '')) FROM runs)`).Scan(&stored))
	return stored
}

// forgetLists previews a forget, and returns the keys of its three lists.
func (sc *scene) forgetLists(args ...string) string {
	sc.t.Helper()
	output, _ := sc.Command(append([]string{"forget", "--json"}, args...)...) // a preview exits with 1
	type list []struct {
		Key string `json:"idempotency_key"`
	}
	var preview struct {
		Named, Kept list
		ByAggregate list `json:"by_aggregate"`
	}
	check(sc.t, json.NewDecoder(strings.NewReader(output)).Decode(&preview))
	return fmt.Sprintf("named %v, by aggregate %v, kept %v", preview.Named, preview.ByAggregate, preview.Kept)
}

// An application numbers its customers and its orders from 1, and an order's number is the aggregate.
func TestForgetKeepsAnotherCustomersOrder(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{output: ".steps.reply", onEnd: "next",
		steps:    []workflow.Step{{Name: "reply", Signal: "payment"}, {Name: "child", Workflow: "notify", Payload: `{to: .input.email}`}},
		children: []workflow.Definition{{Name: "notify", Steps: []workflow.Step{{Name: "mail", Effect: "ship"}}}},
		settings: "[[workflow.next.step]]\nname = 'a'\neffect = 'ship'\npayload = '{to: .input.output}'\n"})
	sc.addFor("checkout", "theirs", "42", `{"customer_id":7,"email":"seven@shop.example"}`)
	sc.addFor("ship", "their-mail", "42", `{"to":"seven@shop.example"}`)
	sc.addFor("checkout", "own", "90", `{"customer_id":42,"email":"gone@shop.example"}`)
	sc.Signal("theirs", "payment", `"seven@shop.example"`)
	sc.Signal("own", "payment", `"gone@shop.example"`)
	sc.Drain()
	before := sc.texts()

	sc.refused("add --yes", "forget", "42")
	if sc.texts() != before {
		t.Fatal("a preview has erased something")
	}
	said := sc.command("forget", "42", "--yes")
	after := sc.texts()
	if strings.Contains(after, "gone@") || strings.Count(after, "seven@") != strings.Count(before, "seven@") {
		t.Errorf("the file had %s\nand has %s", before, after)
	}
	if !strings.Contains(said, "their-mail") || !strings.Contains(said, "customer 7") {
		t.Errorf("the command does not say what it has kept:\n%s", said)
	}
	sc.refused("belongs to another customer", "forget", "42", "--yes")
}

func TestForgetTellsWhoseARunIs(t *testing.T) {
	t.Parallel()
	const (
		named       = "named [{run}], by aggregate [], kept []"
		byAggregate = "named [], by aggregate [{run}], kept []"
		kept        = "named [], by aggregate [], kept [{run}]"
	)
	for name, c := range map[string]struct {
		input, result, want string
		flags               []string
	}{
		"a number":                       {`"customer_id":1`, `{}`, named, nil},
		"a string":                       {`"customer":{"id":"1"}`, `{}`, named, nil},
		"nobody":                         {`"total":7`, `{}`, byAggregate, nil},
		"true, which is no 1":            {`"new_customer":true`, `{}`, byAggregate, nil},
		"another's string":               {`"customerId":"7"`, `{}`, kept, nil},
		"another spelling":               {`"customer-id":7`, `{}`, kept, nil},
		"a list of others":               {`"customer":1,"customer_ids":[7,8]`, `{}`, kept, nil},
		"another in a result":            {`"total":7`, `{"customer_id":7}`, kept, nil},
		"two customers":                  {`"from_customer":1,"to_customer":7`, `{}`, kept, nil},
		"a gateway's id":                 {`"customer_id":1`, `{"customer":"cus_x"}`, named, nil},
		"a gateway's number for another": {`"customer_id":7`, `{"payer":{"id":1}}`, kept, nil},
		"another under the same member":  {`"customer_id":1`, `{"customer_id":7}`, kept, nil},
		"an id that is given as theirs":  {`"customer_id":1`, `{"customer_id":7}`, named, []string{"--same-as", "7"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{others: asFunc, steps: []workflow.Step{{Name: "reserve", Effect: "reserve", Payload: `{}`}}})
			sc.results["comanda.step:run:reserve:0"] = c.result
			sc.addFor("checkout", "run", "1", `{"email":"ana@shop.example",`+c.input+`}`)
			sc.Drain()
			args := append([]string{"1"}, c.flags...)
			if got := sc.forgetLists(args...); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			_, err := sc.Command(slices.Concat([]string{"forget", "--yes"}, args)...)
			if isKept := strings.Contains(sc.texts(), "ana@"); isKept != (c.want == kept) {
				t.Errorf("the file has %s (%v)", sc.texts(), err)
			}
		})
	}
}

func TestForgetTakesOneChildOfABatch(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: []workflow.Step{{Name: "child", Workflow: "notify", Each: `[42, 7]`, Payload: `{customer_id: .item, to: "buyer\(.item)@"}`}},
		children: []workflow.Definition{{Name: "notify", Steps: []workflow.Step{{Name: "mail", Effect: "ship", Payload: `{to: .input.to}`}}}}})
	sc.addFor("checkout", "batch", "night", `{"day":"monday"}`)
	sc.Drain()
	sc.command("forget", "42", "--yes")
	after := sc.texts()
	if strings.Contains(after, "buyer42@") || strings.Count(after, "buyer7@") != 2 || !strings.Contains(after, "monday") {
		t.Errorf("the file has %s", after)
	}
}

func TestForgetStopsAtAnotherCustomersRunOfAChain(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{again: `if .input.customer_id == 42 then {customer_id: 7, to: "seven@"} else null end`,
		steps: []workflow.Step{{Name: "mail", Effect: "ship", Payload: `{to: .input.to}`}}})
	sc.addFor("checkout", "run", "list", `{"customer_id":42,"to":"gone@"}`)
	sc.Drain()
	sc.Advance(day)
	sc.command("forget", "42", "--yes")
	if after := sc.texts(); strings.Contains(after, "gone@") || strings.Count(after, "seven@") != 2 {
		t.Errorf("the file has %s", after)
	}
}
