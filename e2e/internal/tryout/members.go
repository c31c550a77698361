package tryout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"comanda/handlers/config"
	"comanda/schema/ident"
	"comanda/schema/jq"
	"comanda/schema/workflow"
	"comanda/store"
)

// jq gives null for a misspelt name, and the run goes on with that. This file holds the plain paths of each expression against the
// values that it has seen in a play.

// finding is a remark on one expression.
type finding struct {
	Level string `json:"level"`
	Line  int    `json:"line"`
	Where string `json:"where"` // such as "checkout, step charge, payload"
	Says  string `json:"says"`
}

// The levels of a finding.
const (
	levelError     = "error"
	levelWarning   = "warning"
	levelUnchecked = "unchecked"
)

// place is one expression of the settings. step is -1 for one of the workflow itself.
type place struct {
	workflow    config.Workflow
	step        int
	key, source string
}

func (at place) finding(level, says string) finding {
	where := at.workflow.Name + ", " + at.key
	if at.step >= 0 {
		where = fmt.Sprintf("%s, step %s, %s", at.workflow.Name, at.workflow.Steps[at.step].Name, at.key)
	}
	return finding{Level: level, Line: at.workflow.Line(at.step, at.key), Where: where, Says: says}
}

// memberCheck checks the runs of one play.
type memberCheck struct {
	*trial
	invented map[string]bool // the objects that come from no given response, as JSON
	isOfUser bool            // the input of the run at hand is that of --input
	findings []finding
}

func (p *play) findings() []finding {
	c := &memberCheck{trial: p.trial, invented: map[string]bool{}}
	runs := p.runs()
	for _, r := range runs {
		for _, t := range r.Steps {
			_, isGiven := c.given(r.Workflow, t.Ref)
			if !isGiven && t.ChildID == 0 && t.Result != "" {
				c.noteInvented(decode(t.Result))
			}
		}
	}
	for _, r := range runs {
		c.isOfUser = r == p.root
		c.checkRun(r)
	}
	return c.findings
}

// noteInvented notes each object of a value, since an expression may pass any of them on.
func (c *memberCheck) noteInvented(value any) {
	switch value := value.(type) {
	case map[string]any:
		c.invented[encode(value)] = true
		for _, member := range value {
			c.noteInvented(member)
		}
	case []any:
		for _, element := range value {
			c.noteInvented(element)
		}
	}
}

func encode(value any) string {
	text, _ := gojq.Marshal(value) // it has no error for a value of jq
	return string(text)
}

// decode returns nil for a result that is missing.
func decode(text string) any {
	value, _ := jq.Decode([]byte(text))
	return value
}

// scope has the input, and the results of the steps that have one. A skipped or failed step is left out.
func (r *run) scope() map[string]any {
	results, _ := r.Results()
	steps := map[string]any{}
	for name, text := range results {
		result := decode(string(text))
		if result != nil {
			steps[name] = result
		}
	}
	return map[string]any{"input": decode(r.Input), "steps": steps}
}

// elementsOf evaluates a step's each again, since a run keeps only some elements. It returns none if that fails.
func (r *run) elementsOf(s workflow.Step) []any {
	if s.Each == "" {
		return nil
	}
	program, err := jq.Compile(s.Each, []string{"$run"})
	if err != nil {
		return nil
	}
	bounds := jq.Bounds{Results: 1, Time: 5 * time.Second, Memory: 256 << 20, Output: 16 << 20}
	values, _ := program.Run(context.Background(), bounds, r.scope(), r.Key)
	if len(values) == 0 {
		return nil
	}
	elements, _ := values[0].([]any)
	return elements
}

func (c *memberCheck) checkRun(r *run) {
	w := c.workflow(r.Workflow)
	failsAt := func(step string) bool { return r.WaitsFor == workflow.WaitsExpression && r.WaitsStep == step }
	scope := r.scope()
	for i, s := range w.Steps {
		if len(r.rowsOf(s.Name)) > 0 || failsAt(s.Name) {
			c.checkStep(r, w, i, scope)
		}
	}
	c.check(place{w, -1, "max-runs-by", w.MaxRunsBy}, scope)
	failsAtEnd := failsAt("") && !r.Queued // a queued run has failed at max-runs-by, which has no step either
	if r.State == workflow.Completed || failsAtEnd {
		c.check(place{w, -1, "output", w.Output}, scope)
		c.check(place{w, -1, "again", w.Again}, scope)
	}
	if r.WaitsFor.IsOfExpression() {
		at := place{workflow: w, step: slices.IndexFunc(w.Steps, func(s workflow.Step) bool { return s.Name == r.WaitsStep })}
		var says string
		at.key, says, _ = strings.Cut(r.WaitsDetail, ": ") // its form is KEY: TEXT, and the key only chooses the line that is shown
		c.findings = append(c.findings, at.finding(levelError, "it fails: "+cmp.Or(says, r.WaitsDetail)))
	}
}

