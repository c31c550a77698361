package cli

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// A file whose orders no server has indexed. They came at 2024-03-01 03:00 UTC, which in Mexico is still February.
func TestReportCommand(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	b, path := newShop(t)
	client, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := client.ExecContext(t.Context(), `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1600)
		INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
		SELECT i, i, 'C', '0.10', 'USD', '', '', 1, 'inventory', 1709262000000 FROM n`); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(strings.TrimSuffix(path, filepath.Ext(path))+".toml", []byte(`zone = "America/Mexico_City"`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		args string
		code int
		says string
	}{
		{"month 2024-02-10 --csv", 0, "2024-02-29,,USD,160.00,1600,0.00,0,0.00,0,0.00,0,160.00"},
		{"day 2024-02-29 --json", 0, `"2024-02-29T21:00:00-06:00"`},
		{"day 2024-03-01", 0, "no orders"},
		{"day ayer", 0, " to "},
		{"week 2024-02-29 --recount", 0, "160.00 (1600)"},
		{"year 2024-02-29 --json", 0, `"debtors"`},
		{"day 2024-02-01 --through 2024-03-15", 0, "160.00 (1600)"},
		{"day 2024-02-01 --through 2024-01-15", 2, "swap the dates"},
		{"month --table cashiers", 0, "cashier,count,currency,total,net,without_cost,cost,profit"},
		{"month --table losses", 0, "quantity,currency,unit_cost,cost,who,note"},
		{"day --table stock", 0, "at_cost,at_price"},
		{"month --table x", 2, "is no table"},
		{"day 29/02/2024", 2, "like 2026-11-30"},
		{"day --csv --json", 2, "not both"},
	} {
		if code := b.run(strings.Fields("report " + step.args)...); code != step.code || !strings.Contains(b.out.String()+b.err.String(), step.says) {
			t.Errorf("%s exits %d: %s%s", step.args, code, b.out.String(), b.err.String())
		}
	}
}
