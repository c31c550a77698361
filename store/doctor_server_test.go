package store

import (
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/doctor"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

func asClient(t *testing.T, url string, statements ...string) {
	t.Helper()
	for _, text := range statements {
		_, err := pglab.Ask(t.Context(), url, text)
		noError(t, err)
	}
}

// wantFindings compares the doctor's warnings and faults with pairs of "LEVEL NAME" and a part of the text.
func wantFindings(t *testing.T, url string, pairs ...string) {
	t.Helper()
	checks, err := Examine(t.Context(), url, "", db.Options{MustExist: true, Readers: 1})
	noError(t, err)
	found := map[string]string{}
	for _, c := range checks {
		name := string(c.Level) + " " + c.Name
		found[name] = c.Answer + "; " + c.Detail
		if c.Level != doctor.LevelOK && !slices.Contains(pairs, name) && c.Name != "clock" {
			t.Errorf("%s: %s", name, found[name])
		}
	}
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(found[pair[0]], pair[1]) {
			t.Errorf("%s says %q, want %q", pair[0], found[pair[0]], pair[1])
		}
	}
}

// ownedDatabase makes a database for a role without any privilege, as the manual does.
func ownedDatabase(t *testing.T, server *pglab.Server) (url string) {
	asClient(t, server.URL(), `CREATE ROLE shop LOGIN PASSWORD 'secret'`, `CREATE DATABASE shop OWNER shop`)
	return "postgres://shop:secret@" + server.Addr() + "/shop"
}

func TestDoctorOnServer(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	url := ownedDatabase(t, server)
	database, err := Open(t.Context(), url, db.Options{})
	noError(t, err)
	noError(t, database.Close())
	wantFindings(t, url, "ok replication", "no standby", "ok schema", "objects are there")

	forgotten := leaveOpen(t, strings.TrimSuffix(server.URL(), "postgres")+"shop?application_name=psql", `SELECT next_seq()`)
	asClient(t, url, `DO $$ BEGIN FOR i IN 0..10000 LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$`)
	wantFindings(t, url, "warning transactions that hold up orders", "(postgres, psql)", "warning old snapshots", "(postgres, psql)")
	_, err = forgotten.Exec(`LOCK outbox`)
	noError(t, err)
	wantFindings(t, url, "wrong tables that can't be read", "(postgres, psql)")
	noError(t, forgotten.Rollback())

	asClient(t, url, `INSERT INTO lost_commits (token, commits, orders) VALUES (1, 3, 7)`)
	wantFindings(t, url, "wrong lost commits", "7 acknowledged orders", "wrong damage", "--accept-loss")
	noError(t, open(t, url, db.Options{MustExist: true}).Backups.AcceptLoss(t.Context(), "ana"))
	wantFindings(t, url, "warning epoch", outbox.ByLoss)

	asClient(t, url, `DELETE FROM epochs; ALTER ROLE shop SET synchronous_commit = off;
		DROP INDEX outbox_pending; ALTER TABLE outbox DISABLE TRIGGER outbox_arrives; ALTER TABLE ledger DROP CONSTRAINT ledger_pkey;
		INSERT INTO heartbeats (holder, machine, pid, beats, beat_at) VALUES ('gone', '', 7, 1, 1);
		INSERT INTO external_effects_log (effect_key, effect_type, order_id) VALUES ('k', 'refund', 'o'), ('k', 'refund', 'o')`)
	noError(t, server.Set(t.Context(), "fsync", "off"))
	wantFindings(t, url, "wrong schema", "index outbox_pending, key 1 of ledger, trigger outbox_arrives;", "warning setting synchronous_commit", "off",
		"wrong setting fsync", "off", "warning heartbeats", "gone (process 7", "wrong invariant: no effect twice", "k 2")
}

func TestStorageIsTrustedOnlyIfTheAddressSaysSo(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := ownedDatabase(t, pgtest.Server(t, "fsync=off", "full_page_writes=off", "synchronous_commit=off"))
	for parameter, want := range map[string]string{
		"":                   "such as Neon, add the parameter trust_storage=on",
		"?trust_storage=off": "such as Neon, add the parameter trust_storage=on",
		"?trust_storage=yes": "must be on or off",
	} {
		_, err := Open(t.Context(), url+parameter, db.Options{Synchronous: "FULL"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %q: %v, want %q", parameter, err, want)
		}
	}
	url += "?trust_storage=on"
	db := open(t, url, db.Options{Synchronous: "FULL"})
	noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error { return tx.Log("ana", "target resumed", "refund", "") }))
	wantFindings(t, url, "ok setting fsync", "trusted to keep every commit", "ok setting full_page_writes", "trusted to write pages whole",
		"warning setting synchronous_commit", "off")
}

