package app

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/relay"
	"comanda/relay/node"
	"comanda/schema/workflow"
	"comanda/store/deploy"
	"comanda/store/runs"
)

type (
	// Workflow is a workflow that a Go program gives without a file. Its steps have the keys of [[workflow.NAME.step]].
	Workflow = workflow.Definition
	// Step is one step of a Workflow.
	Step = workflow.Step
	// Periodic is a table [[periodic]] that a Go program gives without a file.
	Periodic = runs.Periodic
)

// workflowsOf returns the workflows of the settings, followed by the program's own.
func (e Env) workflowsOf(c settings.RemoteConfig) []config.Workflow {
	all := slices.Clone(c.Workflows)
	for _, d := range e.Workflows {
		all = append(all, config.Workflow{Definition: d})
	}
	for i, w := range all {
		all[i].Definition = w.WithReadOnly(c.ReadOnlyEffects())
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

// definitions are those of the settings and of the program.
func (e Env) definitions(c settings.RemoteConfig) node.Definitions {
	d := node.Definitions{BuiltIn: slices.Concat(slices.Collect(maps.Keys(e.Effects)), e.Effects.Targets()), Ordered: map[string]bool{}}
	for _, t := range c.Targets {
		if t.Effect {
			d.Ordered[t.Name] = t.Ordered
		}
		if t.Effect && t.Policy().Delivery == AtLeastOnce {
			d.AtLeastOnce = append(d.AtLeastOnce, t.Name)
		}
	}
	for _, f := range e.Funcs {
		d.Ordered[f.Type] = f.Ordered
		if f.Delivery == AtLeastOnce {
			d.AtLeastOnce = append(d.AtLeastOnce, f.Type)
		}
	}
	for _, w := range e.workflowsOf(c) {
		d.Workflows = append(d.Workflows, w.Definition)
	}
	for _, p := range e.periodicOf(c) {
		d.Periodic = append(d.Periodic, p.Periodic)
	}
	return d
}

// checkWorkflows gives the problems of the definitions their lines in the settings.
func (e Env) checkWorkflows(c settings.RemoteConfig) (all []config.Problem) {
	workflows, periodic := e.workflowsOf(c), e.periodicOf(c)
	for _, p := range e.definitions(c).Check() {
		problem := config.Problem{Says: p.Says}
		if p.InPeriodic {
			problem.Line = periodic[p.Index].Line(p.Key)
		} else {
			problem.Line = workflows[p.Index].Line(p.Step, p.Key)
		}
		all = append(all, problem)
	}
	return all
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

func (a *Appliance) sharedSettings() deploy.Settings {
	d := a.env.definitions(a.config.Remote)
	s := deploy.Settings{Zone: a.zoneName(), Rules: a.config.Remote.Rules, Workflows: d.Workflows, Periodic: d.Periodic}
	if a.server != nil {
		s.IsServer, s.LocalLoginSettings = true, a.server.config.LocalLogin()
	}
	return s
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
