package workflow

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

var (
	checkout = Definition{Steps: []Step{
		{Name: "ship", After: []string{"charge"}, Effect: "ship", Payload: `{reservation: .steps.reserve.id}`},
		{Name: "reserve", Effect: "reserve", Undo: "free", UndoPayload: `.result.id`},
		{Name: "charge", After: []string{"reserve"}, Effect: "charge", Payload: `.input.total`, Undo: "void"},
		{Name: "log", Effect: "log", Optional: true},
	}}
	lesson = Definition{Steps: []Step{
		{Name: "credit", Effect: "credit"},
		{Name: "back", After: []string{"credit"}, Effect: "back", When: `.steps.credit | not`},
		{Name: "lines", After: []string{"credit"}, Effect: "take", When: `.steps.credit`, Each: `.input.lines`},
		{Name: "tell", After: []string{"back", "lines"}, Effect: "tell", Payload: `.steps`},
	}}
	parcels = Definition{Steps: []Step{
		{Name: "pack", Effect: "pack", Each: `.input.lines`, Undo: "unpack", UndoPayload: `[.item, .result]`},
		{Name: "ship", After: []string{"pack"}, Effect: "ship"},
	}}
)

// ticketsFrom reads tickets such as "reserve:done:{"id":1}", "lines.1:refused" or "undo-reserve:unsent".
// One that begins with ! is acknowledged.
func ticketsFrom(text string) (all []Ticket) {
	for _, word := range strings.Fields(text) {
		word, isAcknowledged := strings.CutPrefix(word, "!")
		parts := strings.SplitN(word+"::", ":", 3)
		name, isUndo := strings.CutPrefix(parts[0], "undo-")
		name, index, _ := strings.Cut(name, ".")
		item, _ := strconv.Atoi(index)
		all = append(all, Ticket{Ref: Ref{name, item, isUndo}, Status: Status(parts[1]), Result: strings.TrimRight(parts[2], ":"), Element: `"e` + index + `"`,
			Acknowledged: isAcknowledged})
	}
	return all
}

func summary(p Plan) string {
	words := []string{string(p.State)}
	for _, t := range p.Pass {
		words = append(words, fmt.Sprintf("%s:%s", t.Step, t.Status))
	}
	for _, t := range p.Add {
		words = append(words, "+"+t.Effect+t.Payload)
	}
	for _, t := range p.Discard {
		words = append(words, "-"+t.Step)
	}
	for _, t := range p.Abandon {
		words = append(words, "abandon-"+t.Step)
	}
	if p.Wait.Cause != "" {
		words = append(words, strings.TrimSpace(fmt.Sprintf("%s(%s) %s", p.Wait.Cause, p.Wait.Step, p.Wait.Detail)))
	}
	if p.Incomplete {
		words = append(words, "incomplete")
	}
	return strings.Join(words, " ")
}

type planCase struct {
	name    string
	of      Definition
	run     Run
	tickets string
	want    string
}

func (c planCase) check(t *testing.T) {
	w, problems := Compile(c.of)
	if problems != nil {
		t.Fatal(problems)
	}
	c.run.Tickets = ticketsFrom(c.tickets)
	if c.run.Input == "" {
		c.run.Input = `{"lines":["A","A"],"total":12.50}`
	}
	if c.run.Effects == nil {
		c.run.Effects = map[string]bool{}
		for _, s := range c.of.Steps {
			c.run.Effects[s.Effect] = true
			c.run.Effects[s.Undo] = true
		}
	}
	if got := summary(w.Plan(t.Context(), c.run)); got != c.want {
		t.Errorf("\n got %s\nwant %s", got, c.want)
	}
}

func oneStep(s Step) Definition {
	s.Name = "only"
	s.Effect = "only"
	return Definition{Steps: []Step{s}}
}

