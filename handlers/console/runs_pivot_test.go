package console

import (
	"net/url"
	"strings"
	"testing"

	"comanda/handlers/acts"
	"comanda/handlers/acts/runview"
	"comanda/schema/workflow"
	"comanda/store/lab/storetest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// chargedCheckout has run 1, whose step print is the pending ticket 4. A mail follows that step.
func chargedCheckout(t *testing.T, printIsPivot, mailIsOptional bool) flows {
	t.Helper()
	d := checkout()
	d.Steps[2].Pivot = printIsPivot
	d.Steps = append(d.Steps, workflow.Step{Name: "mail", Effect: "mail.send", After: []string{"print"}, Optional: mailIsOptional})
	f := newFlows(t, d)
	f.start("checkout", `{}`, "cart-1")
	f.succeed("seat.reserve", `{"id":"14C"}`)
	f.succeed("card.charge", `{}`)
	return f
}

func (f flows) resolvePrint(happened string) {
	f.Helper()
	f.get("/rail/confirm?do=resolve&id=4").press("/rail/act", "happened", happened, "reason", "asked").wants(200)
	f.plan()
}

// actSays checks the sentence that the command line and the API give for an act on run 1.
func (f flows) actSays(do, want string) {
	f.Helper()
	r, err := runview.Action{RunAction: runs.RunAction{Do: do, Who: "ana"}, IDs: []int64{1}}.Carry(f.Context(), f.db)
	if err != nil || !strings.Contains(r.Text, want) {
		f.Errorf("%s says %q, %v", do, r.Text, err)
	}
	f.plan()
}

func TestRollbackAsksAboutAnIrreversibleStep(t *testing.T) {
	t.Parallel()
	f := chargedCheckout(t, false, false)
	f.leaveInDoubt("pass.print")
	f.actSays(runs.RunCancel, "to be undone: reserve, charge; perhaps done, and can't be undone: print")
	f.resolvePrint("yes")
	question := f.says("/runs/1", "“print” has done something that can't be undone", "Will be undone: reserve, charge.", "Continue the rollback")
	f.says("/attention", "a step that can't be undone is done").hasBadge("1")
	for _, stale := range []string{"", "late_pivot:print:0", "irreversible:mail:0"} {
		f.submit("/runs/1/act", url.Values{"do": {"continue"}, "question": {stale}}).wants(200, "no longer waits for the decision")
	}
	question.press("/runs/1/act", "do", "end").wants(200, "ending without a rollback")
	f.plan()
	f.says("/runs/1", "a person has ended it", "<title>charge: done").hasBadge("0")
}

func TestLatePivotNamesWhatWasUndone(t *testing.T) {
	t.Parallel()
	f := chargedCheckout(t, true, false)
	f.actSays(runs.RunCancel, "it rolls back 1 run")
	f.succeed("card.void", `{}`)
	storetest.Exec(t, f.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, kind, begun_at, ended_at, outcome) VALUES (4, 't', 'send', 1, 2, 'done')`)
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET due = 1`)
	f.plan()
	f.says("/runs/1", "has turned out done", "Undone already: charge.", "Go forward with", "pivot · pass.print")
	f.actSays(runs.RunContinue, "takes 1 run forward")
	f.says("/runs/1/cancel", "The pivot “print” is done").lacks("Will be undone").press("/runs/1/act").
		wants(200, "ends as failed", "Will never be sent: mail.")
}

func TestDiscardSaysWhatIsCompensated(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		hasPivot, isOptional bool
		page, ending         string
	}{
		{false, false, "This rolls back 1 run. Will be undone: reserve, charge.", "; it rolls back 1 run; to be undone: reserve, charge; done, and not undone: print; a rollback may first wait for your decision about: print"},
		{true, false, "past its pivot: print.", "; nothing is undone in a run that is past its pivot: print; done, and not undone: reserve, charge"},
		{false, true, `value="discard"`, ""},
	} {
		f := chargedCheckout(t, c.hasPivot, c.isOptional)
		f.succeed("pass.print", `{}`)
		f.says("/rail/confirm?do=discard&id=5", c.page)
		r, err := acts.Action{TicketAction: operator.TicketAction{Do: outbox.ActDiscard, Reason: "late", Who: "ana"}, IDs: []int64{5}}.Carry(t.Context(), f.db)
		if err != nil || !strings.HasSuffix(r.Text, "nothing is sent for them"+c.ending) {
			t.Errorf("%+v: %q, %v", c, r.Text, err)
		}
		f.plan()
		if r.Compensation.RolledBack > 0 {
			f.actSays(runs.RunContinue, "continues the rollback")
		}
		isVoided := f.count(`SELECT count(*) FROM outbox WHERE effect_type = 'card.void'`) > 0
		if isVoided != (r.Compensation.RolledBack > 0) {
			t.Errorf("%+v: the planner disagrees", c)
		}
	}
}

func TestCancelOfRestoredRunsLeavesAnOpenPivotAlone(t *testing.T) {
	t.Parallel()
	f := chargedCheckout(t, true, false)
	f.leaveInDoubt("pass.print")
	f.start("checkout", `{}`, "cart-2")
	f.restore()
	f.says("/runs/1", "until the outcome of its pivot “print” is known").lacks("Cancel the run")
	question := f.says("/runs/restored?do=cancel", "Cancel 1 run", "1 run is left alone")
	f.resolvePrint("no")
	question.press("/runs/restored").wants(200, "no longer those that you saw")
	f.says("/runs/restored?do=cancel", "Cancel 2 runs", "Will be undone: reserve, charge.")
}

func TestRunPastItsPivotIsSparedAndItsFailureIsTold(t *testing.T) {
	t.Parallel()
	f := chargedCheckout(t, true, false)
	f.succeed("pass.print", `{}`)
	f.says("/runs/matching?workflow=checkout&do=cancel", "1 run is left out").press("/runs/matching?workflow=checkout").wants(200, "left out")

	f.get("/rail/confirm?do=discard&id=5").press("/rail/act", "reason", "no address").wants(200)
	f.plan()
	f.says("/runs/1", "needs attention", "These steps stay done: reserve, charge, print.", `value="dismiss"`)
	f.says("/attention", "1 run has ended with steps that stay done", "do=dismiss").hasBadge("1")
	const all = "/runs/matching?waiting=uncompensated"
	f.says(all+"&do=dismiss", "Dismiss 1 run?", "reserve, charge, print").press(all).wants(200, "1 run is dismissed")
	f.says("/runs/1", "These steps stay done").hasBadge("0")
}

func TestOutdatedConfirmationOfACancellationIsRefused(t *testing.T) {
	t.Parallel()
	outrun := func() (flows, response) {
		f := chargedCheckout(t, false, false)
		preview := f.says("/runs/1/cancel", "Will not be sent").lacks("wherever it stands")
		f.succeed("pass.print", `{}`)
		again := preview.press("/runs/1/act").wants(200, "has done more steps than the page showed", "Stays done", "wherever it stands")
		f.says("/runs/1/cancel?gone_on=1", "Cancel the run")
		return f, again
	}
	f, again := outrun()
	again.press("/runs/1/act").wants(200, "The run is cancelled")
	f.plan()
	f.plan()
	f.succeed("card.void", `{}`)

	f, _ = outrun()
	f.submit("/runs/1/act", url.Values{"do": {"cancel"}, "done_steps": {"print:x"}}).wants(400)
	f.submit("/runs/1/act", url.Values{"do": {"cancel"}}).wants(200, "The run is cancelled")
	f.plan()
	f.plan()
	f.says("/runs/1", "Continue the rollback")
}
