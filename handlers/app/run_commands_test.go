package app_test

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

// runDesk is a server with workflows, as an operator and a caller see it. The aggregate says how a run's steps go.
type runDesk struct {
	*rig
	stop func()
}

const runDeskURL = "http://127.0.0.1:8080"

func newRunDesk(t *testing.T, settings string) *runDesk {
	r := newRig(t)
	r.env.Disk.Synchronous = "" // or the doctor finds that wrong
	effects := map[string]queue.Task{}
	for _, name := range []string{"reserve", "free", "charge"} {
		effects[name] = queue.NewEffectWithResult(name, func(_ context.Context, t rawTicket) (any, error) {
			if name == "charge" && strings.Contains(t.AggregateID, "declined") {
				return nil, fmt.Errorf("declined: %w", queue.ErrPermanent)
			}
			if name == "reserve" && t.AggregateID == "huge" {
				return strings.Repeat("x", 100_000), nil
			}
			return map[string]string{"id": name + "-1"}, nil
		}, nil)
	}
	reserve := queue.Step{Name: "reserve", Do: effects["reserve"], Undo: effects["free"]}
	charge := effects["charge"]
	after := []string{"reserve"}
	r.inGo(
		&queue.Workflow[any, any]{Name: "checkout", Steps: []queue.Step{reserve, {Name: "charge", Do: charge, After: after, Payload: "{reservation: .steps.reserve.id}"}}},
		&queue.Workflow[any, any]{Name: "later", Steps: []queue.Step{reserve, {Name: "charge", Do: charge, After: after, Delay: 30 * 24 * time.Hour}}},
		&queue.Workflow[any, any]{Name: "plain", Steps: []queue.Step{{Name: "lines", Do: charge, Each: ".input.lines"}}},
	)
	r.write("shop.toml", settings)
	return &runDesk{rig: r, stop: r.start("serve")}
}

// begin starts a run, lets it come to rest, and returns its id.
func (d *runDesk) begin(workflow, aggregate, input string) string {
	d.Helper()
	key := workflow + ":" + aggregate
	d.ask("POST", runDeskURL+"/api/tickets", fmt.Sprintf(`{"aggregate_id":%q,"effect_type":%q,"idempotency_key":%q,"payload":%s}`, aggregate, workflow, key, input))
	time.Sleep(time.Minute)
	return d.rows("SELECT id FROM outbox WHERE idempotency_key = '" + key + "'")
}

// says runs a command, and checks its exit code and that it prints each of the texts.
func (d *runDesk) says(code int, line string, texts ...string) string {
	d.Helper()
	var out bytes.Buffer
	env := d.env
	env.Stdout = &out
	env.Stderr = &out
	got := app.Main(d.Context(), append(strings.Fields(line), "--db", d.db), env)
	if got != code {
		d.Errorf("%s exits with %d, want %d:\n%s", line, got, code, &out)
	}
	d.has(out.String(), texts...)
	return out.String()
}

func (d *runDesk) has(got string, texts ...string) {
	d.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			d.Errorf("no %q in:\n%s", text, got)
		}
	}
}

func (d *runDesk) get(path string) string { return d.ask("GET", runDeskURL+path, "") }

func TestRunsSayWhatTheyWaitFor(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "")
		d.says(0, "targets pause checkout", "no new run starts", "its chains and its queues go on", "these effects: reserve, charge\n")
		d.has(d.ask("POST", runDeskURL+"/api/targets/checkout/pause", "{}"), "its queues go on", `"effects_to_pause":["reserve","charge"]`)
		good := d.begin("checkout", "good", "{}")
		d.says(0, "runs show --key checkout:good", "not_started", "while checkout is paused", "comanda targets resume checkout")
		d.says(1, "runs cancel "+good, "discard its ticket")
		d.says(0, "targets pause charge")
		d.says(0, "targets resume checkout")
		time.Sleep(time.Minute)
		d.says(0, "runs show "+good, "the run waits for step charge, which can't go on while charge is paused", `{"id":"reserve-1"}`)
		d.says(0, "targets resume charge")
		time.Sleep(time.Minute)
		d.has(d.get("/api/runs?key=checkout:good"), `"state":"completed"`, `"results":{"charge":{"id":"charge-1"},"reserve":{"id":"reserve-1"}}`)
		d.says(0, "tickets show 2", "1 of checkout, completed")

		declined := d.begin("checkout", "declined", "{}")
		d.says(0, "runs show "+declined, "the run was rolled back since step charge has failed", "undo reserve", "declined: ")
		d.has(d.get("/api/runs/"+declined), `"detail":"refused`)
		d.says(1, "runs cancel --key checkout:declined", "run "+declined+" has ended")
		d.says(1, "runs cancel --key other", "no run has this key")
		if report := d.says(0, "doctor"); strings.Contains(report, "need attention") {
			t.Errorf("a completed rollback is a trouble:\n%s", report)
		}

		huge := d.begin("checkout", "huge", "{}")
		d.says(0, "runs show "+huge, "its result is missing", "(missing)", "comanda runs supply "+huge+" reserve --result JSON")
		d.says(0, "doctor", "runs of workflows that need attention: 1;")
		d.has(d.get("/metrics"), `comanda_runs_waiting{cause="missing_result",workflow="checkout"} 1`, `comanda_runs{state="rolled_back",workflow="checkout"} 1`)
		d.says(0, "runs list --waiting", "missing_result at reserve")
		d.says(2, "runs supply "+huge+" reserve --result {", "must be JSON")
		d.says(0, "runs supply "+huge+` reserve --result {"id":7}`)
		time.Sleep(time.Minute)
		d.says(0, "runs show "+huge, "the run has completed")
		d.has(d.get("/metrics"), `comanda_runs_waiting{cause="missing_result",workflow="checkout"} 0`)

		broken := d.begin("plain", "broken", `{"lines":"text"}`)
		d.says(0, "runs show "+broken, "an expression of step lines has failed", "must give an array", "comanda runs refresh "+broken)
		d.says(0, "receipt broken", "verdict: needs a person: 1 run waiting")

		delayed := d.begin("later", "late", "{}")
		d.says(0, "runs show "+delayed, "step charge, which is delayed until 2091-04-03")
		all := broken + " " + delayed + " " + good
		d.says(1, "runs cancel "+all, "this cancels 2 runs", "1 run left alone", "add --previewed", "With --yes")
		d.wantRows("SELECT count(*) FROM runs WHERE cancelled = 1", "0")
		d.says(1, "runs cancel --yes "+all, "run 1 has ended")
		time.Sleep(time.Minute)
		d.says(0, "runs list --state cancelled", "later:late", "plain:broken")
		d.says(0, "receipt late", "verdict: rolled back: 2 effects in all, undos included; runs: 1 cancelled")
		if wrong := d.doctorsFaults(); len(wrong) > 0 {
			t.Error(wrong)
		}
		d.says(2, "runs cancel", "--restored")
		d.says(2, "runs list --state done", "rolling_back")
		d.says(1, "runs show 999", "there is no run 999")
	})
}

