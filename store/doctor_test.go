package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/platform"
)

func doctored(t *testing.T, db *DB) map[string]doctor.Check {
	t.Helper()
	checks, err := db.Doctor.Checks(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	byName := map[string]doctor.Check{}
	for _, c := range checks {
		if _, twice := byName[c.Name]; twice {
			t.Errorf("two checks are named %q", c.Name)
		}
		byName[c.Name] = c
	}
	return byName
}

func patient(t *testing.T) *DB {
	t.Helper()
	if pgtest.On() {
		return openNew(t)
	}
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	noError(t, platform.Protect(dir))
	db, err := Open(t.Context(), filepath.Join(dir, "patient.db"), db.Options{Readers: 2})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

const insertTicket = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('ORD-1', 'issue_refund', '{}', 'refund:ORD-1')`

func TestDoctorFindsAHealthyFileHealthy(t *testing.T) {
	for name, c := range doctored(t, patient(t)) {
		if c.Level == doctor.LevelWrong || (c.Level == doctor.LevelWarning && name != "clock" && name != "sync" && name != "filesystem" && name != "disk space") {
			t.Errorf("%s is %s: %s", name, c.Level, c.Answer)
		}
		if strings.HasPrefix(name, "invariant") && (c.SQL == "" || c.Answer != "no row") {
			t.Errorf("%s: SQL %q, answer %q", name, c.SQL, c.Answer)
		}
	}
}

func TestDoctorSeesEachInvariantViolated(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const effect = `INSERT INTO external_effects_log (effect_key, effect_type, order_id) VALUES ('refund:ORD-2041', 'refund', 'ORD-2041')`
	for _, violation := range []struct {
		name, check, shown string
		statements         []string
	}{
		{"an effect twice", "invariant: no effect twice", "refund:ORD-2041 2", []string{effect, effect}},
		{"done without a ledger entry", "invariant: what is done is in the ledger", "1", []string{
			insertTicket, `UPDATE outbox SET status = 'done', processed_at = 1`}},
		{"a local entry that never went out", "invariant: what is in the ledger as local went out", "refund:ORD-9", []string{
			`INSERT INTO ledger (effect_key, order_id, effect_type, status, how) VALUES ('refund:ORD-9', 'ORD-9', 'refund', 'done', 'local')`}},
		{"an order both ways", "invariant: an order is refunded or delivered, never both", "ORD-9", []string{
			`INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('a', 'ORD-9', 'refund', 'done'), ('b', 'ORD-9', 'inventory', 'done')`}},
		{"a count that is wrong", "invariant: the counts are those of the tickets", "refund done 3", []string{
			`INSERT INTO ticket_counts (effect_type, status, n) VALUES ('refund', 'done', 3)`}},
		{"an attempt of no ticket", "foreign keys", "attempts", []string{
			`PRAGMA foreign_keys = OFF; INSERT INTO attempts (ticket_id, claim_token, begun_at) VALUES (77, 'x', 1)`}},
	} {
		t.Run(violation.name, func(t *testing.T) {
			if violation.check == "foreign keys" {
				pgtest.FileOnly(t, "checks that a client switches off")
			}
			db := patient(t)
			byHand(t, db.Path(), violation.statements...)
			for name, c := range doctored(t, db) {
				if wrong := c.Level == doctor.LevelWrong; wrong != (name == violation.check) {
					t.Errorf("%s is %s: %s", name, c.Level, c.Answer)
				}
				if name == violation.check && !strings.Contains(c.Answer, violation.shown) {
					t.Errorf("the answer does not name the row %s: %s", violation.shown, c.Answer)
				}
			}
		})
	}
}

func TestDoctorWarnsOfWhatWaits(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	db := patient(t)
	byHand(t, db.Path(), insertTicket,
		`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at) VALUES ('O', 'x', '{}', 'k1', 'dead', 1)`,
		`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status) VALUES ('O', 'x', '{}', 'k2', 'review')`,
		`INSERT INTO refused_bodies (received_at, problem, detail, body, body_bytes) VALUES (1, 'bad-json', 'x', `+blob("\x00")+`, 1)`,
		`INSERT INTO events (event_id, order_id, body, received_at, differs) VALUES ('E', 'O', `+blob("{}")+`, 1, '["amount"]')`,
		`UPDATE relay_state SET paused = 1`)
	checks := doctored(t, db)
	for _, name := range []string{"tickets waiting", "tickets dead", "tickets in review", "bodies refused", "events that differ from their order's decision", "relays paused"} {
		if c := checks[name]; c.Level != doctor.LevelWarning || c.Answer != "1" || c.Detail == "" {
			t.Errorf("%s: %+v", name, c)
		}
	}
	if c := checks["measure: tickets that are not done"]; c.Answer != "3" || c.Level != doctor.LevelOK {
		t.Errorf("the measure: %+v", c)
	}
}

func claimOne(t *testing.T, db *DB, holder string) outbox.Claim {
	t.Helper()
	byHand(t, db.Path(), insertTicket)
	claim, err := db.Claim(t.Context(), outbox.ClaimRequest{Limit: 1, Lease: time.Hour, Holder: holder})
	if err != nil || len(claim.Tickets) != 1 {
		t.Fatalf("claimed %d tickets: %v", len(claim.Tickets), err)
	}
	return claim
}

func TestDoctorSeesALivingHolderAndLetsItBe(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	db := patient(t)
	h, err := db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	claim := claimOne(t, db, h.ID)
	if c := doctored(t, db)["lease "+claim.Token]; c.Level != doctor.LevelOK || !strings.Contains(c.Answer, "alive") {
		t.Errorf("a living holder: %+v", c)
	}
	if c := doctored(t, db)["tickets waiting"]; c.Answer != "1" || strings.Contains(c.Detail, "comanda serve") {
		t.Errorf("a relay is running, and the doctor says: %+v", c)
	}
	if void, err := db.NewWatch("another").Void(t.Context()); err != nil || len(void) != 0 {
		t.Errorf("after the doctor %d leases are void: %v", len(void), err)
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}

func TestDoctorSeesADeadLeaseAndRemovesNothing(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	db := patient(t)
	claim := claimOne(t, db, "00000000000000aa")
	if c := doctored(t, db)["lease "+claim.Token]; c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, "dead") {
		t.Errorf("a holder without a lock file: %+v", c)
	}
	if !db.OnServer() {
		lock := outbox.LockPath(db.DB, "00000000000000aa")
		if _, err := os.Stat(lock); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the doctor made a lock file: %v", err)
		}
		if err := os.WriteFile(lock, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if c := doctored(t, db)["lease "+claim.Token]; c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, "dead") {
			t.Errorf("a holder whose lock is free: %+v", c)
		}
		if _, err := os.Stat(lock); err != nil {
			t.Errorf("the doctor removed a lock file: %v", err)
		}
	}
	void, err := db.NewWatch("another").Void(t.Context())
	if err != nil || len(void) != 1 || !void[0].Dead {
		t.Errorf("after the doctor a relay finds %+v: %v", void, err)
	}
}

func TestDoctorSeesALeaseThatNobodyCanFree(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	pgtest.FileOnly(t, "lock files")
	db := patient(t)
	claim := claimOne(t, db, "00000000000000bb")
	if err := os.Mkdir(outbox.LockPath(db.DB, "00000000000000bb"), 0o700); err != nil {
		t.Fatal(err)
	}
	if c := doctored(t, db)["lease "+claim.Token]; c.Level != doctor.LevelWrong || !strings.Contains(c.Answer, "a lease that can't be freed") {
		t.Errorf("a lock file that can't be opened: %+v", c)
	}
}

func TestDoctorSeesAClockBehindTheNewestRow(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	var behind time.Duration
	path := newPath(t)
	db, err := Open(t.Context(), path, db.Options{Readers: 1, Now: func() time.Time { return time.Now().Add(-behind) }})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if c := doctored(t, db)["clock against the newest row"]; c.Level != doctor.LevelOK || c.Answer != "no row yet" {
		t.Errorf("an empty file: %+v", c)
	}
	byHand(t, path, insertTicket)
	if c := doctored(t, db)["clock against the newest row"]; c.Level != doctor.LevelOK {
		t.Errorf("a clock that is right: %+v", c)
	}
	behind = time.Hour
	if c := doctored(t, db)["clock against the newest row"]; c.Level != doctor.LevelWarning || (!strings.Contains(c.Detail, "stands 59m") && !strings.Contains(c.Detail, "stands 1h0m")) {
		t.Errorf("a clock an hour behind: %+v", c)
	}
}

func TestDoctorTellsADamagedFileFromAnothersFile(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "its pages")
	dir := t.TempDir()
	ours := filepath.Join(dir, "ours.db")
	database, err := Open(t.Context(), ours, db.Options{Readers: 1})
	if err != nil {
		t.Fatal(err)
	}
	for range 200 {
		byHand(t, ours, `INSERT INTO operator_log (at, who, action) VALUES (1, 'x', 'y'||hex(randomblob(200)))`)
	}
	if err := database.Close(); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(ours) // closed: no process has it open
	if err != nil {
		t.Fatal(err)
	}
	damaged := func(from, to int) string {
		path := filepath.Join(t.TempDir(), "damaged.db")
		cut := append([]byte(nil), whole...)
		for i := from; i < min(to, len(cut)); i++ {
			cut[i] ^= 0xA5
		}
		if err := os.WriteFile(path, cut, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for name, path := range map[string]string{
		"header": damaged(0, 16), "schema": damaged(100, 4096), "everything but the schema": damaged(4096, len(whole)),
	} {
		checks, err := Examine(t.Context(), path, "", db.Options{Readers: 1, MustExist: true})
		wrong := 0
		for _, c := range checks {
			if c.Level == doctor.LevelWrong {
				wrong++
			}
		}
		if err != nil || wrong == 0 {
			t.Errorf("damaged %s: %d checks, none wrong: %v", name, len(checks), err)
		}
	}
	foreign := filepath.Join(dir, "foreign.db")
	byHand(t, foreign, `CREATE TABLE theirs (a)`)
	for name, path := range map[string]string{"foreign": foreign, "missing": filepath.Join(dir, "none.db"), "directory": dir} {
		if checks, err := Examine(t.Context(), path, "", db.Options{Readers: 1, MustExist: true}); !errors.Is(err, db.ErrRefused) {
			t.Errorf("a %s file: %v, %v", name, checks, err)
		}
	}
}

// A newer file that is in use has its header in the -wal alone: it is refused like any other newer one, without advice to
// restore it from a backup.
func TestDoctorRefusesANewerFileInUse(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	database := patient(t)
	byHand(t, database.Path(), pgtest.Either(`PRAGMA user_version = 999`, `UPDATE writer SET oldest = 999, version = 999`))
	checks, err := Examine(t.Context(), pgtest.Address(t, database.Path()), "", db.Options{Readers: 1, MustExist: true})
	if !errors.Is(err, db.ErrRefused) || !strings.Contains(err.Error(), "newer comanda") {
		t.Errorf("%v, %v", checks, err)
	}
}

func TestDoctorLeavesNothingBehindAndStopsWhenAsked(t *testing.T) {
	testrun.Slow(t, "runs every check of the doctor")
	db := patient(t)
	dir := pgtest.Either(filepath.Dir(db.Path()), ".")
	before, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	doctored(t, db)
	after, err := os.ReadDir(dir)
	if err != nil || len(after) != len(before) {
		t.Errorf("%d files before the doctor, %d after: %v", len(before), len(after), err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := db.Doctor.Checks(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
}

func TestDoctorSeesAMissingTable(t *testing.T) {
	db := openNew(t)
	if got := checkNamed(t, db, "schema"); got.Level != doctor.LevelOK {
		t.Fatalf("a whole schema is %+v", got)
	}
	update(t, db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `DROP TABLE attempts`)
		return err
	})
	if got := checkNamed(t, db, "schema"); got.Level != doctor.LevelWrong || !strings.Contains(got.Detail, "attempts") {
		t.Errorf("without a table the schema is %+v", got)
	}
}

func checkNamed(t *testing.T, db *DB, name string) doctor.Check {
	t.Helper()
	checks, err := db.Doctor.Checks(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range checks {
		if c.Name == name {
			return c
		}
	}
	t.Fatalf("there is no check %q", name)
	return doctor.Check{}
}
