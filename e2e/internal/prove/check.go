package prove

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"comanda/e2e/internal/harness"
	"comanda/store"
	"comanda/store/doctor"
)

// AuditReport is the result of comparing a file with the acknowledged orders.
type AuditReport struct {
	Orders  int      // acknowledged orders
	Lost    []string // those that lack their decision or an effect
	Doubled []string // effect keys that stand in the world more than once
	Strange []string // effects that no decided order asked for
	Broken  []string // invariants that have a row
	Waiting int64    // tickets that are not done
}

func (a AuditReport) String() string {
	return fmt.Sprintf("%d acknowledged orders: lost %d %v, doubled %d %v, unasked %d %v, invariants broken %d %v, tickets waiting %d",
		a.Orders, len(a.Lost), a.Lost, len(a.Doubled), a.Doubled, len(a.Strange), a.Strange, len(a.Broken), a.Broken, a.Waiting)
}

func (a AuditReport) sound() bool {
	return len(a.Lost)+len(a.Doubled)+len(a.Strange)+len(a.Broken) == 0
}

// OK reports whether the audit found no fault and no waiting ticket.
func (a AuditReport) OK() bool { return a.sound() && a.Waiting == 0 }

// examineFor is the time limit of one read. An audit reads the whole file, perhaps on a slow card.
const examineFor = 10 * time.Minute

// Audit compares a drained file with the promises made. acknowledged maps each order answered with 200 to the tickets that
// the answer named. An unacknowledged order may be present or absent, but never in part. Only orders whose ids begin with
// prefix are compared; the invariants are checked on the whole file.
func Audit(ctx context.Context, db *store.DB, prefix string, acknowledged map[string][]string) (AuditReport, error) {
	return examine(ctx, db, prefix, acknowledged, func(string) bool { return true })
}

// examine is audit for a file that may not be drained: settled says which orders' effects must be there.
func examine(ctx context.Context, db *store.DB, prefix string, acknowledged map[string][]string, settled func(order string) bool) (AuditReport, error) {
	a := AuditReport{Orders: len(acknowledged)}
	among := among(prefix)
	effects, err := pairs(ctx, db, `SELECT effect_key, order_id FROM external_effects_log WHERE order_id`+among)
	if err != nil {
		return a, err
	}
	tickets, err := pairs(ctx, db, `SELECT idempotency_key, aggregate_id FROM outbox WHERE aggregate_id`+among)
	if err != nil {
		return a, err
	}
	decided, err := pairs(ctx, db, `SELECT order_id, decision FROM orders WHERE order_id`+among)
	if err != nil {
		return a, err
	}
	for key, orders := range effects {
		if len(orders) > 1 {
			a.Doubled = append(a.Doubled, key)
		}
		if !slices.Equal(tickets[key], orders[:1]) {
			a.Strange = append(a.Strange, key)
		}
	}
	for order, keys := range acknowledged {
		whole := len(decided[order]) == 1 && len(keys) > 0
		for _, key := range keys {
			whole = whole && slices.Equal(tickets[key], []string{order}) && (!settled(order) || slices.Equal(effects[key], []string{order}))
		}
		if !whole {
			a.Lost = append(a.Lost, order)
		}
	}
	return a, errors.Join(a.checkInvariants(ctx, db), a.checkWhole(ctx, db, among), a.countWaiting(ctx, db, among))
}

// among is the SQL for "begins with prefix". The prefix must hold no quote.
func among(prefix string) string {
	return fmt.Sprintf(` BETWEEN '%s' AND '%[1]s%c'`, prefix, unicode.MaxRune)
}

func (a *AuditReport) checkInvariants(ctx context.Context, db *store.DB) error {
	for _, query := range doctor.Invariants() {
		answer, err := db.Query(ctx, query)
		if err != nil {
			return err
		}
		if len(answer.Rows) > 0 {
			a.Broken = append(a.Broken, query)
		}
	}
	for _, c := range db.Doctor.CheckBook(ctx) {
		if c.Level == doctor.LevelWrong {
			a.Broken = append(a.Broken, c.Name+": "+c.Answer)
		}
	}
	return nil
}

func (a *AuditReport) countWaiting(ctx context.Context, db *store.DB, among string) error {
	answer, err := db.Query(ctx, `SELECT count(*) FROM outbox WHERE status <> 'done' AND aggregate_id`+among)
	if err == nil {
		a.Waiting, _ = answer.Rows[0][0].(int64)
	}
	return err
}

// Finds orders that are stored in part. A whole order has its event and as many tickets as its decision asks for.
const sqlInPart = `SELECT id FROM (SELECT order_id AS id FROM orders
WHERE event_id NOT IN (SELECT event_id FROM events)
   OR (SELECT count(*) FROM outbox WHERE aggregate_id = order_id)
      <> CASE decision WHEN 'refund' THEN 1 ELSE (SELECT count(*) FROM json_each(line_items, '$')) END
UNION SELECT order_id FROM events WHERE order_id NOT IN (SELECT order_id FROM orders)
UNION SELECT aggregate_id FROM outbox WHERE aggregate_id NOT IN (SELECT order_id FROM orders)) AS parts WHERE id`

func (a *AuditReport) checkWhole(ctx context.Context, db *store.DB, among string) error {
	answer, err := db.Query(ctx, sqlInPart+among)
	if err == nil && len(answer.Rows) > 0 {
		a.Broken = append(a.Broken, "kept in part: "+strings.ReplaceAll(harness.RowsText(answer.Rows), "\n", ", "))
	}
	return err
}

// pairs runs a query of two text columns and groups the second by the first, in order.
func pairs(ctx context.Context, db *store.DB, query string) (map[string][]string, error) {
	answer, err := db.Query(ctx, query)
	if err != nil {
		return nil, err
	}
	m := make(map[string][]string, len(answer.Rows))
	for _, row := range answer.Rows {
		first, second := fmt.Sprint(row[0]), fmt.Sprint(row[1])
		m[first] = append(m[first], second)
	}
	return m, nil
}
