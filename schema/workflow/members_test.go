package workflow

import (
	"strings"
	"testing"
)

const order = `{"total":80,"text":"80","card":null,"gift":false,"lines":[{"sku":"A","price":5},{"SKU":"B"}]}`

// planOf plans a run that has the input order, and every effect.
func planOf(t testing.TB, d Definition, tickets string) string {
	t.Helper()
	w, problems := Compile(d)
	if problems != nil {
		t.Fatal(problems)
	}
	effects := map[string]bool{"only": true, "undo": true, "next": true}
	return summary(w.Plan(t.Context(), Run{Input: order, Effects: effects, Tickets: ticketsFrom(tickets)}))
}

// wantWait also requires that a definition of an earlier release goes on. An empty text stands for no wait.
func wantWait(t *testing.T, d Definition, tickets, text string) {
	t.Helper()
	got := planOf(t, d, tickets)
	waits := strings.Contains(got, string(WaitsExpression)+"(")
	if waits != (text != "") || !strings.Contains(got, text) || (waits && strings.Contains(got, " +")) {
		t.Errorf("%+v\n got %s\nwant a wait with %q", d, got, text)
	}
	d.Members = NeedsNoMembers
	if got := planOf(t, d, tickets); strings.Contains(got, "optional") || strings.Contains(got, "compares") {
		t.Errorf("%+v\nwaits although it allows absent members: %s", d, got)
	}
}

func TestAbsentMemberStopsTheRun(t *testing.T) {
	for payload, want := range map[string]string{
		`{amount: .input.totl}`:      `.input has no member totl: did you mean "total"? If it is optional, write .input.totl?`,
		`.input | {"net-price"}`:     `write .input."net-price"?`,
		`"no. \(.input.number)"`:     `write .input.number?`,
		`.input.card.id`:             `.input.card has no member id. If it is optional, write .input.card.id?`,
		`.input.absent | not`:        `write .input.absent?`,
		`[.input.card, .input.gift]`: "",

		`[.input.a?, .input.b // 1, .input.c == null, .input.card.id?]`: "",
		`if .input.gift then .input.wrapping else 0 end`:                "",
		`if .input.voucher then .input.voucher.id else 0 end`:           "",

		`.input.total > 10 and .input.flagged`:        "write .input.flagged?",
		`if .input.gift then 0 else .input.price end`: "write .input.price?",
		`.input.lines | map({sku})`:                   ".input.lines[] has no member sku",
	} {
		wantWait(t, oneStep(Step{Payload: payload}), "", want)
	}
}

func TestEveryExpressionNeedsItsMembers(t *testing.T) {
	for want, s := range map[string]Step{
		"when: .input.x":       {When: ".input.x"},
		"each: .input.x":       {Each: "[.input.x]"},
		"not-before: .input.x": {NotBefore: ".input.x | todate"},
		"payload: .item.sku":   {Each: ".input.lines", Payload: "[.item.sku]"},
	} {
		wantWait(t, oneStep(s), "", want)
	}
	ending := oneStep(Step{})
	ending.Output = "[.steps.only.x]"
	wantWait(t, ending, "only:done:{}", "output: .steps.only.x")
	ending.Again = ".input.x"
	wantWait(t, ending, "only:done:{}", "again: .input.x")

	undone := oneStep(Step{Undo: "undo", UndoPayload: "[.result.id]"})
	undone.Steps = append(undone.Steps, Step{Name: "next", Effect: "next", After: []string{"only"}})
	wantWait(t, undone, "only:done:{} next:discarded", "undo-payload: .result.id")
}

func TestOnlyASuccessNeedsMembers(t *testing.T) {
	after := func(first Step) Definition {
		first.Name, first.Optional = "only", true
		next := Step{Name: "next", Effect: "next", After: []string{"only"}, Payload: "[.steps.only.id, .errors.only.status]"}
		return Definition{Steps: []Step{first, next}}
	}
	effect := Step{Effect: "only", FailWhen: ".result.declined?"}
	wantWait(t, after(effect), "only:done:{}", "write .steps.only.id?")
	wantWait(t, after(effect), "only:done:null", "write .steps.only.id?")
	wantWait(t, after(effect), "only:skipped", "")
	wantWait(t, after(effect), `only:done:{"declined":true}`, "")
	wantWait(t, after(Step{Signal: "s", Timeout: "1h"}), "only:timed_out", "")
	wantWait(t, after(Step{Signal: "s", Timeout: "1h", OnlyWakes: true}), "only:done:null", "")
}

