package node

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"comanda/schema/ident"
	"comanda/schema/schedule"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Definitions are all that a ticket's type can name in one program.
type Definitions struct {
	BuiltIn   []string        // the effects that are part of the program, and are simulated without an address
	Ordered   map[string]bool // has a key for each of the application's own effects
	Workflows []workflow.Definition
	Periodic  []runs.Periodic

	AtLeastOnce []string // the own effects with that delivery mode
}

// Declare notes an own effect, which steps and schedules may then name.
func (d *Definitions) Declare(name string, isOrdered bool, delivery outbox.DeliveryMode) {
	if d.Ordered == nil {
		d.Ordered = map[string]bool{}
	}
	d.Ordered[name] = isOrdered
	if delivery == outbox.AtLeastOnce {
		d.AtLeastOnce = append(d.AtLeastOnce, name)
	}
}

// Problem is a fault of Definitions.
type Problem struct {
	InPeriodic bool // or else in Workflows
	Index      int  // there
	Step       int  // of that workflow, or -1
	Key        string
	Says       string
}

func inWorkflow(index, step int, key string) Problem {
	return Problem{Index: index, Step: step, Key: key}
}

func inPeriodic(index int, key string) Problem {
	return Problem{InPeriodic: true, Index: index, Key: key}
}

// Check checks the workflows and the periodic tickets against the effects.
func (d Definitions) Check() []Problem {
	n := &names{Definitions: d}
	catalog := workflow.Catalog{}
	for i, w := range d.Workflows {
		catalog[w.Name] = w
		n.addWorkflow(i, w)
	}
	for i, w := range d.Workflows {
		n.checkSteps(i, w, catalog)
		n.checkOnEnd(i, w)
	}
	var schedules []string
	for i, p := range d.Periodic {
		n.checkPeriodic(i, p, schedules)
		schedules = append(schedules, p.Name)
	}
	return n.problems
}

// names is the state of one Check.
type names struct {
	Definitions
	workflowNames []string
	problems      []Problem
}

func (n *names) refuse(p Problem, format string, args ...any) {
	p.Says = fmt.Sprintf(format, args...)
	n.problems = append(n.problems, p)
}

func (n *names) addWorkflow(index int, w workflow.Definition) {
	_, isEffect := n.Ordered[w.Name]
	place := inWorkflow(index, -1, "")
	if err := outbox.CheckNewEffectName(w.Name); err != nil {
		n.refuse(place, "a workflow is named like an effect, and %s", err)
	} else if isEffect || slices.Contains(n.BuiltIn, w.Name) || slices.Contains(n.workflowNames, w.Name) {
		n.refuse(place, "workflow %s: an effect or another workflow has this name, and a ticket's type must name only one", w.Name)
	}
	n.workflowNames = append(n.workflowNames, w.Name)
}

func (n *names) checkSteps(index int, w workflow.Definition, catalog workflow.Catalog) {
	_, problems := workflow.Compile(w)
	for _, p := range append(problems, catalog.Check(w)...) {
		n.refuse(inWorkflow(index, p.Step, p.Key), "workflow %s: %s", w.Name, p.Says)
	}
	check := func(step int, key, effect string) {
		if effect == "" {
			return
		}
		if fault := n.faultAsStep(effect); fault != "" {
			n.refuse(inWorkflow(index, step, key), "workflow %s: step %s: %s", w.Name, w.Steps[step].Name, fault)
		}
	}
	for i, s := range w.Steps {
		check(i, "effect", s.Effect)
		check(i, "undo", s.Undo)
		_, isOwn := n.Ordered[s.Effect]
		if s.GiveUp && isOwn && !slices.Contains(n.AtLeastOnce, s.Effect) {
			const says = "workflow %s: step %s: give-up needs an at-least-once effect, and a send of %s that is in doubt must be resolved"
			n.refuse(inWorkflow(index, i, "give-up"), says, w.Name, s.Name, s.Effect)
		}
		if s.Workflow != "" && !slices.Contains(n.workflowNames, s.Workflow) {
			n.refuse(inWorkflow(index, i, "workflow"), "workflow %s: step %s: %s", w.Name, s.Name, n.unknownWorkflow(s.Workflow))
		}
	}
}

