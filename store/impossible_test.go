package store

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

const wholeLease = `status = 'processing', claim_token = 't', lease_holder = 'h', lease_ms = 1, `

// impossibleRows break each constraint of the outbox. Of two assignments to a column the later one counts.
var impossibleRows = [][2]string{
	{"outbox_status", `status = 'pendinf'`},
	{"outbox_processing_is_claimed", `status = 'processing'`},
	{"outbox_processing_is_claimed", `claim_token = 't'`},
	{"outbox_processing_is_claimed", `status = 'review', claim_token = 't'`},
	{"outbox_processing_has_holder", wholeLease + `lease_holder = NULL`},
	{"outbox_processing_has_lease", wholeLease + `lease_ms = NULL`},
	{"outbox_token_not_empty", wholeLease + `claim_token = ''`},
	{"outbox_lease_positive", wholeLease + `lease_ms = -1`},
	{"outbox_ended_has_time", `processed_at = 1`},
	{"outbox_ended_has_time", wholeLease + `processed_at = 1`},
	{"outbox_ended_has_time", `status = 'dead'`},
	{"outbox_attempts", `attempts = -5`},
	{"outbox_due", `due_at = -1`},
	{"outbox_not_before", `not_before = 5`},
	{"outbox_failures", `failures = -5`},
	{"outbox_crashes", `crashes = -5`},
	{"outbox_lookups", `lookups = -5`},
	{"outbox_aggregate", `aggregate_id = ''`},
	{"outbox_effect_type", `effect_type = ''`},
	{"outbox_key", `idempotency_key = ''`},
}

// Impossible rows stop no start, no count and no claim. None is worked on, and each is parked with the rule that it broke.
func TestImpossibleTicket(t *testing.T) {
	pgtest.FileOnly(t, "checks that a client switches off")
	db := openNew(t)
	ids := put(t, db, "refund", len(impossibleRows)+1)
	client := raw(t, db.Path())
	for i, row := range impossibleRows {
		mustExec(t, client, fmt.Sprintf(`PRAGMA ignore_check_constraints = ON; UPDATE outbox SET %s WHERE id = %d`, row[1], ids[i]))
	}
	doctorTells := func() {
		if c := doctor.CheckImpossible(t.Context(), db.Doctor)[0]; c.Level != doctor.LevelWarning || !strings.HasPrefix(c.Answer, fmt.Sprint(len(impossibleRows), " rows")) {
			t.Errorf("the doctor says %+v", c)
		}
	}
	doctorTells()
	if _, err := db.Views.Stats(t.Context()); err != nil {
		t.Error(err)
	}
	if v, err := db.Backups.Verify(t.Context()); err != nil || v.Damage != "" {
		t.Errorf("taken for damage: %+v, %v", v, err)
	}
	wantIDs(t, "the claim", startAndClaim(t, db).Tickets, ids[len(impossibleRows)])
	check := outbox.IndexCheck{DB: db.DB}
	wantWrongIndexes(t, &check)
	for _, some := range []bool{true, false} {
		if parked, err := check.ParkImpossible(t.Context()); err != nil || len(parked) > 0 != some {
			t.Errorf("parked %v, %v", parked, err)
		}
	}
	for i, row := range impossibleRows {
		if got := ticket(t, db, ids[i]); got.Status != "review" || !strings.Contains(got.Detail, row[0]+";") {
			t.Errorf("%s: %s: %q", row[1], got.Status, got.Detail)
		}
	}
	doctorTells()
	wantNumber(t, db, int64(len(impossibleRows)), `SELECT sum(n) FROM ticket_counts`)

	table, _ := db.Query(t.Context(), `SELECT sql FROM sqlite_schema WHERE name = 'outbox'`)
	for _, rule := range regexp.MustCompile(`CONSTRAINT (\w+)\s+CHECK`).FindAllStringSubmatch(cell(table), -1) {
		if !strings.Contains(outbox.BrokenRule, "'"+rule[1]+"'") {
			t.Errorf("brokenRule lacks the constraint %s", rule[1])
		}
	}
}

func TestImpossibleRowsOfOtherTables(t *testing.T) {
	pgtest.FileOnly(t, "checks that a client switches off")
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 1)
	mustExec(t, raw(t, db.Path()), `PRAGMA ignore_check_constraints = ON;
		INSERT INTO targets (name, mode, paused) VALUES ('refund', 'reak', NULL), ('inventory', 'lab', 'operator');
		INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
		VALUES ('O', 'E', 'C', '1', 'MXN', '', '', 2, 'refund', 1)`)
	wantIDs(t, "simulated", claim(t, db, outbox.ClaimRequest{TargetOf: targetOf}).Tickets)
	update(t, db, func(tx *outbox.Tx) error { _, err := views.In(tx).Conditions(); return err })
	update(t, db, func(tx *outbox.Tx) error { _, err := shop.In(tx).Orders(0, 9); return err })
}
