// Package storetest gives tests new files. They are copies of one, since applying the schema costs more than most tests do.
package storetest

import (
	"database/sql"
	"io"
	"testing"

	"comanda/store"
	"comanda/store/internal/filetest"
)

var template filetest.Template

// Path returns the path of a new file that has the schema already. All files of one test binary have the same shop name.
// If pgtest.On, it returns the URL of a PostgreSQL schema.
func Path(t testing.TB) string {
	t.Helper()
	return template.Path(t, func(path string) io.Closer {
		db, err := store.Open(t.Context(), path, store.Options{Readers: 1, Synchronous: "OFF"})
		if err != nil {
			t.Fatal(err)
		}
		return db
	})
}

// Client opens the database of Path or DB.Path as another program would, with one connection, until the test ends.
func Client(t testing.TB, path string) *sql.DB {
	t.Helper()
	return filetest.EitherClient(t, path, store.Client)
}
