package workflows

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/handlers/shop/triage"
	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

func TestRunKeepsItsDefinition(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{steps: delayedCharge()})
	sc.begin()
	changed := checkout()
	changed[2].Effect = "recall"
	sc.deploy(setup{steps: changed})

	sc.Advance(time.Hour)
	sc.ends("completed", "reserve charge ship")
	sc.Add(runTicket("new", `{}`))
	sc.Drain()
	sc.did("reserve charge ship reserve charge recall")
}

func TestRefreshTakesTodaysExpressions(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	broken := checkout()
	broken[1].Payload = `.input.total.cents`
	sc := newScene(t, setup{steps: broken})
	sc.begin()
	sc.waits("running", workflow.WaitsExpression, "charge")
	requireConflict(t, sc.try(refresh), "unchanged")

	sc.deploy(setup{})
	sc.Drain()
	sc.waits("running", workflow.WaitsExpression, "charge")
	sc.act(refresh)
	sc.ends("completed", "reserve charge ship")
}

func TestStepOfARemovedEffectIsNeverSimulated(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	for name, effect := range map[string]string{"planned": "charge", "not planned yet": "ship"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{steps: delayedCharge()})
			sc.begin()
			sc.command("targets", "local", effect, "--i-know")
			sc.deploy(setup{steps: checkout()[:1], effects: map[string]string{effect: leftOut}})
			sc.Advance(2 * time.Hour)
			sc.Require("run", "running")
			if run := sc.Run("run"); run.WaitsFor == "" || run.WaitsStep != effect {
				t.Fatalf("the run waits for %q at %q", run.WaitsFor, run.WaitsStep)
			}

			sc.deploy(setup{})
			sc.Drain()
			sc.byFilter("tickets", "retry", "--all", "--confirm", "send again")
			sc.Drain()
			sc.ends("completed", "reserve charge ship")
		})
	}
}

func TestProcessWithoutTheFunctionOrTheWorkflowLeavesThemWaiting(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	s := setup{steps: delayedCharge(), others: asFunc}
	sc := newScene(t, s)
	sc.begin()
	sc.Add(runTicket("not started", `{}`))
	sc.Stop()
	sc.Start(comandatest.Options{})
	sc.Advance(2 * time.Hour)
	sc.Require("not started", "pending")
	sc.Require(sc.Tickets("charge")[0].Key, "pending")

	sc.deploy(s)
	sc.Advance(time.Hour)
	sc.RequireDone("not started")
	sc.RequireDone("run")
	if sc.counts["charge"] != 2 {
		t.Errorf("the services did %q", sc.happened)
	}
}

func TestStepAndUndoOfAMissingEffectWait(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	s := setup{steps: delayedCharge()}
	sc := newScene(t, s)
	sc.begin()
	without := func(effect string) {
		old := setup{steps: checkout()[2:], effects: map[string]string{effect: leftOut}}
		old.steps[0].After = nil
		sc.deploy(old)
		sc.Advance(2 * time.Hour)
		sc.Require(sc.Tickets(effect)[0].Key, "pending")
	}
	without("charge")
	sc.commitCancel("run")
	without("free")

	sc.deploy(s)
	sc.Drain()
	sc.ends("cancelled", "reserve free")
}

func TestWorkflowMadeLocalIsNeverSimulated(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	sc.Add(runTicket("run", `{}`))
	_, _ = sc.Command("targets", "local", "checkout", "--i-know") // a refusal would be as good
	without := sc.options(setup{lacksWorkflows: true})
	sc.Stop()
	sc.Start(without)
	sc.Drain()
	if got := sc.Ticket("run"); got.Status == "done" {
		t.Errorf("its ticket is done without a run: %+v", got)
	}
}

func TestRuleStartsARun(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{settings: `
		[[rule]]
		on     = "order.accepted"
		ticket = "fulfil"

		[[workflow.fulfil.step]]
		name    = "ship"
		effect  = "ship"
		payload = "{order: .input.order_id}"`})
	db, err := openStore(sc.file, sc.Box)
	check(t, err)
	defer db.Close()
	const order = `{"event_id":"E-1","order_id":"ORD-1","customer_id":"CUS-7","amount":10,"currency":"MXN","line_items":[{"sku":"MUG","quantity":1}]}`
	for range 2 {
		_, err = (&triage.Director{DB: db}).Triage(t.Context(), triage.Arrival{PaidAtOnce: true}, []byte(order))
		check(t, err)
		sc.Drain()
	}
	sc.did("ship")
	sc.sent("ship", `{"order":"ORD-1"}`)
	sc.RequireDone(sc.Tickets("fulfil")[0].Key)
}

