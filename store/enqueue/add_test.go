package enqueue_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/enqueue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

// transaction is one of either driver. It is rolled back at the test's end.
type transaction struct {
	tx               any
	commit, rollback func() error
}

// application has its own connections to comanda's database.
type application struct {
	*testing.T
	outbox enqueue.Outbox
	admin  *sql.DB
	begin  func(sql.IsolationLevel) transaction
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (a *application) bySQL(pool *sql.DB) *application {
	a.Cleanup(func() { pool.Close() })
	a.begin = func(level sql.IsolationLevel) transaction {
		tx := must(pool.BeginTx(a.Context(), &sql.TxOptions{Isolation: level}))
		return transaction{tx, tx.Commit, tx.Rollback}
	}
	return a
}

func onFile(t *testing.T) *application {
	path := storetest.File(t, "comanda.db")
	return (&application{T: t, admin: storetest.Client(t, path)}).bySQL(must(sql.Open("sqlite", enqueue.SQLiteDSN(path))))
}

// onServer has a role with rights on outbox alone, whose search_path lacks comanda's schema.
func onServer(t *testing.T, driver string) *application {
	pgtest.Long(t)
	url := pgtest.URL(t)
	must(store.Open(t.Context(), url, db.Options{Readers: 1})).Close()
	config := must(pgx.ParseConfig(url))
	schema := config.RuntimeParams["search_path"]
	a := &application{T: t, outbox: enqueue.Outbox{Schema: schema}, admin: stdlib.OpenDB(*config.Copy())}
	must(a.admin.Exec(fmt.Sprintf(`CREATE ROLE %[1]s; GRANT USAGE ON SCHEMA %[1]s TO %[1]s; GRANT INSERT, SELECT ON outbox TO %[1]s`, schema)))
	t.Cleanup(func() {
		must(a.admin.Exec(fmt.Sprintf(`DROP OWNED BY %[1]s; DROP ROLE %[1]s`, schema)))
		a.admin.Close()
	})
	config.RuntimeParams = map[string]string{"role": schema, "search_path": "public", "lock_timeout": "5s"}
	if driver == "database/sql" {
		return a.bySQL(stdlib.OpenDB(*config))
	}
	if driver == "pgx, simple protocol" {
		config.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	}
	a.begin = func(level sql.IsolationLevel) transaction {
		ctx := context.Background()
		conn := must(pgx.ConnectConfig(ctx, config))
		t.Cleanup(func() { conn.Close(ctx) })
		tx := must(conn.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.TxIsoLevel(strings.Replace(level.String(), "Default", "", 1))}))
		return transaction{tx, func() error { return tx.Commit(ctx) }, func() error { return tx.Rollback(ctx) }}
	}
	return a
}

func onEachServer(t *testing.T, test func(*application)) {
	for _, driver := range []string{"database/sql", "pgx", "pgx, simple protocol"} {
		t.Run(driver, func(t *testing.T) { test(onServer(t, driver)) })
	}
}

func mail(key string) enqueue.Ticket {
	return enqueue.Ticket{Type: "mail", Key: key, AggregateID: "ana's", Payload: []byte(`{"to": "\u0000'", "n": 1.0}`)}
}

func (a *application) want(in transaction, t enqueue.Ticket, added bool, err error) {
	a.Helper()
	if got, gotErr := a.outbox.Add(a.Context(), in.tx, t); got != added || !errors.Is(gotErr, err) {
		a.Errorf("%.60q: %v, %v; want %v, %v", fmt.Sprint(t), got, gotErr, added, err)
	}
}

func (a *application) commit(in transaction) {
	a.Helper()
	if err := in.commit(); err != nil {
		a.Fatal(err)
	}
}

func (a *application) has(where string, want int) {
	a.Helper()
	var n int
	if err := a.admin.QueryRow(`SELECT count(*) FROM outbox WHERE ` + where).Scan(&n); err != nil || n != want {
		a.Errorf("%d tickets where %s (%v), want %d", n, where, err, want)
	}
}

