package appdb

import (
	"database/sql"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/platform"
)

// disk is an ext4 image. Its journal is written only by a sync, so the machine's speed decides nothing.
type disk struct {
	t            *testing.T
	image, point string
}

func newDisk(t *testing.T) disk {
	d := disk{t: t, image: filepath.Join(t.TempDir(), "disk"), point: t.TempDir()}
	out, err := exec.Command("mkfs.ext4", "-q", d.image, "16M").CombinedOutput()
	if err != nil {
		t.Skipf("no disk can be made here: %v %s", err, out)
	}
	d.mount()
	t.Cleanup(func() { noError(t, unix.Unmount(d.point, unix.MNT_DETACH)) })
	return d
}

func (d disk) mount() {
	out, err := exec.Command("mount", "-o", "loop,commit=300", d.image, d.point).CombinedOutput()
	if err != nil {
		d.t.Skipf("no disk can be mounted here: %v %s", err, out)
	}
}

// afterPowerCut returns the disk as it would be if the power failed now: a copy of the image lacks all that is only in its cache.
func (d disk) afterPowerCut() disk {
	after := disk{t: d.t, image: filepath.Join(d.t.TempDir(), "disk"), point: d.t.TempDir()}
	noError(d.t, os.WriteFile(after.image, contentOfFile(d.t, d.image), 0o600))
	after.mount()
	d.t.Cleanup(func() { noError(d.t, unix.Unmount(after.point, unix.MNT_DETACH)) })
	return after
}

func TestPowerCutTakesBackNoTicketsRow(t *testing.T) {
	testrun.Slow(t, "mounts disks")
	if !mayMount(t, asRoot) {
		return
	}
	for mode, synchronous := range map[string]string{"WAL": "NORMAL", "DELETE": "FULL", "TRUNCATE": "NORMAL"} {
		d := newDisk(t)
		s := newScene(t, "")
		s.app = filepath.Join(d.point, "app.db")
		app := startApplication(t, s.app, mode)
		app.do(`PRAGMA synchronous = FULL; PRAGMA wal_checkpoint;` + createTable + `PRAGMA synchronous = ` + synchronous)
		s.restart()
		for i, key := range "ab" {
			app.do(insert(string(key)))
			s.wantKeys("ab"[:i+1])

			after, err := sql.Open(db.DriverName, filepath.Join(d.afterPowerCut().point, "app.db"))
			noError(t, err)
			var rows int
			noError(t, after.QueryRow(`SELECT count(*) FROM comanda_outbox`).Scan(&rows))
			noError(t, after.Close())
			if rows != i+1 {
				t.Errorf("in the mode %s, %d rows are left for the tickets %q", mode, rows, s.keys())
			}
		}
	}
}

func TestSyncKeepsTheLocksOfAPool(t *testing.T) {
	s := newScene(t, `PRAGMA journal_mode = WAL;`+createTable)
	pool, err := sql.Open(db.DriverName, s.app)
	noError(t, err)
	defer pool.Close()
	s.open(Options{Pool: pool, InApplication: true})
	_, err = pool.Exec(insert("a"))
	noError(t, err)
	s.wantKeys("a")
	state, err := platform.ProbeDatabase(s.app)
	noError(t, err)
	if !state.IsHeld {
		t.Error("the pool's lock is gone")
	}
}
