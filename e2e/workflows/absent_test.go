package workflows

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/comandatest"
	"comanda/schema/workflow"
	"comanda/store/enqueue"
)

// approvedPayout needs an approval if a condition holds.
func approvedPayout(when string) setup {
	return setup{steps: []workflow.Step{
		{Name: "approve", Signal: "payment", When: when},
		{Name: "pay", Effect: "charge", After: []string{"approve"}},
	}}
}

func (sc *scene) beginWith(input string) {
	sc.t.Helper()
	sc.Add(runTicket("run", input))
	sc.Drain()
}

func (sc *scene) shows(key, text string) {
	sc.t.Helper()
	shown := sc.command("runs", "show", "--key", key)
	if !strings.Contains(shown, text) {
		sc.t.Fatalf("the operator is not told %q:\n%s", text, shown)
	}
}

func TestRenamedMemberSkipsNoApproval(t *testing.T) {
	t.Parallel()
	sc := newScene(t, approvedPayout(".input.total > 1000"))
	sc.beginWith(`{"amount":50000}`)
	sc.waits("running", workflow.WaitsExpression, "approve")
	sc.shows("run", "(.input.total // 0)")

	sc.deploy(approvedPayout("(.input.total // .input.amount) > 1000"))
	sc.act(refresh)
	sc.got("")
	sc.pay("approval")
	sc.ends("completed", "charge")
}

func TestNoRequestHasANullForAnAbsentMember(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: []workflow.Step{
		{Name: "pay", Effect: "charge", Payload: "{amount: .input.total}"},
		{Name: "notice", Effect: "ship", Payload: `{note: (.input.note // ""), coupon: .input.coupon?}`},
	}})
	sc.beginWith(`{"amount":50000}`)
	sc.waits("running", workflow.WaitsExpression, "pay")
	sc.shows("run", ".input.total?")
	sc.got("ship")
	sc.sent("ship", `{"coupon":null,"note":""}`)
}

func TestRefreshFixesAnUndoThatLacksAMember(t *testing.T) {
	t.Parallel()
	misspelt := checkout()
	misspelt[0].UndoPayload = "{reservation: .result.idd}"
	sc := newScene(t, setup{steps: misspelt})
	sc.will("charge", refuses)
	sc.begin()
	sc.waits("rolling_back", workflow.WaitsExpression, "reserve")
	sc.shows("run", ".result.idd?")
	sc.deploy(setup{})
	sc.act(refresh)
	sc.ends("rolled_back", "reserve free")
	sc.sent("free", `{"reservation":"reserve-1"}`)
}

func TestRefreshFixesTheRefundOfALatePayment(t *testing.T) {
	t.Parallel()
	refundedBy := func(payload string) setup {
		return setup{steps: []workflow.Step{{Name: "paid", Signal: "payment", Timeout: "1h", Undo: "void", UndoPayload: payload}}}
	}
	sc := newScene(t, refundedBy("{payment: .result.idd}"))
	sc.begin()
	sc.Advance(day)
	sc.Signal("run", "payment", `{"id":"p1"}`)
	sc.Drain()
	sc.waits("rolling_back", workflow.WaitsExpression, "paid")
	sc.deploy(refundedBy("{payment: .result.id}"))
	sc.act(refresh)
	sc.ends("rolled_back", "void")
	sc.sent("void", `{"payment":"p1"}`)
}

func TestRefreshFixesAnOnEndThatLacksAMember(t *testing.T) {
	t.Parallel()
	telling := func(output, payload string) setup {
		tell := workflow.Definition{Name: "tell", Steps: []workflow.Step{{Name: "mail", Effect: "recall", Payload: payload}}}
		return setup{output: output, onEnd: "tell", children: []workflow.Definition{tell}}
	}
	sc := newScene(t, telling("{parcel: .steps.ship.idd}", "[.input.output.parcl]"))
	sc.begin()
	sc.waits("running", workflow.WaitsExpression, "")
	sc.shows("run", ".steps.ship.idd?")

	sc.deploy(telling("{parcel: .steps.ship.id}", "[.input.output.parcl]"))
	sc.act(refresh)
	sc.ends("completed", "reserve charge ship")
	sc.shows(sc.Tickets("tell")[0].Key, ".input.output.parcl?")

	sc.deploy(telling("{parcel: .steps.ship.id}", "[.input.output.parcel]"))
	sc.do("runs", "refresh", sc.id("tell"))
	sc.sent("recall", `["ship-1"]`)
}

