package shop

import (
	"encoding/json"
	"math/big"
	"slices"
	"strings"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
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
	countsInLimits = `status <> 'dead' AND status <> 'discarded'`
	sqlToWeigh     = `SELECT id, ` + countsInLimits + `, coalesce((SELECT released FROM limited_refunds WHERE ticket_id = outbox.id), 0) = 1
	FROM outbox WHERE id IN (SELECT value FROM json_each($1)) ORDER BY id`
	// By limited_refunds_counted. Times ahead count too, since the clock may have been set back.
	sqlCounted = `SELECT ticket_id, payload FROM limited_refunds CROSS JOIN
	/*SQLite*/ outbox /*PostgreSQL LATERAL (SELECT id, payload, status FROM outbox WHERE id = ticket_id LIMIT 1) AS its*/
	WHERE /*SQLite*/ id = ticket_id AND /*PostgreSQL*/ counted_at > CAST($1 AS BIGINT) - $2 AND ` + countsInLimits + `
	/*SQLite*/ /*PostgreSQL ORDER BY +ticket_id*/`
	sqlWeighed = `INSERT INTO limited_refunds (ticket_id, counted_at) SELECT CAST(value ->> 0 AS BIGINT), CAST(nullif(value ->> 1, '') AS BIGINT)` + db.InRows + `
	ON CONFLICT (ticket_id) DO UPDATE SET counted_at = excluded.counted_at`
	// A person's retry of a held refund lets it out.
	sqlReleaseFromLimits = `UPDATE limited_refunds SET released = 1 WHERE ticket_id = $1 AND counted_at IS NULL`
	// After a person has called a held refund "not made", their retry is no consent to pass the limit, so it is weighed again.
	sqlHeldNoMore = `DELETE FROM limited_refunds WHERE ticket_id = $1 AND counted_at IS NULL`
)

// ExceededLimits counts the refunds among different tickets that are about to be sent, one after the other. It returns, by
// ticket, a limit that it would exceed; such a refund is held, and takes nothing of any limit. Called in the transaction that
// begins the sends, it lets no two workers take the same remainder.
func (tx *Tx) ExceededLimits(tickets []outbox.Ticket, limits []Limit) (map[int64]*Limit, error) {
	refunds := slices.DeleteFunc(slices.Clone(tickets), func(t outbox.Ticket) bool { return !outbox.IsRefund(t.EffectType) })
	if len(limits) == 0 || len(refunds) == 0 {
		return nil, nil
	}
	tx.sql.Uses("refund limits")
	standings, err := tx.readLimitStandings(refunds)
	if err != nil {
		return nil, err
	}
	usages := make([]*limitUsage, len(limits))
	for i, l := range limits {
		usages[i], err = tx.readLimitUsage(l)
		if err != nil {
			return nil, err
		}
	}

	exceeded := map[int64]*Limit{}
	var rows [][]string
	for _, t := range refunds {
		standing := standings[t.ID]
		for _, u := range usages {
			u.remove(t.ID) // an earlier try of it may have been counted
			if !standing.released && u.isExceededBy(t.Payload) {
				exceeded[t.ID] = &u.limit
			}
		}
		if exceeded[t.ID] != nil {
			rows = append(rows, []string{Digits(t.ID), ""})
			continue
		}
		rows = append(rows, []string{Digits(t.ID), Digits(tx.Now())})
		if !standing.counts {
			continue
		}
		for _, u := range usages {
			u.add(t.ID, t.Payload)
		}
	}
	return exceeded, tx.insertRows(sqlWeighed, rows)
}

// limitStanding is how the limits treat a ticket.
type limitStanding struct {
	counts   bool // false if it has ended since its claim
	released bool // a person has allowed it beyond the limits
}

func (tx *Tx) readLimitStandings(tickets []outbox.Ticket) (map[int64]limitStanding, error) {
	ids := make([]int64, len(tickets))
	for i, t := range tickets {
		ids[i] = t.ID
	}
	all := map[int64]limitStanding{}
	err := tx.sql.Each(sqlToWeigh, []any{db.IDList(ids)}, func(scan func(...any) error) error {
		var id int64
		var s limitStanding
		err := scan(&id, &s.counts, &s.released)
		all[id] = s
		return err
	})
	return all, err
}

// limitUsage is how much of a limit is taken, and by which tickets.
type limitUsage struct {
	limit  Limit
	sum    big.Rat
	shares map[int64]*big.Rat
}

func (tx *Tx) readLimitUsage(l Limit) (*limitUsage, error) {
	u := &limitUsage{limit: l, shares: map[int64]*big.Rat{}}
	err := tx.sql.Each(sqlCounted, []any{tx.Now(), l.Within.Milliseconds()}, func(scan func(...any) error) error {
		var ticket int64
		var payload string
		err := scan(&ticket, &payload)
		u.add(ticket, payload)
		return err
	})
	return u, err
}

func (u *limitUsage) add(ticket int64, payload string) {
	u.shares[ticket] = u.limit.share(payload)
	u.sum.Add(&u.sum, u.shares[ticket])
}

func (u *limitUsage) remove(ticket int64) {
	share := u.shares[ticket]
	if share == nil {
		return
	}
	u.sum.Sub(&u.sum, share)
	delete(u.shares, ticket)
}

// isExceededBy is false for a refund in another currency, however full the limit is.
func (u *limitUsage) isExceededBy(payload string) bool {
	share := u.limit.share(payload)
	return share.Sign() != 0 && share.Add(share, &u.sum).Cmp(u.limit.Most) > 0
}
