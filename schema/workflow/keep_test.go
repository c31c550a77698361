package workflow

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func keptOf(own, todays Definition, tickets []Ticket) []Ticket {
	kept, _ := Keep(Ended{Definition: own, Tickets: tickets}, todays)
	return kept
}

func TestKeep(t *testing.T) {
	own := Definition{Steps: []Step{
		{Name: "quote", Effect: "quote", ReadOnly: true},
		{Name: "coupon", Effect: "coupon", After: []string{"quote"}, When: ".input.coupon"},
		{Name: "pay", Effect: "pay", After: []string{"coupon"}, Each: ".input.sellers", Undo: "refund"},
		{Name: "confirm", Signal: "confirmation", After: []string{"pay"}},
		{Name: "extra", Effect: "extra", When: ".input.extra"},
	}}
	const paid = "quote:done coupon:skipped extra:skipped pay.0:done "
	const allDone = paid + "pay.1:done confirm:done"
	const allKept = "quote.0 coupon.0 pay.0 pay.1 confirm.0"
	for name, c := range map[string]struct {
		tickets string
		change  func(pay *Step)
		want    string
	}{
		"all is done":               {allDone, nil, allKept},
		"only a GET is done":        {"quote:done coupon:skipped pay.0:discarded", nil, ""},
		"one element is done":       {paid + "pay.1:discarded confirm:done", nil, "quote.0 coupon.0 pay.0"},
		"a success came late":       {paid + "pay.1:done_late", nil, "quote.0 coupon.0 pay.0 pay.1"},
		"a step before it failed":   {"quote:done coupon:discarded pay.0:done", nil, ""},
		"an undo is done":           {allDone + " undo-pay.1:done", nil, ""},
		"an undo was discarded":     {allDone + " undo-pay.1:discarded", nil, ""},
		"another payload":           {allDone, func(s *Step) { s.Payload = "1" }, allKept},
		"another name":              {allDone, func(s *Step) { s.Name = "payout" }, ""},
		"another effect":            {allDone, func(s *Step) { s.Effect = "wire" }, ""},
		"another result":            {allDone, func(s *Step) { s.Result = ".result.id" }, ""},
		"another undo":              {allDone, func(s *Step) { s.Undo = "" }, ""},
		"another each":              {allDone, func(s *Step) { s.Each = ".input.sellers | sort" }, ""},
		"a new step before it":      {allDone, func(s *Step) { s.After = []string{"coupon", "check"} }, ""},
		"its failed basis is moved": {"quote:discarded pay.0:done", func(s *Step) { s.After = nil }, ""},
	} {
		todays := Definition{Steps: append(slices.Clone(own.Steps), Step{Name: "check", Effect: "check"})}
		if c.change != nil {
			c.change(&todays.Steps[2])
		}
		var kept []string
		for _, ticket := range keptOf(own, todays, ticketsFrom(c.tickets)) {
			kept = append(kept, fmt.Sprint(ticket.Step, ".", ticket.Item))
		}
		if strings.Join(kept, " ") != c.want {
			t.Errorf("%s: kept %q, want %q", name, kept, c.want)
		}
	}
}

func TestKeepGoesByFailWhen(t *testing.T) {
	own := Definition{Steps: []Step{{Name: "pay", Effect: "pay", FailWhen: ".result.declined"}}}
	stricter := Definition{Steps: []Step{{Name: "pay", Effect: "pay", FailWhen: ".result.amount != 12"}}}
	judged := func(v Verdict) []Ticket { return []Ticket{{Ref: Ref{Step: "pay"}, Status: Done, Verdict: v}} }
	if len(keptOf(own, own, judged(Fails))) > 0 {
		t.Error("a step that has failed by fail-when is kept")
	}
	if keptOf(own, own, judged(Passes))[0].Verdict != Passes || keptOf(own, stricter, judged(Passes))[0].Verdict != "" {
		t.Error("a verdict must stand just as long as its fail-when does")
	}
}

func TestUnsettled(t *testing.T) {
	d := Definition{Steps: []Step{{Name: "get", Effect: "get", ReadOnly: true}, {Name: "mail", Effect: "mail"}, {Name: "ok", Signal: "ok"},
		{Name: "pay", Effect: "pay", Undo: "refund"}}}
	tickets := ticketsFrom("get:done ok:done mail.0:done mail.1:abandoned pay.0:done undo-pay.0:done pay.1:done undo-pay.1:discarded " +
		"pay.2:abandoned")
	failedChild := Ticket{Ref: Ref{Step: "child"}, Status: InDoubt, Child: ChildFailed} // its own tickets decide
	tickets = append(tickets, failedChild)
	inDoubt, standing := d.Unsettled(tickets, map[string]bool{"mail": true})
	if !slices.Equal(inDoubt, tickets[8:9]) || !slices.Equal(standing, []Ticket{tickets[6], failedChild}) {
		t.Errorf("in doubt: %v; standing: %v", inDoubt, standing)
	}
}

func TestLeavesNothing(t *testing.T) {
	own := Definition{Steps: []Step{{Name: "pay", Effect: "pay", Each: ".input"}, {Name: "gift", Effect: "gift", When: "false"}}}
	const allDone = "pay.0:done pay.1:done gift:skipped"
	for name, c := range map[string]struct {
		tickets string
		change  func(*Definition)
		want    bool
	}{
		"all is done":          {allDone, func(*Definition) {}, true},
		"an element is left":   {"pay.0:done pay.1:discarded gift:skipped", func(*Definition) {}, false},
		"a new step":           {allDone, func(d *Definition) { d.Steps = append(d.Steps, Step{Name: "mail", Effect: "mail"}) }, false},
		"another when":         {allDone, func(d *Definition) { d.Steps[1].When = "true" }, false},
		"another fail-when":    {allDone, func(d *Definition) { d.Steps[0].FailWhen = ".result.declined" }, false},
		"its chain may go on":  {allDone, func(d *Definition) { d.Again = ".input" }, false},
		"it has a new outcome": {allDone, func(d *Definition) { d.Output = ".steps" }, false},
	} {
		todays := Definition{Steps: slices.Clone(own.Steps)}
		c.change(&todays)
		run := Ended{Definition: own, Tickets: ticketsFrom(c.tickets)}
		kept, _ := Keep(run, todays)
		if LeavesNothing(run, todays, kept) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
