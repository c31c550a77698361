// Package deploy decides whose workflows, schedules and rules apply while several processes share a database.
//
// Each process records its settings at its start. Of the running processes the one that has started last wins, item by item.
// When a process has gone, any other one applies the settings of those that remain.
package deploy

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/runs"
	"comanda/store/internal/shop"
)

// Settings are those that a process shares with all others of its database.
type Settings struct {
	IsServer  bool                  `json:"is_server"` // or else a relay
	Workflows []workflow.Definition `json:"workflows"`
	Periodic  []runs.Periodic       `json:"periodic"`
	Zone      string                `json:"zone"` // as for SetPeriodic
	Rules     []shop.Rule           `json:"rules"`
}

// process is a row of deployments.
type process struct {
	holder string
	start  int64
	Settings
}

const (
	sqlProcesses = `SELECT holder, start, settings FROM deployments ORDER BY start, holder`
	sqlAdd       = `INSERT INTO deployments (holder, start, settings) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`
	sqlRemove    = `DELETE FROM deployments WHERE holder = $1`
)

// readProcesses lists them in the order of their starts.
func readProcesses(tx *outbox.Tx) ([]process, error) {
	return engine.Collect(outbox.SQL(tx), sqlProcesses, nil, func(scan func(...any) error, p *process) error {
		var text string
		if err := scan(&p.holder, &p.start, &text); err != nil {
			return err
		}
		_ = json.Unmarshal([]byte(text), &p.Settings) // a damaged row must not stop the start that removes it
		return nil
	})
}

// updateProcesses adds this process, removes those that have gone, and returns the rest.
func (d *Deployment) updateProcesses(tx *outbox.Tx) (running []process, err error) {
	text, _ := json.Marshal(d.own.Settings) // texts always can be
	if err := outbox.SQL(tx).Do(sqlAdd, d.own.holder, d.own.start, string(text)); err != nil {
		return nil, err
	}
	all, err := readProcesses(tx)
	if err != nil {
		return nil, err
	}
	for _, p := range all {
		if !d.hasGone(p) {
			running = append(running, p)
			continue
		}
		if err := outbox.SQL(tx).Do(sqlRemove, p.holder); err != nil {
			return nil, err
		}
	}
	return running, nil
}

func (d *Deployment) hasGone(p process) bool {
	return p.holder != d.own.holder && !outbox.HolderLives(d.db, p.holder)
}

func applyWorkflows(tx *outbox.Tx, running []process) error {
	var winners []workflow.Definition
	for _, p := range slices.Backward(running) {
		for _, d := range p.Workflows {
			if !slices.ContainsFunc(winners, func(w workflow.Definition) bool { return w.Name == d.Name }) {
				winners = append(winners, d)
			}
		}
	}
	if err := runs.KeepOnlyWorkflows(runs.In(tx), winners); err != nil {
		return err
	}
	return runs.In(tx).SetWorkflows(winners, "start")
}

func applyRules(tx *outbox.Tx, running []process) error {
	rules := running[len(running)-1].Rules
	lacksSettings, err := tx.LacksSettings()
	if err != nil {
		return err
	}
	if lacksSettings && len(rules) == 0 { // a restored database keeps its own meanwhile
		return nil
	}
	_, err = shop.In(tx).SetRules(rules, "start")
	return err
}

// differences names the settings on which some processes disagree, as the file of settings names them.
func differences(all []process) []string {
	differing := map[string]bool{}
	zones := map[string]bool{}
	for i, p := range all {
		own := p.items()
		next := all[(i+1)%len(all)].items() // in a ring, each difference shows between two neighbours
		for name := range own {
			if !reflect.DeepEqual(own[name], next[name]) {
				differing[name] = true
			}
		}
		if p.Zone != "" && len(p.Periodic) > 0 {
			zones[p.Zone] = true
		}
	}
	if len(zones) > 1 {
		differing["zone"] = true
	}
	return slices.Sorted(maps.Keys(differing))
}

func (s Settings) items() map[string]any {
	items := map[string]any{}
	for _, d := range s.Workflows {
		items["workflow."+d.Name] = d
	}
	for _, p := range s.Periodic {
		items["periodic."+p.Name] = p
	}
	rules := map[shop.Rule]bool{}
	for _, r := range s.Rules {
		rules[r] = true
	}
	items["rule"] = rules
	return items
}
