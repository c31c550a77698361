package db

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/crashdisk"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// Polling alone signals commits of other processes, and not those of this one.
func TestListen(t *testing.T) {
	path := migratedPath(t)
	mine, other := open(t, path, Options{}), open(t, path, Options{})
	changed, err := mine.Listen(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	go mine.keepPolling(t.Context(), &serverBell{}, time.Millisecond)
	<-changed // the first look knows of nothing before it
	update(t, mine, touch)
	mine.BetweenWrites(mine.pollOthers)
	select {
	case <-changed:
		t.Error("what this process commits is signalled")
	default:
	}
	update(t, other, touch)
	awaitChange(t, changed)
}

// With inotify a commit is signalled long before the polling interval, also after a slow sync.
func TestListenIsTold(t *testing.T) {
	testrun.OnlyOn(t, "linux", "inotify")
	d, err := crashdisk.New()
	if err != nil {
		t.Fatal(err)
	}
	path := migratedPath(t)
	mine, other := open(t, path, Options{}), open(t, path, Options{VFS: d.VFS()})
	changed, err := mine.Listen(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	<-changed
	for _, sync := range []time.Duration{0, 15 * batchFor} {
		d.Break(func(op crashdisk.Op) crashdisk.Verdict {
			if op.Kind == crashdisk.Sync {
				time.Sleep(sync)
			}
			return crashdisk.Verdict{}
		})
		update(t, other, touch)
		awaitChange(t, changed)
	}
}

// A lone commit is noticed after a millisecond, and those of a rush a hundred times a second.
func TestListenIsPromptAndGathersARush(t *testing.T) {
	pgtest.FileOnly(t, "the watch of its -wal")
	path := migratedPath(t)
	synctest.Test(t, func(t *testing.T) {
		written := make(chan struct{}, 1)
		mine := open(t, path, Options{WatchWAL: func(context.Context, string) <-chan struct{} { return written }})
		other := open(t, path, Options{})
		changed, err := mine.Listen(t.Context(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		<-changed
		time.Sleep(time.Minute)
		signals := func(commits int) (n int) {
			for range commits {
				update(t, other, touch)
				offer(written)
				synctest.Wait()
				time.Sleep(time.Millisecond)
				synctest.Wait()
				if len(changed) > 0 {
					<-changed
					n++
				}
			}
			return n
		}
		if signals(1) != 1 {
			t.Error("a lone commit is not noticed within a millisecond")
		}
		time.Sleep(time.Minute)
		update(t, mine, touch)
		if signals(1) != 1 {
			t.Error("a commit is not noticed within a millisecond after one of the listener's own")
		}
		signals(30) // the pause grows with the rush
		if n := signals(100); n < 8 || n > 11 {
			t.Errorf("100 ms of commits gave %d signals", n)
		}
	})
}

func awaitChange(t *testing.T, changed <-chan struct{}) {
	t.Helper()
	select {
	case <-changed:
	case <-time.After(10 * time.Second):
		t.Fatal("what another commits is not signalled")
	}
}
