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
	d.AllowsAbsent = true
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

func BenchmarkPlan(b *testing.B) {
	d := oneStep(Step{})
	d.Steps = append(d.Steps, Step{Name: "next", Effect: "next", After: []string{"only"}, When: ".input.total > 10",
		Payload: "{amount: .input.total, gift: .input.gift, reservation: .steps.only.id}"})
	run := Run{Input: order, Effects: map[string]bool{"next": true}, Tickets: ticketsFrom(`only:done:{"id":1}`)}
	for name, allowsAbsent := range map[string]bool{"checked": false, "unchecked": true} {
		d.AllowsAbsent = allowsAbsent
		w, _ := Compile(d)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w.Plan(b.Context(), run)
			}
		})
	}
}