// The refused step of a rollback is dead until the next plan. A retry by filter must not revive it, nor stop at it.
func TestRetryByFilterPassesOverAFinalRefusal(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "")
		d.begin("checkout", "declined", "{}")
		id := d.begin("plain", "declined", `{"lines":[1]}`)
		d.says(0, "runs show "+id, "item 0 of step lines was rejected", "comanda tickets retry")
		d.stop()
		d.rows("UPDATE outbox SET status = 'dead' WHERE status = 'discarded'")
		preview := d.says(1, "tickets retry --status dead", "this sends 1 call", "1 ticket left alone")
		_, mark, _ := strings.Cut(preview, "--previewed ")
		d.says(1, "tickets retry --status dead --previewed "+strings.Fields(mark)[0], "left alone")
		d.wantRows("SELECT status FROM outbox WHERE effect_type = 'charge' ORDER BY id", "dead; pending")
	})
}

func TestAuditTrailOfAnOrderWithARun(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, `
[[workflow.fulfil.step]]
name   = "reserve"
effect = "reserve"
undo   = "free"

[[workflow.fulfil.step]]
name   = "charge"
effect = "charge"
after  = ["reserve"]

[[rule]]
on     = "order.accepted"
ticket = "fulfil"
`)
		d.says(0, "credit set C 1000 MXN")
		d.order(runDeskURL, "O-good")
		d.order(runDeskURL, "O-declined")
		time.Sleep(time.Minute)
		d.says(0, "receipt O-good", "verdict: inventory taken exactly once for 1 line; and 2 other effects; runs: 1 completed")
		d.says(0, "receipt O-declined", "verdict: inventory taken exactly once for 1 line; and 2 other effects; runs: 1 rolled back")
		d.says(0, "order show O-declined", "fulfil    rolled_back", "inventory: 1 effect, reserve: 1 effect, free: 1 effect")
		d.says(0, "graph", "started by: a ticket of this type; rule order.accepted")

		d.stop()
		time.Sleep(72 * time.Hour)
		d.says(0, "prune --bodies-days 1 --tickets-days 1 --trust-clock --yes")
		d.wantRows("SELECT count(*) FROM runs", "0")
		d.says(1, "runs show --key fulfil:order.accepted:O-good", "has ended, and was pruned")
		d.says(0, "receipt O-declined", "verdict: inventory taken exactly once for 1 line; and 2 other effects; runs: 1 pruned, whose end is not kept")
		if wrong := d.doctorsFaults(); len(wrong) > 0 {
			t.Error(wrong)
		}
	})
}

func TestRunsAfterARestoreAreContinuedAtOnce(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "")
		id := d.begin("later", "a", "{}")
		d.begin("later", "b", "{}")
		d.stop()
		backup := filepath.Join(d.dir, "backup.db")
		d.command("backup", backup)
		d.has(d.command("restore", backup), "may have rolled them back or taken another branch: 2;")
		d.says(0, "runs show "+id, "the database was restored", "comanda runs continue "+id)
		d.says(0, "doctor", "2 of them after a restore")
		preview := d.says(1, "runs continue --restored", "this continues 2 runs", "add --yes")
		_, mark, _ := strings.Cut(preview, "--previewed ")
		d.says(1, "runs continue --restored --previewed 1.00", "preview it again")
		d.says(1, "runs cancel "+id+" --not-sent charge", "is in no rollback")
		d.says(2, "runs cancel --restored --not-sent charge", "for one run")
		d.wantRows("SELECT count(*) FROM runs WHERE held = 1", "2")
		d.says(0, "runs continue --restored --previewed "+strings.Fields(mark)[0])
		d.says(0, "runs list --waiting", "no such runs")
	})
}
