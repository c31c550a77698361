package store

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const insertLostOrders = `INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
	SELECT id, id, 'c', '1.00', 'MXN', '', '', 1, 'inventory', 1 FROM `

// restoreOver restores a backup over a file, and counts the differences by their kinds.
func restoreOver(t *testing.T, backupFile, replaced string) (backup.Restoration, map[string]int) {
	t.Helper()
	done, err := Restore(t.Context(), backup.RestoreRequest{From: backupFile, To: replaced}, db.Options{})
	noError(t, err)
	rows, err := filetest.Client(t, replaced).Query(`SELECT kind, count(*) FROM comanda_differences GROUP BY kind`)
	noError(t, err)
	defer rows.Close()
	counts := map[string]int{}
	for rows.Next() {
		var kind string
		var n int
		noError(t, rows.Scan(&kind, &n))
		counts[kind] = n
	}
	noError(t, rows.Err())
	return done, counts
}

func TestRestoreComparesWhatADamagedFileStillHas(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	empty := backupOf(t, openNew(t)).File
	sale := till.Number{Kind: till.Sale, Series: "KDRTV", N: 12}.OrderID()
	replaced := bareCopy(t, empty, insertLostOrders+`(SELECT 'web' AS id UNION SELECT '`+sale+`');
		INSERT INTO till_series VALUES (77, 'KDRTV');
		INSERT INTO credit_limits VALUES ('c', 'MXN', '5.00', 1)`)
	c := filetest.Client(t, replaced)
	var page, size int64
	noError(t, c.QueryRow(`SELECT rootpage, page_size FROM sqlite_schema, pragma_page_size WHERE name = 'credit_entries'`).Scan(&page, &size))
	noError(t, c.Close())
	file, err := os.OpenFile(replaced, os.O_WRONLY, 0)
	noError(t, err)
	_, err = file.WriteAt(make([]byte, size), (page-1)*size)
	noError(t, err)
	noError(t, file.Close())

	done, counts := restoreOver(t, empty, replaced)
	if diff := cmp.Diff(map[string]int{"decision": 1, "sale": 1, "limit": 1, "unread": 1}, counts); diff != "" {
		t.Error(diff)
	}
	if len(done.NotCompared) != 1 || !strings.HasPrefix(done.NotCompared[0], "customers' accounts") {
		t.Errorf("not compared: %q", done.NotCompared)
	}
}

func TestRestoreRecordsAHundredThousandDifferences(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "compares 100,000 rows")
	const orders = 50_000
	empty := backupOf(t, openNew(t)).File
	replaced := bareCopy(t, empty, fmt.Sprintf(`WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < %d) `, orders)+insertLostOrders+`n;
		INSERT INTO movements (order_id, payment, kind, teller, source, way, state, amount, currency, wire_key, gateway_id, own_id, pays, line_items,
			sent_seq, keyless, carried, at, known_at)
		SELECT order_id, '', 'refund', 'person', '', 'cash', 'done', '1.00', 'MXN', '', '', 'note', '', '', 0, 0, 0, 0, 1 FROM orders`)
	_, counts := restoreOver(t, empty, replaced)
	if diff := cmp.Diff(map[string]int{"decision": orders, "movement": orders}, counts); diff != "" {
		t.Error(diff)
	}
}

func TestRestoreRecordsThePathsOfAHundredThousandRuns(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	n := testrun.Size(1200, 100_000)
	empty := backupOf(t, openNew(t)).File
	replaced := bareCopy(t, empty, fmt.Sprintf(`WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < %d)
		INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key, status, processed_at)
		SELECT id, 'a', 'flow', '{}', 'run:' || id, 'done', 1 FROM n
		UNION ALL SELECT %[1]d + id, 'a', 'pay', '{}', 'comanda.step:run%%3A' || id || ':pay:0', 'done', 1 FROM n;
		INSERT INTO workflow_definitions (digest, definition, has_undo)
		VALUES ('d', '{"name":"flow","steps":[{"name":"pay","effect":"pay","each":"[1]"},{"name":"tip","effect":"pay","when":"false"}]}', 0);
		INSERT INTO runs (id, workflow, digest, state, started_at, ended_at) SELECT id, 'flow', 'd', 'completed', 1, 1 FROM outbox WHERE id <= %[1]d;
		INSERT INTO run_steps (run_id, step, undo, item, ticket_id, passed)
		SELECT id, 'pay', 0, 0, %[1]d + id, '' FROM runs UNION ALL SELECT id, 'tip', 0, 0, NULL, 'skipped' FROM runs;
		DELETE FROM home`, n))
	done, _ := restoreOver(t, empty, replaced)
	var paths int
	const sqlPaths = `SELECT count(*) FROM comanda_differences WHERE known ->> '$.path.steps[0].sent' AND known ->> '$.path.steps[1].tickets' = 0`
	noError(t, filetest.Client(t, replaced).QueryRow(sqlPaths).Scan(&paths))
	if paths != n || done.Differences.Total() != 0 || !done.KnowsRuns {
		t.Errorf("%d of %d paths are recorded: %+v", paths, n, done.Compared)
	}
}