func TestFailedStepExcusesOnlyItsOwnMembers(t *testing.T) {
	const skipped, judged, partly = "only:skipped", `only:done:{"declined":true}`, `only:done:{"id":1} only.1:discarded`
	for _, c := range []struct{ tickets, payload, want string }{
		{skipped, `.steps.only as $s | [$s.id, (.steps | .only | .a.b), (.steps.only | first | .id), .steps[].id]`, ""},
		{skipped, `def id: .id; [.steps.only | id]`, ""},
		{skipped, `[.steps.only.id, .input.card.id]`, "write .input.card.id?"},
		{skipped, `.input + {id: .steps.only.id} | {totl}`, "has no member totl"},
		{skipped, `.input + {why: .errors.only} | {totl}`, "has no member totl"},
		{skipped, `[.errors.only | .cause, .status.x]`, ""},
		{judged, `.steps.only | {id, card: .card.id}`, ""},
		{judged, `.steps.only + .input | {totl}`, "has no member totl"},
		{partly, `.steps.only | map(.id)`, ""},
		{partly, `.steps.only | map(.idd)`, "has no member idd"},
	} {
		first := Step{Name: "only", Effect: "only", Optional: true}
		switch c.tickets {
		case judged:
			first.FailWhen = ".result.declined"
		case partly:
			first.Each = "[1, 2]"
		}
		next := Step{Name: "next", Effect: "next", After: []string{"only"}, Payload: c.payload}
		wantWait(t, Definition{Steps: []Step{first, next}}, c.tickets, c.want)
	}
}

func TestRunOfSchema110NeedsOnlyPlainMembers(t *testing.T) {
	for payload, waits := range map[string]bool{
		`[.input.totl]`:                           true,
		`.input | {totl}`:                         true,
		`[.input.text > 1]`:                       true,
		`{amount: .input.totl} | .amount //= 5`:   true,
		`[.input.total > 10 and .input.flagged]`:  false,
		`.input.lines | map({sku})`:               false,
		`[(.input.total + .input.shipping) // 0]`: false,
	} {
		d := oneStep(Step{Payload: payload})
		d.Members = NeedsPlainMembers
		if got := planOf(t, d, ""); strings.Contains(got, string(WaitsExpression)) != waits {
			t.Errorf("%s: %s", payload, got)
		}
	}
}

func TestOrderedComparisons(t *testing.T) {
	for when, want := range map[string]string{
		`.input.amount > 1000`:   "no member amount. If it is optional, give it a default, as in (.input.amount // 0)",
		`.input.amount? >= 1000`: ".input.amount is null, and >= compares it with a number. If it is optional, give it a default, as in (.input.amount // 0)",
		`1000 < .input.card`:     ".input.card is null, and <",
		`.input.text <= 1000`:    ".input.text is a string, and <= compares it with a number. Convert it, as with tonumber, or give it a default",

		`(.input.text // 0) > 1000`:                                       "(.input.text // 0) is a string",
		`.input.lines[9].price > 1000`:                                    ".input.lines[9].price is null",
		`.input.card as $c | $c > 1000`:                                   "$c is null",
		`.input.total > .input.text`:                                      ".input.text is a string",
		`.input.card > .input.card`:                                       ".input.card is null",
		`.input.total > 0 and .input.amount > 1000`:                       "(.input.amount // 0)",
		`if .input.gift then true elif .input.text > 9 then 1 else 2 end`: ".input.text is a string",
		`.input | (.amount)? > 1000`:                                      "(.amount // 0)",
		`.input.lines | any(.price > 1000)`:                               "(.price // 0)",
		`try (.input.amount > 1000) catch false`:                          "(.input.amount // 0)",
		`(.input.amount > 1000)? // false`:                                "(.input.amount // 0)",

		`(.input.amount // 0) > 1000`:                    "",
		`(.input.text | tonumber) > 1000`:                "",
		`.input.amount != null and .input.amount > 1000`: "",

		`.input.text > "1000"`:        ".input.text is a string, and > compares it with a string. Both are numbers in quotes",
		`"9" < .input.text`:           "Convert both with tonumber",
		`.input.text >= "80.00"`:      "Convert both with tonumber",
		`.input.text > "1e2"`:         "Convert both with tonumber",
		`.input.text > " +90"`:        "Convert both with tonumber",
		`.input.text < "90"`:          "",
		`.input.text > "080"`:         "Convert both with tonumber",
		`.input.lines[0].sku > "100"`: "",
	} {
		wantWait(t, oneStep(Step{When: when}), "", want)
	}
	const sides = `def limit: 80; .input.total as $_l | [.input.total < limit, .input.total <= $_l, 81 > .input.total, .input.total >= (79, 81)]`
	if got := planOf(t, oneStep(Step{Payload: sides}), ""); got != "running +only[false,true,true,true,false]" {
		t.Errorf("the check has changed a comparison: %s", got)
	}
}

