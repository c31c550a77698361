package app

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/config"
	"comanda/handlers/settings"
	"comanda/relay"
	"comanda/schema/workflow"
	"comanda/store"
)

type (
	// Workflow is a workflow that a Go program gives without a file. Its steps have the keys of [[workflow.NAME.step]].
	Workflow = workflow.Definition
	// Step is one step of a Workflow.
	Step = workflow.Step
	// Periodic is a table [[periodic]] that a Go program gives without a file.
	Periodic = store.Periodic
)

// workflowsOf returns the workflows of the settings, followed by the program's own.
func (e Env) workflowsOf(c settings.RemoteConfig) []config.Workflow {
	all := slices.Clone(c.Workflows)
	for _, d := range e.Workflows {
		all = append(all, config.Workflow{Definition: d})
	}
	return all
}

// periodicOf returns the schedules of the settings, followed by the program's own.
func (e Env) periodicOf(c settings.RemoteConfig) []config.Periodic {
	all := slices.Clone(c.Periodic)
	for _, p := range e.Periodic {
		all = append(all, config.Periodic{Periodic: p})
	}
	return all
}

// names knows what a ticket's type can name in one program with one file of settings.
type names struct {
	inCode    []string        // the effects that are part of the program, and are simulated without an address
	ordered   map[string]bool // has a key for each of the application's own effects
	workflows []string
	problems  []config.Problem
}

// checkWorkflows checks the workflows and the periodic tickets against the effects of the settings and of the program.
func (e Env) checkWorkflows(c settings.RemoteConfig) []config.Problem {
	n := &names{inCode: slices.Concat(slices.Collect(maps.Keys(e.Effects)), e.Effects.Targets()), ordered: map[string]bool{}}
	for _, t := range c.Targets {
		if t.Effect {
			n.ordered[t.Name] = t.Ordered
		}
	}
	for _, f := range e.Funcs {
		n.ordered[f.Type] = f.Ordered
	}
	workflows := e.workflowsOf(c)
	catalog := workflow.Catalog{}
	for _, w := range workflows {
		catalog[w.Name] = w.Definition
		n.addWorkflow(w)
	}
	for _, w := range workflows {
		n.checkSteps(w, catalog)
		n.checkOnEnd(w)
	}
	var schedules []string
	for _, p := range e.periodicOf(c) {
		n.checkPeriodic(p, schedules)
		schedules = append(schedules, p.Name)
	}
	return n.problems
}

func (n *names) refuse(line int, format string, args ...any) {
	n.problems = append(n.problems, config.Problem{Line: line, Says: fmt.Sprintf(format, args...)})
}

func (n *names) addWorkflow(w config.Workflow) {
	_, isEffect := n.ordered[w.Name]
	line := w.Line(-1, "")
	if err := config.CheckEffectName(w.Name); err != nil {
		n.refuse(line, "a workflow is named like an effect, and %s", err)
	} else if isEffect || slices.Contains(n.inCode, w.Name) || slices.Contains(n.workflows, w.Name) {
		n.refuse(line, "workflow %s: an effect or another workflow has this name, and a ticket's type must name only one", w.Name)
	}
	n.workflows = append(n.workflows, w.Name)
}

func (n *names) checkSteps(w config.Workflow, catalog workflow.Catalog) {
	_, problems := workflow.Compile(w.Definition)
	for _, p := range append(problems, catalog.Check(w.Definition)...) {
		n.refuse(w.Line(p.Step, p.Key), "workflow %s: %s", w.Name, p.Says)
	}
	check := func(step int, key, effect string) {
		if effect == "" {
			return
		}
		if fault := n.faultAsStep(effect); fault != "" {
			n.refuse(w.Line(step, key), "workflow %s: step %s: %s", w.Name, w.Steps[step].Name, fault)
		}
	}
	for i, s := range w.Steps {
		check(i, "effect", s.Effect)
		check(i, "undo", s.Undo)
		if s.Workflow != "" && !slices.Contains(n.workflows, s.Workflow) {
			n.refuse(w.Line(i, "workflow"), "workflow %s: step %s: %s", w.Name, s.Name, n.unknownWorkflow(s.Workflow))
		}
	}
}

func (n *names) checkOnEnd(w config.Workflow) {
	if w.OnEnd == "" {
		return
	}
	line := w.Line(-1, "on-end")
	known := slices.Concat(slices.Sorted(maps.Keys(n.ordered)), n.workflows)
	if !slices.Contains(known, w.OnEnd) {
		n.refuse(line, "workflow %s: on-end must be an effect of your own or a workflow, and %s", w.Name, n.unknownEffect(w.OnEnd, known))
	}
}

