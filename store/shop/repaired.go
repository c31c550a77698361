package shop

import (
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A restore forgets only the newest rows, and a catch-up ends the doubt about them. Damage can take a row of any age, such as
// the one that says that a refund was paid in cash. So after a repair that may have lost rows about money, each refund of an
// earlier order needs a person's confirmation of its own, for ever.
//
// An order that was lost and arrives again looks new, so the operator log names it. If some could not be named, only an
// order's own time proves that it is new. The same holds for the orders of an interim shop whose file is damaged or gone.

// Conditions on a refund's row of outbox. They read the log by operator_log_subject.
const (
	ofEarlierOrder = `EXISTS (SELECT 1 FROM epochs AS e WHERE e.cause = '` + outbox.ByRepairOfMoney + `' AND outbox.gap_released_seq < e.seq AND ` + inGap + `)`

	loggedSinceRelease = ` FROM operator_log AS lost WHERE lost.subject = outbox.aggregate_id AND outbox.gap_released_seq < lost.seq`
	ofLostOrder        = `EXISTS (SELECT 1` + loggedSinceRelease + ` AND lost.act = '` + string(outbox.LogOrderLost) + `')`
	ofInterimOrder     = `EXISTS (SELECT 1` + loggedSinceRelease + ` AND lost.act = '` + string(outbox.LogOrderOfInterim) + `')`

	// The hold of undated orders ends 90 days after the catch-up, which is far longer than senders retry. Without an end, a
	// shop whose orders never carry a time would have to confirm every refund for good. A time completes the condition.
	untilHoldEnds = ` AND NOT EXISTS (SELECT 1 FROM epochs AS e WHERE e.caught_up_seq > mark.seq AND e.caught_up_at + ` + ninetyDays + ` < `
	ninetyDays    = `7776000000` // in milliseconds

	// No sender repeats a sale at the till.
	ofUndatedOrder = `(EXISTS (SELECT 1` + outbox.FromUnnamedOrders + ` AND outbox.gap_released_seq < mark.seq` + untilHoldEnds + `outbox.created_at))
		AND NOT ` + ofSale + ` AND ` + orderTime + ` IS NULL)`

	// IsHeldAfterRepair selects all those refunds.
	IsHeldAfterRepair = `(` + refundsAreReal + ` AND (` + ofEarlierOrder + ` OR ` + ofLostOrder + ` OR ` + ofInterimOrder + ` OR ` + ofUndatedOrder + `))`
)

const checkItIsOwed = "check the payment's refunds at the gateway and in your own books, and send it only if it is still owed"

var (
	whyAfterRepair = outbox.NewReason("the file was repaired, and may have lost the record that this money has gone back: "+checkItIsOwed, outbox.CauseAfterRepair)
	whyOfInterim   = outbox.NewReason("the shop that was begun anew had this order, and its file may have lost the record that this money has gone back: "+
		checkItIsOwed, outbox.CauseOfInterim)
	whyUndated = outbox.NewReason("orders were lost without a trace, and this order carries no time, so it may be one of them and have been refunded already: "+
		checkItIsOwed+". New orders that carry their time are not held", outbox.CauseUndated)
)

const sqlHeldAfterRepair = `SELECT ` + ofEarlierOrder + ` OR ` + ofLostOrder + `, ` + ofInterimOrder + `, ` + ofUndatedOrder + `
	FROM outbox WHERE id = $1 AND ` + refundsAreReal

// gateOfDamage says why a refund is among those of IsHeldAfterRepair, or returns the zero value.
func (tx *Tx) gateOfDamage(ticket int64) (outbox.Reason, error) {
	var isEarlier, isOfInterim, isUndated bool
	_, err := tx.sql.Find(sqlHeldAfterRepair, []any{ticket}, &isEarlier, &isOfInterim, &isUndated)
	switch {
	case err != nil:
		return outbox.Reason{}, err
	case isEarlier:
		return whyAfterRepair, nil
	case isOfInterim:
		return whyOfInterim, nil
	case isUndated:
		return whyUndated, nil
	}
	return outbox.Reason{}, nil
}

const sqlHasUnnamedOrders = `SELECT 1` + outbox.FromUnnamedOrders + untilHoldEnds + `$1) LIMIT 1`

// HoldsUndatedRefunds reports whether orders may have been lost without a trace. The refund of each order that carries no time
// then needs a person, until 90 days after the catch-up.
func (tx *Tx) HoldsUndatedRefunds() (bool, error) {
	return tx.sql.Find(sqlHasUnnamedOrders, []any{tx.Now()}, new(int64))
}

const (
	sqlDropCollected = `DELETE FROM index_totals WHERE kind = '` + Collected + `'`
	sqlPaymentsAfter = `SELECT ` + entryColumns + ` FROM credit_entries WHERE seq > $1 AND kind = '` + EntryPayment + `' ORDER BY seq LIMIT 1000`

	// The shop has collected money for an unpaid order that is on no account, so no entry has the sum.
	sqlCollectedWithoutEntry = `SELECT 1 FROM (SELECT order_id FROM remarks WHERE says = '` + string(book.PaidUp) + `'
		UNION ALL SELECT order_id FROM movements WHERE kind = 'payment' AND own_id LIKE 'paid %') AS paid
	WHERE NOT EXISTS (SELECT 1 FROM credit_entries AS e WHERE e.order_id = paid.order_id AND e.order_id <> '') LIMIT 1`
)

// RecountCollected makes the totals of the payments of debt anew from the accounts, and reports whether those know them all.
func RecountCollected(tx *Tx) (isComplete bool, err error) {
	if _, err := tx.sql.Exec(sqlDropCollected); err != nil {
		return false, err
	}
	for after := int64(0); ; {
		payments, err := db.Collect(tx.sql, sqlPaymentsAfter, []any{after}, scanEntry)
		if err != nil {
			return false, err
		}
		if len(payments) == 0 {
			break
		}
		for _, p := range payments {
			if err := tx.recountPayment(p); err != nil {
				return false, err
			}
			after = p.Seq
		}
	}
	lacksSome, err := tx.sql.Find(sqlCollectedWithoutEntry, nil, new(int64))
	return !lacksSome, err
}

func (tx *Tx) recountPayment(p Entry) error {
	isNoted := strings.HasPrefix(p.Key, EntryPayment+":")
	if isNoted {
		_, isTakenBack, err := tx.PaymentTakenBack(p)
		if err != nil {
			return err
		}
		if isTakenBack {
			return nil
		}
	}
	return tx.countPayment(p.NotedID(), p.At, Negated(p.Amount), p.Currency, 1)
}
