package db

import (
	"context"
	"errors"
	"time"

	"comanda/store/db/postgres"
)

// On a server, other clients keep transactions open beside the writer.

// ErrHeld is the ErrBusy of a write that has met a row or a key of such a transaction. Other writes go on.
var ErrHeld = errors.New("another client's open transaction holds a row")

// afterWait judges a group that has failed. A member that met a row is answered at once. A lock on a whole table may be the
// server's own and end soon, so the group is run again with a longer wait.
func afterWait(tx *Tx, group []*member, err error) (_ error, again bool) {
	if postgres.WaitedForRow(tx.err) {
		return serverError{err, []error{ErrHeld}}, false
	}
	if tx.patient || postgres.FaultOf(tx.err) != postgres.Busy {
		return err, false
	}
	for _, m := range group {
		m.patient = true
	}
	return err, true
}

// oftenEnough is the longest pause between two polls that spares a claim its own look for arrivals.
const oftenEnough = 100 * time.Millisecond

// AdmitArrivals has a server admit the tickets that other clients have committed, unless Listen sees to that.
func AdmitArrivals(ctx context.Context, db *DB) {
	if db.OnServer() && db.others.often.Load() == 0 {
		Poll(ctx, db)
	}
}

// Poll looks for the commits of other processes now, and on a server admits their tickets.
func Poll(ctx context.Context, db *DB) {
	_ = db.asWriter(ctx, db.pollOthers) // the caller's write meets the same error
}

// AdmitFirst has a draft's own round trip admit the tickets of other programs, before its statements. A transaction that runs
// under the lock leaves them to the next poll.
func AdmitFirst(tx *Tx) {
	if tx.draft != nil {
		tx.draft.Admits = true
	}
}
