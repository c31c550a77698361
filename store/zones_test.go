package store

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/views"
)

// Where the machine stands changes nothing.
func TestElsewhereInTheWorld(t *testing.T) {
	testrun.Slow(t, "repeats tests in four time zones")
	outboxtest.InZones(t, "TestTimesInTheFile", "TestWaitsOutlastAClockThatIsSet", "TestStepIsFollowedOnce", "TestStoryUnderAClockThatGoesBack",
		"TestDoctorSeesAClockBehindTheNewestRow")
}

var sqlTimeColumns = pgtest.Either(`SELECT l.name || '.' || c.name FROM pragma_table_list AS l, pragma_table_info(l.name) AS c
	WHERE l.schema = 'main' AND l.type = 'table' AND (c.name IN ('at', 'since') OR c.name LIKE '%\_at' ESCAPE '\')`,
	`SELECT table_name || '.' || column_name FROM information_schema.columns
	WHERE table_schema = current_schema() AND table_name !~ '_v$' AND column_name ~ '^(at|since|.*_at)$' AND table_name <> 'commits'`)

// Whatever the zone, every time in the file is a whole number of milliseconds since 1970, and tickets go by id.
func TestTimesInTheFile(t *testing.T) {
	if zone := os.Getenv("STORE_TEST_ZONE"); zone != "" && time.Local.String() != zone {
		t.Fatalf("not in %s but in %s", zone, time.Local)
	}
	database := open(t, emptyPath(t), db.Options{})
	before := time.Now().UnixMilli()
	markRefund(t, database)
	ids := put(t, database, outbox.TicketInventorySync, 5)
	waitAll(t, database, 0)
	c := claim(t, database, outbox.ClaimRequest{Limit: 3})
	wantIDs(t, "the first", c.Tickets, ids[:3]...)
	settleAll(t, database, c, c.Tickets...)
	update(t, database, func(tx *outbox.Tx) error {
		if _, _, err := views.In(tx).RaiseAlert(views.Condition{Cause: "review", Detail: "1"}); err != nil {
			return err
		}
		return tx.PauseTarget(outbox.LedgerRefund, "me", "stocktaking")
	})
	mustExec(t, raw(t, database.Path()), `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('refund:by-hand', 'O', 'refund', 'done')`)
	after := time.Now().UnixMilli()
	filled := 0
	for _, column := range view(t, database, func(tx *outbox.Tx) ([]string, error) {
		return db.Collect(outbox.SQL(tx), sqlTimeColumns, nil, func(scan func(...any) error, s *string) error { return scan(s) })
	}) {
		table, name, _ := strings.Cut(column, ".")
		if name == "due_at" || name == "probe_at" || name == "told_at" || name == "backup_at" { // 0 stands for none
			continue
		}
		filled += int(number(t, database, fmt.Sprintf(`SELECT count(%s) > 0 FROM %s`, name, table)))
		wantNumber(t, database, 0, fmt.Sprintf(`SELECT count(*) FROM %[2]s WHERE %[1]s IS NOT NULL AND (CAST(%[1]s AS TEXT) LIKE '%%.%%' OR %[1]s NOT BETWEEN $1 AND $2)`, name, table),
			before-5_000, after+5_000)
	}
	if filled < 10 {
		t.Errorf("only %d time columns had a value", filled)
	}
	wantIDs(t, "the others", claim(t, database, outbox.ClaimRequest{Limit: 3}).Tickets, ids[3:]...)
}