func TestDoctorOnReplication(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	open(t, server.URL(), db.Options{})
	standby := pgtest.Standby(t, server, pglab.Async)
	wantFindings(t, server.URL(), "warning replication", "not synchronous")
	noError(t, server.Set(t.Context(), "synchronous_standby_names", "*"))
	noError(t, server.Await(t.Context(), `SELECT count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'sync'`))
	wantFindings(t, server.URL(), "ok replication", "synchronous")
	noError(t, standby.Promote(t.Context()))
	noError(t, server.Await(t.Context(), `SELECT count(*) = 0 FROM pg_stat_replication`))
	wantFindings(t, server.URL(), "wrong replication", "no synchronous standby")
	wantFindings(t, standby.URL(), "ok loaded from a dump", "not since")
}

// Only the names that PostgreSQL makes up are unknown to the doctor.
func TestDoctorKnowsEveryObject(t *testing.T) {
	pgtest.Long(t)
	db, _ := openOnServer(t)
	steps, err := schema.PostgresSteps()
	noError(t, err)
	known, there := postgres.Objects(steps), rowsOf(t, db, postgres.SQLObjects)
	for _, object := range there {
		if _, name, _ := strings.Cut(object, " "); !slices.Contains(known, object) && !slices.Contains(there, "constraint "+name) {
			t.Errorf("postgres.Objects misses %s", object)
		}
	}
}

func TestLoadedDumpBeginsAnEpoch(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	url := ownedDatabase(t, server)
	start := func(url string, copied bool, epochs int64) *DB {
		t.Helper()
		db := open(t, url, db.Options{})
		if a, err := db.MoveIn(t.Context(), nil, "", false); err != nil || a.Copied != copied {
			t.Fatalf("the start finds %+v, %v", a, err)
		}
		wantNumber(t, db, epochs, `SELECT count(*) FROM epochs`)
		return db
	}
	put(t, start(url, false, 0), outbox.TicketIssueRefund, 2)
	asClient(t, url, `INSERT INTO targets (name, mode, url) VALUES ('refund', 'real', 'https://pay.example')`)
	asClient(t, server.URL(), `CREATE DATABASE shop2 OWNER shop`)
	programs, err := pglab.Programs()
	noError(t, err)
	dump := filepath.Join(t.TempDir(), "monday.dump")
	for _, args := range [][]string{
		{"pg_dump", "--format=custom", "--file", dump, db.Redact(url)},
		{"pg_restore", "--single-transaction", "--no-owner", "--dbname", db.Redact(url) + "2", dump},
	} {
		cmd := exec.Command(filepath.Join(programs, args[0]), args[1:]...)
		cmd.Env = []string{"PGPASSWORD=secret"}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", args[0], err, out)
		}
	}
	wantFindings(t, url+"2", "warning loaded from a dump", "epoch", "warning tickets waiting", "2")
	wantNumber(t, start(url+"2", true, 1), 2, `SELECT count(*) FROM attempts WHERE `+outbox.IsPresumed)
	start(url+"2", false, 1)
	update(t, start(url, false, 0), func(tx *outbox.Tx) error { return tx.Adopt("", "ana") })
	start(url, false, 1)
}

func TestPlanUpgradeOnServer(t *testing.T) {
	pgtest.Long(t)
	_, url := openOnServer(t)
	newer := db.Options{Steps: func() ([]schema.Step, error) {
		steps, err := schema.PostgresSteps()
		return append(steps, schema.Step{Version: steps[len(steps)-1].Version + 1, Name: "next.sql", SQL: `CREATE TABLE next ()`, Checksum: "1"}), err
	}}
	for range 2 {
		if u, err := PlanUpgrade(t.Context(), url, newer); err != nil || u.To != u.From+1 || !slices.Equal(u.Steps, []string{"next.sql"}) {
			t.Errorf("plan: %+v, %v", u, err)
		}
	}
	open(t, url, newer)
	for url, says := range map[string]string{url: "newer", pgtest.URL(t): "empty"} {
		if _, err := PlanUpgrade(t.Context(), url, db.Options{}); !errors.Is(err, db.ErrRefused) || !strings.Contains(err.Error(), says) {
			t.Errorf("a database that is %s: %v", says, err)
		}
	}
}
