package node

import (
	"time"

	"comanda/effects"
	"comanda/relay/config"
	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// Tasks are the effects, workflows and schedules of one process, whether they come from comanda.toml or from Go.
type Tasks struct {
	Definitions

	Effects config.Effects
	Remotes []config.Remote
	Targets []outbox.TargetAddress   // what the database records of Remotes
	Keep    map[string]time.Duration // for how long the ended runs of a workflow stay
}

// NewTasks returns an empty set.
func NewTasks() *Tasks {
	return &Tasks{Effects: config.Effects{}, Keep: map[string]time.Duration{}}
}

// AddEffect assembles a real target: its client, the fast paths that its settings allow, and its record in the database.
func (t *Tasks) AddEffect(e Effect, network *effects.Network) {
	remote := newRemote(e, network)
	t.Remotes = append(t.Remotes, remote)
	t.Targets = append(t.Targets, outbox.TargetAddress{
		Name: remote.Name, URL: remote.Address, Credential: remote.Credential, Ordered: remote.Ordered, KeyTTL: remote.KeyTTL,
		LookedUp: remote.CanLookup, EffectPolicy: remote.EffectPolicy, Keep: e.Keep,
	})
	if e.Own != nil {
		t.Effects[remote.Name] = e.Own
		t.Declare(remote.Name, remote.Ordered, remote.Delivery)
	}
}

// AddWorkflow makes a workflow's name a type of tickets. A keep of 0 leaves its runs to the database's retention.
func (t *Tasks) AddWorkflow(d workflow.Definition, keep time.Duration) {
	t.Workflows = append(t.Workflows, d)
	t.Effects[d.Name] = config.Workflow{Name: d.Name}
	if keep != 0 {
		t.Keep[d.Name] = keep
	}
}
