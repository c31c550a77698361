package workflows

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

const knowsBooked = `success-words = ["booked_ok"]`

// bank answers each charge with a state that comanda does not know.
type bank struct {
	*scene
	ignoresKeys bool
	failures    int // of its next requests
	rejects     bool
	omitsID     bool
	charges     map[string]int // their numbers by key
	made, asked int
}

func (b *bank) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.HasSuffix(r.URL.Path, "/charge") {
		b.services.ServeHTTP(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	b.asked++
	key := r.Header.Get("Idempotency-Key")
	switch {
	case b.rejects:
		respond(w, refuses, "")
		return
	case b.failures > 0:
		b.failures--
		respond(w, fails, "")
		return
	case b.ignoresKeys, b.charges[key] == 0:
		b.made++
		b.charges[key] = b.made
	}
	if b.omitsID {
		fmt.Fprint(w, `{"status":"booked_ok"}`)
		return
	}
	fmt.Fprintf(w, `{"id":"ch-%d","status":"booked_ok"}`, b.charges[key])
}

// bookedCheckout needs the charge's result for its next step and its undo.
func bookedCheckout(settings string) setup {
	steps := checkout()
	steps[1].UndoPayload = ".result.id"
	steps[2].Payload = ".steps.charge.id?"
	return setup{steps: steps, effects: map[string]string{"charge": settings}}
}

// notUnderstood has some runs that wait at their charges. The first has the key "run".
func notUnderstood(t *testing.T, runs int) *bank {
	t.Parallel()
	b := &bank{scene: &scene{t: t, services: newServices()}, charges: map[string]int{}}
	b.Box = comandatest.Open(t, b.options(bookedCheckout("")))
	b.file = fileOf(t, b.Box)
	b.begin()
	for i := 1; i < runs; i++ {
		b.Add(runTicket(fmt.Sprint("run-", i), "{}"))
	}
	b.Drain()
	b.hasRuns(runs, "waits_for = 'in_doubt'")
	return b
}

func (b *bank) options(s setup) comandatest.Options {
	opt := b.scene.options(s)
	opt.Services = b
	return opt
}

func (b *bank) fix(settings string) {
	b.Stop()
	b.Start(b.options(bookedCheckout(settings)))
}

func (b *bank) retryAll() {
	b.byFilter("tickets", "retry", "--status", "review", "--confirm", "send again")
	b.Advance(time.Hour)
}

func (b *bank) has(requests, charges int) {
	b.t.Helper()
	if b.asked != requests || b.made != charges {
		b.t.Fatalf("the bank has got %d requests and made %d charges, want %d and %d", b.asked, b.made, requests, charges)
	}
}

func TestRetryReadsTheResponseWithTodaysSettings(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 3)
	b.prints("repeats the request under its key", "runs", "show", "1")
	b.retryAll() // before the fix, which ends no doubt
	b.hasRuns(3, "waits_for = 'in_doubt'")
	b.has(6, 3)

	b.fix(knowsBooked)
	b.do("tickets", "retry", b.id("charge"))
	b.sent("ship", `"ch-1"`)
	b.retryAll()
	b.hasRuns(3, "state = 'completed'")
	b.has(9, 3)
}

func TestRepeatGivesACancelledRunTheResultForItsUndo(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 1)
	b.cancelByTicket()
	b.fix(knowsBooked)
	b.retryAll()
	b.ends("cancelled", "reserve void free")
	b.sent("void", `"ch-1"`)
}

func TestBulkRetryStopsAtASecondReceipt(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 4)
	b.ignoresKeys = true
	b.failures = 1 // the others must also wait for the canary's backoff
	b.fix(knowsBooked)
	b.retryAll()
	b.has(6, 5)
	b.hasRuns(4, "waits_for = 'in_doubt'")
	b.prints("happened twice, as ch-1 and as ch-5", "tickets", "show", b.id("charge"))
	b.refused("ignores keys", "tickets", "retry", "--status", "review")
	b.do("tickets", "resolve", b.id("charge"), "--happened", "--reason", "one of the two is refunded")
	b.refused("ignores keys", "tickets", "retry", "--status", "review")
	b.has(6, 5)
}

