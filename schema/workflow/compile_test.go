package workflow

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestWrongDefinitions(t *testing.T) {
	first := Step{Name: "a", Effect: "e"}
	second := func(s Step) []Step {
		s.Name = "b"
		s.Effect = "e"
		return []Step{first, s}
	}
	for want, steps := range map[string][]Step{
		"-1  it has no step":                                                  nil,
		"64  it has 65 steps, and the limit is 64":                            slices.Repeat([]Step{first}, 65),
		"1 name step a: an earlier step":                                      {first, first},
		"0  step 1: name is missing":                                          {{Effect: "e"}},
		"0 name step A:b: take a name":                                        {{Name: "A:b", Effect: "e"}},
		"0  step a: effect is missing":                                        {{Name: "a"}},
		`1 after step b: after names "c"`:                                     second(Step{After: []string{"c"}, Payload: ".steps.c"}),
		"1 after step b: after makes a cycle: b after b":                      second(Step{After: []string{"b"}}),
		"1 after step b: after makes a cycle: b after a after b":              {{Name: "a", Effect: "e", After: []string{"b"}}, {Name: "b", Effect: "e", After: []string{"a"}}},
		"1 when step b: when is no valid jq":                                  second(Step{When: ".input |"}),
		"1 payload step b: payload reads .steps.a, and sees only":             second(Step{Payload: "{id: .steps.a.id}"}),
		"1 each step b: each reads .steps.c, and there is no":                 second(Step{Each: ".steps.c"}),
		"1 payload step b: payload reads .item, and sees only .input, .steps": second(Step{Payload: ".item"}),
		"1 undo-payload step b: undo-payload needs undo":                      second(Step{UndoPayload: "1"}),
		"1 effect step b: a step with signal sends nothing":                   second(Step{Signal: "s"}),
		"1 timeout step b: timeout needs signal":                              second(Step{Timeout: "1s"}),
		"0 timeout step a: timeout must be at least":                          {{Name: "a", Signal: "s", Timeout: "0s"}},
		"1 signal step b: an earlier step waits":                              {{Name: "a", Signal: "s"}, {Name: "b", Signal: "s"}},
		"1 not-before step b: not-before and delay":                           second(Step{Delay: "1s", NotBefore: ".input"}),
		"0 only-wakes step a: only-wakes needs signal":                        {{Name: "a", Effect: "e", OnlyWakes: true}},
		"0 only-wakes step a: only-wakes needs timeout":                       {{Name: "a", Signal: "s", OnlyWakes: true}},
		"0 only-wakes step a: a signal that only wakes leaves": {{Name: "a", Signal: "s",
			Timeout: "1m", OnlyWakes: true, Undo: "u"}},
		"0 only-wakes step a: a signal that only wakes has no": {{Name: "a", Signal: "s",
			Timeout: "1m", OnlyWakes: true, FailWhen: "true"}},
		"0 only-wakes step a: a signal that only wakes must": {{Name: "a", Signal: "s",
			Timeout: "1m", OnlyWakes: true, Pivot: true}},

		`0 on-rejection step a: on-rejection must be "wait", not "Wait"`: {{Name: "a", Effect: "e", OnRejection: "Wait"}},
		"0 on-rejection step a: a step with signal":                      {{Name: "a", Signal: "s", OnRejection: "wait"}},

		"0 give-up step a: give-up needs effect":                    {{Name: "a", Signal: "s", Optional: true, GiveUp: true}},
		"0 give-up step a: give-up needs optional":                  {{Name: "a", Effect: "e", GiveUp: true}},
		"0 give-up step a: a step that gives up":                    {{Name: "a", Effect: "e", Undo: "u", Optional: true, GiveUp: true}},
		"0 fail-when step a: a pivot":                               {{Name: "a", Effect: "e", Pivot: true, FailWhen: ".result"}},
		"1 when step b: when reads .errors.a, and the run does not": second(Step{After: []string{"a"}, When: ".errors.a"}),
		"1 delay step b: delay must be":                             second(Step{Delay: "-1s"}),
		"1 parallel step b: parallel needs each":                    second(Step{Parallel: 2}),
		"1 parallel step b: parallel must be":                       second(Step{Each: ".input", Parallel: -1}),
		"1 result step b: result reads .id, and sees only .result":  second(Step{Result: "{id}"}),
	} {
		_, problems := Compile(Definition{Steps: steps})
		if len(problems) != 1 {
			t.Errorf("%s: got the problems %v", want, problems)
			continue
		}
		got := fmt.Sprintf("%d %s %s", problems[0].Step, problems[0].Key, problems[0].Says)
		if !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStepWithAHyphenNeedsQuotes(t *testing.T) {
	for _, payload := range []string{".steps.gift-note.id", ".steps.gift-length"} {
		steps := []Step{{Name: "gift-note", Effect: "e"}, {Name: "gift-length", Effect: "e"}, {Name: "b", Effect: "e", Payload: payload}}
		_, problems := Compile(Definition{Steps: steps})
		if len(problems) != 1 || !strings.Contains(problems[0].Says, `write .steps."gift-`) {
			t.Errorf("%s: got the problems %v", payload, problems)
		}
	}
}

func TestReads(t *testing.T) {
	readsA := []string{
		`.`, `..`, `.steps`, `.steps.a.id`, `.steps["a"]`, `.steps."a"`, `.steps?.a`, `.steps[.input.name]`, `.steps[]`, `{steps}`, `{"steps"}`,
		`.input[.steps.a]`, `.input[1:.steps.a]`, `"id \(.steps.a)"`, `@uri "\(.steps.a)"`, `@json`, `{(.steps.a): 1}`, `[-.steps.a]`, `tojson`,
		`.input as $x | .steps.a`, `.input as {(.steps.a): $x} | $x | . as $y | $y`, `.input.x = 1`, `.input // .steps.a`, `if .input then 1 end`,
		`if .input then 1 elif .steps.a then 2 else 3 end`, `def f: .steps.a; f`, `reduce .input[] as $x (.steps.a; .)`, `try .steps.a catch 1`,
		`(.steps).a`, `. | .steps | .a`, `range(.steps.a)`, `.steps | .b`,
	}
	readsNoA := []string{
		`1`, `.input`, `.steps.b`, `.steps["b"].a`, `{input, id: .steps.b.id}`, `.input.lines | map(.steps.a)`, `.input as $x | {$x}`,
		`if .input.a then "x \(.steps.b)" else error("no") end`, `[range(3)]`, `.steps.b.n + 1 > 2 and .input.ok`,
	}
	for _, source := range slices.Concat(readsA, readsNoA) {
		e, err := compileExpression("payload", source, Dialect{})
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		if got := e.reads.Includes("steps", "a"); got != slices.Contains(readsA, source) {
			t.Errorf("%s: may read .steps.a = %t", source, got)
		}
	}
}
