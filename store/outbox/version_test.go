package outbox_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/outbox"
)

// beside is the folder of a file, and nil for a server.
func beside(t *testing.T, path string) map[string]string {
	if postgres.IsURL(path) {
		return nil
	}
	return folder(t, filepath.Dir(path))
}

// newerProgram brings a file up to the schema of a program that knows one step more.
func newerProgram(t *testing.T, path string) *outbox.DB {
	t.Helper()
	all := steps(t)
	next := schema.Step{Version: all[len(all)-1].Version + 1, Name: "9999_next.sql", SQL: `ALTER TABLE outbox ADD COLUMN colour TEXT NOT NULL DEFAULT 'blue';`, Checksum: "x"}
	return open(t, path, db.Options{Steps: func() ([]schema.Step, error) { return append(slices.Clone(all), next), nil }})
}

// A process under which a newer one brings the file up to date writes nothing more and tells nothing more: it does
// not know what the new schema means. What it was about to write fails inside its own transaction, so there is no
// moment in between.
func TestNewerSchemaUnderAnOpenFile(t *testing.T) {
	database := openNew(t)
	put(t, database, outbox.TicketIssueRefund, 2)
	c := claim(t, database, outbox.ClaimRequest{Limit: 1})
	newer := newerProgram(t, database.Path())
	before := dump(t, newer)
	for name, write := range map[string]func() error{
		"a ticket": func() error { return database.Update(t.Context(), ticketOf("O")) },
		"a touch":  func() error { return database.Update(t.Context(), (*outbox.Tx).Touch) },
		"a claim": func() error {
			_, err := database.Claim(t.Context(), outbox.ClaimRequest{Limit: 9, Holder: "h"})
			return err
		},
		"a settling": func() error {
			return database.Update(t.Context(), func(tx *outbox.Tx) error { _, err := settle(tx, c.Token, c.Tickets[0]); return err })
		},
		"a look":      func() error { return database.View(t.Context(), func(*outbox.Tx) error { return nil }) },
		"a look back": func() error { _, err := database.NewWatch("another").Void(context.Background()); return err },
	} {
		if err := write(); !errors.Is(err, db.ErrOtherSchema) {
			t.Errorf("%s: %v, want ErrOtherSchema", name, err)
		}
	}
	if diff := cmp.Diff(before, dump(t, newer)); diff != "" {
		t.Errorf("the older program changed (-before +after):\n%s", diff)
	}
	if !errors.Is(database.LastCommit(), db.ErrOtherSchema) {
		t.Errorf("last commit: %v", database.LastCommit())
	}
	if err := database.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
}

// An older program that starts on the newer file is refused, and leaves it as it is.
func TestOlderProgramIsRefused(t *testing.T) {
	path := newPath(t)
	if err := open(t, path, db.Options{}).Close(); err != nil {
		t.Fatal(err)
	}
	noError(t, newerProgram(t, path).Close())
	before := beside(t, path)
	for _, opt := range []db.Options{{}, {MustExist: true}} {
		if _, err := layer.Opener(t.Context(), path, opt); !errors.Is(err, db.ErrRefused) {
			t.Errorf("%+v: %v", opt, err)
		}
	}
	if diff := cmp.Diff(before, beside(t, path)); diff != "" {
		t.Errorf("the file was touched:\n%.300s", diff)
	}
}
