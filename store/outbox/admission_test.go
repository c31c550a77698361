package outbox_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"comanda/store/outbox"
)

// longAggregate fits the index of outbox on a server, and not that of lines. It can't be compressed.
func longAggregate() string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	random, text := rand.New(rand.NewPCG(1, 2)), make([]byte, 2690)
	for i := range text {
		text[i] = letters[random.IntN(len(letters))]
	}
	return string(text)
}

// longTickets inserts tickets of mail with that aggregate and the keys long1, long2 and so on.
func longTickets(n int) string {
	return fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT '%s', 'mail', '{}', 'long' || n FROM generate_series(1, %d) AS n`, longAggregate(), n)
}

const sqlNotAdmitted = `SELECT count(*) FROM outbox WHERE status = 'review' AND cause = 'not_admitted' AND seq <> 0 AND ended_seq <> 0`

// refusing is an application's trigger that raises an error with a code when a condition holds.
func refusing(kind, event, when, code string) string {
	return fmt.Sprintf(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'not "this" one' USING ERRCODE = '%s'; END $$;
		CREATE %s refuse AFTER %s FOR EACH ROW WHEN (%s) EXECUTE FUNCTION refuse()`, code, kind, event, when)
}

func TestUnadmittedTicketsStopNoOthers(t *testing.T) {
	db, url := openOnServer(t)
	order(t, db, true)
	app := raw(t, url)
	mustExec(t, app, byHand("a/mail/1")+`;`+longTickets(501)+`;`+byHand("a/mail/2", "b/mail/1"))
	mustExec(t, app, `SELECT admit_tickets()`) // the first 500
	wantRounds(t, db, "a/mail/1 b/mail/1", "a/mail/2")
	wantNumber(t, db, 501, sqlNotAdmitted+` AND detail LIKE '%lines_pkey%'`)
	wantNumber(t, db, 501, `SELECT n FROM ticket_counts WHERE status = 'review'`)
	wantNumber(t, db, 504, `SELECT count(DISTINCT seq) FROM outbox`)
}

func TestPersonsActsOnUnadmittedTicket(t *testing.T) {
	db, url := openOnServer(t)
	order(t, db, true)
	mustExec(t, raw(t, url), longTickets(1))
	wantClaim(t, db, "")
	act := func(fn func(*outbox.Tx, outbox.Ticket) error) {
		t.Helper()
		update(t, db, func(tx *outbox.Tx) error {
			ticket, _, err := outbox.TicketByKey(tx, "long1")
			if err != nil {
				return err
			}
			return fn(tx, ticket)
		})
	}
	var before outbox.OperatorAction
	act(func(tx *outbox.Tx, ticket outbox.Ticket) error {
		if ticket.Cause.Code != outbox.CauseNotAdmitted || !strings.Contains(ticket.Cause.Args.Get("error"), `"lines_pkey"`) {
			t.Errorf("its cause is %v", ticket.Cause)
		}
		before = outbox.OperatorAction{WasStatus: ticket.Status, WasReason: outbox.Reason{Detail: ticket.Detail, Cause: ticket.Cause}}
		noError(t, outbox.KeepPlace(tx, ticket.ID))
		return outbox.Discard(tx, ticket, outbox.Plainly("too long"))
	})
	act(func(tx *outbox.Tx, ticket outbox.Ticket) error {
		noError(t, outbox.Undo(tx, ticket, before))
		return outbox.Rejoin(tx, ticket.ID)
	})
	wantNumber(t, db, 1, sqlNotAdmitted)
	act(outbox.RetryByPerson)
	wantRounds(t, db, "long1")
	wantNumber(t, db, 1, `SELECT count(*) FROM ledger`)
}

func TestBacklogThatNoLineTakes(t *testing.T) {
	db, url := openOnServer(t)
	mustExec(t, raw(t, url), byHand("a/mail/1")+`;`+longTickets(2)+`;`+byHand("a/mail/2")+`; SELECT admit_tickets()`)
	order(t, db, true)
	wantNumber(t, db, 2, sqlNotAdmitted)
	wantRounds(t, db, "a/mail/1", "a/mail/2")
	order(t, db, false)
	order(t, db, true) // which meets them in review
	wantNumber(t, db, 2, sqlNotAdmitted)
}

func TestAnyRowFaultInAdmission(t *testing.T) {
	const stillPending = `NEW.idempotency_key = 'a/mail/bad' AND NEW.status = 'pending' AND OLD.seq = 0`
	for name, c := range map[string]struct{ trigger, claimed string }{
		"it holds up its aggregate alone": {refusing("TRIGGER", "UPDATE ON outbox", stillPending, "P0001"), "b/mail/1"},
		"a deferred check":                {refusing("CONSTRAINT TRIGGER", "UPDATE ON outbox INITIALLY DEFERRED", stillPending, "23514"), "b/mail/1"},
		"no line takes it":                {refusing("TRIGGER", "INSERT ON lines", "NEW.ticket_id = 1", "22012"), "a/mail/2 b/mail/1"},
	} {
		t.Run(name, func(t *testing.T) {
			db, url := openOnServer(t)
			order(t, db, true)
			mustExec(t, raw(t, url), c.trigger+`;`+byHand("a/mail/bad"))
			add(t, db, newTicket("a/mail/2"), newTicket("b/mail/1"))
			wantRounds(t, db, c.claimed)
			wantNumber(t, db, 1, sqlNotAdmitted+` AND json_valid(cause_args)`)
		})
	}
}

