package operator

import (
	"comanda/store/appdb"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Release is the operator log's note of the refunds that a shop lets go with a catch-up. The zero value stands for none.
type Release struct {
	Detail string
	Says   outbox.Args
}

// CatchUp ends the epochs of restores and failovers, so that later tickets count as new and runs no longer wait for lost
// signals. It reports whether that changes anything, and returns ErrRefused before a copy's first start.
func CatchUp(tx *outbox.Tx, who string, release Release) (changed bool, err error) {
	if err := appdb.RefuseEarlyCatchUp(tx); err != nil {
		return false, err
	}
	epochs, err := outbox.CloseEpochs(tx)
	if err != nil {
		return false, err
	}
	if epochs == 0 && release == (Release{}) {
		return false, nil
	}
	if err := runs.CaughtUp(runs.In(tx)); err != nil {
		return false, err
	}
	return true, outbox.LogSaying(tx, who, "epoch caught up", "", release.Detail, release.Says)
}
