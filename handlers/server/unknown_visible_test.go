package server

import (
	"path/filepath"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/crashdisk"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// An event that can be read after its COMMIT has failed may not be synced, so that request is still not answered 200.
// A second server on the file makes the event readable at that moment.
func TestReadableEventOfAFailedCommit(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "a failing disk below SQLite")
	disk, err := crashdisk.New()
	if err != nil {
		t.Fatal(err)
	}
	event := body("E1", "O1", "1", oneLine)
	var other *rig
	db, err := store.Open(t.Context(), filepath.Join(t.TempDir(), "comanda.db"), db.Options{VFS: disk.VFS(), Committed: func(_ int, _ time.Duration, err error) {
		if err != nil {
			disk.Break(nil)
			other.post(event)
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	r := newRig(t, func(o *Options) { o.DB = db })
	other = newRigOnCopy(t, db.Path())
	disk.Break(broken(crashdisk.Verdict{Code: crashdisk.SyncError}, crashdisk.Sync))
	r.post(event).problem(503, "not-now")
	r.post(event).wants(200, `"duplicate"`)
}
