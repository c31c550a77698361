package crashdisk

import (
	"bytes"
	"database/sql"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"modernc.org/libc"
	_ "modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/lab/testrun"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newMount(t *testing.T, v *Volume) *Mount {
	t.Helper()
	m, err := v.Mount(func(Op, int64) int32 { return 0 })
	check(t, err)
	return m
}

func longAgo() time.Time { return time.Unix(1e9, 0) }

// anyOp draws a write, a truncate or a sync.
func anyOp(r *rand.Rand) Op {
	op := Op{Kind: []Kind{Write, Write, Write, Write, Truncate, Sync}[r.IntN(6)], Offset: r.Int64N(5000)}
	if op.Kind == Write {
		op.Data = bytes.Repeat([]byte{byte(1 + r.IntN(255))}, 1+r.IntN(2000))
	}
	return op
}

// A State works forwards from the synced contents, and a Volume backwards from the real files.
func TestVolumeLeavesTheImageOfAState(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to remove an open file, as the simulation's disk does")
	dir, v := t.TempDir(), NewVolume(longAgo)
	names := []string{"a", "a-wal"}
	for seed := range uint64(500) {
		r, m := rand.New(rand.NewPCG(seed, 0)), newMount(t, v)
		first := Content("what was there")
		state := NewState(map[string]Content{names[0]: bytes.Clone(first), names[1]: bytes.Clone(first)})
		for _, name := range names {
			path := filepath.Join(dir, name)
			check(t, os.WriteFile(path, first, 0o600))
			f, err := m.Open(path)
			check(t, err)
			for range r.IntN(12) {
				op := anyOp(r)
				op.File = name
				state.Do(op)
				switch op.Kind {
				case Write:
					_, err = f.WriteAt(op.Data, op.Offset)
				case Sync:
					err = f.Sync()
				default:
					f.f.do(op, func(Op) int32 { err = os.Truncate(path, op.Offset); return 0 })
				}
				check(t, err)
			}
			check(t, f.Close())
			if name == names[1] && r.IntN(2) == 0 {
				state.Do(Op{Kind: Delete, File: name})
				m.remove(path, false, func() int32 { check(t, os.Remove(path)); return 0 })
			}
		}
		cut := Cuts[r.IntN(len(Cuts))]
		check(t, errors.Join(m.Close(), v.Cut(cut, rand.New(rand.NewPCG(seed, 1)))))
		image := state.Image(cut, rand.New(rand.NewPCG(seed, 1)))
		for _, name := range names {
			got, err := os.ReadFile(filepath.Join(dir, name))
			if want, there := image[name]; there != (err == nil) || !bytes.Equal(got, want) {
				t.Fatalf("seed %d, %s: %s has %d bytes (%v), and differs from the image's %d", seed, cut.Name, name, len(got), err, len(want))
			}
		}
	}
}

func TestVolumeKeepsNothingThatIsSyncedOrClosed(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to remove an open file, as the simulation's disk does")
	path, v := filepath.Join(t.TempDir(), "shop.db"), NewVolume(longAgo)
	var functions int
	for boot := range 50 {
		m := newMount(t, v)
		db, err := sql.Open("sqlite", "file:"+path+"?_journal_mode=WAL&_synchronous=FULL&vfs="+m.VFS())
		check(t, err)
		_, err = db.Exec(`CREATE TABLE IF NOT EXISTS t (b); INSERT INTO t VALUES (zeroblob(10000))`)
		check(t, err)
		if n := len(v.files[path].changes) + len(v.files[path+"-wal"].changes); n > 0 {
			t.Fatalf("%d changes are kept after a commit", n)
		}
		if m.Close() == nil || v.Cut(Everything, nil) == nil {
			t.Fatal("a mount was closed, or the power cut, under an open file")
		}
		check(t, errors.Join(db.Close(), m.Close()))
		if boot == 0 {
			functions = len(kept)
		}
		if _, known := devices.Load(m.vfs.address); known || registered(t, m.VFS()) || len(kept) > functions {
			t.Fatalf("boot %d has left its VFS behind", boot)
		}
	}
}

func registered(t *testing.T, vfs string) bool {
	tls := libc.NewTLS()
	defer tls.Close()
	name, err := libc.CString(vfs)
	check(t, err)
	defer libc.Xfree(tls, name)
	return sqlitelib.Xsqlite3_vfs_find(tls, name) != 0
}

func TestImageIsTheSameForOneSeed(t *testing.T) {
	images := map[[32]byte]bool{}
	for range 50 {
		state := NewState(map[string]Content{"a": nil, "b": nil, "c": nil})
		for _, name := range []string{"a", "b", "c"} {
			state.Do(Op{Kind: Write, File: name, Data: bytes.Repeat([]byte(name), 8*sector)})
		}
		images[Fingerprint(state.Image(Cuts[2], rand.New(rand.NewPCG(1, 1))), 0)] = true
	}
	if len(images) != 1 {
		t.Errorf("one seed gave %d images", len(images))
	}
}
