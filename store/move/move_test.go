package move

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/sample"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/prune"
)

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newFile(t *testing.T) string { return filepath.Join(t.TempDir(), "comanda.db") }

// there is the move of a file with every kind of row to a new schema.
func there(t *testing.T) Request {
	pgtest.Long(t)
	t.Parallel()
	r := Request{From: newFile(t), To: pgtest.URL(t), Who: "test"}
	ok(t, sample.SampleWeek(t.Context(), r.From))
	rows, err := os.ReadFile("testdata/rows.sql")
	ok(t, err)
	byHand(t, r.From, string(rows))
	with(t, r.From, func(db *store.DB) { ok(t, db.Views.Index(t.Context(), 1, func(int64) {})) })
	return r
}

func (r Request) back(t *testing.T) Request { return Request{From: r.To, To: newFile(t)} }

func byHand(t *testing.T, address, text string) {
	t.Helper()
	s, err := openSide(t.Context(), address)
	ok(t, err)
	ok(t, errors.Join(s.exec(t.Context(), text), s.close()))
}

func with(t *testing.T, address string, fn func(*store.DB)) {
	t.Helper()
	db, err := store.Open(t.Context(), address, db.Options{Readers: 1})
	ok(t, err)
	defer db.Close()
	fn(db)
}

func ask(t *testing.T, db *store.DB, query string) string {
	t.Helper()
	a, err := db.Query(t.Context(), query)
	ok(t, err)
	return fmt.Sprint(a.Rows)
}

// serves reports whether a start would find the shop there.
func serves(t *testing.T, address string) bool {
	t.Helper()
	database, err := store.Open(t.Context(), address, db.Options{Readers: 1})
	if errors.Is(err, postgres.ErrClosedByMove) && errors.Is(err, db.ErrRefused) {
		return false
	}
	ok(t, err)
	defer database.Close()
	return ask(t, database, `SELECT count(*) FROM outbox`) != "[[0]]"
}

func moved(t *testing.T, r Request) Report {
	t.Helper()
	report, err := Run(t.Context(), r)
	ok(t, err)
	return report
}

func refused(t *testing.T, r Request, words string) Report {
	t.Helper()
	report, err := Run(t.Context(), r)
	if !errors.Is(err, db.ErrRefused) || !strings.Contains(err.Error(), words) {
		t.Fatalf("got %v, want a refusal with %q", err, words)
	}
	return report
}

// at has fn called at a piece of the move's work.
func (r Request) at(work string, fn func()) Request {
	r.Progress = func(doing string) {
		if strings.HasPrefix(doing, work) {
			fn()
		}
	}
	return r
}

func interrupt(t *testing.T, r Request, work string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := Run(ctx, r.at(work, cancel)); err == nil || ctx.Err() == nil {
		t.Fatalf("not interrupted at %q: %v", work, err)
	}
}

// facts reads a shop without this package's help.
func facts(t *testing.T, address string) (all []any) {
	with(t, address, func(db *store.DB) {
		for _, query := range []string{`rowid, event_id FROM events`, `rowid, order_id FROM orders`, `rowid, order_id FROM sales`, `* FROM shop`,
			`* FROM outbox`, `* FROM attempts`, `* FROM ticket_counts`, `seq, wire_body IS NULL FROM retired_keys`} {
			all = append(all, ask(t, db, `SELECT `+query+` ORDER BY 1, 2`))
		}
		m, err := db.Views.Metrics(t.Context())
		ok(t, err)
		all = append(all, m.TicketsEver)
	})
	return all
}

// asOwner returns a schema's URL for a role that owns it and has no other right.
func asOwner(t *testing.T, address string) string {
	u, err := url.Parse(address)
	ok(t, err)
	role, password := u.Query().Get("search_path"), outbox.NewToken()
	_, err = pglab.Ask(t.Context(), address, fmt.Sprintf(`CREATE ROLE %[1]s LOGIN PASSWORD '%s'; ALTER SCHEMA %[1]s OWNER TO %[1]s`, role, password))
	if err != nil && strings.Contains(err.Error(), "42501") { // the tests' own role is no superuser
		return address
	}
	ok(t, err)
	t.Cleanup(func() {
		_, err := pglab.Ask(context.Background(), address, fmt.Sprintf(`DROP OWNED BY %[1]s CASCADE; DROP ROLE %[1]s`, role))
		ok(t, err)
	})
	u.User = url.UserPassword(role, password)
	return u.String()
}

