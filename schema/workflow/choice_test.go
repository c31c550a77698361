package workflow

import (
	"fmt"
	"testing"
	"time"
)

func TestOpenChoice(t *testing.T) {
	hour := time.Hour.Milliseconds()
	pay := func(when string) Step { return Step{Name: "pay", Effect: "pay", After: []string{"first"}, When: when} }
	mail := Step{Name: "mail", Effect: "mail", After: []string{"first"}, When: ".steps.first.yes"}
	query := Step{Name: "first", Effect: "query"}
	card := Step{Name: "first", Effect: "card", Optional: true}
	signal := func(timeout string, isOptional bool) Step {
		return Step{Name: "first", Signal: "go", Timeout: timeout, Optional: isOptional}
	}
	undone := Step{Name: "hold", Effect: "pay", Undo: "pay"}
	first := func(status Status) []Ticket { return []Ticket{{Ref: Ref{Step: "first"}, Status: status}} }
	gap := Gap{From: hour, To: 3 * hour, AtLeastOnce: map[string]bool{"query": true, "mail": true}, Workflows: Catalog{
		"asks":     {Steps: []Step{query}},
		"pays":     {Steps: []Step{{Name: "pay", Effect: "pay"}}},
		"branches": {Steps: []Step{{Name: "pay", Effect: "pay", When: ".input.yes"}}},
	}}
	child := func(name string) Step {
		return Step{Name: "pay", Workflow: name, After: []string{"first"}, Payload: ".steps.first"}
	}

	for name, c := range map[string]struct {
		definition Definition
		standing   Standing
		want       string
	}{
		"the input decides":              {definition: Definition{Steps: []Step{query, pay(".input.yes")}}},
		"an exactly-once result decides": {definition: Definition{Steps: []Step{{Name: "first", Effect: "card"}, pay(".steps.first.yes")}}},
		"a query decides on a mail":      {definition: Definition{Steps: []Step{query, mail}}},
		"nothing reads a rejection":      {definition: Definition{Steps: []Step{card, pay("")}}},
		"a query":                        {definition: Definition{Steps: []Step{query, pay(".steps.first.yes")}}, want: "result first pay"},
		"a query that is done":           {definition: Definition{Steps: []Step{query, pay(".steps.first.yes")}}, standing: Standing{Tickets: first(Done)}},
		"a query that sleeps": {definition: Definition{Steps: []Step{query, pay(".steps.first.yes")}},
			standing: Standing{Tickets: first(Unsent), DueAt: map[string]int64{"first": 4 * hour}}},
		"a query by way of a skipped mail": {definition: Definition{Steps: []Step{query, mail, {Name: "pay", Effect: "pay", After: []string{"mail"}, When: ".steps.mail"}}},
			want: "result first pay"},
		"a query's fail-when": {definition: Definition{Steps: []Step{{Name: "first", Effect: "query", FailWhen: ".result.no"}, pay("")}}, want: "result first pay"},
		"a query's rejection": {definition: Definition{Steps: []Step{undone, query, pay("")}}, want: "rejection first pay"},
		"a query's elements": {definition: Definition{Steps: []Step{query, {Name: "pay", Effect: "pay", After: []string{"first"}, Each: ".steps.first"}}},
			want: "result first pay"},
		"a child's query":                   {definition: Definition{Steps: []Step{{Name: "first", Workflow: "asks"}, pay(".steps.first.yes")}}, want: "result first pay"},
		"the input of a plain child":        {definition: Definition{Steps: []Step{query, child("pays")}}},
		"the input of a child that decides": {definition: Definition{Steps: []Step{query, child("branches")}}, want: "result first pay"},
		"a query by way of a child": {definition: Definition{Steps: []Step{query, child("pays"), {Name: "tip", Effect: "pay", After: []string{"pay"}, When: ".steps.pay.yes"}}},
			want: "result first tip"},
		"the next run":                  {definition: Definition{Steps: []Step{query, pay("")}, Again: ".steps.first.next"}, want: "result first "},
		"the input of an on-end":        {definition: Definition{Steps: []Step{query}, OnEnd: "branches"}, want: "result first "},
		"a rejection":                   {definition: Definition{Steps: []Step{card, pay(".errors.first")}}, want: "rejection first pay"},
		"the clock":                     {definition: Definition{Steps: []Step{query, pay("now > 5")}}, want: "clock pay pay"},
		"a signal that is only awaited": {definition: Definition{Steps: []Step{signal("", false), pay("")}}},
		"a signal's data":               {definition: Definition{Steps: []Step{signal("", false), pay(".steps.first.yes")}}, want: "signal first pay"},
		"a signal before its timeout":   {definition: Definition{Steps: []Step{signal("3h", true), pay(".errors.first")}}, want: "signal first pay"},
		"a timeout":                     {definition: Definition{Steps: []Step{signal("1h", false), pay("")}}, want: "timeout first pay"},
		"a timeout that is ahead":       {definition: Definition{Steps: []Step{signal("3h", false), pay("")}}},
		"a timeout that rolls back":     {definition: Definition{Steps: []Step{undone, signal("1h", false), pay("")}}},
		"a timeout and an on-end":       {definition: Definition{Steps: []Step{signal("1h", false)}, OnEnd: "pay"}, want: "timeout first "},
		"a timeout that had begun": {definition: Definition{Steps: []Step{signal("3h", false), pay("")}},
			standing: Standing{Tickets: first(Waiting), DueAt: map[string]int64{"first": 2 * hour}}, want: "timeout first pay"},
		"a deadline":               {definition: Definition{Steps: []Step{signal("", false), pay("")}, Deadline: "1h"}, want: "deadline  pay"},
		"a deadline that is ahead": {definition: Definition{Steps: []Step{signal("", false), pay("")}, Deadline: "3h"}},
	} {
		compiled, problems := Compile(c.definition)
		if len(problems) > 0 {
			t.Fatalf("%s: %v", name, problems)
		}
		var got string
		if choice := compiled.OpenChoice(gap, c.standing); choice != nil {
			got = fmt.Sprintf("%s %s %s", choice.Cause, choice.Source, choice.Step)
		}
		if got != c.want {
			t.Errorf("%s: the choice is %q, want %q", name, got, c.want)
		}
	}
}