func TestPlan(t *testing.T) {
	const logged = " log:done:1"
	for _, c := range []planCase{
		{"steps without after start together, with the input as it came", checkout, Run{Input: `{ "a":1 }`}, "", `running +reserve{ "a":1 } +log{ "a":1 }`},
		{"planning again adds nothing", checkout, Run{}, "reserve:unsent log:in_flight", "running"},
		{"an amount keeps its digits", checkout, Run{}, "reserve:done:1" + logged, "running +charge12.50"},
		{"a step sees its grandparent", checkout, Run{}, `reserve:done:{"id":7} charge:done:1` + logged, `running +ship{"reservation":7}`},
		{"all are done", checkout, Run{}, "reserve:done charge:done ship:done log:done", "completed"},
		{"a step in doubt has not failed", checkout, Run{}, "reserve:done charge:in_doubt" + logged, "running in_doubt(charge)"},
		{"nor has one that awaits a retry", checkout, Run{}, "reserve:done charge:parked" + logged, "running parked(charge)"},
		{"an optional step may be refused", checkout, Run{}, "reserve:done charge:done ship:done log:refused", "completed -log"},
		{"a missing result holds the step that reads it", checkout, Run{}, "reserve:done charge:done:1" + logged, "running missing_result(reserve)"},
		{"and no other", checkout, Run{}, "reserve:done" + logged, "running +charge12.50"},
		{"a restored run does nothing", checkout, Run{Held: true}, "reserve:done:1 charge:refused", "running restored()"},
		{"an effect is gone", checkout, Run{Effects: map[string]bool{}}, "reserve:done:1" + logged, "running no_effect(charge) charge"},

		{"one branch, and equal elements", lesson, Run{}, "credit:done:true", `running back:skipped +take"A" +take"A"`},
		{"a join waits for every element", lesson, Run{}, "credit:done:true back:skipped lines.0:done:1 lines.1:in_flight", "running"},
		{"results are in order", lesson, Run{}, "credit:done:true back:skipped lines.0:done:1 lines.1:done:2", `running +tell{"back":null,"credit":true,"lines":[1,2]}`},
		{"no element", lesson, Run{Input: `{"lines":[]}`}, "credit:done:true", `running back:skipped lines:empty +tell{"back":null,"credit":true,"lines":[]}`},
		{"a missing result decides no branch", lesson, Run{}, "credit:done", "running missing_result(credit)"},
		{"without an undo, a refusal waits", lesson, Run{}, "credit:done:true back:skipped lines.0:refused lines.1:done", "running refused(lines)"},
		{"a discard awaits the other branches", lesson, Run{}, "credit:done:true back:skipped lines.0:discarded lines.1:unsent", "running"},
		{"and then ends the run", lesson, Run{}, "credit:done:true back:skipped lines.0:discarded lines.1:done", "failed"},

		{"each over a string", oneStep(Step{Each: `"abc"`}), Run{}, "", "running expression(only) each: it must give an array, and gives a string"},
		{"each over too many", oneStep(Step{Each: `[range(1001)]`}), Run{}, "", "running expression(only) each: it gives 1001 elements, and the limit is 1000"},
		{"each without brackets", oneStep(Step{Each: `.input.lines[]`}), Run{}, "", "running expression(only) each: it gives several values: put [ ] around it to make an array of them"},
		{"jq that never ends", oneStep(Step{When: `last(repeat(1))`}), Run{}, "", "running expression(only) when: it does too much work, or never ends"},
		{"jq that fails for one element", oneStep(Step{Each: `[1, 0]`, Payload: `if .item == 0 then error("a\nb") else 1 end`}), Run{}, "", "running expression(only) payload: error: a b"},
		{"too large a payload", oneStep(Step{Payload: `"x" * 1100000`}), Run{}, "", "running expression(only) payload: it gives more than 1 MiB"},
		{"too large a step", oneStep(Step{Each: `[range(17)]`, Payload: `"x" * 1000000`}), Run{}, "", "running expression(only) payload: the payloads of this step have more than 16 MiB together"},
	} {
		t.Run(c.name, c.check)
	}
}

func TestStepSeesNoOtherBranch(t *testing.T) {
	d := Definition{Steps: []Step{{Name: "a", Effect: "e"}, {Name: "b", Effect: "e"}, {Name: "c", After: []string{"a"}, Effect: "e", Payload: `.steps`}}}
	planCase{of: d, tickets: "a:done:1 b:done:2", want: `running +e{"a":1}`}.check(t)
}

func TestRollback(t *testing.T) {
	rollingBack := Run{RollingBack: true, Input: `1`}
	const before = `reserve:done:{"id":7} charge:done:8 ship:discarded log:done `
	for _, c := range []planCase{
		{"a refusal withdraws what is unsent", checkout, Run{}, "reserve:done:1 charge:refused log:unsent", "rolling_back -charge -log"},
		{"a step in flight is awaited", checkout, rollingBack, "reserve:done:1 charge:discarded log:in_flight", "rolling_back"},
		{"so is one in doubt", checkout, rollingBack, "reserve:done:1 charge:in_doubt", "rolling_back in_doubt(charge)"},
		{"no step starts", checkout, rollingBack, `reserve:done:{"id":7}`, "rolling_back +free7"},
		{"the last step is undone first", checkout, rollingBack, before, `rolling_back +void{"input":1,"result":8}`},
		{"then the one before", checkout, rollingBack, before + "undo-charge:done", "rolling_back +free7"},
		{"a failed undo holds those behind it", checkout, rollingBack, before + "undo-charge:refused", "rolling_back refused(charge)"},
		{"its discard releases them", checkout, rollingBack, before + "undo-charge:discarded", "rolling_back +free7 incomplete"},
		{"the end", checkout, rollingBack, before + "undo-charge:done undo-reserve:done", "rolled_back"},
		{"the end of a cancellation", lesson, Run{RollingBack: true, Cancelled: true}, "credit:done:true", "cancelled uncompensated(credit)"},
		{"a late success is compensated", checkout, rollingBack, "reserve:done:1 charge:done_late:8 undo-reserve:done", `rolling_back +void{"input":1,"result":8}`},
		{"an undo needs its result", checkout, rollingBack, "reserve:done", "rolling_back missing_result(reserve)"},
		{"each element that was done", parcels, rollingBack, "pack.0:done:1 pack.1:discarded pack.2:done pack.3:done:4",
			`rolling_back +unpack["e0",1] +unpack["e3",4] missing_result(pack)`},
		{"a lost database may have gone on", checkout, Run{RollingBack: true, UnplannedInDoubt: true}, `reserve:done:{"id":7} log:done`, "rolling_back +charge12.50"},
		{"or have skipped the rest", Definition{Steps: []Step{checkout.Steps[1], {Name: "gift", Effect: "gift", After: []string{"reserve"}, When: "false"}}},
			Run{RollingBack: true, UnplannedInDoubt: true}, `reserve:done:{"id":7}`, "rolling_back gift:skipped +free7"},
		{"but not past a step that did not happen", checkout, Run{RollingBack: true, UnplannedInDoubt: true}, `reserve:done:{"id":7} charge:discarded log:done`, "rolling_back +free7"},
	} {
		t.Run(c.name, c.check)
	}
}
