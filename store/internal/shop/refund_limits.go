package shop

import (
	"encoding/json"
	"math/big"
	"strings"
	"time"

	"comanda/store/internal/outbox"
)

// Limit bounds the refunds that go out within any stretch of time, at all gateways together.
type Limit struct {
	Text     string   // as it was given: "5000 MXN/day"
	Most     *big.Rat // major units of Currency
	Currency string   // "" counts refunds, whatever their amounts
	Within   time.Duration
}

// share is how much of a limit a refund's payload takes.
func (l Limit) share(payload string) *big.Rat {
	if l.Currency == "" {
		return big.NewRat(1, 1)
	}
	var p struct {
		Amount   json.Number
		Currency string
	}
	_ = json.Unmarshal([]byte(payload), &p) // the effect has checked it
	if amount, ok := new(big.Rat).SetString(p.Amount.String()); ok && strings.EqualFold(p.Currency, l.Currency) {
		return amount
	}
	return new(big.Rat)
}

const (
	sqlReleased = `SELECT 1 FROM limited_refunds WHERE ticket_id = $1 AND released = 1`
	// By limited_refunds_counted. Times ahead count too, since the clock may have been set back.
	sqlCounted = `SELECT payload FROM limited_refunds CROSS JOIN
	/*SQLite*/ outbox /*PostgreSQL LATERAL (SELECT id, payload, status FROM outbox WHERE id = ticket_id LIMIT 1) AS its*/
	WHERE /*SQLite*/ id = ticket_id AND /*PostgreSQL*/ counted_at > CAST($2 AS BIGINT) - $3 AND ticket_id <> $1 AND status <> 'dead' AND status <> 'discarded'`
	sqlWeighed = `INSERT INTO limited_refunds (ticket_id, counted_at) VALUES ($1, $2) ON CONFLICT (ticket_id) DO UPDATE SET counted_at = excluded.counted_at`
	// A person's retry of a held refund lets it out.
	sqlReleaseFromLimits = `UPDATE limited_refunds SET released = 1 WHERE ticket_id = $1 AND counted_at IS NULL`
	// After a person has called a held refund "not made", their retry is no consent to pass the limit, so it is weighed again.
	sqlHeldNoMore = `DELETE FROM limited_refunds WHERE ticket_id = $1 AND counted_at IS NULL`
)

// ExceededLimit counts a refund that is about to be sent, or returns a limit that it would exceed. Called in the
// transaction that begins the send, it lets no two workers take the same remainder.
func (tx *Tx) ExceededLimit(t outbox.Ticket, limits []Limit) (exceeded *Limit, err error) {
	if len(limits) == 0 || !outbox.IsRefund(t.EffectType) {
		return nil, nil
	}
	tx.sql.Uses("refund limits")
	released, err := tx.sql.Find(sqlReleased, []any{t.ID}, new(int64))
	if err != nil {
		return nil, err
	}
	countedAt := new(tx.Now())
	for _, l := range limits {
		sum := l.share(t.Payload)
		if released || sum.Sign() == 0 {
			continue
		}
		err := tx.sql.Each(sqlCounted, []any{t.ID, tx.Now(), l.Within.Milliseconds()}, func(scan func(...any) error) error {
			var payload string
			err := scan(&payload)
			sum.Add(sum, l.share(payload))
			return err
		})
		if err != nil {
			return nil, err
		}
		if sum.Cmp(l.Most) > 0 {
			exceeded = &l
			countedAt = nil // a refund that is held takes nothing of any limit
		}
	}
	_, err = tx.sql.Exec(sqlWeighed, t.ID, countedAt)
	return exceeded, err
}

// OverLimit is ExceededLimit with the limit's text, or "".
func (tx *Tx) OverLimit(t outbox.Ticket, limits []Limit) (exceeded string, err error) {
	limit, err := tx.ExceededLimit(t, limits)
	if limit == nil {
		return "", err
	}
	return limit.Text, err
}
