package tryout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"comanda/handlers/settings/config"
	"comanda/schema/jq"
	"comanda/schema/workflow"
	"comanda/store/runs"
)

// An invented response lacks most members of a real one, so the engine of a play allows absent members. This file applies the engine's
// rule afterwards, to the values that each expression has seen, and leaves out what is invented.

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
	invented map[string]bool        // the objects that come from no given response, as JSON
	programs map[string]*jq.Program // by source
	findings []finding

	// Of the run at hand.
	run      *run
	isOfUser bool // its input is that of --input

	// An expression that reads what an invented response lacks may pass its null on, to another run too.
	hasInventedNull bool
	nullFindings    []nullFinding
}

// nullFinding is about a null in a path. It is unchecked if the play has an invented null, which this one may be.
type nullFinding struct{ ifReal, ifInvented finding }

func (p *play) findings() []finding {
	c := &memberCheck{trial: p.trial, invented: map[string]bool{}, programs: map[string]*jq.Program{}}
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
		c.run, c.isOfUser = r, r == p.root
		c.checkRun(r)
	}
	for _, f := range c.nullFindings {
		if c.hasInventedNull {
			c.findings = append(c.findings, f.ifInvented)
		} else {
			c.findings = append(c.findings, f.ifReal)
		}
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

// scope has the input, and the results of all steps.
func (r *run) scope() map[string]any {
	results, _ := r.Results()
	steps := map[string]any{}
	for _, s := range r.Definition.Steps {
		steps[s.Name] = decode(string(results[s.Name]))
	}
	return map[string]any{"input": decode(r.Input), "steps": steps}
}

func (r *run) ticketsOf(step string) (tickets []workflow.Ticket) {
	for _, t := range r.rowsOf(step) {
		tickets = append(tickets, workflow.Ticket{Status: t.Status, Verdict: t.Verdict})
	}
	return tickets
}

// now is jq's now in an expression that is evaluated again.
var now = float64(time.Date(2040, time.January, 1, 0, 0, 0, 0, time.UTC).Unix())

var bounds = jq.Bounds{Results: 1, Time: 5 * time.Second, Memory: 256 << 20, Output: 16 << 20}

// elementsOf evaluates a step's each again, since a run keeps only some elements. It returns none if that fails.
func (r *run) elementsOf(s workflow.Step) []any {
	if s.Each == "" {
		return nil
	}
	program, err := workflow.Dialect{Members: workflow.NeedsNoMembers, Zone: r.Definition.Zone}.Compile(s.Each)
	if err != nil {
		return nil
	}
	values, _ := program.Run(context.Background(), bounds, r.scope(), r.Key, now)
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
		rows = []runs.RunStep{{Ref: workflow.Ref{Item: r.WaitsItem}}}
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
		if t.Verdict != workflow.Fails { // one that holds needs no member
			c.check(place{w, i, "fail-when", s.FailWhen}, scope)
		}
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

// check evaluates an expression again, with the engine's guards, and goes on after each absent member.
func (c *memberCheck) check(at place, scope map[string]any) {
	if at.source == "" {
		return
	}
	if c.programs[at.source] == nil {
		c.programs[at.source], _ = at.workflow.Dialect.Compile(at.source) // the settings were checked
	}
	hasFault := false
	met := map[*jq.Lookup]bool{}
	program := c.programs[at.source].Excusing(func(absent *jq.AbsentError) bool {
		if !met[absent.Lookup] && c.report(at, scope, absent, levelError) {
			hasFault = true
		}
		met[absent.Lookup] = true
		return true
	})
	_, err := program.Run(context.Background(), bounds, scope, c.run.Key, now)

	for _, l := range program.Lookups() {
		if l.Path == nil || met[l] {
			continue
		}
		if absent := program.IfReached(l, scope); absent != nil {
			c.report(at, scope, absent, levelWarning)
		} else if c.leadsIntoInvented(l.Path, scope) {
			c.findings = append(c.findings, at.finding(levelUnchecked, jq.PathText(l.Path)+ofInvented))
		}
	}
	isReal := c.realPaths(at, scope)
	if wrong, isWrong := errors.AsType[*jq.OrderError](err); isWrong && !hasFault { // the play has shown any other error
		c.reportComparison(at, wrong, isReal)
	}
}

const ofInvented = ", of an invented response"

// report has levelWarning for a lookup that the row has not reached. It returns false unless a real run would lack the member.
func (c *memberCheck) report(at place, scope map[string]any, absent *jq.AbsentError, level string) (isReal bool) {
	isUnknown := func(origin jq.Origin) bool {
		_, isInScope := scope[cmp.Or(origin[0], absent.Name)]
		return !isInScope
	}
	isInvented := func(origin jq.Origin) bool {
		return origin[0] != "input" && c.leadsIntoInvented(append(origin[:], ""), scope)
	}
	switch origins := absent.Origins(); {
	case slices.ContainsFunc(origins, isUnknown):
		c.findings = append(c.findings, at.finding(levelUnchecked, absent.Path()))
	case at.workflow.MayLack(absent, c.run.ticketsOf):
	case c.isInvented(absent.In) || slices.ContainsFunc(origins, isInvented):
		c.hasInventedNull = true
		c.findings = append(c.findings, at.finding(levelUnchecked, absent.Path()+ofInvented))
	default:
		c.add(at, c.absent(at, absent, level), absent.Path(), absent.In == nil && !c.isUsersInput(absent.Path()))
		return true
	}
	return false
}

// realPaths has the plain paths of an expression, with false for each whose real value is not known.
func (c *memberCheck) realPaths(at place, scope map[string]any) map[string]bool {
	isReal := map[string]bool{}
	for _, path := range jq.Analyze(at.source).Paths {
		_, isInScope := scope[path.Names[0]]
		isInvented := c.leadsIntoInvented(path.Names, scope)
		isReal[jq.PathText(path.Names)] = isInScope && !isInvented
		c.hasInventedNull = c.hasInventedNull || (isInvented && path.ExpectsNull)
	}
	return isReal
}

func (c *memberCheck) reportComparison(at place, wrong *jq.OrderError, isReal map[string]bool) {
	readsUnknown := slices.Contains(slices.Collect(maps.Values(isReal)), false) || c.hasInventedNull
	if readsUnknown && !isReal[wrong.Path] {
		c.findings = append(c.findings, at.finding(levelUnchecked, "the comparison of "+wrong.Path))
		return
	}
	c.add(at, at.finding(levelError, wrong.Error()), wrong.Path, wrong.Type == "null" && !c.isUsersInput(wrong.Path))
}

func (c *memberCheck) isUsersInput(path string) bool {
	return c.isOfUser && strings.HasPrefix(path, ".input.")
}

func (c *memberCheck) add(at place, f finding, path string, mayBeInventedNull bool) {
	if mayBeInventedNull {
		c.nullFindings = append(c.nullFindings, nullFinding{f, at.finding(levelUnchecked, path+", which leads through null")})
		return
	}
	c.findings = append(c.findings, f)
}

// leadsIntoInvented reports whether a path reads a member of an invented object.
func (c *memberCheck) leadsIntoInvented(path []string, scope map[string]any) bool {
	value := scope[path[0]]
	for _, name := range path[1:] {
		members, isObject := value.(map[string]any)
		if isObject && c.isInvented(members) {
			return true
		}
		value = members[name]
	}
	return false
}

// isInvented spares a large input the encoding. A sample has few members.
func (c *memberCheck) isInvented(members map[string]any) bool {
	return members != nil && len(members) <= 16 && c.invented[encode(members)]
}

// absent has the line in which the absent name stands.
func (c *memberCheck) absent(at place, absent *jq.AbsentError, level string) finding {
	name := absent.Name
	f := at.finding(level, absent.Error())
	if level == levelWarning {
		f.Says += " (it is not read with this input, and a run that reads it waits)"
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
