package acts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/trend"
)

// Target is a target as it is shown.
type Target struct {
	outbox.Target
	State string `json:"state"` // "up", "paused", "offline" or "held"
	Until int64  `json:"-"`     // see outbox.Target.HoldEnds
	Till  bool   `json:"-"`     // the shop uses its till, so a target that is not real is no trial
	Rate  string `json:"-"`     // the setting of the rate that holds its tickets back, or ""

	HoldsRefunds bool `json:"-"` // it is the gateway, is not connected, and is not simulated either

	DeliveryName string `json:"delivery,omitempty"` // of a real effect, as the settings spell it; "" for any other target

	Response outbox.Attempt `json:"-"` // see outbox.Tx.OutageResponse

	// Only a paused workflow has these. A pause does not stop its runs, but a pause of the effects of their steps does.
	PauseNote      string   `json:"pause_note,omitempty"`
	EffectsToPause []string `json:"effects_to_pause,omitempty"`
}

// explainPause sets PauseNote and EffectsToPause.
func (t *Target) explainPause(tx *outbox.Tx) error {
	if t.Paused == nil || t.Address != outbox.InWorkflow {
		return nil
	}
	workflows, err := runs.In(tx).Workflows()
	if err != nil {
		return err
	}
	t.EffectsToPause = effectsOfSteps(workflows, t.Name)
	t.PauseNote = "no new run starts, but the started runs, its chains and its queues go on"
	if len(t.EffectsToPause) > 0 {
		t.PauseNote += ". To hold their steps, also pause these effects: " + strings.Join(t.EffectsToPause, ", ")
	}
	return nil
}

// effectsOfSteps lists the effects of a workflow's steps and of its children's. It leaves out the undos, since a run that is
// cancelled meanwhile should still give back what it has taken.
func effectsOfSteps(all []workflow.Definition, name string) (effects []string) {
	names := []string{name}
	for i := 0; i < len(names); i++ { // names grows by the children
		at := slices.IndexFunc(all, func(d workflow.Definition) bool { return d.Name == names[i] })
		if at < 0 {
			continue
		}
		for _, step := range all[at].Steps {
			if step.Effect != "" && !slices.Contains(effects, step.Effect) {
				effects = append(effects, step.Effect)
			}
			if step.Workflow != "" && !slices.Contains(names, step.Workflow) {
				names = append(names, step.Workflow)
			}
		}
	}
	return effects
}

func deliveryName(t outbox.Target) string {
	if !t.Real() || !outbox.IsOwnEffect(t.Name) || t.Name == outbox.Centre || t.Address == outbox.InWorkflow {
		return ""
	}
	return cmp.Or(string(t.Delivery), "exactly-once")
}

// Guarantee is DeliveryName for people. It also tells at-most-once, which is the default mode with a key-ttl of 0.
func (t Target) Guarantee() string {
	if t.DeliveryName != "" && t.AtMostOnce() {
		return "at-most-once"
	}
	return t.DeliveryName
}

// IsTooSlow reports whether timeouts keep the target's circuit breaker open.
func (t Target) IsTooSlow() bool { return t.Response.Reason().Cause.IsTooSlow() }

// NamedItsWait reports whether Until is a time that the target has asked for. Otherwise it is that of the next probe.
func (t Target) NamedItsWait() bool { return t.Until > 0 && t.Until == t.HoldUntil }

// OwnStock reports whether this file's levels stand in the target's place.
func (t Target) OwnStock() bool {
	return t.Till && !t.Real() && (t.Name == outbox.LedgerInventory || t.Name == outbox.LedgerRelease)
}

// Targets are the program's targets, which names lists, and those of the file, as they stand.
func Targets(tx *outbox.Tx, names []string) ([]Target, error) {
	known, err := tx.AllTargets(names)
	till, unread := journal.In(tx).UsesTill()
	all := make([]Target, len(known))
	for i, t := range known {
		response, err := trend.In(tx).OutageResponse(t)
		if err != nil {
			return nil, err
		}
		all[i] = Target{
			Target: t, State: t.State(tx.Now()), Until: t.HoldEnds(tx.Now()), Till: till, Rate: t.HeldByRate(tx.Now()),
			DeliveryName: deliveryName(t), Response: response,
		}
		if t.Name == outbox.LedgerRefund && !t.Real() {
			simulates, err := shop.In(tx).SimulatesRefunds()
			if err != nil {
				return nil, err
			}
			all[i].HoldsRefunds = !simulates
		}
		if err := all[i].explainPause(tx); err != nil {
			return nil, err
		}
	}
	return all, cmp.Or(err, unread)
}

// FindTarget returns one of Targets, or an error that lists them and is outbox.ErrNotFound.
func FindTarget(tx *outbox.Tx, names []string, name string) (Target, error) {
	all, err := Targets(tx, names)
	if err != nil {
		return Target{}, err
	}
	var others []string
	for _, t := range all {
		if t.Name == name {
			return t, nil
		}
		others = append(others, t.Name)
	}
	return Target{}, noTarget(fmt.Sprintf("there is no effect %.50q: the effects are %s", name, strings.Join(others, ", ")))
}

type noTarget string

func (e noTarget) Error() string { return string(e) }
func (noTarget) Unwrap() error   { return outbox.ErrNotFound }
