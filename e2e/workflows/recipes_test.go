package workflows

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/handlers/ticket"
)

// recipe opens a box with the settings under a heading of the manual's page, and starts the run "run".
func recipe(t *testing.T, heading, workflow string, prepare func(*scene) http.Handler, flags ...string) *scene {
	t.Helper()
	t.Parallel()
	sc := &scene{t: t, services: newServices()}
	sc.Box = comandatest.Open(t, comandatest.Options{Settings: settingsInManual(t, "recipes", heading), Services: prepare(sc)})
	sc.do(append([]string{"runs", "start", workflow, "--key", "run"}, flags...)...)
	return sc
}

func settingsInManual(t *testing.T, page, heading string) string {
	text, err := os.ReadFile("../../handlers/manual/" + page + ".md")
	check(t, err)
	for _, mark := range []string{"## " + heading, "```toml", "\n"} {
		_, text, _ = bytes.Cut(text, []byte(mark))
	}
	settings, _, _ := strings.Cut(string(text), "```")
	return settings
}

func plainServices(sc *scene) http.Handler { return sc.services }

func (sc *scene) heard(effect, part string) {
	sc.t.Helper()
	if !strings.Contains(sc.payloads[effect], part) {
		sc.t.Fatalf("%s got %s, which lacks %s", effect, sc.payloads[effect], part)
	}
}

func TestRecipeWebhook(t *testing.T) {
	sc := recipe(t, "Wait for a webhook", "checkout", plainServices)
	sc.Signal("run", "payment", `{"id":"pay_1"}`)
	sc.Drain()
	sc.ends("completed", "reserve ship")
	sc.heard("ship", "pay_1")

	sc.do("runs", "start", "checkout", "--key", "late")
	sc.Advance(15 * time.Minute)
	sc.Signal("late", "payment", `{"id":"pay_2"}`)
	sc.Drain()
	sc.did("reserve ship reserve free refund")
	sc.heard("refund", "pay_2")
}

func TestRecipeApproval(t *testing.T) {
	sc := recipe(t, "Ask for an approval", "expense", plainServices)
	sc.do("runs", "start", "expense", "--key", "denied")
	sc.do("runs", "start", "expense", "--key", "ignored")
	sc.command("runs", "signal", "--key", "run", "approval", "--data", `{"approved":true}`)
	sc.refused("has this signal already", "runs", "signal", "1", "approval")
	sc.do("runs", "signal", "--key", "denied", "approval", "--data", `{"approved":false}`)
	sc.Require("denied", "failed")
	sc.Advance(3 * day)
	sc.Require("ignored", "failed")
	sc.ends("completed", "ask ask ask pay")
}

func TestRecipeResult(t *testing.T) {
	sc := recipe(t, "Start a run and await its result", "quote", plainServices)
	output := sc.command("runs", "start", "quote", "--key", "run", "--wait")
	if !strings.Contains(output, `"quote": "price-1"`) {
		t.Errorf("the command prints %s", output)
	}
	sc.refused("other content", "runs", "start", "quote", "--key", "run", "--input", "1")
	sc.refused("has not started", "runs", "start", "quote", "--wait", "--timeout", "1ms")
}

func TestRecipeFailure(t *testing.T) {
	sc := recipe(t, "Handle a failure", "renewal", func(sc *scene) http.Handler {
		sc.will("charge", refuses)
		return sc.services
	})
	sc.ends("completed", "remind ended")
	sc.heard("remind", `"reason":"declined"`)
	sc.heard("ended", `"output":{"paid":false}`)
}

func TestRecipePolling(t *testing.T) {
	polls := 0
	sc := recipe(t, "Poll a slow job", "export", func(sc *scene) http.Handler {
		mux := http.NewServeMux()
		mux.Handle("/mail", sc.services)
		mux.HandleFunc("/exports", func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.Method == http.MethodGet {
				polls++
			}
			if polls < 3 {
				fmt.Fprint(w, `{"status":"pending"}`)
				return
			}
			fmt.Fprint(w, `{"status":"done","url":"export.csv"}`)
		})
		return mux
	})
	sc.Advance(time.Hour)
	sc.ends("completed", "mail")
	sc.heard("mail", "export.csv")
}

func TestRecipeDeadline(t *testing.T) {
	sc := recipe(t, "Give up after a deadline", "trip", plainServices)
	sc.Advance(2*time.Hour - time.Second)
	sc.ends("running", "book")
	sc.Advance(time.Second)
	sc.ends("cancelled", "book cancel")
	sc.refused("its deadline has passed", "runs", "start", "trip", "--key", "run", "--wait")
}

func TestRecipeChild(t *testing.T) {
	sc := recipe(t, "Call a sub-workflow", "order", plainServices, "--input", `{"skus":["A","B"]}`)
	sc.RequireDone("run")
	sc.heard("ship", `"labels":["label-1","label-2"]`)
	sc.will("label", succeeds, refuses)
	sc.do("runs", "start", "order", "--key", "bad", "--input", `{"skus":["A","B"]}`)
	sc.Require("bad", "rolled_back")
	sc.counted("free", 2)
}

func TestRecipeSubscription(t *testing.T) {
	sc := recipe(t, "Bill a subscription", "subscription", plainServices, "--input", `{"month":1}`)
	sc.do("runs", "start", "subscription", "--key", "short", "--input", `{"month":1}`)
	sc.Advance(70 * day)
	sc.do("runs", "cancel", "--key", "short")
	sc.Advance(400 * day)
	sc.RequireDone("run")
	sc.counted("charge", 12+2)
}

func TestRecipeAccount(t *testing.T) {
	sc := recipe(t, "Run one at a time", "payout", func(sc *scene) http.Handler {
		sc.will("pay", fails)
		return sc.services
	}, "--aggregate", "ana")
	sc.do("runs", "start", "payout", "--aggregate", "ana")
	sc.Advance(time.Hour)
	sc.did("balance pay balance pay")
}

func TestRecipeDebounce(t *testing.T) {
	sc := recipe(t, "Debounce", "sync", func(sc *scene) http.Handler {
		sc.will("sync", fails)
		return sc.services
	}, "--aggregate", "crm")
	sc.do("runs", "start", "sync", "--aggregate", "crm")
	for edit := range 4 {
		sc.Add(ticket.Ticket{Type: "reindex", Key: fmt.Sprint("edit", edit), AggregateID: "doc", NotBefore: sc.Now().Add(time.Minute),
			Payload: fmt.Appendf(nil, `{"edit":%d}`, edit)})
		sc.Advance(40 * time.Second)
	}
	sc.Advance(time.Minute)
	sc.did("sync index")
	sc.heard("index", `"edit":3`)
}
