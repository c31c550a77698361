//go:build integration

package growth

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// historyTables grow with a shop's work. A table stands after those that it refers to. The orders are last, since the
// running server indexes each as soon as it sees it.
var historyTables = strings.Fields(`customers credit_limits credit_balances credit_entries articles stock_moves events event_copies
	deliveries delivery_bodies sales outbox attempts ledger external_effects_log limited_refunds operator_log returns movements
	rechecks till_journal orders`)

// history gives a shop a past, by copying the rows of its first round under other ids. Real journeys would take minutes.
type history struct {
	*shop
	tables []table
	series string // of the till's numbers
	first  counters
	copies int
}

type table struct {
	name    string
	columns []string
	rows    [][]any
}

// counters are the numbers by which rows refer to each other.
type counters struct{ seq, ticket, delivery int64 }

func (s *shop) counters() counters {
	return counters{s.number(`SELECT value FROM sequence`), s.number(`SELECT max(id) FROM outbox`), s.number(`SELECT max(id) FROM deliveries`)}
}

// after returns the counters after n more rounds that each take as many numbers as round.
func (c counters) after(n int, round counters) counters {
	return counters{c.seq + int64(n)*round.seq, c.ticket + int64(n)*round.ticket, c.delivery + int64(n)*round.delivery}
}

// newHistory is called after the first round.
func newHistory(s *shop) *history {
	h := &history{shop: s, first: s.counters()}
	s.must(s.client.QueryRow(own(`SELECT series FROM till_series`)).Scan(&h.series))
	for _, name := range historyTables {
		h.tables = append(h.tables, h.read(name))
	}
	return h
}

// read takes the rows of a table that belong to the first round.
func (h *history) read(name string) table {
	rows, err := h.client.Query(own(`SELECT * FROM ` + name))
	h.must(err)
	defer rows.Close()
	t := table{name: name}
	t.columns, err = rows.Columns()
	h.must(err)
	isPart := slices.Contains(t.columns, "ticket_id") || slices.Contains(t.columns, "delivery_id")
	for rows.Next() {
		row, into := make([]any, len(t.columns)), make([]any, len(t.columns))
		for i := range row {
			into[i] = &row[i]
		}
		h.must(rows.Scan(into...))
		text := fmt.Sprint(row)
		if isPart || strings.Contains(text, firstRound) || strings.Contains(text, h.series) {
			t.rows = append(t.rows, row)
		}
	}
	h.must(rows.Err())
	return t
}

// growTo adds copies until there are so many, and waits for the order index.
func (h *history) growTo(copies int) {
	before := h.counters()
	end := before.after(copies-h.copies+1, h.first) // with room for numbers that the server takes meanwhile
	if db.IsURL(h.db) {
		h.exec(fmt.Sprintf(`SELECT FROM writer WHERE comanda_write_lock() FOR UPDATE; INSERT INTO commits (id, seq) SELECT max(id) + 1, %d FROM commits;
			SELECT setval(pg_get_serial_sequence('outbox', 'id'), %d), setval(pg_get_serial_sequence('deliveries', 'id'), %d)`, end.seq, end.ticket, end.delivery))
	} else {
		h.exec(`PRAGMA synchronous = OFF`)
		h.exec(`UPDATE sequence SET value = $1`, end.seq)
	}
	const copiesAtOnce = 10
	for _, t := range h.tables {
		columns := slices.DeleteFunc(slices.Clone(t.columns), func(column string) bool { return isDrawn(t.name, column) })
		for from := h.copies; from < copies && len(t.rows) > 0; from += copiesAtOnce {
			var values []any
			for n := from; n < from+copiesAtOnce; n++ {
				values = append(values, h.copyOf(t, n, before.after(n-h.copies, h.first))...)
			}
			h.insert(t.name, columns, values)
		}
	}
	h.copies = copies
	h.awaitIndex()
}

// isDrawn reports whether the database numbers a column itself, and no other row refers to it.
func isDrawn(table, column string) bool {
	hasKnownID := table == "outbox" || table == "deliveries" || table == "articles"
	return column == "rowid" || (column == "id" && !hasKnownID)
}

