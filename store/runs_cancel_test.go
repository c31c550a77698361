package store

import (
	"fmt"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func stepIsHeldAt(now int64) string {
	return strings.ReplaceAll(runs.StepIsHeld, "$2", fmt.Sprint(now))
}

func (f flow) beginSend(c outbox.Claim) (attempt int64) {
	t := c.Tickets[0]
	update(f, f.db, func(tx *outbox.Tx) error {
		letter := outbox.Request{Key: t.Key, Body: []byte("{}")}
		begun, err := tx.BeginAttempt(outbox.Begin{Ticket: t.ID, Token: c.Token, Request: letter, Kind: "send", Target: t.EffectType, Address: gate})
		attempt = begun.ID
		return err
	})
	return attempt
}

// claimedPivot has a relay between the claim of a pivot and its gate.
func claimedPivot(t *testing.T) (flow, outbox.Ticket) {
	f := startFlowOf(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{
		{Name: "ship", Effect: "ship", Pivot: true},
		{Name: "paid", Signal: "payment", After: []string{"ship"}},
	}}, `{}`)
	f.planAll()
	return f, f.claim("ship", gate, 1).Tickets[0]
}

func TestGateFindsACancellationHoweverItIsWritten(t *testing.T) {
	f, ship := claimedPivot(t)
	for payload, holds := range map[string]bool{
		`{"run":"flow:1"}`:                                  true,
		"{\r\n\t\"run\" : \"flow:1\"\r\n}\n":                true,
		`{"\u0072un":"flow\u003a1"}`:                        true,
		`{"run":"flow:1"` + strings.Repeat(" ", 9000) + `}`: true,
		`{"run":"flow:10"}`:                                 false,
		`{"run":"flow:1 "}`:                                 false,
		`{"run":"flow\u003a2"}`:                             false,
		`{"run":"flow:1\ud800"}`:                            false,
		`{"order":"flow:1"}`:                                false,
		`{"run":"flow:1\`:                                   false,
	} {
		t.Logf("%.40q", payload)
		f.add("comanda.cancel", "stop", payload)
		f.gateSays(ship, runs.StepGate{CancelIsDue: holds})
		f.exec(`DELETE FROM outbox WHERE idempotency_key = 'stop'`)
	}
}

func TestScheduledCancellationHoldsNothing(t *testing.T) {
	f, ship := claimedPivot(t)
	f.add("comanda.cancel", "stop", `{"run":"flow:1"}`)
	f.add("comanda.cancel", "other", `{"run":"flow:2"}`)
	f.exec(`UPDATE outbox SET not_before = 200000000000000 WHERE idempotency_key = 'stop'`)
	f.gateSays(ship, runs.StepGate{})
}

// Neither the claim nor an early signal may leave the decision to the next plan, which the send would overtake.
func TestCancellationStopsAClaimedPivotAtEveryStage(t *testing.T) {
	f, ship := claimedPivot(t)
	meetsGate := `SELECT count(*) FROM outbox WHERE ` + stepIsHeldAt(1)
	f.pay("p1")
	wantNumber(t, f.db, 0, meetsGate)
	f.add("comanda.cancel", "stop", `{"run":"flow:1"}`)
	wantNumber(t, f.db, 1, meetsGate)
	c := f.claimSignals()
	f.gateSays(ship, runs.StepGate{CancelIsDue: true})
	f.dispatch(c)
	f.gateSays(ship, runs.StepGate{Stopped: true})
}

// Both elements were in doubt when the cancellation came. The first has been looked up, and is claimed again.
func TestKeptCancellationHoldsAPivotUntilAnElementIsDone(t *testing.T) {
	betweenLookups := func() (f flow, first outbox.Ticket, second outbox.Claim) {
		f = packedFlow(t, `[1, 2]`)
		c := f.claim("ship", gate, 1)
		second = f.claim("ship", gate, 1)
		f.beginSend(c)
		f.beginSend(second)
		f.add("comanda.cancel", "stop", `{"run":"flow:1"}`)
		f.dispatch(f.claimSignals())
		f.endDoubt(c)
		f.gateSays(c.Tickets[0], runs.StepGate{CancelAwaitsPivot: true})
		return f, c.Tickets[0], second
	}
	f, first, second := betweenLookups()
	f.endDoubt(second)
	f.gateSays(first, runs.StepGate{CancelIsDue: true})

	f, first, second = betweenLookups()
	f.succeed(second.Tickets[0])
	f.gateSays(first, runs.StepGate{})
}

func (f flow) endDoubt(c outbox.Claim) {
	update(f, f.db, func(tx *outbox.Tx) error {
		_, err := tx.ResetUnknownSends(c.Token, c.Tickets[0].ID)
		return err
	})
}