func TestFailWhenThatHoldsNeedsNoMember(t *testing.T) {
	for failWhen, want := range map[string]string{
		`.result.approved != true`:               "failed",
		`.result.score < 50`:                     "(.result.score // 0)",
		`.result.score? > 50 | not`:              "(.result.score // 0)",
		`.result.refused < 50`:                   "is a boolean",
		`.result.score? > 50 or .result.refused`: "failed",
		`.result.declined`:                       "write .result.declined?",
		`.result.score? > 50`:                    "(.result.score // 0)",
		`.result.declined?`:                      "completed",
		`.result.refused and .result.id == 1`:    "write .result.id?",
		`.result.refused and .result.id != 1`:    "failed",
	} {
		got := planOf(t, oneStep(Step{FailWhen: failWhen}), `only:done:{"refused":true}`)
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", failWhen, got, want)
		}
	}
}

func TestHiddenPersonalDataIsNotAbsent(t *testing.T) {
	d := oneStep(Step{})
	d.Output = "[.input.buyer.name]"
	w, _ := Compile(d)
	p := w.Plan(t.Context(), Run{Input: `{"buyer":{"name":"Ana"}}`, PrivateMembers: []string{"buyer"}, Tickets: ticketsFrom("only:done:2")})
	if p.Output != "[null]" {
		t.Errorf("the output is %q, and the run waits for %+v", p.Output, p.Wait)
	}
}

// BenchmarkPlan also has the rule of a run that an earlier release has begun, which checks nothing.
func BenchmarkPlan(b *testing.B) {
	lines := `{"total":80,"gift":false,"lines":[` + strings.Repeat(`{"sku":"A","quantity":2,"price":5},`, 499) + `{"sku":"A","quantity":2,"price":5}]}`
	for _, c := range []struct{ name, input, tickets, payload string }{
		{"small", order, `only:done:{"id":1}`, "{amount: .input.total, gift: .input.gift, reservation: .steps.only.id}"},
		{"skipped", order, "only:skipped", "{amount: .input.total, gift: .input.gift, reservation: .steps.only.id}"},
		{"lines", lines, `only:done:{"id":1}`, "{lines: (.input.lines | map({sku, quantity})), total: (.input.lines | map(.price * .quantity) | add)}"},
	} {
		d := oneStep(Step{})
		d.Steps = append(d.Steps, Step{Name: "next", Effect: "next", After: []string{"only"}, When: ".input.total > 10", Payload: c.payload})
		run := Run{Input: c.input, Effects: map[string]bool{"next": true}, Tickets: ticketsFrom(c.tickets)}
		for name, rule := range map[string]MemberRule{"checked": NeedsReadMembers, "unchecked": NeedsNoMembers} {
			d.Members = rule
			w, _ := Compile(d)
			b.Run(c.name+"/"+name, func(b *testing.B) {
				for b.Loop() {
					w.Plan(b.Context(), run)
				}
			})
		}
	}
}
