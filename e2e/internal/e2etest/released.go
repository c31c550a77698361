package e2etest

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"comanda/e2e/internal/harness"
)

// SameRows compares the public tables of a file with those of its successor, which may have more columns and rows, and wants the
// successor to be up to date.
func SameRows(t *testing.T, before, after string) {
	t.Helper()
	old, today := Must(harness.OpenOutside(before))(t), Must(harness.OpenOutside(after))(t)
	defer old.Close()
	defer today.Close()
	ask := func(o *harness.Outside, query string) string {
		return harness.RowsText(Must(o.Query(t.Context(), query))(t))
	}
	for name := range strings.Lines(ask(old, `SELECT name FROM sqlite_schema WHERE name <> 'targets' AND name IN (`+PublicTables+`)`)) {
		name = strings.TrimSpace(name)
		rows := `SELECT ` + ask(old, `SELECT group_concat(name) FROM pragma_table_xinfo('`+name+`')`) + ` FROM ` + name + ` ORDER BY 1, 2`
		if was, is := ask(old, rows), ask(today, rows); !strings.HasPrefix(is, was) {
			t.Errorf("%s held\n%s\nand holds\n%s", name, was, is)
		}
	}
	steps := Must(os.ReadDir(inTree("schema/steps")))(t)
	if is := ask(today, `PRAGMA user_version`); is != fmt.Sprint(len(steps)) {
		t.Errorf("the file is at step %s of %d", is, len(steps))
	}
}

// ReleasedFile is the SQLite file of release 6c96126.
var ReleasedFile = inTree("e2e/released/testdata/shop.db") // with .gz; its -wal beside it

// ReleasedOrder is an order as the file has them. Only CUS-8 has credit.
func ReleasedOrder(id, customer string) string {
	return harness.OrderBody("EVT-"+id, id, customer, "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12}, harness.Line{SKU: "CF-TAZ", Quantity: 1})
}

// Unpack puts the released program's file and its -wal where a test may write, and returns the file's path.
func Unpack(t *testing.T, to string) string {
	t.Helper()
	for _, tail := range []string{"", "-wal"} {
		if err := os.WriteFile(to+tail, Unpacked(t, ReleasedFile+tail+".gz"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// UnpackInPlace writes a release's packed SQLite file, which then passes for the original.
func UnpackInPlace(t testing.TB, packed, to string) {
	t.Helper()
	Must(0, os.WriteFile(to, Unpacked(t, packed), 0o600))(t)
	o := Must(harness.OpenOutside(to))(t)
	defer o.Close()
	Must(o.Exec(t.Context(), `UPDATE home SET inode = 0`))(t)
	hasBirthTime := Must(o.Answer(t.Context(), `SELECT count(*) FROM pragma_table_info('home') WHERE name = 'born_at'`))(t) == "1"
	if hasBirthTime {
		Must(o.Exec(t.Context(), `UPDATE home SET born_at = 0`))(t)
	}
}

// Unpacked is the content of a compressed file.
func Unpacked(t testing.TB, path string) []byte {
	t.Helper()
	return Must(io.ReadAll(Must(gzip.NewReader(bytes.NewReader(Must(os.ReadFile(path))(t))))(t)))(t)
}

// OldShopFile is the packed SQLite file of release e952c3b.
var OldShopFile = inTree("e2e/released/testdata/e952c3b/shop.db.gz")

// PublicTables are the tables and views that other programs are told to read or write.
const PublicTables = `'outbox', 'outbox_v', 'ledger', 'ledger_v', 'external_effects_log', 'external_effects_log_v', 'events', 'events_v',
	'orders', 'orders_v', 'attempts', 'targets', 'refused_bodies', 'credit_limits', 'operator_log'`
