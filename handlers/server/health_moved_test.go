package server

import (
	"fmt"
	"os"
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// With the file moved away no order is promised, and /readyz says so before an order comes.
func TestMovedFile(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to rename a file that SQLite has open")
	pgtest.FileOnly(t, "its path")
	r := newRig(t)
	r.post(contractBody).wants(200)
	if err := os.Rename(r.db.Path(), r.db.Path()+".old"); err != nil {
		t.Fatal(err)
	}
	r.get("/readyz").wants(503, "removed, moved or replaced")
	r.post(body("E2", "O2", "1", oneLine)).problem(503, "not-now")
	if err := os.Rename(r.db.Path()+".old", r.db.Path()); err != nil {
		t.Fatal(err)
	}
	r.post(body("E2", "O2", "1", oneLine)).wants(200, `"accepted"`)
	r.get("/readyz").wants(200)
}

// With the file moved away a repeated event is not confirmed either, since its decision may be gone.
func TestMovedFileAnswersNoDuplicate(t *testing.T) {
	pgtest.FileOnly(t, "the -wal")
	r := newRig(t)
	r.post(contractBody).wants(200, `"accepted"`)
	r.post(contractBody).wants(200, `"duplicate"`)
	if err := os.Remove(r.db.Path() + "-wal"); err != nil {
		t.Fatal(err)
	}
	r.post(contractBody).problem(503, "not-now")
	r.get("/readyz").wants(503, "removed, moved or replaced")
}

// A newer comanda has brought the file up to date under the running server, which does not know that schema: it
// writes nothing, promises nothing, and says so. The version put back stands for the older file put back.
func TestNewerSchemaUnderTheServer(t *testing.T) {
	r := newRig(t)
	r.post(contractBody).wants(200, `"accepted"`)
	known := r.count(`SELECT max(version) FROM schema_steps`)
	setVersion := pgtest.Either(`PRAGMA user_version = %d`, `UPDATE writer SET oldest = %d, version = %[1]d`)
	r.exec(fmt.Sprintf(setVersion, 999))
	r.get("/readyz").wants(503, "another comanda has brought the file up to date")
	r.post(contractBody).wants(503, `"reason":"schema"`)
	r.post(body("E2", "O2", "1", oneLine)).problem(503, "not-now")
	r.exec(fmt.Sprintf(setVersion, known))
	r.holds(1, 1, 1)
	r.post(body("E2", "O2", "1", oneLine)).wants(200, `"accepted"`)
	r.get("/readyz").wants(200)
}
