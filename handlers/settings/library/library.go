// Package library reads what a Go program on package queue has set up in a database, so that it can be shown like settings.
package library

import (
	"slices"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Outline adds the library's effects, workflows and schedules to c. Like settings.Outline, the result is only fit to be shown.
func Outline(tx *outbox.Tx, c settings.RemoteConfig) (settings.RemoteConfig, error) {
	var targets []outbox.Target
	var workflows []workflow.Definition
	var schedules []runs.Schedule
	err := tx.Together(db.Into(&targets, tx.Targets), db.Into(&workflows, runs.In(tx).Workflows), db.Into(&schedules, runs.In(tx).Schedules))
	if err != nil {
		return c, err
	}
	inLibrary := map[string]bool{}
	for _, t := range targets {
		inLibrary[t.Name] = t.InLibrary() && !has(c, t.Name)
		if inLibrary[t.Name] && t.Address != outbox.InWorkflow {
			c.Targets = append(slices.Clip(c.Targets), settings.TargetConfig{Name: t.Name, Effect: true, URL: t.Address, Dialect: &target.Dialect{}})
		}
	}
	for _, d := range workflows {
		if inLibrary[d.Name] {
			c.Workflows = append(slices.Clip(c.Workflows), config.Workflow{Definition: d})
		}
	}
	for _, s := range schedules {
		if inLibrary[s.Ticket] {
			c.Periodic = append(slices.Clip(c.Periodic), config.Periodic{Periodic: s.Periodic})
		}
	}
	return c, nil
}

func has(c settings.RemoteConfig, name string) bool {
	isEffect := slices.ContainsFunc(c.Targets, func(t settings.TargetConfig) bool { return t.Name == name })
	return isEffect || slices.ContainsFunc(c.Workflows, func(w config.Workflow) bool { return w.Name == name })
}
