package store

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/schema/money"
)

// A look-up says whether a refund was sent, not whether it is still wanted: in the gap it may have been paid in cash, or
// given up. So while an epoch is open, a refund of the gap that its gateway does not know waits in review.

// AwaitsCatchUp is the detail of such a refund.
const AwaitsCatchUp = nothingSent + "this file was restored, and the gateway does not know this refund. If it was paid another way or given up since, settle it; " +
	"otherwise it goes out with `comanda restore --caught-up`"

// sqlAwaitsCatchUp finds the presumed send of a refund in an open epoch, unless a person has had it sent since. To retry a
// pending ticket without a confirmation only makes it due.
const sqlAwaitsCatchUp = `SELECT 1 FROM epochs AS e WHERE e.caught_up_seq IS NULL
	AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + isPresumed + ` AND seq > e.seq)
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = $2 AND l.action = '` + actionRetried + `' AND l.seq > e.seq
		AND (substr(l.detail, 1, 11) <> 'was pending' OR instr(l.detail, ' (send again)') > 0))`

// sqlPartAfterGap finds a part refund that was entered after a restore, for an order from before it, and that no person
// has sent since.
const sqlPartAfterGap = `SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND ` + isPresumed + `
	AND EXISTS (SELECT 1 FROM epochs AS e, outbox AS t WHERE t.id = $1 AND e.seq < t.seq)
	AND NOT EXISTS (SELECT 1 FROM operator_log AS l WHERE l.subject = $2 AND l.action = '` + actionRetried + `' AND l.seq > a.seq)
	AND a.id = (SELECT min(b.id) FROM attempts AS b WHERE b.ticket_id = $1 AND b.claim_token = 'epoch')`

const partAfterGap = nothingSent + "this file was restored or copied, and may have forgotten other parts of this order: check the payment's refunds at the gateway, then send it again"

// gateOfGap says why a refund that its order's book lets go must wait all the same, or returns "".
func (tx *Tx) gateOfGap(t Ticket) (string, error) {
	if e, err := tx.Epoch(); err != nil || e.Number == 0 {
		return "", err
	}
	if closed, err := tx.closedBefore(t.AggregateID); err != nil || len(closed[t.Key]) > 0 {
		return closedBeforeDetail, err
	}
	args := []any{t.ID, TicketSubject(t.ID)}
	if t.EffectType == TicketPartRefund {
		if unsure, err := tx.find(sqlPartAfterGap, args, new(int64)); err != nil || unsure {
			return partAfterGap, err
		}
	}
	if waits, err := tx.find(sqlAwaitsCatchUp, args, new(int64)); err != nil || waits {
		return AwaitsCatchUp, err
	}
	return "", nil
}

// stopForGap ends the claim of a refund that gateOfGap has refused. A person may have caught up since.
func (tx *Tx) stopForGap(token string, t Ticket) (bool, error) {
	why, err := tx.gateOfGap(t)
	if err != nil {
		return false, err
	}
	if why == AwaitsCatchUp {
		return tx.Park(token, t.ID, why)
	}
	if n, err := tx.Release(token, []int64{t.ID}); err != nil || n == 0 {
		return false, err
	}
	return true, tx.closeAgain(t.AggregateID)
}

// GapRefund is a refund in a list of a restore.
type GapRefund struct {
	TicketID int64  `json:"ticket_id"` // 0 if the restored file has none
	OrderID  string `json:"order_id"`
	Key      string `json:"key"`
	Amount   string `json:"amount"` // "" if it can't be read
	Currency string `json:"currency"`
}

// GapRefunds is such a list, the oldest first.
type GapRefunds []GapRefund

// Sum is an amount in a currency.
type Sum struct {
	Amount   money.Amount `json:"amount"`
	Currency string       `json:"currency"`
}

// Sums adds the list up, one sum a currency. Unreadable amounts are in none.
func (all GapRefunds) Sums() []Sum {
	by := map[string]money.Amount{}
	for _, r := range all {
		if amount, err := money.Parse(r.Amount); err == nil {
			by[r.Currency] = by[r.Currency].Add(amount)
		}
	}
	sums := []Sum{}
	for _, code := range slices.Sorted(maps.Keys(by)) {
		sums = append(sums, Sum{by[code], code})
	}
	return sums
}

// Total counts the list and adds it up: "2 refunds, 300.00 MXN in all".
func (all GapRefunds) Total() string {
	text := fmt.Sprint(len(all), " refunds")
	if len(all) == 1 {
		text = "1 refund"
	}
	var sums []string
	for _, s := range all.Sums() {
		sums = append(sums, s.Amount.String()+" "+s.Currency)
	}
	if len(sums) == 0 {
		return text
	}
	return text + ", " + strings.Join(sums, " and ") + " in all"
}

// By outbox_review.
const (
	isAwaiting        = `status = 'review' AND ` + isRefundType + ` AND detail = $1`
	sqlAwaitingTicket = `SELECT id, aggregate_id, idempotency_key, coalesce(payload, '') FROM outbox WHERE ` + isAwaiting + ` ORDER BY id`
	sqlEndAwaiting    = `UPDATE outbox SET status = 'pending', due_at = 0, failures = 0, lookups = 0, detail = '', ended_seq = $2 WHERE ` + isAwaiting
)

// AwaitingCatchUp lists the refunds that CatchUp lets go.
func (tx *Tx) AwaitingCatchUp() (GapRefunds, error) {
	all, err := collect(tx, sqlAwaitingTicket, []any{AwaitsCatchUp}, func(scan func(...any) error, r *GapRefund) error {
		var payload string
		err := scan(&r.TicketID, &r.OrderID, &r.Key, &payload)
		r.Amount, r.Currency = refundMoney(payload)
		return err
	})
	return append(GapRefunds{}, all...), err
}

// endAwaiting puts those refunds back on the rail. Each still has to pass the gate.
func (tx *Tx) endAwaiting() error {
	all, err := tx.AwaitingCatchUp()
	if err != nil || len(all) == 0 {
		return err
	}
	for _, r := range all {
		tx.touch(r.OrderID)
	}
	seq, err := tx.seq()
	if err == nil {
		_, err = tx.exec(sqlEndAwaiting, AwaitsCatchUp, seq)
	}
	tx.wake = true
	return err
}

// checkAwaiting is the doctor's view of the list.
func (tx *Tx) checkAwaiting() []Check {
	all, _ := tx.AwaitingCatchUp() // other checks report a file that can't be read
	if len(all) == 0 {
		return nil
	}
	const shown = 50
	var lines []string
	for _, r := range all[:min(shown, len(all))] {
		lines = append(lines, fmt.Sprintf("ticket %d of the order %q, %s %s", r.TicketID, r.OrderID, r.Amount, r.Currency))
	}
	if len(all) > shown {
		lines = append(lines, fmt.Sprint("and ", len(all)-shown, " more"))
	}
	return []Check{{Name: "refunds of the gap", SQL: sqlAwaitingTicket, Level: LevelWarning, Answer: all.Total(),
		Detail: "the gateway does not know these: " + strings.Join(lines, "; ") + ". Settle any that were paid another way or given up; the others go out with `comanda restore --caught-up`"}}
}