// checkStep also checks the undo of a step that is done, since a play may never send that.
func (c *memberCheck) checkStep(r *run, w config.Workflow, i int, ofRun map[string]any) {
	s, rows := w.Steps[i], r.rowsOf(w.Steps[i].Name)
	c.check(place{w, i, "when", s.When}, ofRun)
	if len(rows) > 0 && rows[0].Status == workflow.Skipped {
		return
	}
	c.check(place{w, i, "each", s.Each}, ofRun)
	c.check(place{w, i, "not-before", s.NotBefore}, ofRun)
	elements := r.elementsOf(s)
	scopeOf := func(item int) map[string]any {
		scope := maps.Clone(ofRun)
		if item < len(elements) {
			scope["item"] = elements[item]
		}
		return scope
	}
	if len(rows) == 0 {
		rows = []store.RunStep{{Ref: workflow.Ref{Item: r.WaitsItem}}}
	}
	for _, t := range rows {
		scope := scopeOf(t.Item)
		if t.Status != workflow.Empty {
			c.check(place{w, i, "payload", s.Payload}, scope)
		}
		if t.Status != workflow.Done {
			continue
		}
		if t.ChildID == 0 {
			c.checkTrim(place{w, i, "result", s.Result}, t.Ref)
		}
		if t.Result != "" {
			scope["result"] = decode(t.Result)
		}
		c.check(place{w, i, "fail-when", s.FailWhen}, scope)
		c.check(place{w, i, "undo-payload", s.UndoPayload}, scope)
	}
}

// checkTrim checks the expression that sees the whole response.
func (c *memberCheck) checkTrim(at place, ref workflow.Ref) {
	response := decode(c.response(at.workflow.Name, ref, at.workflow.Steps[at.step].Effect))
	_, isGiven := c.given(at.workflow.Name, ref)
	if !isGiven {
		c.noteInvented(response)
	}
	c.check(at, map[string]any{"result": response})
}

func (c *memberCheck) check(at place, scope map[string]any) {
	if at.source == "" {
		return
	}
	analysis := jq.Analyze(at.source)
	for _, path := range analysis.Paths {
		if !path.ExpectsNull {
			c.checkPath(at, path, scope)
		}
	}
	for _, other := range analysis.Others {
		c.findings = append(c.findings, at.finding(levelUnchecked, fmt.Sprintf("%.100s", other)))
	}
}

func (c *memberCheck) checkPath(at place, path jq.Path, scope map[string]any) {
	written := pathText(path.Names)
	value, isKnown := scope[path.Names[0]]
	if !isKnown {
		c.findings = append(c.findings, at.finding(levelUnchecked, written))
		return
	}
	for depth, name := range path.Names[1:] {
		members, isObject := value.(map[string]any)
		_, isPresent := members[name]
		isStepsName := depth == 0 && path.Names[0] == "steps"
		isSkippedOrFailed := isStepsName && !isPresent
		failsInJQ := !isObject && value != nil // which the engine reports
		isUsersInput := c.isOfUser && path.Names[0] == "input"
		switch {
		case isSkippedOrFailed, failsInJQ:
			return
		case value == nil && !isUsersInput: // it may stand for a member that an invented response lacks
			c.findings = append(c.findings, at.finding(levelUnchecked, written+", which leads through null"))
			return
		case isObject && c.isInvented(members):
			c.findings = append(c.findings, at.finding(levelUnchecked, written+", of an invented response"))
			return
		case !isPresent:
			c.findings = append(c.findings, c.absent(at, path, depth+1, members))
			return
		}
		value = members[name]
	}
}

// isInvented spares a large input the encoding. A sample has few members.
func (c *memberCheck) isInvented(members map[string]any) bool {
	return len(members) <= 16 && c.invented[encode(members)]
}

// absent describes a path whose name at some depth is not among the members.
func (c *memberCheck) absent(at place, path jq.Path, depth int, members map[string]any) finding {
	name := path.Names[depth]
	says := fmt.Sprintf("%s is null, since %s has no member %s", pathText(path.Names), pathText(path.Names[:depth]), nameText(name))
	nearest := ident.Nearest(name, slices.Collect(maps.Keys(members)))
	if nearest != "" {
		says += fmt.Sprintf(": did you mean %q?", nearest)
	}
	f := at.finding(levelError, says)
	if path.InBranch {
		f = at.finding(levelWarning, says+" (the expression may allow for that)")
	}
	lines := strings.Split(string(c.config.File.Text), "\n")
	lastLine := min(len(lines), f.Line+strings.Count(at.source, "\n")+1) // the text may begin below its key
	written := "." + name
	if !strings.Contains(at.source, written) { // it is in quotes, or a shorthand
		written = name
	}
	for line := max(f.Line, 1); line <= lastLine; line++ {
		if strings.Contains(lines[line-1], written) {
			f.Line = line
			break
		}
	}
	return f
}

var identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// nameText puts a name in quotes where jq needs them.
func nameText(name string) string {
	if identifier.MatchString(name) {
		return name
	}
	return encode(name)
}

func pathText(names []string) string {
	var text strings.Builder
	for _, name := range names {
		text.WriteString("." + nameText(name))
	}
	return text.String()
}
