package acts

import (
	"cmp"
	"fmt"
	"strings"

	"comanda/store"
)

// Target is a target as it is shown.
type Target struct {
	store.Target
	State string `json:"state"` // "up", "paused", "offline" or "held"
	Until int64  `json:"-"`     // see store.Target.HoldEnds
	Till  bool   `json:"-"`     // the shop uses its till, so a target that is not real is no trial
	Rate  string `json:"-"`     // the setting of the rate that holds its tickets back, or ""

	DeliveryName string `json:"delivery,omitempty"` // of a real effect, as the settings spell it; "" for any other target

	Response store.Attempt `json:"-"` // see store.Tx.OutageResponse
}

func deliveryName(t store.Target) string {
	if !t.Real() || !store.IsOwnEffect(t.Name) || t.Name == store.Centre || t.Address == store.InWorkflow {
		return ""
	}
	return cmp.Or(string(t.Delivery), "exactly-once")
}

// Guarantee is DeliveryName for people. It also tells at-most-once, which the settings spell as key-ttl = "0s".
func (t Target) Guarantee() string {
	if t.DeliveryName != "" && t.AtMostOnce() {
		return "at-most-once"
	}
	return t.DeliveryName
}

// NamedItsWait reports whether Until is a time that the target has asked for. Otherwise it is that of the next probe.
func (t Target) NamedItsWait() bool { return t.Until > 0 && t.Until == t.HoldUntil }

// OwnStock reports whether this file's levels stand in the target's place.
func (t Target) OwnStock() bool {
	return t.Till && !t.Real() && (t.Name == store.LedgerInventory || t.Name == store.LedgerRelease)
}

// Targets are the program's targets, which names lists, and those of the file, as they stand.
func Targets(tx *store.Tx, names []string) ([]Target, error) {
	known, err := tx.AllTargets(names)
	till, unread := tx.UsesTill()
	all := make([]Target, len(known))
	for i, t := range known {
		response, err := tx.OutageResponse(t)
		if err != nil {
			return nil, err
		}
		all[i] = Target{t, t.State(tx.Now()), t.HoldEnds(tx.Now()), till, t.HeldByRate(tx.Now()), deliveryName(t), response}
	}
	return all, cmp.Or(err, unread)
}

// FindTarget returns one of Targets, or an error that lists them and is store.ErrNotFound.
func FindTarget(tx *store.Tx, names []string, name string) (Target, error) {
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
	return Target{}, noTarget(fmt.Sprintf("there is no target %.50q: the targets are %s", name, strings.Join(others, ", ")))
}

type noTarget string

func (e noTarget) Error() string { return string(e) }
func (noTarget) Unwrap() error   { return store.ErrNotFound }