func TestThereAndBack(t *testing.T) {
	r := there(t)
	r.To = asOwner(t, r.To)
	for i, r := range []Request{r, r.back(t)} {
		byHand(t, r.From, `CREATE TABLE mine (a text)`)
		before, announced := facts(t, r.From), outbox.Leaving{}
		r.Announce = func(l outbox.Leaving) { announced = l }
		report := moved(t, r)
		if diff := cmp.Diff(before, facts(t, r.To)); diff != "" {
			t.Error(diff)
		}
		if announced != (outbox.Leaving{UnknownSends: 1}) || report.Findings != 1 || !slices.Equal(report.LeftBehind, []string{"mine"}) {
			t.Errorf("announced %+v, %d findings, left behind %q", announced, report.Findings, report.LeftBehind)
		}
		if empty := slices.DeleteFunc(report.Tables, func(d Digest) bool { return d.Rows > 0 }); len(empty) > 0 {
			t.Logf("testdata/rows.sql could have rows for %v", empty)
		}
		if serves(t, r.From) || !moved(t, r).Already {
			t.Error("the source is still open, or a second run does not know the first")
		}
		byHand(t, r.To, fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('new', 'test', '', 'new %d')`, i))
		with(t, r.To, func(db *store.DB) {
			_, err := db.Listen(t.Context(), time.Hour) // whose first poll admits the ticket on a server
			ok(t, err)
			if got, want := ask(t, db, `SELECT id, seq, (SELECT count(*) FROM sessions) FROM outbox ORDER BY id DESC LIMIT 1`), fmt.Sprintf("[[%d %d 0]]", 901+i, report.Seq+2); got != want {
				t.Errorf("the next id, the trigger's sequence number and the sessions are %s, want %s", got, want)
			}
			if db.OnServer() && ask(t, db, `SELECT reltuples FROM pg_class WHERE oid = 'orders'::regclass`) != "[[40]]" {
				t.Error("the orders have no statistics")
			}
		})
	}
}

func TestPagesAreBoundedInBytes(t *testing.T) {
	r, pages := there(t), 0
	byHand(t, r.From, `UPDATE events SET body = randomblob(1 << 20) WHERE rowid <= 6`)
	moved(t, r.at("copying events", func() { pages++ }))
	if pages != 4 {
		t.Errorf("%d pages", pages)
	}
}

func TestSourceMustRest(t *testing.T) {
	r := there(t)
	with(t, r.From, func(*store.DB) { refused(t, r, "any other program") })
	for _, r := range []Request{r, r.back(t)} {
		with(t, r.From, func(db *store.DB) {
			h, err := db.NewHolder(t.Context(), 1)
			ok(t, err)
			defer h.Close()
			_, err = db.Arrive(t.Context(), h)
			ok(t, err)
			refused(t, r, "a running comanda")
		})
		byHand(t, r.From, `UPDATE outbox SET status = 'processing', claim_token = 't', lease_holder = 'h', lease_ms = 1 WHERE id = 500`)
		refused(t, r, "in processing (1)")
		byHand(t, r.From, `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL WHERE id = 500; UPDATE losses SET missing = 2`)
		refused(t, r, "--accept-loss")
		byHand(t, r.From, `UPDATE losses SET missing = 0`)
		moved(t, r)
	}
}

// A server that was cut off has no heartbeat, and may come back after the move.
func TestUnseenProcessIsFenced(t *testing.T) {
	r := there(t)
	moved(t, r)
	with(t, r.To, func(db *store.DB) {
		moved(t, r.back(t))
		if err := db.Accept(t.Context(), func(tx *outbox.Tx) error { return prune.In(tx).NoteNight() }); !errors.Is(err, postgres.ErrClosedByMove) {
			t.Errorf("a write after the move: %v", err)
		}
	})
}

func TestClosedSourceTakesNoTicket(t *testing.T) {
	r := there(t)
	for _, r := range []Request{r, r.back(t)} {
		moved(t, r)
		s, err := openSide(t.Context(), r.From)
		ok(t, err)
		err = s.exec(t.Context(), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('late', 'test', '', 'late')`)
		ok(t, s.close())
		if !strings.Contains(fmt.Sprint(err), "comanda move has closed") {
			t.Errorf("a ticket for %s: %v", s.name, err)
		}
	}
}

