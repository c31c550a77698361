package acts

import (
	"slices"

	"comanda/store"
)

// Wait is a reason why retried tickets do not go out now.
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
func (a Act) waits(tx *store.Tx, tickets []One) (all []Wait, err error) {
	sends := a.Do == store.ActRetry || a.Do == store.ActResend
	if !sends || len(tickets) == 0 {
		return nil, nil
	}
	paused, err := tx.Paused()
	if err != nil {
		return nil, err
	}
	if paused {
		all = append(all, Wait{State: "paused"})
	}
	targets, err := tx.Targets()
	for _, t := range targets {
		goesThere := func(o One) bool { return store.TargetOf(a.ledgerType(o.Effect)) == store.Family(t.Name) }
		if state := t.State(tx.Now()); state != "up" && slices.ContainsFunc(tickets, goesThere) {
			all = append(all, Wait{t.Name, state})
		}
	}
	return all, err
}
