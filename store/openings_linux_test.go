package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/views"
)

// opened tells which files of a directory were opened since it began, by whom it can't.
type opened struct {
	t  *testing.T
	fd int
}

func watchOpenings(t *testing.T, dir string) opened {
	t.Helper()
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		t.Skipf("no inotify here: %v", err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_OPEN); err != nil {
		t.Fatal(err)
	}
	return opened{t, fd}
}

// since counts the openings by name since the last call.
func (o opened) since() map[string]int {
	o.t.Helper()
	count := map[string]int{}
	buf := make([]byte, 1<<16)
	for {
		n, err := unix.Read(o.fd, buf)
		if errors.Is(err, unix.EAGAIN) {
			return count
		}
		if err != nil {
			o.t.Fatal(err)
		}
		for rest := buf[:n]; len(rest) > 0; {
			length := binary.NativeEndian.Uint32(rest[12:]) // after wd, mask and cookie
			name := string(bytes.TrimRight(rest[16:16+length], "\x00"))
			count[name]++
			rest = rest[16+length:]
		}
	}
}

// live is how many of the openings were of the database, its -wal or its -shm.
func live(count map[string]int, path string) int {
	base := filepath.Base(path)
	return count[base] + count[base+"-wal"] + count[base+"-shm"]
}

// locks are the locks of this process on a file, as the kernel lists them.
func locks(t *testing.T, path string) int {
	t.Helper()
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf(" %d %02x:%02x:%d ", os.Getpid(), unix.Major(uint64(st.Dev)), unix.Minor(uint64(st.Dev)), st.Ino)
	// The list is no snapshot: another process's lock can shift it between two reads, which drops or repeats a line.
	counts := make([]int, 15)
	for i := range counts {
		text, err := os.ReadFile("/proc/locks")
		if err != nil {
			t.Skipf("no /proc/locks here: %v", err)
		}
		counts[i] = strings.Count(string(text), want)
	}
	slices.Sort(counts)
	return counts[len(counts)/2]
}

// Ordinary use opens the database, its -wal and its -shm no second time. A second Open, a refused one and an
// examination keep SQLite's locks, which closing a descriptor outside SQLite would drop.
func TestNothingOpensAnOpenFile(t *testing.T) {
	testrun.Slow(t, "opens files many times")
	pgtest.FileOnly(t, "its locks")
	path := newPath(t)
	watch := watchOpenings(t, filepath.Dir(path))
	database := open(t, path, db.Options{})
	before := [2]int{locks(t, path), locks(t, path+"-shm")}
	if before[0] == 0 || before[1] == 0 {
		t.Skipf("the kernel lists no locks of ours: %v", before)
	}
	watch.since()
	ctx := t.Context()
	put(t, database, outbox.TicketIssueRefund, 3)
	uses := map[string]func() error{
		"a doctor": func() error { _, err := database.Doctor.Checks(ctx); return err },
		"a query":  func() error { _, err := database.Query(ctx, `SELECT * FROM outbox`); return err },
		"a peek":   func() error { return database.Peek(ctx, `PRAGMA integrity_check`, &db.Answer{}) },
		"a claim": func() error {
			_, err := database.Claim(ctx, outbox.ClaimRequest{Limit: 2, Lease: time.Minute, Holder: "gone"})
			return err
		},
		"a relay": func() error {
			h, err := database.NewHolder(ctx, 1)
			if err != nil {
				return err
			}
			end, err := h.Begin(1)
			if err != nil {
				return err
			}
			end()
			void, err := database.NewWatch(h.ID).Void(ctx)
			if err != nil || len(void) == 0 {
				return fmt.Errorf("void: %v, %w", void, err)
			}
			return h.Close()
		},
		"a look at its place": database.CheckPath,
		"the free space":      func() error { _, err := db.SpaceUnder(filepath.Dir(path)); return err },
		"the statistics": func() error {
			return database.View(ctx, func(tx *outbox.Tx) error { _, err := views.In(tx).Counts(); return err })
		},
	}
	for _, name := range []string{"a claim", "a doctor", "a query", "a peek", "a relay", "a look at its place", "the free space", "the statistics"} {
		if err := uses[name](); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if count := watch.since(); live(count, path) != 0 {
			t.Errorf("%s opened %v", name, count)
		}
	}
	for name, use := range map[string]func() error{
		"a second opening":                  func() error { return open(t, path, db.Options{MustExist: true}).Close() },
		"an opening that rewrites the -wal": func() error { return open(t, path, db.Options{}).Close() },
		"an examination":                    func() error { _, err := Examine(ctx, path, "", db.Options{Readers: 1}); return err },
		"a refused opening": func() error {
			cancelled, cancel := context.WithCancel(ctx)
			cancel()
			if _, err := Open(cancelled, path, db.Options{}); err == nil {
				return errors.New("it was opened")
			}
			return nil
		},
		"another schema": func() error {
			client := raw(t, path)
			defer client.Close()
			if _, err := client.ExecContext(ctx, `PRAGMA user_version = 999`); err != nil {
				return err
			}
			_, refused := Open(ctx, path, db.Options{})
			_, err := client.ExecContext(ctx, fmt.Sprintf(`PRAGMA user_version = %d`, len(steps(t))))
			if !errors.Is(refused, db.ErrRefused) {
				return fmt.Errorf("opened: %w", refused)
			}
			return err
		},
	} {
		if err := use(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if after := [2]int{locks(t, path), locks(t, path+"-shm")}; after[0] < 1 || after[1] < 1 {
			t.Errorf("%s changed the locks on the file and on its -shm from %v to %v", name, before, after)
		}
	}
	// That this would be seen: the very thing that nobody may do.
	if f, err := os.Open(path); err != nil || f.Close() != nil {
		t.Fatal(err)
	}
	if after := locks(t, path); after != 0 {
		t.Errorf("a descriptor of the file was closed and %d locks on it are left: this test sees nothing", after)
	}
	if count := watch.since(); live(count, path) == 0 {
		t.Error("the file was opened and that was not seen")
	}
}
