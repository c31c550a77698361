package outbox

import (
	"slices"

	"comanda/store/db"
)

// A claim of an at-least-once effect may take tickets that have no worker yet. A crash leaves them in doubt, which in that mode
// only means that they are sent.

// mayBePrefetched selects an application's small tickets that were never claimed. A retry may be of a ticket that crashes the
// process, and a step of a run or a ticket of an order must meet its gate just before its send.
const mayBePrefetched = `(attempts = 0 AND ` + isSmall + ` AND NOT ` + isStep + ` AND NOT ` + ofOrder + `)`

// prefetchFor is how many tickets a claim may take beyond its limit. The database's delivery mode decides, since during a
// deploy the process may have another.
func (r ClaimRequest) prefetchFor(delivery DeliveryMode) int {
	if delivery != AtLeastOnce || !IsOwnEffect(r.Scope.target) {
		return 0
	}
	return r.Prefetch
}

const sqlNotToPrefetch = `SELECT id FROM outbox WHERE ` + isAmong + ` AND NOT ` + mayBePrefetched + ` ORDER BY ` + db.Sorted + `id`

// cutPrefetch returns the first limit due tickets, and those after them up to the first that may not be prefetched. That one
// is then the next to get a worker.
func (tx *Tx) cutPrefetch(due []int64, limit int) ([]int64, error) {
	if len(due) <= limit {
		return due, nil
	}
	unfit, err := db.Collect(tx.sql, tx.db.orders.Fill(sqlNotToPrefetch), []any{db.IDList(due[limit:])}, db.ScanID)
	if err != nil {
		return nil, err
	}
	for i := limit; i < len(due); i++ {
		if slices.Contains(unfit, due[i]) {
			return due[:i], nil
		}
	}
	return due, nil
}

// Interrupted reports whether this process has paused the claim's target or the relay since the claim, or has found the target
// failing. A prefetched ticket must then not be sent.
func (c Claim) Interrupted() bool { return c.target != nil && c.target.halts.Load() != c.haltsBefore }

// noteHalt interrupts the standing claims of a target once this transaction is committed.
func (tx *Tx) noteHalt(target string) {
	state := tx.db.stateOf(target)
	tx.sql.OnCommit(func() { state.halts.Add(1) })
}

// noteHaltOfAll is noteHalt for every target.
func (tx *Tx) noteHaltOfAll() {
	tx.sql.OnCommit(func() {
		tx.db.mu.Lock()
		defer tx.db.mu.Unlock()
		for _, state := range tx.db.targets {
			state.halts.Add(1)
		}
	})
}
