package store

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// A nearly full disk stops optional writes only. They resume once there is room.
func TestTightDiskStopsWhatCanWait(t *testing.T) {
	used := 97
	var passes atomic.Int64 // each comes a second later, since a server is told of one pass a second
	now := func() time.Time { return time.Now().Add(time.Duration(passes.Load()) * time.Second) }
	db := open(t, migratedPath(t), db.Options{Now: now, Space: func(string) (db.Space, error) { return db.Space{Used: used}, nil }})
	look := func(percent int, tight bool) {
		t.Helper()
		used = percent
		if s, err := db.MeasureSpace(); err != nil || s.Used != percent || db.Tight() != tight {
			t.Fatalf("at %d %%: %+v %v tight %v", percent, s, err, db.Tight())
		}
	}
	pass := func(want int64) {
		t.Helper()
		passes.Add(1)
		claim(t, db, outbox.ClaimRequest{Holder: "h"})
		wantNumber(t, db, want, `SELECT count(*) FROM relays`)
	}
	look(98, true)
	pass(0)
	put(t, db, outbox.TicketIssueRefund, 1) // orders and tickets are what the disk is for
	c := claim(t, db, outbox.ClaimRequest{Holder: "h"})
	if ends := settleAll(t, db, c, c.Tickets...); len(ends) != 1 || ends[0] != outbox.Done {
		t.Errorf("a ticket ended %v", ends)
	}
	look(97, false)
	pass(1)
}

// A small filesystem of its own is filled for real: each mark is seen where it is passed, and left again.
func TestSpaceOfARealDisk(t *testing.T) {
	pgtest.FileOnly(t, "its disk")
	testrun.OnlyOn(t, "linux", "a tmpfs")
	dir := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=6m", "comanda-test", dir).CombinedOutput(); err != nil {
		t.Skipf("no filesystem can be mounted here: %v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("umount", dir).Run() })
	database := open(t, filepath.Join(dir, "t.db"), db.Options{})
	filler := filepath.Join(dir, "filler")
	fill := func(percent int) db.Space {
		t.Helper()
		s, err := database.MeasureSpace()
		if err != nil {
			t.Fatal(err)
		}
		body := int64(0)
		if st, err := os.Stat(filler); err == nil {
			body = st.Size()
		}
		body = max(0, body+int64(s.Free)-int64(s.Total)*int64(100-percent)/100)
		if err := os.WriteFile(filler, make([]byte, body), 0o600); err != nil {
			t.Fatal(err)
		}
		if s, err = database.MeasureSpace(); err != nil {
			t.Fatal(err)
		}
		return s
	}
	for _, c := range []struct {
		percent int
		words   bool
		tight   bool
	}{{90, false, false}, {96, true, false}, {99, true, true}, {70, false, false}} {
		s := fill(c.percent)
		if s.Used < c.percent || s.Used > c.percent+1 || (s.Warning() != "") != c.words || database.Tight() != c.tight {
			t.Errorf("filled to %d %%: %+v %q tight %v", c.percent, s, s.Warning(), database.Tight())
		}
	}
}
