package runs

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

// A batch of signals, timers or plans shares its statements where its runs need the same one. What differs from run to run goes
// through db.Tx.ForAll, where it shares its round trips.

// inRounds splits a batch so that no two items of a round conflict, and those that do keep their order.
func inRounds[T any](items []T, conflict func(a, b T) bool) (rounds [][]T) {
	for _, item := range items {
		next := len(rounds)
		for next > 0 && !slices.ContainsFunc(rounds[next-1], func(earlier T) bool { return conflict(earlier, item) }) {
			next--
		}
		if next == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[next] = append(rounds[next], item)
	}
	return rounds
}

// doForAll runs a statement with inList, unless there are no ids.
func (tx *Tx) doForAll(statement string, ids []int64) error {
	if len(ids) == 0 {
		return nil
	}
	return tx.sql.Do(statement, db.IDList(ids))
}

func idsOf(runs []Run) (ids []int64) {
	for _, r := range runs {
		ids = append(ids, r.ID)
	}
	return ids
}

const (
	makeDue       = `UPDATE runs SET due = 1, version = version + 1`
	sqlMakeDueAll = makeDue + ` WHERE id` + inList
)

// makeDone takes tickets of any types that stay inside the database.
func (tx *Tx) makeDone(tickets ...outbox.Ticket) error {
	var types []string
	byType := map[string][]outbox.Ticket{}
	for _, t := range tickets {
		if byType[t.EffectType] == nil {
			types = append(types, t.EffectType)
		}
		byType[t.EffectType] = append(byType[t.EffectType], t)
	}
	for _, effectType := range types {
		if _, err := tx.outbox.RememberAll(byType[effectType], effectType, "remote"); err != nil {
			return err
		}
	}
	return nil
}
