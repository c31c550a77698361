package config

import (
	"maps"
	"math"
	"slices"

	"comanda/schema/workflow"
)

// Workflow is the tables [[workflow.NAME.step]] of one name.
type Workflow struct {
	workflow.Definition

	path  string
	lines keyLines // nil for one that a Go program has given
}

// Line is where a key of a step stands, or else the step, or the workflow for a step of -1. It is 0 without a file.
func (w Workflow) Line(step int, key string) int {
	if step < 0 && key != "" {
		return w.lines.line(at(w.path, key))
	}
	return w.lines.line(at(item(at(w.path, "step"), max(step, 0)), key))
}

// workflows reads the table [workflow], and returns the valid ones. Their effects are checked at the start, since a step may
// be a Go function.
func (d *decoder) workflows(value any) (all []Workflow) {
	tables, ok := value.(map[string]any)
	if !ok {
		d.problems.add(d.keyLines.line("workflow"), "write each step of a workflow as a table with the workflow's name, such as [[workflow.checkout.step]]")
	}
	for _, table := range EffectTables(tables) {
		w := Workflow{Definition: workflow.Definition{Name: table.Name()}, path: at("workflow", table.Path...), lines: d.keyLines}
		before := len(d.problems.List)
		w.Steps = d.steps(w, table.Value)
		d.workflowKeys(&w, table.Value)
		if len(d.problems.List) > before { // a key that was not read would be reported again as missing
			continue
		}
		w.Definition = w.InZone(d.zone)
		_, problems := workflow.Compile(w.Definition)
		for _, p := range problems {
			d.problems.add(w.Line(p.Step, p.Key), "workflow %s: %s", w.Name, p.Says)
		}
		if len(problems) == 0 {
			all = append(all, w)
		}
	}
	slices.SortStableFunc(all, func(a, b Workflow) int { return a.Line(0, "") - b.Line(0, "") })
	return all
}

// workflowKeys reads the keys beside a workflow's steps.
func (d *decoder) workflowKeys(w *Workflow, value any) {
	table, _ := value.(map[string]any)
	if w.Steps == nil { // that is reported
		return
	}
	into := map[string]*string{"deadline": &w.Deadline, "output": &w.Output, "on-end": &w.OnEnd, "again": &w.Again,
		"exclusive": &w.Exclusive, "max-runs-by": &w.MaxRunsBy}
	for _, key := range slices.Sorted(maps.Keys(table)) {
		text, isText := table[key].(string)
		switch {
		case key == "step":
		case key == "max-runs":
			d.maxRuns(w, table[key])
		case key == "on-end-input":
			d.onEndInput(w, table[key])
		case into[key] == nil:
			d.problems.add(w.Line(-1, key), "workflow %s: it has only steps, deadline, output, on-end, on-end-input, again, exclusive, "+
				"max-runs and max-runs-by, and no key %.50s. Beside it, a workflow whose name goes on with a dot needs quotes", w.Name, key)
		case !isText:
			d.problems.add(w.Line(-1, key), "workflow %s: %s must be a text in quotes", w.Name, key)
		default:
			*into[key] = text
		}
	}
}

func (d *decoder) onEndInput(w *Workflow, value any) {
	isSet, isBoolean := value.(bool)
	if !isBoolean {
		d.problems.add(w.Line(-1, "on-end-input"), "workflow %s: on-end-input must be true or false, without quotes", w.Name)
	}
	w.OnEndInput = isSet
}

// maxRuns refuses 0, which a definition takes for no limit, since its writer may have meant that no run begins.
func (d *decoder) maxRuns(w *Workflow, value any) {
	n, isInteger := value.(int64)
	if !isInteger || n < 1 {
		d.problems.add(w.Line(-1, "max-runs"), "workflow %s: max-runs must be a whole number of at least 1, without quotes. "+
			"For no limit, leave it out", w.Name)
		return
	}
	w.MaxRuns = int(min(n, math.MaxInt32))
}

func (d *decoder) steps(w Workflow, value any) (steps []workflow.Step) {
	table, _ := value.(map[string]any)
	list, isList := table["step"].([]any)
	if !isList {
		d.problems.add(d.keyLines.line(w.path), "write each step of a workflow as a table with the workflow's name, such as [[workflow.checkout.step]]")
		return nil
	}
	for i, one := range list {
		keys, isTable := one.(map[string]any)
		if !isTable {
			d.problems.add(w.Line(-1, ""), "write each step of a workflow as a table with the workflow's name, such as [[workflow.checkout.step]]")
			return nil
		}
		var step workflow.Step
		d.table(item(at(w.path, "step"), i), keys, &step)
		steps = append(steps, step)
	}
	return steps
}

// namesWorkflow reports whether the table [workflow] has one of a name, valid or not.
func namesWorkflow(value any, name string) bool {
	tables, _ := value.(map[string]any)
	return slices.ContainsFunc(EffectTables(tables), func(t EffectTable) bool { return t.Name() == name })
}
