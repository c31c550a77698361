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
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

// recipe opens a box with the settings under a heading of the manual's page, and starts the run "run". They must cause no warning.
func recipe(t *testing.T, heading, workflow string, prepare func(*scene) http.Handler, flags ...string) *scene {
	t.Helper()
	testrun.Slow(t, "a check of the recipe's settings, and its runs")
	t.Parallel()
	sc := &scene{t: t, services: newServices()}
	sc.Box = comandatest.Open(t, comandatest.Options{Settings: settingsInManual(t, "recipes", heading), Services: prepare(sc)})
	sc.warns("")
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

// responding gives one path a fixed body, which the test may change.
func responding(path string, body *string) func(*scene) http.Handler {
	return func(sc *scene) http.Handler {
		mux := http.NewServeMux()
		mux.Handle("/", sc.services)
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, *body)
		})
		return mux
	}
}

func replying(effect string, replies ...reply) func(*scene) http.Handler {
	return func(sc *scene) http.Handler {
		sc.will(effect, replies...)
		return sc.services
	}
}

// signalPayment sends an id with some further members, and drains.
func (sc *scene) signalPayment(id, members string) (key string) {
	key = sc.Signal("run", "payment", fmt.Sprintf(`{"id":%q,%s}`, id, members))
	sc.Drain()
	return key
}

const fullPrice = `"amount":8000,"currency":"USD"`

// badPayments must each be refunded. rejects says that the step after the payment is rejected.
var badPayments = map[string]struct {
	members string
	after   time.Duration
	rejects bool
}{
	"one cent":       {members: `"amount":1,"currency":"USD"`},
	"other currency": {members: `"amount":8000,"currency":"MXN"`},
	"late":           {members: fullPrice, after: 30 * day},
	"rejected":       {members: fullPrice, rejects: true},
}

func TestRecipeWebhook(t *testing.T) {
	sc := recipe(t, "Wait for a webhook", "checkout", plainServices, "--input", "{"+fullPrice+"}")
	sc.signalPayment("pay_1", fullPrice)
	second := sc.signalPayment("pay_2", fullPrice)
	sc.Require(second, "dead")
	sc.ends("completed", "reserve ship")
	sc.heard("ship", "pay_1")

	sc.do("runs", "start", "checkout", "--key", "unpaid")
	sc.Advance(15 * time.Minute)
	sc.did("reserve ship reserve free")
}

func TestRecipeWebhookRefunds(t *testing.T) {
	for name, payment := range badPayments {
		t.Run(name, func(t *testing.T) {
			sc := recipe(t, "Wait for a webhook", "checkout", plainServices, "--input", "{"+fullPrice+"}")
			if payment.rejects {
				sc.will("ship", refuses)
			}
			sc.Advance(payment.after)
			sc.signalPayment("pay_1", payment.members)
			sc.Require("run", "rolled_back")
			sc.counted("ship", 0)
			sc.counted("free", 1)
			sc.heard("refund", "pay_1")
		})
	}
}

func TestRecipeLoop(t *testing.T) {
	sc := recipe(t, "Wait for a signal in a loop", "plan", plainServices, "--input", `{"round":1,`+fullPrice+"}")
	for i, round := range []string{"1", "1", "3", "null", "2", "3"} {
		sc.signalPayment(fmt.Sprint("pay_", i), fullPrice+`,"round":`+round)
	}
	sc.ends("completed", "credit refund refund refund credit credit ended")
	sc.heard("refund", "pay_3")
	sc.heard("credit", "pay_5")
	extra := sc.signalPayment("pay_6", fullPrice+`,"round":4`)
	sc.Require(extra, "dead")
}

func TestRecipeLoopRefunds(t *testing.T) {
	for name, payment := range badPayments {
		t.Run(name, func(t *testing.T) {
			sc := recipe(t, "Wait for a signal in a loop", "plan", plainServices, "--input", `{"round":1,`+fullPrice+"}")
			sc.signalPayment("pay_1", fullPrice+`,"round":1`)
			if payment.rejects {
				sc.will("credit", refuses)
			}
			sc.Advance(payment.after)
			sc.signalPayment("pay_2", payment.members+`,"round":2`)
			sc.counted("credit", 1)
			sc.counted("refund", 1)
			sc.heard("refund", "pay_2")
			sc.heard("ended", "rolled_back")
		})
	}
}

func TestRecipeLoopAsksAboutARejectedRefund(t *testing.T) {
	sc := recipe(t, "Wait for a signal in a loop", "plan", replying("refund", refuses, refuses), "--input", `{"round":2,`+fullPrice+"}")
	sc.signalPayment("pay_1", fullPrice+`,"round":1`)
	sc.waits("rolling_back", "refused", "paid")
}

