package db

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"comanda/store/lab/testrun"
)

// A file that is itself a mount point is refused under that name: its -wal would be another one than under its own
// name, and the two would write over each other.
func TestFileMountedAloneIsRefused(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	path := newPath(t)
	db := open(t, path, Options{})
	update(t, db, credit("a"))
	point := filepath.Join(t.TempDir(), "a b.db")
	if err := os.WriteFile(point, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount(path, point, "", unix.MS_BIND, ""); err != nil {
		t.Skipf("no mounts may be made here: %v", err)
	}
	defer func() {
		if err := unix.Unmount(point, 0); err != nil {
			t.Error(err)
		}
	}()
	if _, err := Open(t.Context(), point, Options{}); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "mounted as a single file") {
		t.Errorf("the mount point: %v", err)
	}
	link := filepath.Join(t.TempDir(), "link.db")
	if err := os.Symlink(point, link); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(t.Context(), link, Options{}); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "mounted as a single file") {
		t.Errorf("a link to it: %v", err)
	}
	if got := folder(t, filepath.Dir(point)); len(got) != 1 {
		t.Errorf("the refusal left %d files", len(got))
	}
	if err := open(t, path, Options{}).Close(); err != nil {
		t.Errorf("under its own name: %v", err)
	}
}
