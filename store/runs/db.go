package runs

import (
	"context"
	"slices"
	"strconv"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Open opens the outbox with workflows: a restore or a failover holds their runs, and their timers follow the clock.
func Open(ctx context.Context, path string, opt db.Options, above outbox.Above) (*outbox.DB, error) {
	above.Orders = WithStepSQL(above.Orders)
	above.Runs = outbox.RunHooks{
		ClockSet:    func(tx *outbox.Tx, step int64) error { return ClockSet(In(tx), step) },
		EpochBegins: func(tx *outbox.Tx) error { return EpochBegins(In(tx)) },
		GapChanged:  func(tx *outbox.Tx) error { return HoldOpenChoices(In(tx)) },
	}
	return outbox.Open(ctx, path, opt, above)
}

// WithStepSQL adds this layer's answers to the outbox's questions.
func WithStepSQL(answers outbox.OrderSQL) outbox.OrderSQL {
	answers.StepIsHeld = StepIsHeld
	answers.PlannedAsUnsent = PlannedAsUnsent
	return answers
}

// Tx is this layer's side of one transaction.
type Tx struct {
	outbox *outbox.Tx
	sql    *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{outbox: tx, sql: outbox.SQL(tx)} }

// inList follows a column whose value is among the ids of the JSON array $1.
const inList = ` IN (SELECT value FROM json_each($1))`

// inKeys is inList for texts.
const inKeys = ` IN (SELECT value FROM json_each($1, '$'))`

const isUnfinished = `state IN ('running', 'rolling_back')`

// decimal and bit write values for db.RowList.
func decimal[N int | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

func bit(set bool) string {
	if set {
		return "1"
	}
	return "0"
}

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