func TestRecipeFirstSignal(t *testing.T) {
	for _, c := range []struct{ first, second, state, happened, payload string }{
		{"signed", "withdrawn", "completed", "open", `"offer":7`},
		{"withdrawn", "signed", "completed", "close", `"reason":"withdrawn"`},
		{"declined", "signed", "completed", "close", `"reason":"declined"`},
		{"misspelt", "signed", "failed", "", ""},
	} {
		t.Run(c.first, func(t *testing.T) {
			sc := recipe(t, "Wait for the first of several signals", "offer", plainServices, "--input", `{"offer":7}`)
			sc.Signal("run", "outcome", fmt.Sprintf(`{"event":%q}`, c.first))
			second := sc.Signal("run", "outcome", fmt.Sprintf(`{"event":%q}`, c.second))
			sc.Drain()
			sc.ends(c.state, c.happened)
			sc.heard(c.happened, c.payload)
			sc.Require(second, "dead")
		})
	}
}

func TestRecipeFirstSignalTimesOut(t *testing.T) {
	sc := recipe(t, "Wait for the first of several signals", "offer", plainServices, "--input", `{"offer":7}`)
	sc.Advance(7 * day)
	sc.ends("failed", "")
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

func TestRecipeApprovalDoesNotRepeatACancelledPayment(t *testing.T) {
	sc := recipe(t, "Ask for an approval", "expense", replying("pay", fails))
	sc.do("runs", "signal", "--key", "run", "approval", "--data", `{"approved":true}`)
	sc.cancelByTicket()
	sc.Advance(time.Hour)
	sc.waits("rolling_back", "in_doubt", "pay")
	sc.did("ask")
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

func TestRecipeResultIsRejected(t *testing.T) {
	sc := recipe(t, "Start a run and await its result", "quote", replying("price", refuses))
	sc.waits("running", "refused", "price")
	sc.refused("price", "runs", "start", "quote", "--key", "run", "--wait")
}

func TestRecipeFailure(t *testing.T) {
	sc := recipe(t, "Handle a failure", "renewal", replying("charge", refuses))
	sc.ends("completed", "remind ended")
	sc.heard("remind", `"reason":"declined"`)
	sc.heard("ended", `"output":{"paid":false}`)

	sc.will("charge", refuses)
	sc.will("remind", refuses)
	sc.do("runs", "start", "renewal", "--key", "no-address")
	sc.RequireDone("no-address")
	sc.do("runs", "start", "renewal", "--key", "paid")
	sc.did("remind ended ended charge ended")
}

func TestRecipeFailureRefundsACancelledCharge(t *testing.T) {
	sc := recipe(t, "Handle a failure", "renewal", replying("charge", losesResponse))
	sc.do("runs", "cancel", "--key", "run")
	sc.Advance(time.Hour)
	sc.ends("cancelled", "charge refund ended")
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

func TestRecipePollingAFailedJob(t *testing.T) {
	job := `{"status":"pending"}`
	sc := recipe(t, "Poll a slow job", "export", responding("/exports", &job))
	job = `{"status":"failed"}`
	sc.Advance(time.Hour)
	sc.waits("running", "parked", "build")
	sc.did("")
}

func TestRecipeDeadlineReadsTheAnswer(t *testing.T) {
	for answer, want := range map[string]struct{ state, happened string }{
		`{"confirmed":true}`:  {"completed", "book"},
		`{"confirmed":false}`: {"rolled_back", "book cancel"},
		`{}`:                  {"rolled_back", "book cancel"},
	} {
		t.Run(answer, func(t *testing.T) {
			sc := recipe(t, "Give up after a deadline", "trip", plainServices)
			sc.Signal("run", "confirmation", answer)
			sc.Stop() // the answer is read only after the deadline
			sc.Advance(3 * time.Hour)
			sc.Start(comandatest.Options{Settings: settingsInManual(t, "recipes", "Give up after a deadline"), Services: sc.services})
			sc.Drain()
			sc.ends(want.state, want.happened)
		})
	}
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
	sc.counted("free", 1)
	sc.counted("cancel", 1)
	sc.heard("cancel", `"label":"label-3"`)
	sc.heard("cancel", `"reservation":"reserve-`)

	sc.will("ship", refuses)
	sc.do("runs", "start", "order", "--key", "heavy", "--input", `{"skus":["A","B"]}`)
	sc.counted("cancel", 1+2)
	sc.do("runs", "start", "order", "--key", "empty", "--input", `{"skus":[]}`)
	sc.RequireDone("empty")
	sc.counted("ship", 1)
}

func TestRecipeSubscription(t *testing.T) {
	sc := recipe(t, "Bill a subscription", "subscription", plainServices, "--input", `{"month":1}`)
	sc.do("runs", "start", "subscription", "--key", "short", "--input", `{"month":1}`)
	sc.Advance(70 * day)
	sc.do("runs", "cancel", "--key", "short")
	sc.Advance(400 * day)
	sc.RequireDone("run")
	sc.counted("charge", 12+2)
	sc.counted("ended", 2)
}

func TestRecipeSubscriptionOutlastsADeclinedMonth(t *testing.T) {
	sc := recipe(t, "Bill a subscription", "subscription", replying("charge", refuses, refuses), "--input", `{"month":10}`)
	sc.Advance(91 * day)
	sc.ends("completed", "debt debt charge ended")
	sc.heard("debt", `"month":11`)
}

// dropChild has an operator discard the rejected step of a child, and continue its parent.
func (sc *scene) dropChild(effect, step string) {
	sc.t.Helper()
	sc.waits("running", "child", step)
	sc.do("tickets", "discard", sc.id(effect), "--reason", "noted by hand")
	sc.do("runs", "continue", "1")
}

func TestRecipeSubscriptionAsksAboutARejectedDebt(t *testing.T) {
	sc := recipe(t, "Bill a subscription", "subscription", replying("charge", refuses), "--input", `{"month":11}`)
	sc.will("debt", refuses)
	sc.Advance(30 * day)
	sc.dropChild("debt.record", "unpaid")
	sc.Advance(30 * day)
	sc.ends("completed", "charge ended")
}

func TestRecipeSubscriptionRefundsACancelledCharge(t *testing.T) {
	sc := recipe(t, "Bill a subscription", "subscription", replying("charge", succeeds, losesResponse), "--input", `{"month":1}`)
	sc.Advance(60 * day)
	sc.do("runs", "cancel", "--key", "run")
	sc.Advance(60 * day)
	sc.ends("cancelled", "charge charge refund ended")
	sc.heard("refund", "charge-2")
}

func TestRecipeAccount(t *testing.T) {
	balance := `{"available":0}`
	sc := recipe(t, "Run one at a time", "payout", responding("/balance", &balance), "--aggregate", "ana")
	sc.ends("completed", "")

	balance = `{"available":50}`
	sc.will("pay", losesResponse)
	sc.do("runs", "start", "payout", "--aggregate", "ana", "--key", "first")
	sc.do("runs", "start", "payout", "--aggregate", "ana", "--key", "second")
	balance = `{"available":"0.00"}`
	sc.Advance(time.Hour)
	sc.RequireDone("second")
	sc.did("pay")
	sc.heard("pay", `"amount":50`)
}

func TestRecipeAccountNeedsNoOperatorForACancelledQuery(t *testing.T) {
	sc := recipe(t, "Run one at a time", "payout", replying("balance", fails), "--aggregate", "ana")
	sc.cancelByTicket()
	sc.Advance(time.Hour)
	sc.waits("cancelled", "", "")
}

func TestRecipeAccountWaitsBehindARejectedPayout(t *testing.T) {
	balance := `{"available":50}`
	sc := recipe(t, "Run one at a time", "payout", func(sc *scene) http.Handler {
		sc.will("pay", refuses)
		return responding("/balance", &balance)(sc)
	}, "--aggregate", "ana")
	sc.do("runs", "start", "payout", "--aggregate", "ana")
	sc.waits("running", "refused", "pay")
	sc.did("")
	sc.do("tickets", "discard", sc.id("bank.pay"), "--reason", "wrong account number")
	sc.ends("failed", "pay")
}

func TestRecipeSingletonIsRejected(t *testing.T) {
	sc := recipe(t, "Debounce", "sync", replying("sync", refuses), "--aggregate", "crm")
	sc.do("runs", "start", "sync", "--aggregate", "crm")
	sc.waits("running", "refused", "sync")
	sc.do("tickets", "retry", sc.id("crm.sync"))
	sc.ends("completed", "sync")
}

func TestRecipeDebounce(t *testing.T) {
	sc := recipe(t, "Debounce", "sync", replying("sync", fails), "--aggregate", "crm")
	sc.do("runs", "start", "sync", "--aggregate", "crm")
	for edit := range 4 {
		sc.Add(enqueue.Ticket{Type: "reindex", Key: fmt.Sprint("edit", edit), AggregateID: "doc", NotBefore: sc.Now().Add(time.Minute),
			Payload: fmt.Appendf(nil, `{"edit":%d}`, edit)})
		sc.Advance(40 * time.Second)
	}
	sc.Advance(time.Minute)
	sc.did("sync index")
	sc.heard("index", `"edit":3`)
}