func (n *names) checkOnEnd(index int, w workflow.Definition) {
	if w.OnEnd == "" {
		return
	}
	place := inWorkflow(index, -1, "on-end")
	known := slices.Concat(slices.Sorted(maps.Keys(n.Ordered)), n.workflowNames)
	if !slices.Contains(known, w.OnEnd) {
		n.refuse(place, "workflow %s: on-end must be an effect of your own or a workflow, and %s", w.Name, n.unknownEffect(w.OnEnd, known))
	}
}

func (n *names) unknownWorkflow(name string) string {
	_, isEffect := n.Ordered[name]
	like := ident.Nearest(name, n.workflowNames)
	switch {
	case isEffect:
		return fmt.Sprintf("%s is an effect: write effect = %[1]q", name)
	case like != "":
		return fmt.Sprintf("there is no valid workflow %.50q: did you mean %s?", name, like)
	}
	return fmt.Sprintf("there is no valid workflow %.50q", name)
}

// faultAsStep says why an effect can't be a step or an undo, or is "".
func (n *names) faultAsStep(effect string) string {
	isOrdered, isOwn := n.Ordered[effect]
	switch {
	case isOrdered:
		return fmt.Sprintf("%s is ordered, so a step that waits could hold up its own undo: a workflow orders its steps by after", effect)
	case isOwn:
		return ""
	case slices.Contains(n.workflowNames, effect):
		return fmt.Sprintf("%s is a workflow, and no effect: a step starts it with workflow = %[1]q, and an undo can't", effect)
	case !outbox.IsOwnEffect(effect), slices.Contains(n.BuiltIn, effect):
		return fmt.Sprintf("%s is built in, and a step must be an effect of your own", effect)
	}
	return n.unknownEffect(effect, slices.Sorted(maps.Keys(n.Ordered)))
}

func (n *names) unknownEffect(effect string, known []string) string {
	if like := ident.Nearest(effect, known); like != "" {
		return fmt.Sprintf("there is no effect %.50q: did you mean %s?", effect, like)
	}
	return fmt.Sprintf("there is no effect %.50q: add a table [effect.%.50[1]s] with its url, or a Go effect to Config.Tasks, or its name to the effects of [app]", effect)
}

var periodicName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)

func (n *names) checkPeriodic(index int, p runs.Periodic, earlier []string) {
	if !periodicName.MatchString(p.Name) {
		n.refuse(inPeriodic(index, "name"), "periodic: name must be in lower case, of at most 64 letters, digits, dots, - and _, not %.50q", p.Name)
		return
	}
	if slices.Contains(earlier, p.Name) {
		n.refuse(inPeriodic(index, "name"), "periodic %s: an earlier one has this name", p.Name)
	}
	if _, err := schedule.Parse(p.Cron); err != nil {
		n.refuse(inPeriodic(index, "cron"), `periodic %s: %s: write five fields, such as cron = "0 3 * * *"`, p.Name, err)
	}
	if !slices.Contains([]string{"", "allow", "skip"}, p.Overlap) {
		n.refuse(inPeriodic(index, "overlap"), `periodic %s: overlap must be "allow" or "skip", not %.50q`, p.Name, p.Overlap)
	}
	known := slices.Concat(slices.Sorted(maps.Keys(n.Ordered)), n.workflowNames)
	if !slices.Contains(known, p.Ticket) {
		n.refuse(inPeriodic(index, "ticket"), "periodic %s: ticket must be an effect of your own or a workflow, and %s", p.Name, n.unknownEffect(p.Ticket, known))
	}
}
