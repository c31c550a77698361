package acts

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Wait is a reason why tickets do not go out now.
type Wait struct {
	Target string // "" for all relays
	State  string // as Target.State
}

func (w Wait) String() string {
	switch {
	case w.Target == "":
		return "all relays are paused: the tickets will wait until they are resumed"
	case w.State == "paused":
		return w.Target + " is paused: its tickets will wait until it is resumed"
	}
	return w.Target + " is " + w.State + ": its tickets will wait until it is back"
}

// waits returns the pauses and outages that these tickets meet, if the act sends them.
func (a Action) waits(tx *outbox.Tx, tickets []One) ([]Wait, error) {
	if !a.kind().Sends || len(tickets) == 0 {
		return nil, nil
	}
	effects := make([]string, len(tickets))
	for i, t := range tickets {
		effects[i] = a.ledgerType(t.Effect)
	}
	return WaitsOf(tx, effects...)
}

// WaitsOf returns the pauses and outages that tickets of these effects meet. The names are the ledger's.
func WaitsOf(tx *outbox.Tx, effects ...string) (all []Wait, err error) {
	var paused bool
	var targets []outbox.Target
	if err := tx.Together(db.Into(&paused, tx.Paused), db.Into(&targets, tx.Targets)); err != nil {
		return nil, err
	}
	if paused {
		all = append(all, Wait{State: "paused"})
	}
	for _, t := range targets {
		goesThere := func(effect string) bool { return outbox.TargetOf(effect) == outbox.Family(t.Name) }
		state := t.State(tx.Now())
		if state != outbox.TargetUp && slices.ContainsFunc(effects, goesThere) {
			all = append(all, Wait{t.Name, state})
		}
	}
	return all, nil
}
