// Package outboxtest has the fixtures that the tests of all layers share: databases, tickets, claims, clocks and other
// processes. Each layer has a Tx of its own, so a fixture that needs one takes its type as a parameter.
package outboxtest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// File is the DB of any layer, as far as db.DB has its methods.
type File interface {
	io.Closer
	Path() string
	Query(ctx context.Context, text string, args ...any) (db.Answer, error)
}

// Layer opens databases for the tests of one package.
type Layer[D File] struct {
	Opener   func(ctx context.Context, path string, opt db.Options) (D, error)
	Template filetest.Template
}

// OnOutbox is the Layer of a package that needs no shop. on sets the package's DB on an outbox without hooks.
func OnOutbox[D File](on func(*outbox.DB) D) *Layer[D] {
	open := func(ctx context.Context, path string, opt db.Options) (none D, err error) {
		db, err := outbox.Open(ctx, path, opt, outbox.Above{})
		if err != nil {
			return none, err
		}
		return on(db), nil
	}
	return &Layer[D]{Opener: open, Template: filetest.Template{Kind: "no shop"}}
}

// Open opens a database for the length of the test, with few readers so that it is quick.
func (l *Layer[D]) Open(t testing.TB, path string, opt db.Options) D {
	t.Helper()
	if opt.Readers == 0 {
		opt.Readers = 2
	}
	if pgtest.On() {
		if path = pgtest.Address(t, path); !postgres.IsURL(path) {
			t.Fatal("this test opens a file: use migratedPath, or begin it with pgtest.FileOnly")
		}
		if time.Now().Year() == 2000 { // a synctest bubble, where an hour's sleep would cost thousands of beats
			opt.Heartbeat = 1000 * time.Hour
		}
	}
	db, err := l.Opener(t.Context(), path, opt)
	if err != nil {
		t.Fatalf("Open(%s): %v", path, err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// New opens a new database.
func (l *Layer[D]) New(t testing.TB) D {
	t.Helper()
	return l.Open(t, l.MigratedPath(t), db.Options{})
}

// OnServer is New on PostgreSQL.
func (l *Layer[D]) OnServer(t testing.TB) (database D, url string) {
	t.Helper()
	pgtest.Long(t)
	url = pgtest.URL(t)
	return l.Open(t, url, db.Options{}), url
}

// InBubble runs fn with a new database, in a bubble in which synctest.Wait returns once every goroutine waits for another.
func (l *Layer[D]) InBubble(t *testing.T, opt db.Options, fn func(t *testing.T, db D)) {
	t.Helper()
	path := l.MigratedPath(t)
	synctest.Test(t, func(t *testing.T) {
		opt.Readers = 1
		database, err := l.Opener(context.Background(), path, opt)
		if err != nil {
			t.Fatal(err)
		}
		fn(t, database)
		if err := database.Close(); err != nil && !errors.Is(err, db.ErrClosed) {
			t.Errorf("Close: %v", err)
		}
	})
}

// MigratedPath names a new database that has the schema already.
func (l *Layer[D]) MigratedPath(t testing.TB) string {
	return l.Template.Path(t, func(path string) io.Closer { return l.Open(t, path, db.Options{}) })
}

// NewPath names a new database. On a server it has its tables already, which take long to make there.
func (l *Layer[D]) NewPath(t testing.TB) string {
	t.Helper()
	return pgtest.Either(EmptyPath, l.MigratedPath)(t)
}

// EmptyPath names a database without tables.
func EmptyPath(t testing.TB) string {
	t.Helper()
	return pgtest.Either(filetest.NewPath, pgtest.URL)(t)
}

// Steps are those of the engine under test.
func Steps(t testing.TB) []schema.Step {
	t.Helper()
	all, err := pgtest.Either(schema.Steps, schema.PostgresSteps)()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Migrate opens and closes a database as a program with these schema steps would.
func (l *Layer[D]) Migrate(t *testing.T, path string, some []schema.Step) {
	t.Helper()
	NoError(t, l.Open(t, path, db.Options{Steps: func() ([]schema.Step, error) { return some, nil }}).Close())
}

// Client opens the database as another program would.
func (l *Layer[D]) Client(t testing.TB, path string) *sql.DB {
	t.Helper()
	return filetest.EitherClient(t, path, postgres.Client)
}

// ByHand runs statements as another program would.
func (l *Layer[D]) ByHand(t *testing.T, path string, statements ...string) {
	t.Helper()
	other := l.Client(t, path)
	defer other.Close()
	for _, s := range statements {
		filetest.Exec(t, other, s)
	}
}

// Plan is how SQLite would run a statement, its steps joined by " | ".
func Plan(t testing.TB, file File, text string) string {
	t.Helper()
	if db.IsRowStatement(text) {
		text = db.TextsOf(text).OneRow
	}
	var args []any
	for strings.Contains(text, "$"+strconv.Itoa(len(args)+1)) {
		args = append(args, 1)
	}
	// Another client would lack the engine's settings, and let the bound values shape the plan.
	answer, err := file.Query(t.Context(), "EXPLAIN QUERY PLAN "+text, args...)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	const detailColumn = 3
	var steps []string
	for _, row := range answer.Rows {
		steps = append(steps, fmt.Sprint(row[detailColumn]))
	}
	return strings.Join(steps, " | ")
}

// Number reads one integer.
func Number(t testing.TB, db File, text string, args ...any) int64 {
	t.Helper()
	a, err := db.Query(t.Context(), text, args...)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	n, ok := a.Rows[0][0].(int64)
	if !ok {
		t.Fatalf("%s: got %v", text, a.Rows)
	}
	return n
}

// WantNumber compares the answer of Number.
func WantNumber(t testing.TB, db File, want int64, text string, args ...any) {
	t.Helper()
	if got := Number(t, db, text, args...); got != want {
		t.Errorf("%s: got %d, want %d", text, got, want)
	}
}

// Dump is every row of the tables that say what happened, as text. Equal dumps mean that nothing has changed.
func Dump(t testing.TB, db File) string {
	t.Helper()
	var b strings.Builder
	for _, table := range []string{"outbox", "ledger", "external_effects_log", "events", "orders", "attempts", "credit_limits", "operator_log"} {
		a, err := db.Query(t.Context(), "SELECT * FROM "+table+" ORDER BY 1, 2")
		NoError(t, err)
		fmt.Fprintln(&b, table, a.Rows)
	}
	return b.String()
}

// Blob is the literal of some bytes.
func Blob(bytes string) string {
	return fmt.Sprintf(pgtest.Either(`X'%x'`, `decode('%x', 'hex')`), bytes)
}

// NoError ends the test at an error.
func NoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// WantError asks for an error whose text has this part.
func WantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got %v, want an error with %q", err, part)
	}
}

// Machine is a computer of the tests: its wall clock, its boot, and how long it has been up.
type Machine struct {
	Wall   time.Time
	Boot   string
	BootMS int64
}

// NewMachine is one that has just booted.
func NewMachine() *Machine {
	return &Machine{time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC), "boot 1", 1000}
}

// Options give a database the machine's clocks.
func (m *Machine) Options() db.Options {
	return db.Options{Now: func() time.Time { return m.Wall }, Boot: func() (string, int64) { return m.Boot, m.BootMS }}
}

// Pass lets time go by for all clocks.
func (m *Machine) Pass(d time.Duration) {
	m.Wall = m.Wall.Add(d)
	m.BootMS += d.Milliseconds()
}
