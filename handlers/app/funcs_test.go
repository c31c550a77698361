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
	"comanda/relay/queue"
	"comanda/store/doctor"
	"comanda/store/enqueue"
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
	pool, _ := sql.Open("sqlite", enqueue.SQLiteDSN(r.db))
	e := embedded{r, a, pool, sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(pool.Close(), <-ended); err != nil {
			r.Error(err)
		}
	})}
	r.Cleanup(e.stop)
	return e
}

// try adds a ticket through the appliance's queue.
func (e embedded) try(kind, id string) error {
	tx, err := e.pool.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	t := rawTicket{Key: kind + ":" + id, AggregateID: id, Payload: []byte("{}")}
	if _, err = goEffect(kind, succeed, byDefault).Add(e.Context(), e.Queue(), tx, t); err != nil {
		return err
	}
	return tx.Commit()
}

// add adds tickets whose payload any encoding would change.
func (e embedded) add(kind string, ids ...string) {
	e.Helper()
	for _, id := range ids {
		tx, err := e.pool.Begin()
		e.check(err)
		t := enqueue.Ticket{Type: kind, Key: kind + ":" + id, AggregateID: id, Payload: []byte(`{"b": 1.0, "a":"<"}`)}
		_, err = enqueue.Outbox{}.Add(e.Context(), tx, t)
		e.check(errors.Join(err, tx.Commit()))
	}
}

// rawTicket is that of a function which takes any payload, byte for byte.
type rawTicket = queue.Ticket[json.RawMessage]

func goEffect(name string, do func(context.Context, rawTicket) error, options queue.EffectOptions) *queue.Effect[json.RawMessage] {
	return queue.NewEffect(name, do, &options)
}

// inGo gives the rig's next starts these tasks, and no others.
func (r *rig) inGo(tasks ...queue.Task) { r.env.Queue.Tasks = tasks }

var (
	byDefault = queue.EffectOptions{}
	inOrder   = queue.EffectOptions{Ordered: true}
)

func succeed(context.Context, rawTicket) error { return nil }

func TestWhatAFuncReturnsDecidesItsTicket(t *testing.T) {
	testrun.Slow(t, "a server")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var mended atomic.Bool
		var seen sync.Map
		r.inGo(goEffect("mail", func(ctx context.Context, k rawTicket) error {
			if k.Key != "mail:"+k.AggregateID || string(k.Payload) != `{"b": 1.0, "a":"<"}` {
				t.Errorf("the function got %+v", k)
			}
			_, again := seen.LoadOrStore(k.Key, true)
			switch id := k.AggregateID; {
			case mended.Load():
			case id == "failing", !again && (id == "flaky" || id == "refused later"):
				return errors.New("no\x00\xffway")
			case strings.HasPrefix(id, "refused"):
				return fmt.Errorf("%w: no mailbox", queue.ErrPermanent)
			case id == "panics":
				panic("oops")
			case id == "hangs" && !again:
				<-ctx.Done()
				return ctx.Err()
			}
			return nil
		}, queue.EffectOptions{Timeout: time.Second, RetryBudget: 3, RetryBase: time.Second}))
		e := r.embed("serve")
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
		r.inGo(goEffect("quick", succeed, byDefault), goEffect("slow", func(ctx context.Context, _ rawTicket) error {
			<-ctx.Done()
			return ctx.Err()
		}, queue.EffectOptions{Concurrency: 2}))
		e := r.embed("serve")
		e.add("slow", "1", "2", "3")
		time.Sleep(time.Second)
		e.add("quick", "4")
		r.order(e.URL(), "ORD-1")
		time.Sleep(200 * time.Millisecond)
		const states = `SELECT status, failures FROM outbox ORDER BY id`
		r.wantRows(states, "processing 0; processing 0; pending 0; done 0; done 0")
		e.stop()

		r.inGo()
		e = r.embed("relay")
		if err := e.try("slow", "5"); !errors.Is(err, enqueue.ErrInvalid) {
			t.Errorf("a ticket without an effect: %v", err)
		}
		time.Sleep(time.Minute)
		r.wantRows(states, "pending 0; pending 0; pending 0; done 0; done 0")
		e.stop()

		r.inGo(goEffect("slow", succeed, byDefault))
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
		do := func(_ context.Context, k rawTicket) error {
			if strings.HasPrefix(k.Key, "user.created") {
				time.Sleep(time.Second)
			}
			ended <- k.Key
			return nil
		}
		r.inGo(goEffect("user.created", do, inOrder), goEffect("user.deleted", do, inOrder))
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
		do := func(context.Context, rawTicket) error { <-start; ended <- time.Now(); return nil }
		r.inGo(goEffect("mail", do, inOrder), goEffect("push", do, inOrder))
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
	mail := func() queue.Task { return goEffect("mail", succeed, byDefault) }
	for _, c := range []struct {
		tasks      []queue.Task
		args, want string
	}{
		{args: "doctor", want: `"serve" or "relay"`},
		{args: "serve --wrokers 2", want: "--wrokers"},
		{tasks: []queue.Task{mail(), mail()}, want: `two effects or workflows are called "mail"`},
		{tasks: []queue.Task{goEffect("receipt", succeed, byDefault)}, want: "two effects called receipt"},
		{tasks: []queue.Task{goEffect("refund", succeed, byDefault)}, want: "refund"},
		{tasks: []queue.Task{goEffect("a b", succeed, byDefault)}, want: "can't be called"},
		{tasks: []queue.Task{goEffect("mail", nil, byDefault)}, want: "its function is nil"},
		{tasks: []queue.Task{goEffect("mail", succeed, queue.EffectOptions{Concurrency: -1})}, want: "Concurrency must be between"},
		{tasks: []queue.Task{goEffect("mail", succeed, queue.EffectOptions{Timeout: time.Hour})}, args: "relay --lease 4m", want: "and 2m0s, not 1h"},
	} {
		r := newRig(t)
		r.inGo(c.tasks...)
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
	r.db = storetest.File(t, oddName)
	r.inGo(goEffect("mail", succeed, byDefault))
	e := r.embed("relay")
	r.check(e.try("mail", "1"))
	tx, err := e.pool.Begin()
	if err != nil {
		t.Fatal(err)
	}
	_, err = goEffect("mail", succeed, byDefault).Add(t.Context(), e.Queue(), otherSQLite{tx}, rawTicket{Key: "2", Payload: []byte("{}")})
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
		r.inGo(goEffect("mail", succeed, byDefault))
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
