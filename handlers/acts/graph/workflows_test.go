package graph

import (
	"encoding/xml"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/workflow"
)

// lesson has its join first, since the settings may name steps in any order.
var lesson = workflow.Definition{Name: "cumbre", Steps: []workflow.Step{
	{Name: "farewell", Effect: "tell.buyer", After: []string{"back", "lines"}, Delay: "1h", Optional: true},
	{Name: "credit", Effect: "ask.credit"},
	{Name: "back", Effect: "pay.back", After: []string{"credit"}, When: ".steps.credit.ok\n  | not"},
	{Name: "lines", Effect: "take.stock", After: []string{"credit"}, Each: ".input.lines", Undo: "free.stock"},
}}

func lessonGraph() Graph {
	return New([]Effect{refund}).WithWorkflow(lesson).WithRule("order.accepted", "cumbre").WithPeriodic("nightly", "0 3 * * *", "cumbre")
}

func TestAPivotIsInAllFourFormats(t *testing.T) {
	g := New([]Effect{refund}).WithWorkflow(workflow.Definition{Name: "w", Steps: []workflow.Step{{Name: "ship", Effect: "ship", Pivot: true}}})
	for _, got := range []string{g.Text(), g.Mermaid(), asJSON(t, g), g.SVG(SVGOptions{})} {
		if !strings.Contains(got, "pivot") {
			t.Errorf("no pivot in\n%s", got)
		}
	}
}

func TestAWorkflowIsInAllFourFormats(t *testing.T) {
	g := lessonGraph()
	formats := map[string]string{"text": g.Text(), "mermaid": g.Mermaid(), "json": asJSON(t, g), "svg": g.SVG(SVGOptions{}),
		"application's svg": g.OfApplication(func(string) bool { return true }).SVG(SVGOptions{})}
	for format, got := range formats {
		for _, part := range []string{"cumbre", "farewell", "tell.buyer", ".steps.credit.ok", ".input.lines", "1h", "optional", "free.stock", "nightly"} {
			if !strings.Contains(got, part) {
				t.Errorf("the %s lacks %s:\n%s", format, part, got)
			}
		}
	}
	if want := "started by: a ticket of this type; rule order.accepted; schedule nightly (0 3 * * *)"; !strings.Contains(formats["text"], want) {
		t.Errorf("no %q in\n%s", want, formats["text"])
	}
	for _, edge := range []string{`n0 -.->|"order.accepted"| n5`, "p0 -.-> n5", "n5 --> w0s1", "w0s1 --> w0s2w", "w0s2 --> w0s0", "w0s3 --> w0s0", `w0s3 -.->|"undo"| w0s3u`} {
		if !strings.Contains(formats["mermaid"], edge) {
			t.Errorf("no edge %s in\n%s", edge, formats["mermaid"])
		}
	}
	if text := g.In(spanish(t)).Text(); !strings.Contains(text, "Flujo cumbre\n  lo inicia:") {
		t.Error(text)
	}
}

func TestBranchesPartAndJoin(t *testing.T) {
	want := `  ●    credit → ask.credit
  │
  ├─●  back → pay.back
  │ │    when: .steps.credit.ok | not
  │ │
  ● │  lines → take.stock
  │ │    each: .input.lines
  │ │    undo: free.stock
  │ │
  ●─┘  farewell → tell.buyer
         after: back, lines
         delay: 1h
         optional: true
`
	if diff := cmp.Diff(want, stepsText(tree{Definition: lesson})); diff != "" {
		t.Error(diff)
	}
}

// `comanda graph` does not check the settings.
func TestAnInvalidWorkflowIsDrawnToo(t *testing.T) {
	d := workflow.Definition{Name: "w", Steps: []workflow.Step{
		{Name: "a", Effect: "e", After: []string{"b", "unknown"}, When: "\"<script>\x1b[2J\""},
		{Name: "b", Effect: "e", After: []string{"a", "b"}},
		{After: []string{""}},
	}}
	for i := range workflow.MaxSteps {
		d.Steps = append(d.Steps, workflow.Step{Name: fmt.Sprint("s", i), Each: strings.Repeat("x", 5000)})
	}
	g := New(nil).WithWorkflow(d).WithWorkflow(workflow.Definition{Name: "empty"}).WithPeriodic("p", "", "unknown")
	svg := g.SVG(SVGOptions{})
	if err := xml.Unmarshal([]byte(svg), new(struct{})); err != nil {
		t.Error(err)
	}
	if all := svg + g.Mermaid(); strings.Contains(all, "<script>") || strings.Contains(all+g.Text(), "\x1b") {
		t.Error("an expression is not escaped")
	}
}

func TestAChildIsDrawnInsideItsParent(t *testing.T) {
	parent := workflow.Definition{Name: "order", Steps: []workflow.Step{{Name: "triage", Workflow: "cumbre"}, {Name: "cycle", Workflow: "order"}}}
	g := lessonGraph().WithWorkflow(parent)
	for inside, drawing := range map[string]string{"╭─": g.Text(), "subgraph w1s0[": g.Mermaid(), `<g class="child"`: g.SVG(SVGOptions{})} {
		_, child, _ := strings.Cut(drawing, inside)
		if strings.Count(child, "ask.credit") != 1 {
			t.Errorf("the child's step does not follow %s once:\n%s", inside, drawing)
		}
	}
}

func TestTheTitleHasTheLimit(t *testing.T) {
	limited := lesson
	limited.MaxRuns = 5
	limited.MaxRunsBy = ".input\n  .account"
	got := New([]Effect{refund}).WithWorkflow(limited).Text()
	if !strings.Contains(got, "cumbre · max-runs: 5 · max-runs-by: .input .account") {
		t.Errorf("no limit in\n%s", got)
	}
}

func TestDrawingsHaveOnRejection(t *testing.T) {
	waiting := workflow.Definition{Name: "w", Steps: []workflow.Step{{Name: "a", Effect: "e", OnRejection: "wait"}}}
	g := New([]Effect{refund}).WithWorkflow(waiting)
	for _, drawing := range []string{g.Text(), g.Mermaid()} {
		if !strings.Contains(drawing, "on-rejection: wait") {
			t.Errorf("no on-rejection in\n%s", drawing)
		}
	}
}
