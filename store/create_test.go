package store

import (
	"errors"
	"os"
	"testing"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/crashdisk"
	"comanda/store/lab/pgtest"
)

// A disk that fills up while a database is created leaves no table, and the next start creates all of them. TestPowerLoss
// has the kills and power cuts.
func TestFullDiskWhileCreating(t *testing.T) {
	pgtest.FileOnly(t, "a simulated disk")
	l := newLab(t, "FULL")
	writes := 0
	for _, op := range l.disk.Log() {
		if op.Kind == crashdisk.Write {
			writes++
		}
	}
	objects := number(t, l.db, `SELECT count(*) FROM sqlite_schema`)
	noError(t, l.db.Close())

	for _, nth := range []int{1, 3, 8, writes / 2, writes} {
		path := newPath(t)
		full := ailment{kind: crashdisk.Write, verdict: crashdisk.Verdict{Code: crashdisk.Full, Short: true}, nth: nth, forGood: true}
		fault, _ := full.fault()
		l.disk.Break(fault)
		_, err := Open(t.Context(), path, l.opt)
		if !errors.Is(err, db.ErrFull) {
			t.Fatalf("write %d of %d: %v, want ErrFull", nth, writes, err)
		}
		l.disk.Break(nil)

		_, err = Open(t.Context(), path, db.Options{MustExist: true})
		if !errors.Is(err, db.ErrRefused) {
			t.Fatalf("write %d of %d: a command gets %v, want ErrRefused", nth, writes, err)
		}
		wantError(t, err, "is empty")

		db := open(t, path, db.Options{})
		wantNumber(t, db, objects, `SELECT count(*) FROM sqlite_schema`)
		wantNumber(t, db, int64(len(steps(t))), `SELECT count(*) FROM schema_steps`)
		wantNumber(t, db, 10, `SELECT length(name) FROM shop`)
	}
}

// No command takes the remains of a killed first start for a shop, neither for an old nor for a damaged one.
func TestKilledCreationCountsAsEmpty(t *testing.T) {
	pgtest.FileOnly(t, "a simulated disk")
	l := newLab(t, "FULL")
	log := l.disk.Log()
	noError(t, l.db.Close())
	disk := crashdisk.NewState(nil)
	for _, op := range log[:len(log)/2] {
		disk.Do(op)
	}
	image := disk.Image(crashdisk.Everything, nil)
	if len(image["comanda.db-wal"]) == 0 {
		t.Fatal("the kill did not strike the schema's transaction")
	}
	path := newPath(t)
	noError(t, os.WriteFile(path, image["comanda.db"], 0o600))
	noError(t, os.WriteFile(path+"-wal", image["comanda.db-wal"], 0o600))

	_, err := PlanUpgrade(t.Context(), path, db.Options{})
	wantError(t, err, "is empty")
	_, err = backup.Backup(t.Context(), path, newPath(t), db.Options{})
	wantError(t, err, "is empty")

	restored, err := Restore(t.Context(), backup.RestoreRequest{From: l.path, To: path, Who: "test"}, db.Options{})
	noError(t, err)
	if restored.Unread != "" {
		t.Errorf("the restore warns of a file that it could not read: %s", restored.Unread)
	}
}
