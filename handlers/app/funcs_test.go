package app_test

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/handlers/ticket"
	"comanda/store/doctor"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// rows is a query's answer in one line.
func (r *rig) rows(query string) string {
	r.Helper()
	db := storetest.Client(r, r.db)
	defer db.Close()
	rows, err := db.Query(query)
	if err != nil {
		r.Fatal(err)
	}
	defer rows.Close()
	var all []string
	for columns, _ := rows.Columns(); rows.Next(); {
		row, into := make([]string, len(columns)), make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			r.Fatal(err)
		}
		all = append(all, strings.Join(row, " "))
	}
	return strings.Join(all, "; ")
}

func (r *rig) wantRows(query, want string) {
	r.Helper()
	if got := r.rows(query); got != want {
		r.Errorf("%s\n got %s\nwant %s", query, got, want)
	}
}

// doctorsFaults are the checks that the doctor calls wrong, each with its name first.
func (r *rig) doctorsFaults() (wrong []string) {
	var out bytes.Buffer
	env := r.env
	env.Stdout = &out
	app.Main(r.Context(), []string{"doctor", "--json", "--db", r.db}, env)
	var report struct{ Checks []doctor.Check }
	if err := json.Unmarshal(out.Bytes(), &report); err != nil || len(report.Checks) == 0 {
		r.Fatalf("%v: %s", err, &out)
	}
	for _, c := range report.Checks {
		if c.Level == doctor.LevelWrong {
			wrong = append(wrong, c.Name+": "+c.Answer+" "+c.Detail)
		}
	}
	r.Log("the doctor finds", wrong)
	return wrong
}

// embedded is an appliance inside a program that has a pool of its own on the file.
type embedded struct {
	*rig
	*app.Appliance
	pool *sql.DB
	stop func()
}

func (r *rig) embed(args ...string) embedded {
	r.Helper()
	ctx, cancel := context.WithCancel(r.Context())
	a, err := app.Open(ctx, r.env, append(args, "--db", r.db)...)
	if err != nil {
		r.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	pool, _ := sql.Open("sqlite", ticket.SQLiteDSN(r.db))
	e := embedded{r, a, pool, sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(pool.Close(), <-ended); err != nil {
			r.Error(err)
		}
	})}
	r.Cleanup(e.stop)
	return e
}

func (e embedded) try(kind, id string) error {
	tx, err := e.pool.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err = e.Add(e.Context(), tx, ticket.Ticket{Type: kind, Key: kind + ":" + id, AggregateID: id, Payload: []byte(`{"b": 1.0, "a":"<"}`)}); err != nil {
		return err
	}
	return tx.Commit()
}

func (e embedded) add(kind string, ids ...string) {
	e.Helper()
	for _, id := range ids {
		if err := e.try(kind, id); err != nil {
			e.Fatal(err)
		}
	}
}

func succeed(context.Context, ticket.Ticket) error { return nil }

func TestWhatAFuncReturnsDecidesItsTicket(t *testing.T) {
	testrun.Slow(t, "a server")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var mended atomic.Bool
		var seen sync.Map
		r.env.Funcs = []app.Func{{Type: "mail", Timeout: time.Second, Do: func(ctx context.Context, k ticket.Ticket) error {
			if k.Type != "mail" || k.Key != "mail:"+k.AggregateID || string(k.Payload) != `{"b": 1.0, "a":"<"}` {
				t.Errorf("the function got %+v", k)
			}
			_, again := seen.LoadOrStore(k.Key, true)
			switch id := k.AggregateID; {
			case mended.Load():
			case id == "failing", !again && (id == "flaky" || id == "refused later"):
				return errors.New("no\x00\xffway")
			case strings.HasPrefix(id, "refused"):
				return fmt.Errorf("%w: no mailbox", ticket.ErrPermanent)
			case id == "panics":
				panic("oops")
			case id == "hangs" && !again:
				<-ctx.Done()
				return ctx.Err()
			}
			return nil
		}}}
		e := r.embed("serve", "--retry-budget", "3", "--retry-base", "1s")
		e.add("mail", "fine", "flaky", "hangs", "refused", "refused later", "failing", "panics")
		time.Sleep(10 * time.Second)
		const states = `SELECT aggregate_id, status, (SELECT count(*) FROM attempts WHERE ticket_id = outbox.id AND kind = 'send') FROM outbox ORDER BY id`
		r.wantRows(states, "fine done 1; flaky done 2; hangs done 2; refused dead 1; refused later dead 2; failing review 3; panics review 1")
		r.wantRows(`SELECT detail FROM outbox WHERE aggregate_id IN ('refused', 'failing') ORDER BY id`,
			"refused for good: no mailbox; gave up after 3 calls that failed or did not end; last: no \uFFFDway")
		r.wantRows(`SELECT count(*) FROM external_effects_log`, "0") // nothing was simulated
		for path, want := range map[string]string{"/metrics": `outcome="dead",target="mail"} 2`, "/api/targets": `"name":"mail","mode":"real"`, "/relay": "a Go function", "/tickets/4": "no mailbox"} {
			if page := r.ask("GET", e.URL()+path, ""); !strings.Contains(page, want) {
				t.Errorf("%s lacks %s:\n%.3000s", path, want, page)
			}
		}
		mended.Store(true)
		if out := r.command("tickets", "retry", "4", "5", "--yes"); strings.Contains(out, "new key") {
			t.Errorf("a retry says %s", out)
		}
		r.command("tickets", "retry", "6", "7", "--confirm", "send again", "--yes")
		time.Sleep(time.Second)
		r.wantRows(`SELECT count(*) FROM retired_keys`, "0")
		r.wantRows(states, "fine done 1; flaky done 2; hangs done 2; refused done 2; refused later done 3; failing done 4; panics done 2")
	})
}