// copyOf returns the values of a table's rows in the copy n, whose numbers follow those in before.
func (h *history) copyOf(t table, n int, before counters) (values []any) {
	name := fmt.Sprintf("c%dc", n)
	rename := strings.NewReplacer(firstRound, name, strings.ToUpper(firstRound), strings.ToUpper(name), h.series, h.seriesOf(n))
	age := 200*24*time.Hour - time.Duration(n)*time.Hour
	for _, row := range t.rows {
		for i, column := range t.columns {
			if isDrawn(t.name, column) {
				continue
			}
			value := row[i]
			switch v := value.(type) {
			case string:
				value = rename.Replace(v)
				if column == "event_id" && value == v { // comanda has made it up
					value = name + v
				}
			case []byte:
				value = []byte(rename.Replace(string(v)))
				if column == "digest" {
					sum := sha256.Sum256(append([]byte(name), v...))
					value = sum[:]
				}
			case int64:
				if v != 0 {
					value = v + shift(t.name, column, before, age)
				}
			}
			values = append(values, value)
		}
	}
	return values
}

// seriesOf gives each copy a series of the till that is not the shop's.
func (h *history) seriesOf(n int) string {
	letters := strings.ReplaceAll("BCDFGHJKMNP", h.series[:1], "")
	series := make([]byte, len(h.series))
	for i := range series {
		series[i] = letters[n%10]
		n /= 10
	}
	return string(series)
}

// shift is what a copy adds to a number.
func shift(table, column string, before counters, age time.Duration) int64 {
	switch {
	case column == "seq", column == "movement", strings.HasSuffix(column, "_seq"):
		return before.seq
	case column == "ticket_id", table == "outbox" && column == "id":
		return before.ticket
	case column == "delivery_id", table == "deliveries" && column == "id":
		return before.delivery
	case column == "due_at": // a check of a refund must not fall due during the test
		return 24 * time.Hour.Milliseconds()
	case column == "at", strings.HasSuffix(column, "_at"):
		return -age.Milliseconds()
	}
	return 0
}

func (h *history) insert(table string, columns []string, values []any) {
	var rows []string
	for first := 0; first < len(values); first += len(columns) {
		binds := make([]string, len(columns))
		for i := range binds {
			binds[i] = "?" // SQLite's driver searches for each numbered one
			if db.IsURL(h.db) {
				binds[i] = fmt.Sprint("$", first+i+1)
			}
		}
		rows = append(rows, "("+strings.Join(binds, ", ")+")")
	}
	h.exec(`INSERT INTO `+table+` ("`+strings.Join(columns, `", "`)+`") VALUES `+strings.Join(rows, ", "), values...)
}

// awaitIndex has the order index catch up at once, which the server would do in its own time.
func (s *shop) awaitIndex() {
	db, err := store.Open(s.t.Context(), s.db, db.Options{Readers: 1, Synchronous: "OFF", MustExist: true, BusyTimeout: time.Minute})
	s.must(err)
	testrun.Wait{Within: 2 * time.Minute, Every: 50 * time.Millisecond}.Await(s.t, "the order index", func() bool {
		s.must(db.Views.Index(s.t.Context(), 1, nil))
		return s.number(`SELECT (SELECT max(rowid) FROM orders) - (SELECT coalesce(max(last_order), 0) FROM index_cursor)`) == 0
	})
	s.must(db.Close())
}

// schedule has an application add the tickets with these numbers for next year.
func (s *shop) schedule(from, to int) {
	s.exec(fmt.Sprintf(`WITH RECURSIVE numbers (n) AS (SELECT %d UNION ALL SELECT n + 1 FROM numbers WHERE n < %d)
		INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) SELECT 'later-' || n, 'mail', '{}', 'mail:later-' || n, %d FROM numbers`,
		from, to, time.Now().AddDate(1, 0, 0).UnixMilli()))
	if db.IsURL(s.db) {
		testrun.Wait{Within: 2 * time.Minute, Every: 50 * time.Millisecond}.Await(s.t, "their admission", func() bool {
			return s.number(`SELECT count(*) FROM arrivals WHERE seq = 0`) == 0
		})
	}
}
