// Package storetest gives tests new databases, and reads and writes them as another client would. New files are copies of
// one, since applying the schema costs more than most tests do.
package storetest

import (
	"database/sql"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
)

var template filetest.Template

// Path returns the path of a new file that has the schema already. All files of one test binary have the same shop name.
// If pgtest.On, it returns the URL of a PostgreSQL schema.
func Path(t testing.TB) string {
	t.Helper()
	path := template.Path(t, opener(t))
	reportStatements(t, path)
	return path
}

// File is Path for a test that needs a file of that name, whichever the engine under test is.
func File(t testing.TB, name string) string {
	t.Helper()
	return template.File(t, filepath.Join(filetest.Dir(t), name), opener(t))
}

func opener(t testing.TB) func(path string) io.Closer {
	return func(path string) io.Closer {
		db, err := store.Open(t.Context(), path, db.Options{Readers: 1, Synchronous: "OFF"})
		if err != nil {
			t.Fatal(err)
		}
		return db
	}
}

// Client opens the database of Path or DB.Path as another program would, with one connection, until the test ends.
func Client(t testing.TB, path string) *sql.DB {
	t.Helper()
	return filetest.EitherClient(t, path, db.Client)
}

// Exec runs statements as another program would.
func Exec(t testing.TB, path, text string, args ...any) {
	t.Helper()
	client := Client(t, path)
	defer client.Close()
	filetest.Exec(t, client, text, args...)
}

// Blob is the SQL literal of some bytes.
func Blob(bytes string) string { return fmt.Sprintf(pgtest.Either(`X'%x'`, `'\x%x'`), bytes) }

// Open is store.Open for the value of Path or DB.Path. It opens two readers by default, since each has to parse the
// schema. In a synctest bubble the bubble's clock stands for the server's, and no heart beats, since simulated days would
// cost real round trips.
func Open(t testing.TB, path string, opt db.Options) (*store.DB, error) {
	t.Helper()
	if _, isTest := t.(*testing.T); isTest && opt.Readers == 0 { // a benchmark measures the program's default
		opt.Readers = 2
	}
	if inBubble := time.Now().Year() < 2020; inBubble && db.IsURL(path) { // a bubble begins in 2000
		opt.Heartbeat = 365 * 24 * time.Hour
		if opt.Now == nil {
			opt.Now = time.Now
		}
	}
	return store.Open(t.Context(), pgtest.Address(t, path), opt)
}

// New opens a database at a new Path until the test ends.
func New(t testing.TB, opt db.Options) *store.DB {
	t.Helper()
	db, err := Open(t, Path(t), opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// Contents returns the bytes of a file and its -wal, which drops this process's locks on it. Of a server it returns the
// rows of all tables as text.
func Contents(t testing.TB, path string) (all string) {
	t.Helper()
	if !db.IsURL(path) {
		file, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		wal, _ := os.ReadFile(path + "-wal")
		return string(file) + string(wal)
	}
	client := Client(t, path)
	filetest.Exec(t, client, `SET bytea_output = escape`)
	err := client.QueryRow(`SELECT string_agg(format('SELECT %L || one::text FROM %1$I AS one', tablename), ' UNION ALL ')
		FROM pg_tables WHERE schemaname = current_schema()`).Scan(&all)
	if err == nil {
		err = client.QueryRow(`SELECT string_agg(line, ' ') FROM (` + all + `) AS lines (line)`).Scan(&all)
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}
