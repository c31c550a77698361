package outbox_test

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// application is another client of a server, in a transaction that has run text.
func application(t *testing.T, url, text string) *sql.DB {
	t.Helper()
	client := raw(t, url)
	mustExec(t, client, `BEGIN; `+text)
	return client
}

// asRole makes a role with rights on outbox alone, and returns the statement that has a transaction run as it.
func asRole(t *testing.T, url, rights string) string {
	t.Helper()
	owner, role := raw(t, url), ""
	noError(t, owner.QueryRow(`SELECT current_schema()`).Scan(&role))
	if _, err := owner.Exec(fmt.Sprintf(`CREATE ROLE %[1]s; GRANT USAGE ON SCHEMA %[1]s TO %[1]s; GRANT %s ON outbox TO %[1]s`, role, rights)); err != nil {
		t.Skipf("the tests' role can't make another: %v", err)
	}
	t.Cleanup(func() { mustExec(t, owner, fmt.Sprintf(`DROP OWNED BY %[1]s; DROP ROLE %[1]s`, role)) })
	return `SET LOCAL ROLE ` + role + `; `
}

func TestInsertTakesNoLock(t *testing.T) {
	db, url := openOnServer(t)
	for _, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		begin := `SET TRANSACTION ISOLATION LEVEL ` + level + `; SELECT 1`
		one, two := application(t, url, begin), application(t, url, begin)
		add(t, db, newTicket("ours/mail/before "+level))
		mustExec(t, one, byHand("a/mail/1 "+level)+` ON CONFLICT (idempotency_key) DO NOTHING`)
		mustExec(t, two, byHand("a/mail/2 "+level)+` ON CONFLICT (idempotency_key) DO NOTHING`)
		add(t, db, newTicket("ours/mail/beside "+level))
		update(t, db, func(*outbox.Tx) error { // which holds the write lock
			_, err := one.Exec(`COMMIT`)
			return err
		})
		mustExec(t, two, `COMMIT`)
	}
	claim(t, db, outbox.ClaimRequest{})
	wantNumber(t, db, 12, `SELECT count(DISTINCT seq) FROM outbox WHERE status = 'processing' AND seq BETWEEN 1 AND claimed_seq - 1`)
}

func TestOrderOfCommits(t *testing.T) {
	db, url := openOnServer(t)
	order(t, db, true)
	last := application(t, url, byHand("a/mail/4", "a/push/5"))
	second := application(t, url, byHand("a/push/2"))
	mustExec(t, raw(t, url), byHand("a/mail/1"))
	mustExec(t, second, `COMMIT`)
	add(t, db, newTicket("a/mail/3"))
	mustExec(t, last, `COMMIT`)
	update(t, db, func(tx *outbox.Tx) error {
		c, err := tx.Claim(outbox.ClaimRequest{Limit: 9, Lease: time.Minute, Holder: "tester"})
		wantIDs(t, "before they are admitted", c.Tickets)
		return err
	})
	wantRounds(t, db, "a/mail/1", "a/push/2", "a/mail/3", "a/mail/4", "a/push/5")
}

func TestLateCommitBelowTheFloor(t *testing.T) {
	db, url := openOnServer(t)
	late := application(t, url, byHand("a/mail/late"))
	mustExec(t, raw(t, url), `SELECT setval('outbox_id_seq', 1999)`)
	add(t, db, newTicket("b/mail/2000"))
	wantRounds(t, db, "b/mail/2000")
	wantNumber(t, db, 2000, `SELECT floor FROM queue_floors`)
	mustExec(t, late, `COMMIT`)
	update(t, db, func(tx *outbox.Tx) error {
		empty, err := tx.PassIfEmpty("tester")
		if empty {
			t.Error("a relay that does not listen would claim nothing")
		}
		return err
	})
	wantRounds(t, db, "a/mail/late")
}