func TestAdd(t *testing.T) {
	later := time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)
	test := func(a *application) {
		in := a.begin(sql.LevelDefault)
		a.want(in, mail("undone"), true, nil)
		must(0, in.rollback())

		in = a.begin(sql.LevelDefault)
		a.want(in, mail("1"), true, nil)
		a.want(in, mail("1"), false, nil)
		for _, c := range []struct {
			change func(*enqueue.Ticket)
			err    error
		}{
			{func(t *enqueue.Ticket) { t.Payload = []byte(`{"n":1.0,"to":"\u0000'"}`) }, nil},
			{func(t *enqueue.Ticket) { t.Payload = []byte(`{"n":1.00,"to":"\u0000'"}`) }, enqueue.ErrKeyTaken},
			{func(t *enqueue.Ticket) { t.Type = "sms" }, enqueue.ErrKeyTaken},
			{func(t *enqueue.Ticket) { t.AggregateID = "eva" }, enqueue.ErrKeyTaken},
			{func(t *enqueue.Ticket) { t.Type = "" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Type, t.Key = "issue_refund", "refund:ana's" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Key = "refund:ORD-1" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Key = "a\x00" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Key = "\xff" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.AggregateID = "" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Payload = []byte(`{"a":`) }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Payload = []byte("\"\xff\"") }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.Type = "inventory.counted" }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.NotBefore = time.Unix(5, 0) }, enqueue.ErrInvalid},
			{func(t *enqueue.Ticket) { t.NotBefore = later }, enqueue.ErrKeyTaken},
			{func(t *enqueue.Ticket) { t.Payload = []byte(`{"a":"` + strings.Repeat("a", 1<<20) + `"}`) }, enqueue.ErrInvalid},
		} {
			t := mail("1")
			c.change(&t)
			a.want(in, t, false, c.err)
		}
		a.want(in, enqueue.Ticket{Type: "mail", Key: "2", AggregateID: "2"}, true, nil)
		for _, added := range []bool{true, false} {
			a.want(in, enqueue.Ticket{Type: "mail", Key: "3", AggregateID: "3", Payload: []byte(`[]`), NotBefore: later}, added, nil)
		}
		a.commit(in)
		a.has(`TRUE`, 3)
		a.has(fmt.Sprint(`due_at = `, later.UnixMilli()), 1)
		a.has(`status = 'pending' AND payload IN ('{"to": "\u0000''", "n": 1.0}', '{}')`, 2)
	}
	t.Run("SQLite", func(t *testing.T) { test(onFile(t)) })
	onEachServer(t, test)
}

func TestRepeatAboveReadCommitted(t *testing.T) {
	onEachServer(t, func(a *application) {
		for _, level := range []sql.IsolationLevel{sql.LevelRepeatableRead, sql.LevelSerializable} {
			key := func(n string) enqueue.Ticket { return mail(level.String() + n) }
			early := a.begin(level)
			a.want(early, key("claimed"), true, nil)
			a.commit(early)

			one, other := a.begin(level), a.begin(level)
			a.want(one, key("a"), true, nil)
			a.want(other, key("b"), true, nil)
			a.want(one, key("c"), true, nil)
			a.commit(other)
			must(a.admin.Exec(`UPDATE outbox SET attempts = attempts + 1`)) // as a relay does
			a.want(one, key("claimed"), false, nil)
			var failure *pgconn.PgError
			if _, err := a.outbox.Add(a.Context(), one.tx, key("b")); !errors.As(err, &failure) || failure.Code != "40001" {
				a.Errorf("a key beyond the snapshot: %v", err)
			}
			a.commit(one)
		}
		a.has(`TRUE`, 8)
	})
}

func TestErrorsNameTheirCause(t *testing.T) {
	says := func(t *testing.T, o enqueue.Outbox, tx any, want string) {
		t.Helper()
		if _, err := o.Add(t.Context(), tx, mail("1")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	a := onFile(t)
	says(t, a.outbox, a.admin, "a *sql.DB is no transaction")
	says(t, a.outbox, nil, "is no transaction")
	deferred := must(a.admin.Conn(t.Context()))
	defer deferred.Close()
	var path string
	must(0, deferred.QueryRowContext(t.Context(), `SELECT file FROM pragma_database_list`).Scan(&path))
	plain := must(sql.Open("sqlite", path))
	defer plain.Close()
	a.begin(sql.LevelDefault) // holds the lock
	tx := must(plain.BeginTx(t.Context(), nil))
	defer tx.Rollback()
	says(t, a.outbox, tx, "IMMEDIATE")

	missing := must(sql.Open("sqlite", enqueue.SQLiteDSN(filepath.Join(t.TempDir(), "new.db"))))
	defer missing.Close()
	if missing.Ping() == nil {
		t.Error("SQLiteDSN has made a file")
	}
	t.Run("PostgreSQL", func(t *testing.T) {
		a := onServer(t, "pgx")
		says(t, enqueue.Outbox{}, a.begin(sql.LevelDefault).tx, "name the schema")
		must(a.admin.Exec(`REVOKE INSERT ON outbox FROM ` + a.outbox.Schema))
		says(t, a.outbox, a.begin(sql.LevelDefault).tx, "the role needs")
	})
}

func TestAddOfAPrunedKey(t *testing.T) {
	test := func(a *application) {
		must(a.admin.Exec(`INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn) VALUES ('pruned', 900, 0)`))
		for _, level := range []sql.IsolationLevel{sql.LevelDefault, sql.LevelSerializable} {
			in := a.begin(level)
			a.want(in, mail("pruned"), false, nil)
			a.want(in, mail(level.String()), true, nil)
			a.commit(in)
		}
		a.has(`TRUE`, 2)
	}
	t.Run("file", func(t *testing.T) { test(onFile(t)) })
	onEachServer(t, test)
}

// Without these pragmas, an application's commit on macOS may be lost at a power cut.
func TestSQLiteDSNFlushesTheDrive(t *testing.T) {
	db := must(sql.Open("sqlite", enqueue.SQLiteDSN(storetest.File(t, "comanda.db"))))
	defer db.Close()
	for _, pragma := range []string{"fullfsync", "checkpoint_fullfsync"} {
		var isOn bool
		must(0, db.QueryRow("PRAGMA "+pragma).Scan(&isOn))
		if !isOn {
			t.Errorf("%s is off", pragma)
		}
	}
}