const sqlByApplication = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('app', 'test', '', $1)`

// whileOpen runs a move beside a transaction that has inserted a ticket, and commits that once the move waits for it.
func whileOpen(t *testing.T, server string, r Request) error {
	client, err := db.Client(server)
	ok(t, err)
	defer client.Close()
	tx, err := client.Begin()
	ok(t, err)
	defer tx.Rollback()
	_, err = tx.Exec(sqlByApplication, "open")
	ok(t, err)
	ended := make(chan error, 1)
	go func() { _, err := Run(t.Context(), r); ended <- err }()
	for waits := false; !waits && len(ended) == 0; {
		ok(t, tx.QueryRow(`SELECT count(*) > 0 FROM pg_locks, pg_sleep(0.02) WHERE NOT granted AND relation = 'outbox'::regclass`).Scan(&waits))
	}
	ok(t, tx.Commit())
	return <-ended
}

func TestMoveBesideAnApplication(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	r := Request{From: pgtest.URL(t), To: newFile(t)}
	with(t, r.From, func(*store.DB) {})
	client, err := db.Client(r.From)
	ok(t, err)
	defer client.Close()
	old, err := client.Begin()
	ok(t, err)
	defer old.Rollback()
	_, err = old.Exec(`SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1`)
	ok(t, err)

	ok(t, whileOpen(t, r.From, r))
	with(t, r.To, func(db *store.DB) {
		if got := ask(t, db, `SELECT idempotency_key FROM outbox WHERE seq > 0`); got != "[[open]]" {
			t.Errorf("the numbered tickets in the file are %s", got)
		}
	})
	if _, err := old.Exec(sqlByApplication, "late"); !strings.Contains(fmt.Sprint(err), "comanda move has closed") {
		t.Errorf("a ticket under a snapshot from before the move: %v", err)
	}

	r = Request{From: r.To, To: pgtest.URL(t)}
	with(t, r.To, func(*store.DB) {})
	if err := whileOpen(t, r.To, r); !strings.Contains(fmt.Sprint(err), "not empty") {
		t.Errorf("a move onto an application's ticket: %v", err)
	}
	byHand(t, r.To, `DELETE FROM outbox; DELETE FROM arrivals; DELETE FROM commits WHERE id > 1`)
	moved(t, r.at("setting ids", func() {
		if _, err := pglab.Ask(t.Context(), r.To, strings.Replace(sqlByApplication, "$1", "'early'", 1)); !strings.Contains(fmt.Sprint(err), "comanda move has closed") {
			t.Errorf("a ticket for a target that is being filled: %v", err)
		}
	}))
}

func TestTargetMustBeEmpty(t *testing.T) {
	r, other := there(t), newFile(t)
	with(t, r.To, func(*store.DB) {})
	byHand(t, r.To, `INSERT INTO credit_limits VALUES ('c', 'MXN', '1.00', 1)`)
	refused(t, r, "not empty")
	byHand(t, r.To, `DELETE FROM credit_limits`)
	ok(t, db.Copy(t.Context(), r.From, other, func(string) {}))
	interrupt(t, r, "comparing")
	refused(t, Request{From: other, To: r.To}, "is not finished")
	refused(t, r.back(t), "is not finished")
	moved(t, r)
	refused(t, Request{From: r.From, To: pgtest.URL(t)}, "has moved to")
	refused(t, Request{From: r.To, To: other}, "not empty")
	refused(t, Request{From: r.To, To: r.From}, "not empty")
	if _, err := store.Restore(t.Context(), backup.RestoreRequest{From: other, To: r.From}, db.Options{}); !errors.Is(err, postgres.ErrClosedByMove) {
		t.Errorf("a restore over the file that the shop has left: %v", err)
	}
}

func TestObstaclesAreListed(t *testing.T) {
	r := there(t)
	byHand(t, r.From, `PRAGMA ignore_check_constraints = ON; UPDATE outbox SET failures = -1, detail = CAST(X'610062' AS TEXT) WHERE id = 500;
		UPDATE customers SET name = CAST(X'5065F161' AS TEXT) WHERE customer_id = 'CUS-8'; UPDATE limited_refunds SET ticket_id = 777`)
	want := []string{"outbox, id 500: detail has NUL or broken UTF-8", "outbox, id 500: breaks the rule outbox_failures",
		`customers, customer_id "CUS-8": name has NUL or broken UTF-8`, "limited_refunds, rowid 777: refers to a missing row of outbox"}
	if diff := cmp.Diff(want, refused(t, r, "can't hold").Obstacles); diff != "" || !serves(t, r.From) {
		t.Errorf("the source is closed, or: %s", diff)
	}
	byHand(t, r.From, `ALTER TABLE orders ADD COLUMN mine TEXT`)
	refused(t, r, "orders.mine")
}

func TestApplicationsFileMustBeDetached(t *testing.T) {
	r := there(t)
	byHand(t, r.From, `INSERT INTO comanda_app_db VALUES (1, 'app.db', 'reading', 0, '', 0, '')`)
	refused(t, r, "app-db detach")
}

func TestValueTooLongForAnIndexIsListed(t *testing.T) {
	r := there(t)
	insert := `INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES `
	byHand(t, r.From, insert+`(9001, hex(randomblob(4000)), 'mail', '{}', 'random'), (9002, hex(zeroblob(4000)), 'mail', '{}', 'compressed')`)
	got := refused(t, r, "can't hold").Obstacles
	if len(got) != 1 || !strings.Contains(got[0], "9001") || !strings.HasSuffix(got[0], "aggregate_id is too long for an index") {
		t.Errorf("the obstacles are %q", got)
	}
	byHand(t, r.From, `UPDATE outbox SET aggregate_id = 'short' WHERE id = 9001`)
	moved(t, r)
}

func TestUnequalTargetStaysClosed(t *testing.T) {
	r := there(t)
	refused(t, r.at("setting ids", func() { byHand(t, r.To, `UPDATE retired_keys SET wire_body = NULL`) }), "retired_keys has 2 rows")
	byHand(t, r.To, `UPDATE retired_keys SET wire_body = '' WHERE seq = 1`)
	refused(t, r.at("asking", func() { byHand(t, r.To, `UPDATE ticket_counts SET n = n + 1`) }), "break the invariant")
	if serves(t, r.To) {
		t.Error("the target is open")
	}
	byHand(t, r.To, `UPDATE ticket_counts SET n = n - 1`)
	moved(t, r)
	refused(t, r.back(t).at("sealing", func() { byHand(t, r.To, `INSERT INTO commits (id, seq) SELECT max(id) + 1, max(seq) + 1 FROM commits`) }), "written to meanwhile")
}

func TestCopyBeginsAnEpoch(t *testing.T) {
	r := there(t)
	byHand(t, r.From, `INSERT INTO home (id, machine, used_by) VALUES (1, 'old box', 'backup')`)
	r.Machine = "new box"
	refused(t, r, "another machine")
	r.Machine = "old box"
	for _, r.Check = range []bool{true, false} {
		if !moved(t, r).Copy || serves(t, r.From) != r.Check {
			t.Errorf("with Check %v, the copy was not noticed or the source is in the wrong state", r.Check)
		}
	}
	byHand(t, r.To, `UPDATE server_state SET origin = 'a dump'`)
	r = r.back(t)
	moved(t, r)
	with(t, r.To, func(db *store.DB) {
		if got := ask(t, db, `SELECT count(*) FROM epochs`); got != "[[3]]" {
			t.Errorf("epochs: %s", got)
		}
	})
}

func TestOneFileAndOneServer(t *testing.T) {
	for _, r := range []Request{{}, {From: "a.db", To: "b.db"}, {From: newFile(t), To: "postgress://u:secret@/d"}} {
		refused(t, r, "one must be a file")
	}
}

// A later table moves by itself, if it has a key and the three types that a digest knows.
func TestEveryTableCanMove(t *testing.T) {
	all, err := schemaTables(t.Context())
	ok(t, err)
	for _, table := range all {
		if table.keys == 0 || !strings.Contains(table.ddl, "STRICT") || strings.Contains(table.ddl, " REAL") || strings.Contains(table.ddl, " ANY") {
			t.Error(table.ddl)
		}
	}
}
