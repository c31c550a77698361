package runs

import (
	"context"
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