func TestRenamedMemberInABranchSkipsNoApproval(t *testing.T) {
	t.Parallel()
	sc := newScene(t, approvedPayout(".input.total > 1000 and .input.flagged"))
	sc.Add(runTicket("small", `{"total":5}`))
	sc.beginWith(`{"total":50000,"is_flagged":true}`)
	sc.Require("small", "completed")
	sc.waits("running", workflow.WaitsExpression, "approve")
	sc.shows("run", ".input.flagged?")
	sc.got("charge")
}

// storeAsReleased takes marks out of the stored definition, which is then that of an earlier release.
func (sc *scene) storeAsReleased(marks string) {
	sc.t.Helper()
	_, err := sc.DB().Exec(`INSERT INTO workflow_definitions (digest, definition, has_undo, deadline_ms, exclusive)
		SELECT 'released', json_remove(definition, ` + marks + `), has_undo, deadline_ms, exclusive
		FROM workflow_definitions WHERE digest = (SELECT digest FROM runs);
		UPDATE runs SET digest = 'released'`)
	check(sc.t, err)
}

func TestStartedRunKeepsItsRule(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ schema, marks, when, payload, lacks string }{
		{"104", `'$.checks_members', '$.checks_reads'`, ".input.points > 100", "[.input.note]", "(.input.points // 0)"},
		{"110", `'$.checks_reads'`, ".input.total > 0 and .input.points", "[.input.total and .input.note]", ".input.points?"},
	} {
		s := setup{again: "{total: 1}", steps: []workflow.Step{
			{Name: "paid", Signal: "payment"},
			{Name: "gift", Effect: "reserve", After: []string{"paid"}, When: c.when},
			{Name: "ship", Effect: "ship", After: []string{"paid"}, Payload: c.payload, Result: "[.result | select(.id) | .label]"},
			{Name: "mail", Effect: "recall", After: []string{"ship"}, Payload: ".steps.ship"},
		}}
		upgraded := func(t *testing.T) *scene {
			sc := newScene(t, s)
			sc.begin()
			sc.storeAsReleased(c.marks)
			sc.deploy(s)
			return sc
		}
		t.Run(c.schema+", and the next run of its chain has the current one", func(t *testing.T) {
			sc := upgraded(t)
			sc.pay("p1")
			sc.did("ship recall")
			sc.pay("p2")
			sc.did("ship recall")
			sc.shows(sc.Tickets("checkout")[1].Key, c.lacks)
		})
		t.Run(c.schema+", and the check of the upgrade lists what its input lacks", func(t *testing.T) {
			sc := upgraded(t)
			_, err := sc.DB().Exec(`UPDATE workflows SET digest = 'released'`)
			check(t, err)
			sc.prints("checkout: gift: ERROR in 1 run; run 1: when: .input.points is null", "upgrade", "--check")
			sc.prints(".input has no member note", "upgrade", "--check")
		})
		t.Run(c.schema+", and is old only once the settings change", func(t *testing.T) {
			sc := upgraded(t)
			for _, command := range [][]string{{"runs", "list"}, {"runs", "show", "1"}, {"doctor"}} {
				if said, _ := sc.Command(command...); strings.Contains(said, "old definition") || strings.Contains(said, "runs refresh") {
					t.Errorf("%s:\n%s", command, said)
				}
			}
			changed := s
			changed.deadline = "30d"
			sc.deploy(changed)
			sc.prints("old definition", "runs", "list")
			sc.act(refresh)
			sc.pay("p1")
			sc.waits("running", workflow.WaitsExpression, "gift")
			sc.got("")
		})
	}
}

// All workers of an effect share the constants of its send.
func TestDelInASendEndsNoServer(t *testing.T) {
	t.Parallel()
	const tickets = 50
	var right atomic.Int64
	box := comandatest.Open(t, comandatest.Options{
		Settings: `[effect.mail]
url = "https://services.example/mail"
send = '{settings: {from: {name: "Shop"}}} + $payload | reduce range(300) as $_ (.; del(.note))'`,
		Services: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body) // a short body does not count
			if string(body) == `{"settings":{"from":{"name":"Shop"}},"to":"ana"}` {
				right.Add(1)
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"id":"1"}`)
		}),
	})
	for i := range tickets {
		box.Add(enqueue.Ticket{Type: "mail", Key: fmt.Sprint("mail:", i), AggregateID: fmt.Sprint(i), Payload: []byte(`{"to":"ana","note":"for us"}`)})
	}
	box.Advance(day)
	if right.Load() != tickets {
		t.Errorf("%d of %d mails have the right body", right.Load(), tickets)
	}
}