func TestBulkRetryStopsIfItsFirstRepeatGetsNoResponse(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 3)
	b.fix(knowsBooked)
	b.failures = 100
	b.retryAll()
	b.hasRuns(3, "waits_for = 'in_doubt'")
	b.has(3+3, 3) // one ticket's retry budget
	b.prints("its retry budget is spent", "tickets", "show", b.id("charge"))

	b.failures = 0
	b.retryAll()
	b.hasRuns(3, "state = 'completed'")
}

func TestRepeatWithoutAReceiptNeedsAConfirmation(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 1)
	b.do("tickets", "resolve", b.id("charge"), "--happened", "--reason", "test")
	b.omitsID = true
	b.Add(runTicket("bare", "{}"))
	b.Drain()
	b.fix(knowsBooked)
	b.refused("without an id", "tickets", "retry", "--status", "review")
	b.refused("WITHOUT AN ID TO COMPARE", "tickets", "retry", "--status", "review", "--confirm", "send again")
	b.has(2, 2)
	b.retryAll()
	b.Require("bare", "completed")
	b.has(3, 2)
}

func TestRepeatNeedsTheSameServiceAndALiveKey(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	for objection, meanwhile := range map[string]func(*bank){
		"half of its key-ttl": func(b *bank) { b.Advance(12 * time.Hour) },
		"another url": func(b *bank) {
			opt := b.options(bookedCheckout(knowsBooked))
			opt.Settings = strings.Replace(opt.Settings, "example/charge", "example/v2/charge", 1)
			b.Stop()
			b.Start(opt)
		},
		"a lost database": func(b *bank) {
			file := b.backup()
			b.Stop()
			b.command("restore", file)
			b.Start(b.options(bookedCheckout(knowsBooked)))
			b.command("runs", "continue", "1")
		},
	} {
		t.Run(objection, func(t *testing.T) {
			b := notUnderstood(t, 1)
			b.fix(knowsBooked)
			meanwhile(b)
			b.refused(objection, "tickets", "retry", b.id("charge"), "--confirm", "send again")
			b.Drain()
			b.has(1, 1)
		})
	}
}

func TestRelayDoesNotRepeatOnceTheKeyMayHaveExpired(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 1)
	b.command("targets", "pause", "charge")
	b.do("tickets", "retry", b.id("charge"))
	b.Advance(12 * time.Hour)
	b.do("targets", "resume", "charge")
	b.waits("running", workflow.WaitsInDoubt, "charge")
	b.has(1, 1)
}

func TestRejectionOfARepeatDoesNotOutweighTheFirstResponse(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 1)
	b.fix(knowsBooked + "\n" + remembersRefusals)
	b.rejects = true
	b.retryAll()
	b.waits("running", workflow.WaitsInDoubt, "charge")
}

func TestRepeatOfAnOvertakenRunNeedsAConfirmation(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 2)
	b.fix(knowsBooked)
	b.schedule("again", "cart-run")
	b.refused("has a later run", "tickets", "retry", b.id("charge"))
	b.retryAll()
	b.waits("running", workflow.WaitsInDoubt, "charge")
	b.hasRuns(1, "state = 'completed'")
	b.refused("1 run left out", "tickets", "retry", "--status", "review", "--confirm", "send again")

	include := []string{"tickets", "retry", "--status", "review", "--ignore-later-runs"}
	b.refused("has tried again: 1\n", include...)
	b.byFilter(include...)
	b.Advance(time.Hour)
	b.Require("run", "completed")
}

func TestBulkRetryStopsIfItsFirstRepeatLosesItsReceipt(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 3)
	b.omitsID = true
	b.retryAll()
	b.hasRuns(3, "waits_for = 'in_doubt'")
	b.has(3+1, 3)
}

func TestFixedServiceDoesNotFreeTheKeysThatItHasIgnored(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	b := notUnderstood(t, 2)
	b.ignoresKeys = true
	b.do("tickets", "retry", b.id("charge"))
	b.do("tickets", "resolve", b.id("charge"), "--happened", "--reason", "one of the two is refunded")
	b.ignoresKeys = false
	b.Add(runTicket("newer", "{}"))
	b.Drain()
	b.fix(knowsBooked)
	b.retryAll()
	b.Require("newer", "completed")
	b.refused("ignores keys", "tickets", "retry", "--status", "review")
	b.has(5, 4)
}
