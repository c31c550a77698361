package platform

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tempDir is t.TempDir with this package's RemoveAll, since that of package os fails under Wine 8.
func tempDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "platform")
	noError(t, err)
	t.Cleanup(func() { noError(t, RemoveAll(dir)) })
	return dir
}

func newFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(tempDir(t), name)
	noError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestIdentityFollowsTheFileAndNotItsName(t *testing.T) {
	path := newFile(t, "shop.db", "one")
	before, err := Stat(path)
	noError(t, err)
	noError(t, Rename(path, path+".moved"))
	noError(t, SyncName(path+".moved"))
	noError(t, os.WriteFile(path, []byte("one"), 0o600))

	if _, same := SizeIfSame(path, before.ID); same {
		t.Error("a copy under the old name passes for the file")
	}
	if size, same := SizeIfSame(path+".moved", before.ID); !same || size != 3 {
		t.Errorf("the moved file: size %d, same %v", size, same)
	}
	noError(t, os.Link(path, path+".link"))
	linked, err := Stat(path)
	noError(t, err)
	if before.Links != 1 || linked.Links != 2 || !SameFile(path, path+".link") {
		t.Errorf("%d names before the link, and %d after it", before.Links, linked.Links)
	}
	if _, err := Stat(path + ".missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}

func TestCopyFromDiskReturnsEveryByte(t *testing.T) {
	for _, size := range []int{0, 1, 64 << 10, 128<<10 + 513} {
		want := bytes.Repeat([]byte("comanda"), size)[:size]
		f, err := OpenFile(newFile(t, "copy", string(want)), os.O_RDWR)
		noError(t, err)
		noError(t, f.Sync())
		var got bytes.Buffer
		n, err := CopyFromDisk(&got, f)
		noError(t, errors.Join(err, f.Close()))
		if n != int64(size) || !bytes.Equal(got.Bytes(), want) {
			t.Errorf("of %d bytes, %d were counted and %d copied", size, n, got.Len())
		}
	}
}

func TestOperationWaitsForAScannerAndNotForEver(t *testing.T) {
	errHeld := errors.New("held")
	isHeld := func(err error) bool { return errors.Is(err, errHeld) }
	for hold, want := range map[time.Duration]error{0: fs.ErrNotExist, 2 * time.Second: fs.ErrNotExist, time.Minute: errHeld} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := whileHeld(isHeld, func() error {
				if time.Since(began) < hold {
					return errHeld
				}
				return fs.ErrNotExist
			})
			if !errors.Is(err, want) || time.Since(began) > min(hold, longestHold)+time.Second/2 {
				t.Errorf("held for %v: %v after %v", hold, err, time.Since(began))
			}
		})
	}
}

func TestSlowAttemptIsStillRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		noError(t, whileHeld(func(err error) bool { return err != nil }, func() error {
			attempts++
			if attempts > 1 {
				return nil
			}
			time.Sleep(2 * longestHold)
			return errors.New("held")
		}))
	})
}

func TestLockedFileCanBeWrittenReadAndRemoved(t *testing.T) {
	path := filepath.Join(tempDir(t), "relay.lock")
	expect := func(what string, want bool, try func() (bool, error)) {
		t.Helper()
		got, err := try()
		noError(t, err)
		if got != want {
			t.Fatalf("%s: taken is %v", what, got)
		}
	}
	holder := NewLock(path, os.O_RDONLY|os.O_CREATE)
	other := NewLock(path, os.O_RDWR)
	if _, err := other.TryRLock(); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("a missing file: %v", err)
	}
	expect("a new file", true, holder.TryLock)
	expect("sharing beside a holder", false, other.TryRLock)
	noError(t, os.WriteFile(path, []byte("note"), 0o600))
	_, err := os.ReadFile(path)
	noError(t, err)

	noError(t, holder.Unlock())
	expect("sharing a free lock", true, other.TryRLock)
	expect("taking a shared lock", false, holder.TryLock)
	expect("sharing a shared lock", true, holder.TryRLock)
	noError(t, Remove(path))
	noError(t, errors.Join(holder.Unlock(), other.Unlock(), other.Unlock()))
	if left := PathsWithPrefix(path); len(left) > 0 {
		t.Errorf("left %q", left)
	}
}

func TestPrivateFileIsNotExposed(t *testing.T) {
	path := filepath.Join(tempDir(t), "secret")
	f, err := CreatePrivate(path)
	noError(t, err)
	noError(t, f.Close())
	mode, _, err := Exposure(path)
	noError(t, err)
	if mode&0o077 != 0 {
		t.Errorf("its mode is %v", mode)
	}
	if _, err := CreatePrivate(path); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a name that is taken: %v", err)
	}
}

func TestSidecarWatermarkBelongsToOneFile(t *testing.T) {
	path := newFile(t, "shop.db", "new")
	if !KeepsInodes(filepath.Dir(path)) {
		t.Skip("the temporary folder's filesystem keeps no inodes")
	}
	ours, anothers := NewWatermark(path), NewWatermark(path)
	ours.Set(6)
	anothers.Set(7)
	ours.Set(8)
	ours.Set(9)
	noError(t, os.WriteFile(path, []byte("old"), 0o600))
	if got := sidecarWatermarks(path); !slices.Equal(got, []int64{9}) {
		t.Errorf("after a copy over it, the file has %v", got)
	}
	noError(t, Rename(newFile(t, "restored.db", "old"), path))
	if got := sidecarWatermarks(path); len(got) > 0 {
		t.Errorf("another file at its path has %v", got)
	}
	SetWatermark(path, 3)
	if got := Sidecars(path); len(got) != 1 {
		t.Errorf("beside it lie %q", got)
	}
}

// On ext4 the new file usually gets the inode of the deleted one.
func TestNewFileDoesNotInheritAWatermark(t *testing.T) {
	path := newFile(t, "shop.db", "old")
	for range 20 {
		old := IdentityOf(path)
		SetWatermark(path, 7)
		noError(t, Remove(path))
		noError(t, os.WriteFile(path, nil, 0o600))
		if IdentityOf(path).Differs(old) && len(Watermarks(path)) > 0 {
			t.Fatalf("the new file has %v", Watermarks(path))
		}
		time.Sleep(time.Millisecond) // birth times may be coarse
	}
}