// A function that hangs holds no lock and no other effect's worker. A stop is no failure, and a program without the
// function starts, and leaves its tickets alone.
func TestSlowFuncHoldsUpNothingElse(t *testing.T) {
	testrun.Slow(t, "three starts")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.env.Funcs = []app.Func{{Type: "quick", Do: succeed}, {Type: "slow", Concurrency: 2, Do: func(ctx context.Context, _ ticket.Ticket) error {
			<-ctx.Done()
			return ctx.Err()
		}}}
		e := r.embed("serve")
		e.add("slow", "1", "2", "3")
		time.Sleep(time.Second)
		e.add("quick", "4")
		r.order(e.URL(), "ORD-1")
		time.Sleep(200 * time.Millisecond)
		const states = `SELECT status, failures FROM outbox ORDER BY id`
		r.wantRows(states, "processing 0; processing 0; pending 0; done 0; done 0")
		e.stop()

		r.env.Funcs = nil
		e = r.embed("relay")
		if err := e.try("slow", "5"); !errors.Is(err, ticket.ErrInvalid) {
			t.Errorf("a ticket without an effect: %v", err)
		}
		time.Sleep(time.Minute)
		r.wantRows(states, "pending 0; pending 0; pending 0; done 0; done 0")
		e.stop()

		r.env.Funcs = []app.Func{{Type: "slow", Do: succeed}}
		e = r.embed("relay")
		time.Sleep(time.Second)
		r.wantRows(`SELECT DISTINCT status FROM outbox`, "done")
		e.stop()
		r.isFree()
	})
}

func TestOrderedFuncs(t *testing.T) {
	testrun.Slow(t, "a relay")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		ended := make(chan string, 3)
		do := func(_ context.Context, k ticket.Ticket) error {
			if k.Type == "user.created" {
				time.Sleep(time.Second)
			}
			ended <- k.Key
			return nil
		}
		r.env.Funcs = []app.Func{{Type: "user.created", Do: do, Ordered: true}, {Type: "user.deleted", Do: do, Ordered: true}}
		e := r.embed("relay")
		e.add("user.created", "ana")
		e.add("user.deleted", "ana", "eva")
		time.Sleep(5 * time.Second)
		if len(ended) != 3 || <-ended+" "+<-ended != "user.deleted:eva user.created:ana" {
			t.Error(r.log.String())
		}
	})
}

