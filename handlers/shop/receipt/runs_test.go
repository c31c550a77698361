package receipt

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/views"
)

func TestVerdictsOnRuns(t *testing.T) {
	undone := []string{"cart:1", "comanda.step:cart%3A1:reserve:0", "comanda.step:cart%3A1:reserve:0:undo"}
	withPlain := append([]string{"mail"}, undone...)
	long := strings.Repeat("k", 150)
	in := func(state workflow.State, waitsFor workflow.WaitCause) []runs.Run {
		return []runs.Run{{Key: "cart:1", State: state, WaitsFor: waitsFor}}
	}
	for name, c := range map[string]struct {
		ledger     []string
		runs       []runs.Run
		code, says string
		isOpen     bool
	}{
		"rolled back":           {undone, in(workflow.RolledBack, ""), RolledBack, "rolled back: 2 effects", false},
		"beside a plain ticket": {withPlain, in(workflow.RolledBack, ""), DoneByHand, "for 3 effects, noted by hand; runs: 1 rolled back", false},
		"pruned":                {undone, nil, RunsPruned, "ended: 2 effects in all, any undos included; runs: 1 pruned, whose end is not kept", false},
		"pruned, and a ticket":  {withPlain, nil, DoneByHand, "for 3 effects, noted by hand; runs: 1 pruned", false},
		"pruned, a hashed key":  {[]string{long, outbox.StepKeyPrefix(long) + "reserve:0"}, nil, RunsPruned, "ended: 1 effect ", false},
		"unfinished":            {undone[:2], in(workflow.Running, ""), RunsUnfinished, "1 run", true},
		"waiting":               {undone[:2], in(workflow.Running, workflow.WaitsExpression), RunsWaiting, "1 run waiting", true},
	} {
		s := views.Story{Runs: c.runs}
		for _, key := range c.ledger {
			s.Ledger = append(s.Ledger, outbox.LedgerRow{EffectKey: key, AggregateID: "A", EffectType: "own", How: "by hand"})
		}
		v := Judge(s)
		_, open := Seal(s)
		if v.Code != c.code || !strings.Contains(v.Text, c.says) || (open != "") != c.isOpen {
			t.Errorf("%s: %s, %q, open: %q", name, v.Code, v.Text, open)
		}
	}
}

func TestAbandonedStepIsNotGivenUp(t *testing.T) {
	abandoned := outbox.Ticket{ID: 2, Key: "comanda.step:cart:mail:0", EffectType: "own", Status: outbox.StatusDiscarded}
	abandoned.Cause.Code = outbox.CauseRunInDoubt
	v := Judge(views.Story{Runs: []runs.Run{{Key: "cart", State: workflow.RolledBack}}, Tickets: []outbox.Ticket{abandoned}})
	if v.Code != RolledBack {
		t.Errorf("%s: %s", v.Code, v.Text)
	}
}
