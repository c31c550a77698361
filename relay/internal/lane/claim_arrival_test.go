package lane

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
)

// These tests are of the claim that a notification triggers. TestNotificationTriggersTheClaim has the notification itself.

// arrivals is a lane whose database admits tickets only within a claim, so that no poll comes first.
type arrivals struct {
	templated
	lane *Lane
}

func newArrivals(t *testing.T) arrivals {
	s := newTemplated(t)
	s.Ask(`CREATE TABLE admissions (n bigint);
		ALTER FUNCTION admit_tickets RENAME TO admit_for_real;
		CREATE FUNCTION admit_tickets() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN
			IF pg_current_xact_id_if_assigned() IS NULL THEN RETURN 0; END IF; -- only a claim has taken the lock before
			INSERT INTO admissions VALUES (1);
			RETURN admit_for_real();
		END $$`)
	return arrivals{s, s.newLane()}
}

func insertOf(aggregate, key string) string {
	return fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('%s', 'test', '{}', '%s');`, aggregate, key)
}

// announced makes the claim that follows a notification, and returns the keys of the tickets that it has begun.
func (a arrivals) announced(workers int) string {
	a.Helper()
	c, err := a.lane.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) {
		want.Announced = true
		return a.lane.claim(a.Context(), want)
	})
	if err != nil {
		a.Fatal(err)
	}
	begun := []string{}
	for _, j := range c.jobs {
		if j.HasAttempt() {
			begun = append(begun, j.Ticket.Key)
		}
	}
	return fmt.Sprint(begun)
}

func (a arrivals) admissions() string { return a.Ask(`SELECT count(*) FROM admissions`) }

const orderedTest = `INSERT INTO ordered_types VALUES ('test');`

// The first ticket is admitted by the claim's own statement, and the other two by the schema's function.
func TestBothAdmissionsWriteTheSameRows(t *testing.T) {
	a := newArrivals(t)
	a.Ask(orderedTest + insertOf("A", "a"))
	if begun := a.announced(2); begun != "[a]" || a.admissions() != "0" {
		t.Fatalf("%s was begun, after %s calls of admit_tickets", begun, a.admissions())
	}
	a.Ask(insertOf("B", "b") + insertOf("C", "c"))
	if begun := a.announced(2); begun != "[b c]" {
		t.Fatalf("%s was begun", begun)
	}
	const kinds = `SELECT count(*) || ' rows of ' || count(DISTINCT facts) || ' kind' FROM (SELECT ROW(
			to_jsonb(o) - '{id,aggregate_id,idempotency_key,wire_key,created_at,claim_token,claimed_at,seq,claimed_seq}'::text[],
			to_jsonb(a) - '{id,ticket_id,claim_token,begun_at,boot_ms,seq}'::text[],
			0 < o.seq AND o.seq < claimed_seq AND claimed_seq < a.seq,
			(SELECT seq = o.seq FROM arrivals WHERE ticket_id = o.id),
			(SELECT place FROM lines WHERE ticket_id = o.id AND aggregate_id = o.aggregate_id))::text AS facts
		FROM outbox AS o JOIN attempts AS a ON a.ticket_id = o.id) AS tickets`
	if got := a.Ask(kinds); got != "3 rows of 1 kind" {
		t.Error(got)
	}
}

func TestClaimLeavesOtherArrivalsToAdmission(t *testing.T) {
	const admit = `SELECT admit_for_real();`
	for name, c := range map[string]struct {
		before, arrival string
		begun           string
	}{
		"two arrive together":          {"", insertOf("A", "a") + insertOf("B", "b"), "[a]"},
		"an older one is due":          {insertOf("B", "b"), insertOf("A", "a"), "[b]"},
		"its aggregate has a line":     {orderedTest + insertOf("A", "b"), `UPDATE outbox SET status = 'review';` + insertOf("A", "a"), "[]"},
		"its key was pruned meanwhile": {"", insertOf("A", "a") + `INSERT INTO pruned_keys VALUES ('a', 77, 0, '')`, "[]"},
		"its key is in the ledger":     {"", insertOf("A", "a") + `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('a', 'A', 'test', 'done')`, "[]"},
		"it is scheduled":              {"", insertOf("A", "a") + `UPDATE outbox SET not_before = now_ms() + 3600000`, "[]"},
		"it has another type":          {"", insertOf("A", "a") + `UPDATE outbox SET effect_type = 'other'`, "[]"},
		"it belongs to an order":       {"", insertOf("A", "a") + relaytest.SaleOf("A"), "[]"},
		"it is large":                  {"", insertOf("A", "a") + `UPDATE outbox SET payload = '"' || repeat('x', 20000) || '"'`, "[]"},
		"old arrivals are due to go":   {`ALTER TABLE arrivals ALTER place RESTART WITH 500;`, insertOf("A", "a"), "[a]"},
		"a failover may have lost its twin": {`INSERT INTO epochs (cause, known_at, began_at, boot, boot_ms, synchronised, seq, addresses)
			VALUES ('taken over by an asynchronous standby', 1, 2, '', 0, 0, next_seq(), '{}');`, insertOf("A", "a"), "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newArrivals(t)
			a.Ask(c.before + "SELECT 1")
			a.Ask(admit)
			a.Ask(c.arrival)
			if begun := a.announced(1); begun != c.begun || a.admissions() != "1" {
				t.Errorf("%s was begun after %s calls of admit_tickets, want %s after one", begun, a.admissions(), c.begun)
			}
			if waiting := a.Ask(`SELECT count(*) FROM outbox WHERE seq = 0`); waiting != "0" {
				t.Errorf("%s tickets have no sequence number", waiting)
			}
		})
	}
}

// A statement that waited for the row would fail after 20 ms, and its batch would be refused.
func TestClaimDoesNotAwaitAHeldArrival(t *testing.T) {
	a := newArrivals(t)
	a.Ask(insertOf("A", "a"))
	holder, err := pgx.Connect(t.Context(), a.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Close(context.Background()) }()
	if _, err := holder.Exec(t.Context(), `BEGIN; UPDATE outbox SET payload = '"new"'`); err != nil {
		t.Fatal(err)
	}
	if begun := a.announced(1); begun != "[]" || a.DB.OptimisticCounts().Refused != 0 {
		t.Errorf("%s was begun, and %d batches were refused", begun, a.DB.OptimisticCounts().Refused)
	}
	if _, err := holder.Exec(t.Context(), `COMMIT`); err != nil {
		t.Fatal(err)
	}
	if begun := a.announced(1); begun != "[a]" {
		t.Errorf("after the commit %s was begun", begun)
	}
}

// After tickets that came together, the next notifications spare the statement that would find nothing.
func TestClaimOfAnArrivalBacksOff(t *testing.T) {
	a := newArrivals(t)
	a.Ask(insertOf("A", "a") + insertOf("B", "b"))
	a.announced(2)
	for i := range 10 {
		a.Ask(insertOf("C", fmt.Sprint(i)))
		a.announced(1)
	}
	if got := a.admissions(); got != "9" {
		t.Errorf("%s calls of admit_tickets, want one for the pair and 8 after it", got)
	}
}
