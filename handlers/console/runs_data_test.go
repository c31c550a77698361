package console

import (
	"errors"
	"fmt"
	"net/url"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// parcel reads the name of its signal in one step, and the postcode in the next.
func parcel() workflow.Definition {
	label, ship := printStep, mailStep
	label.Payload = "{name: .steps.confirm.name}"
	ship.Payload = "{zip: .steps.confirm.zip}"
	return inLine("parcel", confirmStep, label, ship)
}

func TestSignalByHandNeedsWhatLaterStepsRead(t *testing.T) {
	t.Parallel()
	f := newFlows(t, parcel())
	run := f.start("parcel", "{}", "1")
	send := func(data string) response {
		return f.submit(run+"/signal", url.Values{"name": {"confirm"}, "data": {data}})
	}
	f.says(run + "/signal?name=confirm").lacks("may be empty")
	send("").wants(422, "at the step “print”", "no member name")
	send(`{"name":"<b>"}`).wants(422, "at the step “mail”", "no member zip", `"<b>"}</textarea>`)
	f.says(run, "waits for the signal")
	send(`{"name":"Ana","zip":"06700"}`).wants(200, "The signal is sent.")
}

func TestRejectionByHandNeedsNoFurtherData(t *testing.T) {
	t.Parallel()
	d := parcel()
	d.Steps[0].FailWhen = ".result.approved | not"
	f := newFlows(t, d)
	run := f.start("parcel", "{}", "1")
	f.submit(run+"/signal", url.Values{"name": {"confirm"}, "approved": {"true"}}).wants(422, "no member name", "<details open>")
	f.submit(run+"/signal", url.Values{"name": {"confirm"}, "approved": {"false"}}).wants(200, "The signal is sent.")
}

func TestSupplyReplacesOnlyUnusedDataOfASignal(t *testing.T) {
	t.Parallel()
	f := newFlows(t, parcel())
	run := f.start("parcel", "{}", "1")
	supply := func(data string) response {
		return f.submit(run+"/supply", url.Values{"step": {"confirm"}, "result": {data}})
	}
	f.dispatch("comanda.signal", `{"run":"parcel:1","signal":"confirm","data":{"name":"Ana"}}`)
	supply(`{"name":"Ana","zip":"1"}`).wants(200, "The run has no such step") // no expression has failed yet
	f.succeed("pass.print", "{}")
	f.says(run, "if the signal's data is wrong").open("Replace the data of “confirm”…").wants(200, `"name": "Ana"`)
	supply(`{"name":"Eva","zip":"06700"}`).wants(422, "The step “print” has already used", `"06700"}</textarea>`)
	supply(`{"name":"Ana"}`).wants(422, "no member zip")
	supply(`{"name":"Ana","zip":"06700"}`).wants(200, "The result is stored.")
	f.plan()
	f.says(run, "<title>mail: pending", `"zip": "06700"`).lacks("Replace the data").hasBadge("0")
}

func TestCompletedRunsShowTheirOutput(t *testing.T) {
	t.Parallel()
	wait := workflow.Step{Name: "buyer", Signal: "back", Timeout: "1s", Optional: true, OnlyWakes: true}
	d := inLine("pay", wait, printStep)
	d.Output = ".steps.print"
	f := newFlows(t, d)
	for cart, status := range map[string]string{"1": "paid", "2": "<i>unpaid"} {
		run := f.start("pay", "{}", cart)
		storetest.Exec(t, f.db.Path(), `UPDATE run_timers SET due_at = 1`)
		f.update(func(tx *outbox.Tx) error {
			_, err := runs.In(tx).FireTimersDueBy(10, tx.Now())
			return err
		})
		f.plan()
		f.succeed("pass.print", `{"payment":"pi_3PqLmNoPqRsTuVwXyZ0123456789","refund":null,"status":"`+status+`"}`)
		output := "payment: pi_3PqLmNoPqRsTuVwXyZ01…, status: " + status
		f.says(run, "Its output: "+output, "<title>buyer: waited in full").lacks("timed out", "✕")
		f.says("/runs", output)
	}
	f.get("/runs").never("<i>unpaid")
}

func TestBlockedUndoIsToldWithItsWayOut(t *testing.T) {
	t.Parallel()
	f := newFlows(t, inLine("order", chargeStep, confirmStep))
	run := f.start("order", "{}", "1")
	f.succeed("card.charge", "{}")
	f.says(run+"/cancel", "If a service rejects an undo").press(run + "/act").wants(200)
	f.plan()
	blocked := func(kind string) outbox.Reason {
		return outbox.NewReason("refund pi_1 first", outbox.CauseBlocked, "kind", kind)
	}
	f.end("card.void", func(tx *outbox.Tx, token string, id int64) (bool, error) {
		if err := errors.Join(tx.Accepted(id), runs.In(tx).ReplanRunOf(id)); err != nil {
			return false, err
		}
		return tx.Requeue(token, id, outbox.Requeue{}.For(blocked("polled")))
	})
	f.plan()
	f.says("/").lacks("All is well").hasBadge("1")
	f.says("/attention", "until you act at its service", "refund pi_1 first", "goes on by itself")
	f.says(run, "refund pi_1 first", "Open ticket 3")

	f.end("card.void", func(tx *outbox.Tx, token string, id int64) (bool, error) {
		return tx.ParkFor(token, id, blocked("given_up"))
	})
	f.plan()
	f.says("/attention", "and then retry", `value="retry"`).hasBadge("1")
}

// paidInPart has a run whose signal lacks a member. An operator has sent it by the API, which takes such data.
func paidInPart(t *testing.T) (f flows, run string) {
	ship := mailStep
	ship.Payload = "{zip: .steps.confirm.zip}"
	d := inLine("parcel", confirmStep, ship)
	d.Again = "{}"
	f = newFlows(t, d)
	run = f.start("parcel", "{}", "1")
	f.signalAsOperator(1, `{"id":"pay_1"}`)
	return f, run
}

func (f flows) signalAsOperator(run int64, data string) {
	f.Helper()
	f.update(func(tx *outbox.Tx) error {
		_, err := runs.In(tx).ActOnRun(run, runs.RunAction{Do: runs.RunSignal, Signal: "confirm", Result: data, Who: "test"})
		return err
	})
	f.plan()
}

func TestWebhookRepeatsReplacedData(t *testing.T) {
	t.Parallel()
	f, run := paidInPart(t)
	f.submit(run+"/supply", url.Values{"step": {"confirm"}, "result": {`{"id":"pay_1","zip":"1"}`}}).wants(200, "The result is stored.")
	f.plan()
	f.update(func(tx *outbox.Tx) error {
		payload := `{"run":"parcel:1","signal":"confirm","data":{"id":"pay_1","zip":"1"}}`
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "1", EffectType: "comanda.signal", Payload: payload, Key: "webhook:1"})
		return err
	})
	f.dispatchPending()
	f.says(run).hasBadge("0") // it is no second payment
}

func TestSupplyTakesNoPaymentOfAnEarlierRun(t *testing.T) {
	t.Parallel()
	f, run := paidInPart(t)
	whole := url.Values{"step": {"confirm"}, "result": {`{"id":"pay_1","zip":"1"}`}}
	f.submit(run+"/supply", whole).wants(200, "The result is stored.")
	f.plan()
	f.succeed("mail.send", "{}")
	f.plan()
	var next int64
	f.update(func(tx *outbox.Tx) error {
		_, err := outbox.SQL(tx).Find(`SELECT max(id) FROM runs`, nil, &next)
		return err
	})
	f.signalAsOperator(next, `{"id":"pay_2"}`)
	f.submit(fmt.Sprint("/runs/", next, "/supply"), whole).wants(422, "has already taken a signal with the same data")
}