func (n *names) unknownWorkflow(name string) string {
	_, isEffect := n.ordered[name]
	like := config.Nearest(name, n.workflows)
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
	isOrdered, isOwn := n.ordered[effect]
	switch {
	case isOrdered:
		return fmt.Sprintf("%s is ordered, so a step that waits could hold up its own undo: a workflow orders its steps by after", effect)
	case isOwn:
		return ""
	case slices.Contains(n.workflows, effect):
		return fmt.Sprintf("%s is a workflow, and no effect: a step starts it with workflow = %[1]q, and an undo can't", effect)
	case !store.IsOwnEffect(effect), slices.Contains(n.inCode, effect):
		return fmt.Sprintf("%s is built in, and a step must be an effect of your own", effect)
	}
	return n.unknownEffect(effect, slices.Sorted(maps.Keys(n.ordered)))
}

func (n *names) unknownEffect(effect string, known []string) string {
	if like := config.Nearest(effect, known); like != "" {
		return fmt.Sprintf("there is no effect %.50q: did you mean %s?", effect, like)
	}
	return fmt.Sprintf("there is no effect %.50q: add a table [effect.%.50[1]s] with its url, or an app.Func", effect)
}

var periodicName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)

func (n *names) checkPeriodic(p config.Periodic, earlier []string) {
	if !periodicName.MatchString(p.Name) {
		n.refuse(p.Line("name"), "periodic: name must be in lower case, of at most 64 letters, digits, dots, - and _, not %.50q", p.Name)
		return
	}
	if slices.Contains(earlier, p.Name) {
		n.refuse(p.Line("name"), "periodic %s: an earlier one has this name", p.Name)
	}
	if _, err := relay.ParseSchedule(p.Cron); err != nil {
		n.refuse(p.Line("cron"), `periodic %s: %s: write five fields, such as cron = "0 3 * * *"`, p.Name, err)
	}
	if !slices.Contains([]string{"", "allow", "skip"}, p.Overlap) {
		n.refuse(p.Line("overlap"), `periodic %s: overlap must be "allow" or "skip", not %.50q`, p.Name, p.Overlap)
	}
	known := slices.Concat(slices.Sorted(maps.Keys(n.ordered)), n.workflows)
	if !slices.Contains(known, p.Ticket) {
		n.refuse(p.Line("ticket"), "periodic %s: ticket must be an effect of your own or a workflow, and %s", p.Name, n.unknownEffect(p.Ticket, known))
	}
}

// addWorkflows checks the workflows and the periodic tickets, and makes the workflows' names types of tickets.
func (a *Appliance) addWorkflows(c settings.RemoteConfig) error {
	var faults []string
	for _, p := range a.env.checkWorkflows(c) {
		faults = append(faults, p.String())
	}
	if len(faults) > 0 {
		return errors.New(strings.Join(faults, "; "))
	}
	for _, w := range a.env.workflowsOf(c) {
		a.effects[w.Name] = relay.Workflow{Name: w.Name}
	}
	return nil
}

// recordWorkflows is a part of the transaction that records a start.
func (a *Appliance) recordWorkflows(tx *store.Tx) (err error) {
	shared := store.SharedSettings{IsServer: a.server != nil, Zone: a.zoneName(), Rules: a.config.Remote.Rules}
	for _, w := range a.env.workflowsOf(a.config.Remote) {
		shared.Workflows = append(shared.Workflows, w.Definition)
	}
	for _, p := range a.env.periodicOf(a.config.Remote) {
		shared.Periodic = append(shared.Periodic, p.Periodic)
	}
	a.deployment, err = store.RecordDeployment(a.db, tx, a.holder, shared)
	return err
}

// zoneName is the shop's time zone. A relay has no flag for it, so without one in its file it leaves that to a server.
func (a *Appliance) zoneName() string {
	if a.server == nil {
		return a.config.Remote.Zone
	}
	if a.server.config.Zone == nil {
		return "Local"
	}
	return cmp.Or(a.server.config.Zone.String(), "Local")
}

// periodicNames are the schedules that this process serves.
func (a *Appliance) periodicNames() (names []string) {
	for _, p := range a.env.periodicOf(a.config.Remote) {
		names = append(names, p.Name)
	}
	return names
}