func TestLineMovesOnAtOnce(t *testing.T) {
	testrun.Slow(t, "a relay")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		start, ended := make(chan struct{}), make(chan time.Time, 6)
		do := func(context.Context, ticket.Ticket) error { <-start; ended <- time.Now(); return nil }
		r.env.Funcs = []app.Func{{Type: "mail", Do: do, Ordered: true}, {Type: "push", Do: do, Ordered: true}}
		e := r.embed("relay")
		for i, kind := range strings.Fields("mail mail push mail push push") {
			storetest.Exec(t, r.db, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('ana', $1, '{}', $2)`, kind, fmt.Sprint(kind, ":", i))
		}
		time.Sleep(5 * time.Second)
		close(start)
		for i, began := 0, time.Now(); i < cap(ended); i++ {
			if took := (<-ended).Sub(began); took > 0 {
				t.Errorf("ticket %d went out after %s", i+1, took)
			}
		}
		e.stop()
	})
}

func TestOpenRefuses(t *testing.T) {
	mail := app.Func{Type: "mail", Do: succeed}
	for _, c := range []struct {
		funcs      []app.Func
		args, want string
	}{
		{args: "doctor", want: `"serve" or "relay"`},
		{args: "serve --wrokers 2", want: "--wrokers"},
		{funcs: []app.Func{mail, mail}, want: "two effects called mail"},
		{funcs: []app.Func{{Type: "receipt", Do: succeed}}, want: "two effects called receipt"},
		{funcs: []app.Func{{Type: "refund", Do: succeed}}, want: "refund"},
		{funcs: []app.Func{{Type: "a b", Do: succeed}}, want: "can't be called"},
		{funcs: []app.Func{{Type: "mail"}}, want: "no function"},
		{funcs: []app.Func{{Type: "mail", Do: succeed, Concurrency: -1}}, want: "negative"},
		{funcs: []app.Func{{Type: "mail", Do: succeed, Timeout: time.Hour}}, want: "--lease 2m0s is under twice Timeout of the function mail 1h"},
	} {
		r := newRig(t)
		r.env.Funcs = c.funcs
		settings := r.write("comanda.toml", "[effect.receipt]\nurl = 'https://mail.example/'\n")
		_, err := app.Open(t.Context(), r.env, append(strings.Fields(cmp.Or(c.args, "relay")), "--db", r.db, "--config", settings)...)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

// otherSQLite is a transaction of another build of SQLite.
type otherSQLite struct{ *sql.Tx }

func (o otherSQLite) QueryRowContext(ctx context.Context, text string, args ...any) *sql.Row {
	return o.Tx.QueryRowContext(ctx, strings.Replace(text, "sqlite_source_id()", "'another'", 1), args...)
}

func TestAddRefusesAnotherFileOrSQLite(t *testing.T) {
	r := newRig(t)
	oddName := "a?b #%.db"
	if runtime.GOOS == "windows" { // which forbids the question mark
		oddName = "a&b #%.db"
	}
	r.db, r.env.Funcs = storetest.File(t, oddName), []app.Func{{Type: "mail", Do: succeed}}
	e := r.embed("relay")
	e.add("mail", "1")
	tx, err := e.pool.Begin()
	if err != nil {
		t.Fatal(err)
	}
	_, err = e.Add(t.Context(), otherSQLite{tx}, ticket.Ticket{Type: "mail", Key: "2", AggregateID: "2"})
	_ = tx.Rollback()
	if err == nil || !strings.Contains(err.Error(), "another SQLite") {
		t.Errorf("another SQLite: %v", err)
	}
	e.pool = storetest.Client(t, storetest.File(t, "other.db"))
	if err := e.try("mail", "3"); err == nil || !strings.Contains(err.Error(), "comanda runs on") {
		t.Errorf("another file: %v", err)
	}
}

// An application's tables are backed up and restored with the file, and its loose foreign keys are not comanda's faults.
// A call that the lost file may have made is left to a person.
func TestOwnTablesInTheFile(t *testing.T) {
	testrun.Slow(t, "a backup and its restore")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.env.Funcs = []app.Func{{Type: "mail", Do: succeed}}
		e := r.embed("relay")
		r.command("targets", "pause", "mail")
		r.exec(`PRAGMA foreign_keys = OFF;
			CREATE TABLE my_users (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT);
			CREATE TABLE "my posts" (author REFERENCES my_users, tag REFERENCES my_users (name));
			CREATE VIRTUAL TABLE my_words USING fts5 (text);
			INSERT INTO my_users (name) VALUES ('ana'); INSERT INTO "my posts" VALUES (7, 'x'); INSERT INTO my_words VALUES ('hello')`)
		e.add("mail", "1")
		if wrong := r.doctorsFaults(); slices.ContainsFunc(wrong, regexp.MustCompile(`^(foreign keys|integrity|schema|invariant)`).MatchString) {
			t.Errorf("the doctor finds %q", wrong)
		}
		backup := filepath.Join(r.dir, "copy.db")
		r.command("backup", backup)
		r.exec(`INSERT INTO my_users (name) VALUES ('eva')`)
		e.stop()
		r.command("restore", backup)
		r.embed("relay")
		r.command("targets", "resume", "mail")
		time.Sleep(time.Second)
		r.wantRows(`SELECT name, (SELECT count(*) FROM my_words('hello')), status FROM my_users, outbox`, "ana 1 review")
	})
}
