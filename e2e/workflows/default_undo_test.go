package workflows

import (
	"encoding/json"
	"io"
	"net/http"
	"testing"

	"comanda/e2e/comandatest"
	"comanda/schema/workflow"
)

func TestDefaultUndoHasTheOrderIDOfItsStep(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ input, step, free, want string }{
		"from the input":       {`{"order_id":7}`, "", "", "7"},
		"from the payload":     {`{"order_id":7}`, "payload = '{order_id: \"P-1\"}'", "", `"P-1"`},
		"from an element":      {`{"order_id":7}`, "each = '[{order_id: 8}]'", "", "8"},
		"from the aggregate":   {`{"order_id":7}`, "payload = '{sku: 1}'", "", `"cart-run"`},
		"in the effect's send": {`{"order_id":7}`, "", "send = '{order_id}'", "7"},
		"not with its own":     {`{"order_id":7}`, "undo-payload = '{sku: 1}'", "", `"cart-run"`},
		"not if verbatim":      {`{"order_id":7}`, "", "verbatim = true", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var undo map[string]json.RawMessage
			box := comandatest.Open(t, comandatest.Options{
				Settings: `[effect.reserve]
url = "https://services.example/reserve"
[effect.charge]
url = "https://services.example/charge"
[effect.free]
url = "https://services.example/free"
` + c.free + `
[[workflow.checkout.step]]
name = "charge"
effect = "charge"
after = ["reserve"]
[[workflow.checkout.step]]
name = "reserve"
effect = "reserve"
undo = "free"
` + c.step,
				Services: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					body, _ := io.ReadAll(r.Body) // a short body has no order_id
					switch r.URL.Path {
					case "/charge":
						w.WriteHeader(http.StatusUnprocessableEntity)
					case "/free":
						_ = json.Unmarshal(body, &undo)
					}
				}),
			})
			box.Add(runTicket("run", c.input))
			box.Drain()
			box.Require("run", "rolled_back")
			if got := string(undo["order_id"]); got != c.want {
				t.Errorf("the undo has order_id %s, want %s", got, c.want)
			}
		})
	}
}

func TestDefaultUndoNeedsNoResultOfA204(t *testing.T) {
	t.Parallel()
	rollBack := func(undoPayload string, second reply) *scene {
		sc := newScene(t, setup{steps: []workflow.Step{
			{Name: "reserve", Effect: "reserve", Undo: "free", UndoPayload: undoPayload},
			{Name: "charge", Effect: "charge", After: []string{"reserve"}},
		}})
		sc.will("reserve", losesResponse, second)
		sc.will("charge", refuses)
		sc.begin()
		sc.Advance(day)
		return sc
	}
	sc := rollBack("", saysNothing)
	sc.ends("rolled_back", "reserve free")
	sc.sent("free", `{"input":{"total":12},"result":null}`)

	rollBack("{id: .result.id}", saysNothing).waits("rolling_back", workflow.WaitsMissingResult, "reserve")
	rollBack("", saysALot).waits("rolling_back", workflow.WaitsMissingResult, "reserve")
}
