package store

import (
	"strings"
	"testing"

	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
)

func TestDoctorSeesStuckAdmission(t *testing.T) {
	pgtest.Long(t)
	db, url := openOnServer(t)
	want := func(level doctor.Level, answer string) {
		t.Helper()
		c := doctor.CheckAdmission(t.Context(), db.Doctor)[0]
		if c.Level != level || !strings.Contains(c.Answer, answer) {
			t.Errorf("%s: %s, want %s: %s", c.Level, c.Answer, level, answer)
		}
	}
	asClient(t, url, `CREATE FUNCTION disk_is_full() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$;
		CREATE TRIGGER disk_is_full BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION disk_is_full()`)
	asClient(t, url, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, created_at) VALUES ('a', 'mail', '{}', 'k', now_ms() - 60000)`)
	want(doctor.LevelOK, "no row") // it waits for the next start
	asClient(t, url, `INSERT INTO heartbeats (holder, machine, pid, beats, beat_at) VALUES ('running', '', 1, 1, now_ms() + 600000)`)
	want(doctor.LevelWrong, "ticket 1")
	asClient(t, url, `DROP FUNCTION disk_is_full CASCADE`, `SELECT admit_tickets()`)
	want(doctor.LevelOK, "no row")
}