func TestListenerAdmits(t *testing.T) {
	db, url := openOnServer(t)
	update(t, db, func(tx *outbox.Tx) error { return tx.Pause(true, "test") })
	changed, err := db.Listen(t.Context(), 10*time.Millisecond)
	noError(t, err)
	<-changed // the first poll's
	mustExec(t, raw(t, url), byHand("a/mail/1"))
	testrun.Await(t, "the signal", func() bool { return len(changed) > 0 })
	wantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE seq = (SELECT value FROM sequence)`)
}

func TestTicketWithoutTriggersIsClaimed(t *testing.T) {
	db, url := openOnServer(t)
	mustExec(t, raw(t, url), `ALTER TABLE outbox DISABLE TRIGGER USER; `+byHand("a/mail/1")+`; ALTER TABLE outbox ENABLE TRIGGER USER`)
	wantRounds(t, db, "a/mail/1")
}

func TestUncommittedKeyFailsOneCaller(t *testing.T) {
	pgtest.Long(t)
	url := pgtest.URL(t)
	database := open(t, url, db.Options{BusyTimeout: time.Hour}) // a wait for the key would outlast the test
	app := application(t, url, byHand("a/mail/2"))
	answers := make([]chan error, 5)
	database.BetweenWrites(func() {
		for i := range answers {
			answers[i] = make(chan error, 1)
			go func() {
				answers[i] <- database.Update(t.Context(), func(tx *outbox.Tx) error {
					_, err := tx.InsertTickets(newTicket(fmt.Sprint("a/mail/", i)))
					return err
				})
			}()
		}
		for database.Queued() < len(answers) {
			time.Sleep(time.Millisecond)
		}
	})
	for i, answer := range answers {
		testrun.Await(t, "a result while the key is uncommitted", func() bool { return len(answer) > 0 })
		if err := <-answer; (i == 2 && !errors.Is(err, db.ErrBusy)) || (i != 2 && err != nil) {
			t.Errorf("caller %d: %v", i, err)
		}
	}
	mustExec(t, app, `COMMIT`)
	add(t, database, newTicket("a/mail/2"))
	wantNumber(t, database, 5, `SELECT count(*) FROM outbox`)
}

// The lesson's relay picks its tickets FOR UPDATE.
func TestHeldRowsHoldUpNoOthers(t *testing.T) {
	db, url := openOnServer(t)
	order(t, db, true)
	add(t, db, newTicket("ours/free/held"), newTicket("ours/free/2"))
	mustExec(t, raw(t, url), byHand("a/mail/held", "a/mail/2", "b/mail/1"))
	holder := application(t, url, `SELECT FROM outbox WHERE idempotency_key LIKE '%held' FOR UPDATE`)
	wantRounds(t, db, "ours/free/2 b/mail/1")
	mustExec(t, holder, `COMMIT`)
	testrun.Await(t, "the end of both", func() bool {
		c := claim(t, db, outbox.ClaimRequest{})
		settleAll(t, db, c, c.Tickets...)
		return number(t, db, `SELECT count(*) FROM outbox WHERE status <> 'done' OR failures > 0`) == 0
	})
	wantNumber(t, db, 2, `SELECT count(DISTINCT claimed_seq) FROM outbox WHERE aggregate_id = 'a'`)
}

func TestApplicationMovesItsTickets(t *testing.T) {
	db, url := openOnServer(t)
	order(t, db, true)
	first, second := newTicket("a/mail/1"), newTicket("a/mail/2")
	first.NotBefore, second.NotBefore = time.Now().Add(time.Hour), time.Now().Add(time.Hour)
	add(t, db, first, second)
	wantClaim(t, db, "")
	seqs := number(t, db, `SELECT CAST(sum(seq) AS BIGINT) FROM outbox`)
	changed, err := db.Listen(t.Context(), 10*time.Millisecond)
	noError(t, err)
	<-changed // the first poll's

	app := application(t, url, asRole(t, url, `SELECT, UPDATE (not_before)`)+`UPDATE outbox SET not_before = 0`)
	update(t, db, func(*outbox.Tx) error { return nil }) // which needs the write lock
	mustExec(t, app, `COMMIT`)

	testrun.Await(t, "the signal that wakes the relays", func() bool { return len(changed) > 0 })
	wantNumber(t, db, seqs, `SELECT CAST(sum(seq) AS BIGINT) FROM outbox`)
	wantRounds(t, db, "a/mail/1", "a/mail/2")
}

// Each statement works without the write lock, or its refusal names the cause.
func TestRoleWithRightsOnOutboxAlone(t *testing.T) {
	db, url := openOnServer(t)
	_, send := outboxtest.Sending[*outbox.Tx](t, db)
	begin(t, db, send)
	add(t, db, newTicket("a/mail/due"))
	const (
		due, sent = ` WHERE effect_type = 'mail'`, ` WHERE wire_key IS NOT NULL`
		changes   = "only comanda's own role may change a ticket's"
	)
	app, as := raw(t, url), asRole(t, url, `ALL`)
	for text, want := range map[string]string{
		`UPDATE outbox SET not_before = 0` + due:                              "",
		`UPDATE outbox SET not_before = 1000000000000` + due:                  "",
		`UPDATE outbox SET not_before = 4102444800000, status = status` + due: "",
		`UPDATE outbox SET payload = '{"to":"ana"}'` + due:                    "",
		`UPDATE outbox SET idempotency_key = idempotency_key` + sent:          "",
		`UPDATE outbox SET wire_body = 'other'` + sent:                        "what was sent once can not be changed",
		`DELETE FROM outbox` + due:                                            "only comanda's own role may delete a ticket",
		`UPDATE outbox SET status = 'discarded'` + due:                        changes,
		`UPDATE outbox SET status = 'processing', attempts = 1` + due:         changes,
		`UPDATE outbox SET effect_type = 'push'` + due:                        changes,
		`UPDATE outbox SET id = 99` + due:                                     changes,
		`UPDATE outbox SET seq = 0` + due:                                     changes,
		`UPDATE outbox SET due_at = 5` + due:                                  changes,
	} {
		_, err := app.Exec(`BEGIN; ` + as + text)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
		update(t, db, func(*outbox.Tx) error { return nil }) // which needs the write lock
		mustExec(t, app, `ROLLBACK`)
	}
}

// Each of these changes leaves a ticket due at once, and below the floor of its type.
func TestChangedTicketLowersTheFloor(t *testing.T) {
	db, url := openOnServer(t)
	add(t, db, newTicket("a/mail/1"))
	owner := raw(t, url)
	for _, change := range [][2]string{{`due_at = 5`, `due_at = 0`}, {`effect_type = 'push'`, `effect_type = 'mail'`}, {`id = 2000`, `id = 1`}} {
		mustExec(t, owner, `UPDATE outbox SET `+change[0]+`; DELETE FROM queue_floors; INSERT INTO queue_floors VALUES ('mail', 1500); UPDATE outbox SET `+change[1])
		wantNumber(t, db, 1, `SELECT floor FROM queue_floors`)
	}
}

// A claim chooses its tickets before it has the write lock.
func TestTicketPutOffDuringAClaimStays(t *testing.T) {
	db, url := openOnServer(t)
	add(t, db, newTicket("a/mail/1"))
	app := application(t, url, `SELECT FROM writer WHERE comanda_write_lock() FOR UPDATE; UPDATE outbox SET not_before = 4102444800000`)
	committed := make(chan error)
	go func() {
		var err error
		for waits := false; err == nil && !waits && t.Context().Err() == nil; {
			err = app.QueryRow(`SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))`).Scan(&waits)
		}
		_, notCommitted := app.Exec(`COMMIT`)
		committed <- errors.Join(err, notCommitted)
	}()
	wantClaim(t, db, "")
	noError(t, <-committed)
}