func TestConfigCheckNamesTheLine(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	const valid = `[effect.mail]
url = "https://mail.example/send"
[effect.feed]
url = "https://feed.example/post"
ordered = true
[[workflow.other.step]]
name = "only"
effect = "mail"
[[workflow.welcome.step]]
name = "first"
` // the next line is 11
	box := comandatest.Open(t, comandatest.Options{})
	file := filepath.Join(t.TempDir(), "checked.toml")
	for rest, want := range map[string]string{
		`effect = "mail"; after = ["first"]`:  `line 12.*cycle`,
		`effect = "mail"; after = ["zeroth"]`: `line 12.*zeroth`,
		`effect = "mail"; when = ".input |"`:  `line 12.*no valid jq`,
		`effect = "mail"; undo = "unmail"`:    `line 12.*no effect "unmail"`,
		`effect = "mail"; afterr = []`:        `line 12.*afterr`,
		`effect = "mial"`:                     `line 11.*no effect "mial"`,
		`effect = "issue_refund"`:             `line 11.*built in`,
		`effect = "feed"`:                     `line 11.*ordered`,
		`effect = "other"`:                    `line 11.*is a workflow`,
		`effect = "mail"; [[workflow.mail.step]]; name = "a"; effect = "mail"`:          `line 12.*has this name`,
		`effect = "mail"; [[periodic]]; name = "a"; cron = "daily"; ticket = "mail"`:    `line 14.*can't be read`,
		`effect = "mail"; [[periodic]]; name = "a"; cron = "@daily"; ticket = "nobody"`: `line 15.*nobody`,
	} {
		check(t, os.WriteFile(file, []byte(valid+strings.ReplaceAll(rest, "; ", "\n")), 0o600))
		output, err := box.Command("config", "check", file)
		if err == nil || !regexp.MustCompile(want).MatchString(output+err.Error()) {
			t.Errorf("%s: want %s, got %v\n%s", rest, want, err, output)
		}
	}
	check(t, os.WriteFile(file, []byte(valid+`effect = "mail"`), 0o600))
	_, err := box.Command("config", "check", file)
	check(t, err)
}

func TestPayloadThatItsEffectRefusesCanBeFixed(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	takesObjects := "[effect.reserve]\nurl = 'https://services.example/reserve'\n[effect.free]\nurl = 'https://services.example/free'\n"
	with := func(payload, undoPayload string) setup {
		reserve := workflow.Step{Name: "reserve", Effect: "reserve", Each: `["A"]`, Payload: payload, Undo: "free", UndoPayload: undoPayload}
		charge := workflow.Step{Name: "charge", Effect: "charge", After: []string{"reserve"}}
		return setup{steps: []workflow.Step{reserve, charge}, effects: map[string]string{"reserve": leftOut, "free": leftOut}, settings: takesObjects}
	}
	sc := newScene(t, with("", ".item"))
	sc.will("charge", refuses)
	sc.begin()
	sc.waits("running", workflow.WaitsExpression, "reserve")

	sc.deploy(with("{sku: .item}", ".item"))
	sc.act(refresh)
	sc.waits("rolling_back", workflow.WaitsExpression, "reserve")

	sc.deploy(with("{sku: .item}", "{sku: .item}"))
	sc.act(refresh)
	sc.ends("rolled_back", "reserve free")
}

func TestRefreshByFilterReachesADelayedStep(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{steps: delayedCharge()})
	sc.begin()
	changed := delayedCharge()
	changed[1].Payload = `{version: 2}`
	changed[2].Payload = `{version: 2}`
	sc.deploy(setup{steps: changed})
	sc.byFilter("runs", "refresh", "--workflow", "checkout")
	sc.command("runs", "refresh", "--workflow", "checkout", "--yes") // a repeat is no failure
	requireConflict(t, sc.try(refresh), "unchanged")
	sc.will("ship", refuses)
	sc.Advance(time.Hour)
	sc.sent("ship", `{"version":2}`)
	sc.sent("charge", `{"version":2}`)
}

func TestCancelByFilterTakesOnlyPreviewedRuns(t *testing.T) {
	testrun.Slow(t, "several starts or commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{steps: delayedCharge()})
	sc.Add(runTicket("ends", `{}`))
	sc.Advance(30 * time.Minute)
	sc.begin()
	_, err := sc.Command("runs", "cancel", "--workflow", "checkout")
	token := previewToken.FindStringSubmatch(err.Error())[1]
	sc.Add(runTicket("later", `{}`))
	sc.Advance(40 * time.Minute)

	sc.refused("must not be empty", "runs", "cancel", "--workflow", "checkout", "--aggregate", "", "--yes")
	sc.refused("preview it again", "runs", "cancel", "--state", "running", "--previewed", token)
	sc.do("runs", "cancel", "--workflow", "checkout", "--previewed", token)
	for key, state := range map[string]string{"ends": "completed", "run": "cancelled", "later": "running"} {
		sc.Require(key, state)
	}
}
