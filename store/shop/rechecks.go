package shop

import (
	"maps"
	"slices"
	"time"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A refund that counts can still fail, so the relay asks its gateway again a few times. The table rechecks has the
// schedule, one row an order. A round of checks begins whenever the order's book gains a refund, or one is finished.
//
// A round's age is the sum of its waits, and no difference of two times. So a wrong clock can move one check, and can't
// end a round.

const (
	// firstRecheck is the first wait of a round. By then a gateway's webhook has usually told of the refund.
	firstRecheck = 5 * time.Minute
	// LongestRecheckWait bounds every wait. A time further ahead was written under a wrong clock.
	LongestRecheckWait = 11 * 24 * time.Hour
	// longestRecheckDelay is how late a check may be before a wrong clock is likelier than a long stop.
	longestRecheckDelay = 365 * 24 * time.Hour
)

// Recheck is a check of an order's refunds that is due.
type Recheck struct {
	OrderID string
	Refunds []StandingRefund // none if nothing is left to ask about
	Age     time.Duration    // of its round
	Misses  int64            // earlier tries of this check
	// Pending is the sum of the waits since a check found a refund pending, or 0. The round does not age meanwhile.
	Pending time.Duration
	// Untimely says that a wrong clock has made it due, so its wait may not have passed.
	Untimely bool

	movement int64 // names its round
}

const sqlBeginRechecks = `INSERT INTO rechecks (order_id, movement, age_ms, misses, due_at)
	SELECT value ->> 0, CAST(value ->> 1 AS BIGINT), CAST(value ->> 2 AS BIGINT), 0, CAST(value ->> 3 AS BIGINT)` + db.InRows + `
	ON CONFLICT (order_id) DO UPDATE SET movement = excluded.movement, age_ms = excluded.age_ms, misses = 0, pending_ms = 0, due_at = excluded.due_at
	WHERE rechecks.movement < excluded.movement`

// beginRechecks begins a round for the newest movement of each order, unless the order has had one for that movement.
func (tx *Tx) beginRechecks(movements map[string]int64, age time.Duration) error {
	due := tx.Now() + firstRecheck.Milliseconds()
	var rows [][]string
	for _, orderID := range slices.Sorted(maps.Keys(movements)) {
		rows = append(rows, []string{orderID, Digits(movements[orderID]), Digits(age.Milliseconds()), Digits(due)})
	}
	return tx.insertRows(sqlBeginRechecks, rows)
}

// Both by rechecks_due.
const (
	recheckRow         = `SELECT order_id, movement, age_ms, pending_ms, misses, due_at FROM rechecks WHERE due_at IS NOT NULL`
	sqlSoonestRecheck  = recheckRow + ` ORDER BY due_at LIMIT 1`
	sqlFarthestRecheck = recheckRow + ` AND due_at > $1 ORDER BY due_at DESC LIMIT 1`
)

type plannedRecheck struct {
	Recheck
	dueAt int64
}

func scanPlannedRecheck(scan func(...any) error, p *plannedRecheck) error {
	var ageMS, pendingMS int64
	err := scan(&p.OrderID, &p.movement, &ageMS, &pendingMS, &p.Misses, &p.dueAt)
	p.Age = time.Duration(ageMS) * time.Millisecond
	p.Pending = time.Duration(pendingMS) * time.Millisecond
	return err
}

// nextRecheck finds the check whose turn is next. One that is further ahead than any wait is due now. That does not hold
// on a box that has booted in 1970, where all of them are.
func (tx *Tx) nextRecheck() (next plannedRecheck, found bool, err error) {
	next, found, err = db.First(tx.sql, sqlSoonestRecheck, nil, scanPlannedRecheck)
	if err != nil {
		return next, false, err
	}
	if !found {
		return next, false, nil
	}
	next.Untimely = next.dueAt < tx.Now()-longestRecheckDelay.Milliseconds()
	if next.dueAt <= tx.Now() || tx.Now() < oldestBuild.UnixMilli() {
		return next, true, nil
	}
	horizon := tx.Now() + (LongestRecheckWait + time.Hour).Milliseconds()
	ahead, isAhead, err := db.First(tx.sql, sqlFarthestRecheck, []any{horizon}, scanPlannedRecheck)
	if err != nil {
		return next, false, err
	}
	if isAhead {
		ahead.Untimely, ahead.dueAt = true, tx.Now()
		return ahead, true, nil
	}
	return next, true, nil
}

// NextRecheckIn is the time until the next check, which is 0 if one is due. It only reads.
func (tx *Tx) NextRecheckIn() (wait time.Duration, planned bool, err error) {
	next, planned, err := tx.nextRecheck()
	ms := min(max(0, next.dueAt-tx.Now()), LongestRecheckWait.Milliseconds())
	return time.Duration(ms) * time.Millisecond, planned, err
}

// DueRecheck returns a check that is due. The caller moves or ends it in the same transaction, so no other relay takes it.
func (tx *Tx) DueRecheck() (c Recheck, due bool, err error) {
	if err := outbox.FollowClock(tx.outboxTx); err != nil {
		return c, false, err
	}
	next, planned, err := tx.nextRecheck()
	if err != nil {
		return c, false, err
	}
	if !planned || next.dueAt > tx.Now() {
		return c, false, nil
	}
	c = next.Recheck
	c.Refunds, err = tx.standingRefunds(c.OrderID)
	return c, true, err
}

const (
	sqlMoveRecheck = `UPDATE rechecks SET age_ms = $3, misses = $4, due_at = $5, pending_ms = $6 WHERE order_id = $1 AND movement = $2`
	sqlEndRechecks = `UPDATE rechecks SET due_at = NULL WHERE order_id = $1 AND movement = $2`
)

// MoveRecheck stores a check's times and misses, and has it wait. It changes nothing if a new round has begun since.
func (tx *Tx) MoveRecheck(c Recheck, wait time.Duration) error {
	if err := outbox.FollowClock(tx.outboxTx); err != nil { // or a step since the check began would be added to this wait too
		return err
	}
	return tx.sql.Do(sqlMoveRecheck, c.OrderID, c.movement, c.Age.Milliseconds(), c.Misses, tx.Now()+wait.Milliseconds(), c.Pending.Milliseconds())
}

// EndRechecks ends a check's round.
func (tx *Tx) EndRechecks(c Recheck) error { return tx.sql.Do(sqlEndRechecks, c.OrderID, c.movement) }

// The topics of the questions that a check raises. The book has their sentences.
const (
	AskUnchecked  book.Topic = "unchecked"
	AskUnfinished book.Topic = "unfinished"
)

// AskOfRecheck asks a person to look at the gateway, once for a round and topic. Either the gateway says that a refund is
// still pending, or it does not say how the refunds stand.
func (tx *Tx) AskOfRecheck(c Recheck, stillPending bool) error {
	topic := AskUnchecked
	if stillPending {
		topic = AskUnfinished
	}
	b, err := ReadBook(tx, c.OrderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, r := range b.Rows.Remarks {
		if r.Says == book.Ask && r.Word == string(topic) && r.Refund == c.movement {
			return nil
		}
	}
	return tx.Remark(c.OrderID, book.Remark{Says: book.Ask, Word: string(topic), Refund: c.movement})
}

// Times beyond $2 were written by an earlier boot's clock, and not by the one that was set.
const sqlStepRechecks = `UPDATE rechecks SET due_at = max(1, due_at + $1) WHERE due_at IS NOT NULL AND due_at <= $2`

// stepRechecks has the waits keep their length after the clock was set by step milliseconds.
func (tx *Tx) stepRechecks(step int64) error {
	return tx.sql.Do(sqlStepRechecks, step, tx.Now()-step+LongestRecheckWait.Milliseconds())
}
