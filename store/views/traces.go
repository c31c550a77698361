package views

import (
	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Traces are what the uses of a database have left in it. Times are Unix milliseconds, and 0 for never. Reading them costs
// the same however large the database is.
type Traces struct {
	TillAt   int64 // of the last act at a till
	OrderAt  int64 // of the last order that came from elsewhere; beside a busy till it may be up to eleven days too late
	SourceAt int64 // of the last sign of life of a source
	HasBoxes bool
	IsNamed  bool // its letterhead has a name
	Effects  []EffectTrace

	Currencies []string // of the recent orders and sales
}

// EffectTrace tells of the newest ticket of an own effect.
type EffectTrace struct {
	Type    string
	At      int64 // when it was added
	Waits   bool
	OfOrder bool
}

// mostTypes bounds the walk, since an application may write any text into effect_type.
const mostTypes = 200

const (
	// The order index is some seconds behind, so the newest orders are asked too. A correction is no sign of a till, since
	// a web shop corrects costs and debts too.
	sqlLastActs = `SELECT coalesce((SELECT at FROM till_journal WHERE kind <> 'correction' ORDER BY seq DESC LIMIT 1), 0),
	coalesce((SELECT max(o.decided_at) FROM (SELECT event_id, decided_at FROM orders ORDER BY rowid DESC LIMIT 5) AS o
		WHERE coalesce((SELECT e.source FROM events AS e WHERE e.event_id = o.event_id), '') <> '` + book.Till + `'), 0),
	coalesce((SELECT quarter + span FROM index_totals WHERE span = $1 AND source <> '` + book.Till + `' AND kind <> '` + shop.Collected + `' AND n > 0
		ORDER BY quarter DESC LIMIT 1), 0),
	coalesce((SELECT max(max(seen_at, 1)) FROM sources), 0), EXISTS (SELECT 1 FROM boxes), EXISTS (SELECT 1 FROM letterhead WHERE name <> '')`

	sqlRecentCurrencies = `SELECT currency FROM (SELECT currency FROM orders ORDER BY rowid DESC LIMIT 5) AS newest
	UNION SELECT currency FROM (SELECT currency FROM index_totals WHERE span = $1 ORDER BY quarter DESC LIMIT 20) AS summed`

	// The index outbox_effect_type has the first condition in SQLite, and the second in PostgreSQL.
	hasType = `effect_type <> '' AND length(effect_type) > 0`
	// It jumps through that index from the newest ticket of one type to that of the next.
	sqlNewestOfTypes = `WITH RECURSIVE newest (ticket, n) AS (
		SELECT (SELECT id FROM outbox WHERE ` + hasType + ` ORDER BY effect_type DESC, id DESC LIMIT 1), 1
		UNION ALL SELECT (SELECT id FROM outbox WHERE ` + hasType + ` AND effect_type < (SELECT a.effect_type FROM outbox AS a WHERE a.id = ticket)
			ORDER BY effect_type DESC, id DESC LIMIT 1), n + 1 FROM newest WHERE ticket IS NOT NULL AND n < $1)
	SELECT effect_type, status, created_at, coalesce((SELECT 1 FROM orders WHERE order_id = aggregate_id), 0) FROM outbox
	WHERE id /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT ticket FROM newest) /*SQLite*/ /*PostgreSQL )*/`
)

// Traces reads when each use of the database was last seen.
func (tx *Tx) Traces() (t Traces, err error) {
	var indexedUntil int64 // a quarter
	longestSpan := shop.TotalSpans[len(shop.TotalSpans)-1]
	err = tx.Together(db.Into(&t.Effects, tx.effectTraces),
		db.CollectInto(&t.Currencies, tx.sql, sqlRecentCurrencies, []any{longestSpan}, db.ScanText),
		tx.find(sqlLastActs, []any{longestSpan}, &t.TillAt, &t.OrderAt, &indexedUntil, &t.SourceAt, &t.HasBoxes, &t.IsNamed))
	if t.OrderAt == 0 {
		t.OrderAt = min(indexedUntil*shop.QuarterMS, tx.Now())
	}
	return t, err
}

func (tx *Tx) effectTraces() (all []EffectTrace, err error) {
	err = tx.sql.Each(sqlNewestOfTypes, []any{mostTypes}, func(scan func(...any) error) error {
		var e EffectTrace
		var status string
		var orders int64
		if err := scan(&e.Type, &status, &e.At, &orders); err != nil {
			return err
		}
		if !outbox.IsOwnEffect(e.Type) || outbox.GoesToRun(e.Type) {
			return nil
		}
		e.Waits = status == outbox.StatusPending || status == outbox.StatusProcessing
		e.Type, e.OfOrder = outbox.Shortened(e.Type), orders > 0
		all = append(all, e)
		return nil
	})
	return all, err
}
