package workflows

import (
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

func TestMissingResultWaitsAndCanBeSupplied(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		settings string
		replies  []reply
		resolve  bool
	}{
		"a lookup":                     {settings: honoursNoKeys + "\n" + hasLookup, replies: []reply{losesResponse}},
		"a person's word":              {settings: honoursNoKeys, replies: []reply{losesResponse}, resolve: true},
		"10 MB":                        {replies: []reply{saysTooMuch}, resolve: true}, // its state can't be read
		"a byte too many":              {replies: []reply{saysALot}},
		"10 MB, at least once":         {settings: atLeastOnce, replies: []reply{saysTooMuch}},
		"10 MB from a function":        {settings: asFunc, replies: []reply{saysTooMuch}},
		"no body after a doubt":        {replies: []reply{losesResponse, saysNothing}},
		"no body after a doubt, again": {settings: atLeastOnce, replies: []reply{losesResponse, saysNothing}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{effects: map[string]string{"reserve": c.settings}})
			sc.will("reserve", c.replies...)
			sc.begin()
			sc.Advance(time.Hour)
			if c.resolve {
				sc.do("tickets", "resolve", sc.id("reserve"), "--happened", "--reason", "test")
			}
			sc.waits("running", workflow.WaitsMissingResult, "reserve")
			sc.did("reserve")

			sc.act(supply("reserve", `{"id": "by hand"}`))
			sc.ends("completed", "reserve charge ship")
			sc.sent("charge", `{"reservation":"by hand"}`)
		})
	}
}

func TestLookupResult(t *testing.T) {
	t.Parallel()
	for expression, whyMissing := range map[string]string{
		`.body`:        "",
		`.body.job`:    "lookup-result gave null",
		`empty`:        "lookup-result gave no result",
		`.body, .body`: "lookup-result gave more than one result",
		`.body.id.job`: "lookup-result stopped",
		`"x" * 65535`:  "larger than 64 KiB",
	} {
		t.Run(expression, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{effects: map[string]string{"reserve": honoursNoKeys + "\n" + hasLookup + "\nlookup-result = '" + expression + "'"}})
			sc.will("reserve", losesResponse)
			sc.begin()
			sc.Advance(time.Hour)
			if whyMissing == "" {
				sc.ends("completed", "reserve charge ship")
				sc.sent("charge", `{"reservation":"reserve-1"}`)
				return
			}
			sc.waits("running", workflow.WaitsMissingResult, "reserve")
			story := sc.command("tickets", "show", sc.id("reserve"))
			if !strings.Contains(story, whyMissing) {
				t.Errorf("the story lacks %q:\n%s", whyMissing, story)
			}
		})
	}
}

func TestResponseWithoutJSONIsNull(t *testing.T) {
	t.Parallel()
	steps := checkout()
	steps[1].Payload = "{reservation: .steps.reserve}"
	sc := newScene(t, setup{steps: steps})
	sc.will("reserve", saysNothing)
	sc.begin()
	sc.ends("completed", "reserve charge ship")
	sc.sent("charge", `{"reservation":null}`)
}

func TestUndoWaitsForAMissingResult(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{others: asFunc})
	sc.will("reserve", saysTooMuch)
	sc.begin()
	sc.act(cancel)
	sc.waits("rolling_back", workflow.WaitsMissingResult, "reserve")

	requireConflict(t, sc.try(supply("charge", `1`)), "not_missing")
	for _, bad := range []string{``, `{"id":`, `"` + strings.Repeat("x", workflow.MaxResult) + `"`} {
		if err := sc.try(supply("reserve", bad)); !errors.Is(err, db.ErrRefused) {
			t.Errorf("the result %.20s: %v", bad, err)
		}
	}
	sc.act(supply("reserve", `{"id":"<b>7</b>"}`))
	sc.ends("cancelled", "reserve free")
	sc.sent("free", `{"reservation":"<b>7</b>"}`)
}

func TestEachJoinsItsResultsInOrder(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: []workflow.Step{
		{Name: "reserve", Effect: "reserve", Each: `["mug", "mug", "mug"]`},
		{Name: "ship", Effect: "ship", After: []string{"reserve"}, Payload: `[.steps.reserve[].id]`},
	}})
	sc.will("reserve", fails) // so the first element is done last
	sc.begin()
	sc.Advance(time.Minute)
	sc.ends("completed", "reserve reserve reserve ship")
	sc.sent("ship", `["reserve-3","reserve-1","reserve-2"]`)
}

func TestBadInputHoldsUpNoOtherRun(t *testing.T) {
	testrun.Slow(t, "jq that runs to its bounds")
	t.Parallel()
	sc := newScene(t, setup{steps: []workflow.Step{{Name: "reserve", Effect: "reserve", Each: `
		if .input.is? == "endless" then last(repeat(1)) elif .input.is? == "million" then [range(1000000)] else .input.lines end`}}})
	waiting := map[string]string{"endless": `{"is":"endless"}`, "million": `{"is":"million"}`, "string": `{"lines":"abc"}`, "error": `[]`}
	for key, input := range waiting {
		sc.Add(runTicket(key, input))
	}
	_, err := sc.DB().Exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('cart', 'checkout', $1, 'large')`,
		`"`+strings.Repeat("x", workflow.MaxPayload)+`"`)
	check(t, err)
	sc.Add(runTicket("empty", `{"lines":[]}`))
	sc.Add(runTicket("run", `{"lines":[1]}`))
	sc.Drain()

	sc.ends("completed", "reserve")
	sc.RequireDone("empty")
	sc.Require("large", "review")
	for key := range waiting {
		if run := sc.Run(key); run.WaitsFor != workflow.WaitsExpression || run.WaitsDetail == "" {
			t.Errorf("the run %s waits for %q: %s", key, run.WaitsFor, run.WaitsDetail)
		}
	}
}
