package schema

import (
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	_ "modernc.org/sqlite"
)

// original is the first file that newFile has made. The others are copies, since the steps cost more than most tests do.
var original []byte

// newFile makes a file with every step, as plain SQLite.
func newFile(t *testing.T) (db *sql.DB, path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "comanda.db")
	if err := os.WriteFile(path, original, 0o600); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("sqlite", "file:"+url.PathEscape(path)+"?_foreign_keys=ON&_synchronous=OFF")
	if err != nil {
		t.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	t.Cleanup(func() { db.Close() })
	if original != nil {
		return db, path
	}
	steps, err := Steps()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range steps {
		if _, err := db.Exec(s.SQL); err != nil {
			t.Fatalf("%s: %v", s.Name, err)
		}
	}
	if original, err = os.ReadFile(path); err != nil {
		t.Fatal(err)
	}
	return db, path
}

func mustExec(t *testing.T, db *sql.DB, text string) {
	t.Helper()
	if _, err := db.Exec(text); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

// look reads the first column of an answer as text, its rows joined by spaces.
func look(t *testing.T, db *sql.DB, text string) string {
	t.Helper()
	rows, err := db.Query(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	defer rows.Close()
	var all []string
	for rows.Next() {
		var one any
		if err := rows.Scan(&one); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		all = append(all, fmt.Sprint(one))
	}
	if err := rows.Err(); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return strings.Join(all, " ")
}

func want(t *testing.T, db *sql.DB, text, answer string) {
	t.Helper()
	if got := look(t, db, text); got != answer {
		t.Errorf("%s: got %q, want %q", text, got, answer)
	}
}

func TestStepsAreNumberedAndSummed(t *testing.T) {
	steps, err := Steps()
	if err != nil || len(steps) == 0 {
		t.Fatalf("Steps: %d, %v", len(steps), err)
	}
	for i, s := range steps {
		text, err := os.ReadFile(filepath.Join("steps", s.Name))
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.Sum256(text)
		if s.Version != i+1 || !strings.HasPrefix(s.Name, fmt.Sprintf("%04d_", i+1)) || s.SQL != string(text) || s.Checksum != hex.EncodeToString(sum[:]) {
			t.Errorf("step %d is %d %s %s", i+1, s.Version, s.Name, s.Checksum)
		}
	}
}

// SQLite 3.37 is what a shop's box may have: nothing newer stands in the schema, and every table is STRICT.
func TestSchemaKnowsOnlyOldSQLite(t *testing.T) {
	steps, err := Steps()
	if err != nil {
		t.Fatal(err)
	}
	newer := regexp.MustCompile(`(?i)->>|\bunixepoch\s*\(|\btimediff\s*\(|\bconcat(_ws)?\s*\(|'subsec|\bstring_agg\b|\bjsonb|\bjson_(pretty|error_position)\b|RIGHT JOIN|FULL (OUTER )?JOIN|IS (NOT )?DISTINCT|\bfilter\s*\(`)
	for _, s := range steps {
		if found := newer.FindString(s.SQL); found != "" {
			t.Errorf("%s uses %s, which SQLite 3.37 does not know", s.Name, found)
		}
	}
	db, _ := newFile(t)
	want(t, db, `SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND NOT strict AND name NOT LIKE 'sqlite_%'`, "")
}

// A good row of each table that has constraints, as column, value, column, value …
var good = map[string][]string{
	"epochs": {"cause", "'c'", "known_at", "1", "began_at", "1", "boot", "''", "boot_ms", "0", "synchronised", "0", "addresses", "'{}'", "seq", "1"},
	"ledger": {"effect_key", "'k'", "order_id", "'o'", "effect_type", "'refund'", "status", "'done'", "created_at", "1"},
	"outbox": {"aggregate_id", "'o'", "effect_type", "'issue_refund'", "payload", "'{}'", "idempotency_key", "'k'", "status", "'pending'",
		"attempts", "0", "created_at", "1", "processed_at", "NULL", "due_at", "0", "claim_token", "NULL", "lease_holder", "NULL", "lease_ms", "NULL",
		"failures", "0", "crashes", "0"},
	"external_effects_log": {"effect_key", "'k'", "effect_type", "'refund'", "order_id", "'o'", "occurred_at", "1"},
	"events":               {"event_id", "'e'", "order_id", "'o'", "body", "X'00'", "received_at", "1", "digest", "zeroblob(32)", "outcome", "'decided'"},
	"orders": {"order_id", "'o'", "event_id", "'e'", "customer_id", "'c'", "amount", "'1.00'", "currency", "'MXN'", "category", "''", "priority", "''",
		"credit_ok", "0", "decision", "'refund'", "decided_at", "1"},
	"customers":       {"customer_id", "'c'", "name", "''", "id_fold", "'c'", "name_fold", "''", "mode", "'book'"},
	"credit_book":     {"id", "1", "mode", "'order'"},
	"credit_entries":  {"entry_key", "'k'", "customer_id", "'c'", "currency", "'MXN'", "kind", "'order'", "order_id", "'o'", "amount", "'1'", "balance", "'1'", "note", "''", "who", "''", "at", "1"},
	"credit_balances": {"customer_id", "'c'", "currency", "'MXN'", "balance", "'1'"},
	"returns":         {"order_id", "'o'", "effect_key", "'k'", "return_id", "'r'", "cause", "'part'", "completes", "''", "amount", "'1'", "to_account", "'0'", "line_items", "'[]'", "restock", "0", "created_at", "1", "seq", "1"},
	"movements": {"seq", "1", "order_id", "'o'", "payment", "''", "kind", "'refund'", "teller", "'shop'", "source", "''", "way", "''", "state", "'done'", "amount", "'1'", "currency", "''",
		"wire_key", "''", "gateway_id", "''", "own_id", "''", "pays", "''", "line_items", "''", "sent_seq", "0", "keyless", "0", "carried", "0", "at", "0", "known_at", "1"},
	"remarks":             {"seq", "1", "order_id", "'o'", "says", "'seen'", "effect_key", "''", "refund", "0", "other", "0", "word", "''", "names", "''", "amount", "'0'", "carried", "0", "at", "1"},
	"names":               {"name", "'n'", "thing", "'n'"},
	"rechecks":            {"order_id", "'o'", "movement", "1", "age_ms", "1", "misses", "0"},
	"questions":           {"order_id", "'o'", "topic", "'t'", "text", "''", "ids", "''", "asked_at", "1", "seq", "1"},
	"credit_limits":       {"customer_id", "'c'", "currency", "'MXN'", "limit_amount", "'1.00'", "updated_at", "1"},
	"attempts":            {"ticket_id", "1", "claim_token", "'t'", "begun_at", "1", "ended_at", "2", "outcome", "'failed'"},
	"refused_bodies":      {"received_at", "1", "problem", "'bad-json'", "detail", "''", "body", "X''", "body_bytes", "0"},
	"relays":              {"holder", "'h'", "pid", "1", "started_at", "1", "last_pass_at", "1"},
	"relay_state":         {"id", "2", "paused", "0"},
	"operator_log":        {"at", "1", "who", "'w'", "action", "'a'"},
	"sequence":            {"id", "2", "value", "0"},
	"retired_keys":        {"ticket_id", "1", "wire_key", "'k'", "retired_at", "1", "seq", "1"},
	"refund_news":         {"wire_key", "'k'", "receipt", "'r'", "outcome", "'done'", "payment_id", "''", "says", "''", "received_at", "1"},
	"limited_refunds":     {"ticket_id", "1"},
	"garbled_lists":       {"ticket_id", "1", "since", "1", "state", "'tried'"},
	"vendor_dates":        {"order_id", "'o'", "effect_key", "'k'", "kind", "'refund'", "boot", "'b'", "boot_ms", "1", "clock", "'gateway'", "vendor_at", "1", "latency_ms", "0", "receipt", "''"},
	"record_reads":        {"ticket_id", "1", "claim_token", "'t'", "source", "'shop'", "order_id", "'o'", "state", "'wanted'"},
	"read_troubles":       {"kind", "'target'", "name", "'refund'", "cause", "'denied'", "detail", "''", "since", "1", "last_at", "1"},
	"index_refunds":       {"number", "1", "nth", "0", "standing", "'waiting'", "at", "1", "amount", "'1.00'", "currency", "'MXN'"},
	"nights":              {"at", "1"},
	"pruned_orders":       {"order_id", "'O'", "receipt_sha256", "X''", "pruned_at", "1", "seq", "1"},
	"comanda_differences": {"id", "1", "subject", "'O'", "kind", "'decision'", "item", "''", "known", "'{}'", "found_at", "1"},
	"forgettings":         {"digest", "'00'"},
	"shop_books":          {"source", "'shop'", "record_url", "''"},
	"shop_stocks":         {"source", "'shop'", "inventory_url", "''", "release_url", "''", "refund_url", "''"},
	"sales_cursor":        {"id", "1", "last_entry", "0", "writes", "1"},
	"sales_sums":          {"topic", "'people'", "span", "1", "quarter", "1", "part", "0", "size", "0", "sums", "''"},
	"sales_due":           {"number", "1", "marks", "1"},
	"sales_of_orders":     {"number", "1", "sums", "'[]'"},
	"till_exceptions":     {"who", "''", "kind", "'discount'", "at", "1", "seq", "1"},
	"former_articles":     {"article", "'A'", "last_order", "1", "cost", "''", "department", "''", "tax_rate", "'0'", "first_tax_rate", "'0'"},
	"stock_waits":         {"order_id", "'shop/1'"},
	"rules":               {"moment", "'refund.done'", "ticket", "'receipt'"},
	"clock":               {"id", "2"},
	"home":                {"id", "1"},
	"targets":             {"name", "'refund'", "mode", "'real'", "url", "'https://g'", "paused", "NULL", "paused_at", "NULL", "probe_at", "0", "hold_until", "0", "offline_since", "NULL"},
	"task_runs":           {"task", "'t'", "run_at", "1", "started_at", "1", "finished_at", "2", "outcome", "'done'"},
	"processes":           {"holder", "'h'", "pid", "1", "started_at", "1"},
	"unclean_stops":       {"found_at", "1", "checker", "'h'", "in_flight", "'[]'", "missing", "0"},
	"event_copies":        {"event_id", "'e'", "copies", "1", "first_at", "1", "last_at", "1", "seq", "1"},
	"ticket_counts":       {"effect_type", "'t'", "status", "'done'", "n", "1"},
	"alerts":              {"cause", "'review'", "since", "1", "told_at", "0", "times", "0"},
	"accounts":            {"name", "'ana'", "role", "'operate'", "password", "'$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA'", "created_at", "1", "changed_at", "1"},
	"sessions": {"secret", "randomblob(32)", "account", "'ana'", "address", "'192.168.1.7'", "agent", "''", "begun_at", "1", "used_at", "1",
		"boot", "'b'", "born_ms", "1", "seen_ms", "1"},
	"forwarding":       {"id", "1", "last_report", "1", "made_at", "1", "open_key", "''", "restored", "0", "past", "0"},
	"boxes":            {"name", "'norte'", "secret", "zeroblob(32)", "heard_at", "NULL"},
	"box_orders":       {"order_id", "'norte:1'", "box", "'norte'", "decided_at", "1", "state", "'delivered'", "restored", "0", "facts", "'{}'"},
	"tokens":           {"name", "'prometheus'", "role", "'view'", "secret", "zeroblob(32)", "created_at", "1", "used_at", "NULL"},
	"sources":          {"name", "'shop'", "live_at", "NULL", "back_at", "0", "seen_at", "1", "pulled_at", "0", "pull_at", "0"},
	"deliveries":       {"source", "'shop'", "came_by", "'webhook'", "received_at", "1", "digest", "zeroblob(32)", "state", "'waiting'", "due_at", "0", "settled_at", "NULL"},
	"delivery_bodies":  {"delivery_id", "1", "headers", "'{}'", "body", "X'7B7D'"},
	"delivery_names":   {"delivery_id", "1", "name", "'Ana'", "name_fold", "'ana'"},
	"delivery_answers": {"delivery_id", "1", "answer", "X'7B7D'"},
	"sales":            {"order_id", "'shop/1'", "source", "'shop'", "payment_id", "NULL", "paid_at", "NULL", "state", "'held'", "cause", "'trial'", "first_at", "1", "settled_at", "NULL"},
	"classes":          {"order_id", "'o'", "class", "'tea'", "classified_by", "'model m'", "failure", "''", "tries", "1", "classified_at", "1"},
	"articles": {"sku", "'A'", "sku_key", "''", "name", "'a'", "name_fold", "''", "barcodes", "''", "unit", "'piece'", "price", "''",
		"currency", "''", "tax_rate", "''", "minimum", "''", "archived", "0", "stock", "''", "low", "0", "counted_seq", "0"},
	"article_ids":  {"vendor", "'square'", "vendor_id", "'T'", "source", "''", "article", "'A'", "seq", "1"},
	"missed_moves": {"move_key", "'k'", "line", "'l'", "kind", "'sold'", "quantity", "'1'", "cause_seq", "1", "order_id", "'o'"},
	"unmatched_lines": {"id", "'l'", "source", "''", "vendor", "''", "vendor_id", "''", "sku", "'x'", "sku_key", "'X'", "name", "''", "order_id", "'o'",
		"state", "'open'", "article", "''", "sold", "'1'", "returned", "'0'", "first_at", "1", "seq", "1"},
	"stock_moves":     {"seq", "1", "move_key", "'k'", "sku", "''", "kind", "'sold'", "quantity", "''", "change", "''", "cause_seq", "1", "order_id", "''", "note", "''", "who", "''", "at", "1"},
	"turns":           {"ticket_id", "2", "after_id", "1"},
	"lines":           {"aggregate_id", "'o'", "place", "1", "ticket_id", "1"},
	"ordered_types":   {"effect_type", "'note'"},
	"delivery_counts": {"source", "'other'", "state", "'decided'", "n", "1"},

	"article_costs": {"article", "'A'", "seq", "1", "source", "'edit'", "who", "''", "at", "1", "former_cost", "''", "former_currency", "'MXN'",
		"former_tax_rate", "'0'", "former_first_tax_rate", "'0'"},
	"cost_corrections": {"seq", "1", "article", "'A'", "cost_seq", "0", "was", "'2.55'", "cost", "'25.50'", "reason", "'typo'", "who", "''", "at", "1"},
	"stock_differences": {"move", "1", "concerns", "1", "origin", "1", "article", "'A'", "kind", "'lost'", "change", "'-1'", "cost", "''",
		"cost_seq", "0", "currency", "'MXN'", "at", "1"},

	"customer_trigrams": {"segment", "0", "trigram", "'ana'", "block", "0", "bits", "2"},

	"pruned_keys":      {"effect_key", "'gone'", "ticket_id", "9", "withdrawn", "0"},
	"effect_retention": {"effect_type", "'note'", "keep_ms", "1", "looked_up", "0"},
	"runs":             {"id", "1", "workflow", "'w'", "digest", "'d'", "state", "'completed'", "started_at", "1", "ended_at", "1"},
	"periodic":         {"name", "'n'", "cron", "'@daily'", "zone", "''", "effect_type", "'note'", "served_at", "1"},
	"step_windows":     {"ticket_id", "1", "window_id", "1", "size", "1", "parallel", "0"},
	"run_steps":        {"run_id", "1", "step", "'a'", "undo", "0", "item", "0", "passed", "'skipped'"},
	"run_timers":       {"run_id", "1", "step", "''", "due_at", "1", "length_ms", "1"},
	"samples":          {"seq", "1", "at", "1", "lines", "''"},
	"trends":           {"name", "'a'", "minutes", "1", "start", "1", "counts", "''", "histogram", "''"},
	"trend_states":     {"name", "'a'", "spike_at", "0", "state", "'{}'"},

	"workflow_definitions": {"digest", "'d'", "definition", "'{}'", "has_undo", "0"},

	"private_letters":  {"ticket_id", "1", "body", "X'7B7D'"},
	"handovers":        {"order_id", "'o'"},
	"handover_details": {"order_id", "'o'", "source", "'shop'", "noted_at", "1", "sale", "'{}'", "buyer", "''"},
	"till_series":      {"epoch", "0", "series", "'KDRTV'"},
	"till_journal": {"seq", "1", "kind", "'sale'", "act_id", "'1'", "digest", "''", "series", "''", "n", "1", "till", "''", "drawer", "1", "order_id", "''",
		"currency", "''", "total", "''", "rounding", "''", "change", "''", "line_items", "''", "payments", "''", "closing", "''", "note", "''", "who", "''", "at", "1"},
	"drawers":       {"till", "''", "currency", "''", "id", "1", "opened_at", "1", "sums", "''"},
	"till_settings": {"id", "1", "cash_step", "''"},
	"till_printers": {"till", "'1'", "address", "'a:9100'", "line_width", "32", "cuts", "0", "drawer_pin", "2"},
	"letterhead":    {"id", "1", "name", "''", "note", "''", "language", "''", "paper", "'80'"},
	"login_debts":   {"kind", "'account'", "subject", "'ana'", "debt_ms", "1", "boot", "'b'", "asked_ms", "1", "told", "0"},
	"approvals":     {"kind", "'sale'", "act_id", "'1'", "digest", "'d'", "cashier", "'eva'", "approver", "'ana'", "boot", "'b'", "born_ms", "1"},
}

// insert is a good row of table with some columns set otherwise.
func insert(table string, changes ...string) string {
	var columns, values []string
	changed := map[string]string{}
	for i := 0; i < len(changes); i += 2 {
		changed[changes[i]] = changes[i+1]
	}
	row := good[table]
	for i := 0; i < len(row); i += 2 {
		value := row[i+1]
		if v, ok := changed[row[i]]; ok {
			value = v
			delete(changed, row[i])
		}
		columns, values = append(columns, row[i]), append(values, value)
	}
	for column, value := range changed {
		columns, values = append(columns, column), append(values, value)
	}
	return fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", table, strings.Join(columns, ", "), strings.Join(values, ", "))
}

func TestGoodRowsAreTaken(t *testing.T) {
	db, _ := newFile(t)
	mustExec(t, db, insert("outbox"))
	mustExec(t, db, insert("outbox", "idempotency_key", "'later'"))
	mustExec(t, db, insert("accounts"))
	mustExec(t, db, insert("deliveries"))
	mustExec(t, db, insert("runs"))
	for table := range good {
		switch table {
		case "relay_state", "sequence", "clock", "outbox", "accounts", "deliveries", "runs": // they have their one row, or it was just put in
		default:
			mustExec(t, db, insert(table))
		}
	}
	mustExec(t, db, insert("outbox", "idempotency_key", "'k2'", "status", "'processing'", "claim_token", "'t'", "lease_holder", "'h'", "lease_ms", "1"))
	for i, status := range []string{"done", "dead", "discarded"} {
		mustExec(t, db, insert("outbox", "idempotency_key", fmt.Sprintf("'e%d'", i), "status", "'"+status+"'", "processed_at", "1"))
	}
	mustExec(t, db, insert("outbox", "idempotency_key", "'r'", "status", "'review'"))
	mustExec(t, db, insert("external_effects_log")) // its key is deliberately not unique
	mustExec(t, db, insert("attempts", "ended_at", "NULL", "outcome", "NULL"))
	mustExec(t, db, insert("orders", "order_id", "'o2'", "credit_ok", "1", "decision", "'inventory'"))
}
