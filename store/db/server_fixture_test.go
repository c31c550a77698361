package db

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"

	"comanda/store/db/postgres"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// serverURL begins a parallel test on a schema of its own. A proxy can read its connections.
func serverURL(t *testing.T) string {
	pgtest.Long(t)
	t.Parallel()
	return pgtest.URL(t) + "&sslmode=disable"
}

// openWithNotes adds a table without a key, in which a write that took effect twice would show.
func openWithNotes(t *testing.T, url string, opt Options) *DB {
	t.Helper()
	db := open(t, url, opt)
	askServer(t, url, `CREATE TABLE IF NOT EXISTS notes (n int)`)
	return db
}

const sqlNotes = `SELECT count(*) FROM notes`

func addNote(tx *Tx) error {
	tx.Decided()
	_, err := tx.Exec(`INSERT INTO notes VALUES (1)`)
	return err
}

func askServer(t *testing.T, url, text string) string {
	t.Helper()
	answer, err := pglab.Ask(t.Context(), url, text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return answer
}

// holdOpen is another client that has run text in a transaction.
func holdOpen(t *testing.T, url, text string) *sql.Tx {
	t.Helper()
	client, err := postgres.Client(url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	tx, err := client.BeginTx(t.Context(), nil)
	if err == nil {
		_, err = tx.Exec(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return tx
}

func updateAside(db *DB, fn func(*Tx) error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- db.Update(context.Background(), fn) }()
	return done
}

func wantSentence(t *testing.T, err, kind error, words string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), words) {
		t.Fatalf("got %v, want %q with %q", err, kind, words)
	}
}
