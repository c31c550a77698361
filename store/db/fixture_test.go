package db

import (
	"cmp"
	"io"
	"testing"

	"comanda/store/lab/filetest"
)

var (
	newPath  = filetest.NewPath
	raw      = filetest.Client
	mustExec = filetest.Exec
	steps    = filetest.Steps
)

// open opens a file for the length of the test.
func open(t testing.TB, path string, opt Options) *DB {
	t.Helper()
	opt.Readers = cmp.Or(opt.Readers, 2)
	db, err := Open(t.Context(), path, opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func openNew(t testing.TB) *DB { return open(t, migratedPath(t), Options{}) }

func update(t testing.TB, db *DB, fn func(*Tx) error) {
	t.Helper()
	if err := db.Update(t.Context(), fn); err != nil {
		t.Fatal(err)
	}
}

const sqlTouch = `UPDATE sequence SET value = value + 1`

// touch is the smallest write.
func touch(tx *Tx) error { _, err := tx.Exec(sqlTouch); return err }

// number reads one integer.
func number(t testing.TB, db *DB, text string, args ...any) int64 {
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

func wantNumber(t testing.TB, db *DB, want int64, text string, args ...any) {
	t.Helper()
	if got := number(t, db, text, args...); got != want {
		t.Errorf("%s: got %d, want %d", text, got, want)
	}
}

// The tests write to credit_limits, a plain table with a CHECK.
const sqlSetCredit = `INSERT OR REPLACE INTO credit_limits VALUES ($1, $2, $3, $4)`

// credit is a write that leaves a row of its own and takes one sequence number.
func credit(customer string) func(*Tx) error {
	return func(tx *Tx) error {
		seq, err := tx.Seqs(1)
		if err != nil {
			return err
		}
		_, err = tx.Exec(sqlSetCredit, customer, "MXN", "1.00", seq)
		return err
	}
}

var folder = filetest.Folder

var template filetest.Template

// migratedPath is the path of a new file that has the schema already.
func migratedPath(t testing.TB) string {
	return template.Path(t, func(path string) io.Closer { return open(t, path, Options{}) })
}
