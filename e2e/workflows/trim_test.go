package workflows

import (
	"testing"

	"comanda/schema/workflow"
)

func withResult(expression, settings string) setup {
	steps := checkout()
	steps[0].Result = expression
	steps[1].Payload = ".steps.reserve"
	return setup{steps: steps, others: settings}
}

func TestStepKeepsAPartOfItsResponse(t *testing.T) {
	t.Parallel()
	const byLookup = hasLookup + "\n" + honoursNoKeys + "\nlookup-result = '.body'"
	for name, c := range map[string]struct {
		settings string
		reply    reply
		want     string
	}{
		"a response above the limit of a result": {"", saysALot, `{"kept":"large"}`},
		"an empty response":                      {atLeastOnce, saysNothing, `{"kept":null}`},
		"a function":                             {asFunc, succeeds, `{"kept":"reserve-1"}`},
		"a lookup":                               {byLookup, losesResponse, `{"kept":"reserve-1"}`},
	} {
		t.Run(name, func(t *testing.T) {
			sc := newScene(t, withResult("{kept: .result.id?}", c.settings))
			sc.will("reserve", c.reply)
			sc.begin()
			sc.Advance(day)
			sc.ends("completed", "reserve charge ship")
			sc.sent("charge", c.want)
		})
	}
}

func TestFailedResultExpressionLeavesTheResultMissing(t *testing.T) {
	t.Parallel()
	for _, expression := range []string{".result.id.deeper", "{kept: .result.idd}", ".result"} {
		sc := newScene(t, withResult(expression, ""))
		sc.will("reserve", saysALot)
		sc.begin()
		sc.waits("running", workflow.WaitsMissingResult, "reserve")
		sc.act(supply("reserve", `{"kept":1}`))
		sc.ends("completed", "reserve charge ship")
	}
}
