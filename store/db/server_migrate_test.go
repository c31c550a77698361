package db

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store/lab/pglab"
)

func TestServerFirstStartsAtOnce(t *testing.T) {
	url := serverURL(t)
	name := askServer(t, url, `SELECT current_schema()`)
	for range 2 { // in an empty schema, and without one
		var starts sync.WaitGroup
		for range 4 {
			starts.Go(func() {
				db, err := Open(t.Context(), url, Options{})
				if err == nil {
					err = db.Close()
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		starts.Wait()
		askServer(t, url, `DROP SCHEMA `+name+` CASCADE`)
	}
}

// newerBy plays a program with further steps.
func newerBy(more ...string) Options {
	return Options{BusyTimeout: time.Second, Steps: func() ([]schema.Step, error) {
		all, err := schema.PostgresSteps()
		for i, text := range more {
			all = append(all, schema.Step{Version: all[len(all)-1].Version + 1, Name: fmt.Sprint("later ", i), SQL: text, Checksum: text})
		}
		return all, err
	}}
}

func TestServerRollingUpgrade(t *testing.T) {
	url := serverURL(t)
	const step, otherStep = `ALTER TABLE notes ALTER n TYPE numeric`, `DROP TABLE notes`
	write := func(tx *Tx) error { _, err := tx.Exec(`INSERT INTO notes VALUES (1) RETURNING n`); return err }
	old := openWithNotes(t, url, Options{})

	dump := holdOpen(t, url, `SET idle_in_transaction_session_timeout = '30s'; `+sqlNotes)
	_, err := Open(t.Context(), url, newerBy(step))
	wantSentence(t, err, ErrRefused, "pg_dump")
	update(t, old, write)
	_ = dump.Rollback()

	// Another client changes the result type of a prepared statement. That is no migration, so the process goes on.
	askServer(t, url, `ALTER TABLE notes ALTER n TYPE bigint`)
	update(t, old, write)

	upgraded := open(t, url, newerBy(step))
	update(t, upgraded, write)
	wantNumber(t, upgraded, 3, sqlNotes)
	_, err = Open(t.Context(), url, newerBy(otherStep))
	wantSentence(t, err, ErrRefused, "another build")

	wantSentence(t, old.Update(t.Context(), write), ErrOtherSchema, "")
	wantSentence(t, old.View(t.Context(), func(*Tx) error { return nil }), ErrOtherSchema, "")
	_, err = Open(t.Context(), url, Options{})
	wantSentence(t, err, ErrRefused, "newer comanda")
}

// asNewOwner gives a schema to a new role without other rights, and returns its URL for that role.
func asNewOwner(t *testing.T, url string) string {
	t.Helper()
	if askServer(t, url, `SHOW is_superuser`) != "on" {
		t.Skip("it takes a superuser to play the administrator")
	}
	role, password := askServer(t, url, `SELECT current_schema()`), rand.Text()
	askServer(t, url, fmt.Sprintf(`CREATE ROLE %[1]s LOGIN PASSWORD '%s'; ALTER SCHEMA %[1]s OWNER TO %[1]s`, role, password))
	t.Cleanup(func() {
		if _, err := pglab.Ask(context.Background(), url, fmt.Sprintf(`DROP OWNED BY %[1]s CASCADE; DROP ROLE %[1]s`, role)); err != nil {
			t.Error(err)
		}
	})
	return url + "&user=" + role + "&password=" + password
}

// The bell's sequence belongs to a table, and the owner of that table must be able to arm and to ring it.
func TestAdministratorAddsTheBell(t *testing.T) {
	const bellStep = 59
	administrator := serverURL(t)
	owner := asNewOwner(t, administrator)
	upgrade := func(url string, version int) {
		t.Helper()
		db := open(t, url, Options{Steps: func() ([]schema.Step, error) {
			all, err := schema.PostgresSteps()
			return slices.DeleteFunc(all, func(s schema.Step) bool { return s.Version > version }), err
		}})
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
	}
	upgrade(owner, bellStep-1)
	upgrade(administrator, bellStep)
	openBelled(t, owner, owner).wantHeard()
}