func TestRowThatTakesNoWriteStopsNoAdmission(t *testing.T) {
	db, url := openOnServer(t)
	mustExec(t, raw(t, url), refusing("TRIGGER", "UPDATE ON outbox", "NEW.id = 1", "P0001")+`;`+byHand("a/mail/bad", "b/mail/1")+`; SELECT admit_tickets()`)
	wantNumber(t, db, 0, `SELECT count(*) FROM arrivals WHERE seq = 0`)
	wantNumber(t, db, 2, `SELECT id FROM outbox WHERE seq <> 0`)
}

// The codes are those of a lock, a deadlock, a full disk, a lost connection, a shutdown, a missing right and a failing disk.
func TestFaultOfNoRowParksNothing(t *testing.T) {
	db, url := openOnServer(t)
	order(t, db, true)
	app := raw(t, url)
	mustExec(t, app, longTickets(1)+`;`+byHand("a/mail/1"))
	for _, code := range []string{"55P03", "40P01", "53100", "08006", "57P01", "42501", "58030"} {
		mustExec(t, app, refusing("TRIGGER", "INSERT ON lines", "TRUE", code))
		if _, err := app.Exec(`SELECT admit_tickets()`); err == nil {
			t.Errorf("%s is taken for a row's fault", code)
		}
		wantNumber(t, db, 2, `SELECT count(*) FROM outbox WHERE status = 'pending' AND seq = 0`)
		mustExec(t, app, `DROP FUNCTION refuse CASCADE`)
	}
	wantRounds(t, db, "a/mail/1")
}

// manyTickets is an application's INSERT of n tickets of mail, whose keys begin with prefix.
func manyTickets(prefix string, n int) string {
	return fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT '%[1]s' || n, 'mail', '{}', '%[1]s' || n FROM generate_series(1, %[2]d) AS n`, prefix, n)
}

const sqlRowsRead = `SELECT CAST(sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) AS BIGINT) FROM pg_stat_xact_user_tables WHERE schemaname = current_schema()`

// costOfAdmission counts the pages and the rows that one batch touches, behind size admitted tickets and with twice as
// many waiting. Hundreds of arrivals share a page, so pages alone would hide a walk through them. The statistics are from
// a quiet time, when nothing waited.
func costOfAdmission(t *testing.T, size int) (pages, rows int) {
	_, url := openOnServer(t)
	app := raw(t, url)
	mustExec(t, app, `SET enable_seqscan = off; SET enable_hashjoin = off; SET enable_mergejoin = off; SET plan_cache_mode = force_generic_plan`)
	mustExec(t, app, manyTickets("old", size))
	mustExec(t, app, fmt.Sprintf(`SELECT admit_tickets() FROM generate_series(1, %d)`, size/500))
	mustExec(t, app, `VACUUM ANALYZE arrivals, outbox`)
	mustExec(t, app, manyTickets("new", 2*size))
	mustExec(t, app, `BEGIN; SELECT admit_tickets()`) // it makes the plans, and no server admits the rest meanwhile
	defer mustExec(t, app, `ROLLBACK`)

	var before, after int
	var text string
	noError(t, app.QueryRow(sqlRowsRead).Scan(&before))
	noError(t, app.QueryRow(`EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT admit_tickets()`).Scan(&text))
	noError(t, app.QueryRow(sqlRowsRead).Scan(&after))
	var explained []struct {
		Plan struct {
			Hit  int `json:"Shared Hit Blocks"`
			Read int `json:"Shared Read Blocks"`
		}
	}
	noError(t, json.Unmarshal([]byte(text), &explained))
	return explained[0].Plan.Hit + explained[0].Plan.Read, after - before
}

func TestAdmissionDoesNotGrow(t *testing.T) {
	pages, rows := costOfAdmission(t, 500)
	morePages, moreRows := costOfAdmission(t, 5000)
	if pages < 500 || morePages > pages*5/4 { // an index may have gained a level
		t.Errorf("a batch touches %d pages, and %d with ten times the tickets", pages, morePages)
	}
	if rows < 500 || moreRows > rows*5/4 {
		t.Errorf("a batch reads %d rows, and %d with ten times the tickets", rows, moreRows)
	}
}

// A follower needs the arrivals of the last 100,000 sequence numbers.
func TestOldArrivalsAreDeleted(t *testing.T) {
	db, url := openOnServer(t)
	app := raw(t, url)
	mustExec(t, app, manyTickets("old", 500)+`; SELECT admit_tickets()`)
	first := number(t, db, `SELECT min(seq) FROM arrivals`)
	mustExec(t, app, fmt.Sprintf(`INSERT INTO commits (id, seq) SELECT max(id) + 1, %d FROM commits`, first+100_000+299))
	mustExec(t, app, manyTickets("new", 500)+`; SELECT admit_tickets()`)
	wantNumber(t, db, 700, `SELECT count(*) FROM arrivals`)
	wantNumber(t, db, first+300, `SELECT min(seq) FROM arrivals`)
}
