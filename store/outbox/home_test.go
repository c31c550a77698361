package outbox_test

import (
	"errors"
	"testing"

	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

func TestMachineOfAFile(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	db := openNew(t)
	for i, c := range []struct {
		machine         string
		adopt, grounded bool
		epochs          int64
	}{{}, {machine: "a"}, {}, {"b", false, true, 0}, {"b", false, true, 0}, {"a", true, false, 0}, {"b", true, false, 1}, {"b", false, false, 1}, {"a", false, true, 1}} {
		db.Unground()
		h, err := db.NewHolder(t.Context(), 1)
		noError(t, err)
		_, err = db.MoveIn(t.Context(), h, c.machine, c.adopt)
		noError(t, errors.Join(err, db.Depart(t.Context(), h), h.Close()))
		if got := claim(t, db, outbox.ClaimRequest{Limit: 1}).Paused; got != c.grounded {
			t.Errorf("start %d: grounded %v", i, got)
		}
		wantNumber(t, db, c.epochs, `SELECT count(*) FROM epochs`)
	}
}

// startOn is a start and a clean stop. It returns why the process was grounded.
func startOn(t *testing.T, db *outbox.DB, machine string, adopt bool) outbox.Ground {
	t.Helper()
	db.Unground()
	h, err := db.NewHolder(t.Context(), 1)
	noError(t, err)
	_, err = db.MoveIn(t.Context(), h, machine, adopt)
	noError(t, errors.Join(err, db.Depart(t.Context(), h), h.Close()))
	return db.Grounding().Ground
}

func TestIdentityOfAStoppedFile(t *testing.T) {
	pgtest.FileOnly(t, "copies")
	for change, want := range map[string]outbox.Ground{
		`inode = inode`:          outbox.NotGrounded,
		`born_at = 0`:            outbox.NotGrounded,
		`inode = 0, born_at = 0`: outbox.NotGrounded,
		`inode = inode + 1`:      outbox.GroundUnconfirmedCopy,
		`born_at = born_at - 1`:  outbox.GroundUnconfirmedCopy,
	} {
		db := openNew(t)
		if db.Identity().BornAt == 0 {
			t.Skip("the temporary directory keeps no birth times")
		}
		startOn(t, db, "a", false)
		filetest.Exec(t, filetest.Client(t, db.Path()), `UPDATE home SET `+change)
		for range 2 {
			if got := startOn(t, db, "a", false); got != want {
				t.Errorf("with %s the ground is %d, want %d", change, got, want)
			}
		}
	}
}

func TestCopyOnAnotherMachineGetsOneQuestion(t *testing.T) {
	pgtest.FileOnly(t, "copies")
	db := openNew(t)
	startOn(t, db, "a", false)
	filetest.Exec(t, filetest.Client(t, db.Path()), `UPDATE home SET inode = inode + 1`)
	for i, c := range []struct {
		machine string
		adopt   bool
		want    outbox.Ground
	}{
		{"b", false, outbox.GroundForeign},
		{"a", false, outbox.GroundUnconfirmedCopy}, // the start under a wrong name has not hidden the copy
		{"b", true, outbox.NotGrounded},
		{"b", false, outbox.NotGrounded},
	} {
		if got := startOn(t, db, c.machine, c.adopt); got != c.want {
			t.Errorf("start %d: the ground is %d, want %d", i, got, c.want)
		}
	}
	wantNumber(t, db, 1, `SELECT count(*) FROM epochs`)
}

func TestGapOfACopyBeginsBeforeItsNewWork(t *testing.T) {
	pgtest.FileOnly(t, "copies")
	db := openNew(t)
	addTicket := func(at int) {
		filetest.Exec(t, filetest.Client(t, db.Path()), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, created_at) VALUES ('o', 'pay', '{}', 'key' || $1, $1)`, at)
	}
	startOn(t, db, "a", false)
	addTicket(1000)
	filetest.Exec(t, filetest.Client(t, db.Path()), `UPDATE home SET inode = inode + 1`)
	startOn(t, db, "a", false)
	addTicket(2000)
	startOn(t, db, "a", false)
	startOn(t, db, "a", true)
	wantNumber(t, db, 1000, `SELECT known_at FROM epochs`)
}
