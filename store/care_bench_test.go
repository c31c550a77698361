//go:build linux

package store

import (
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"comanda/store/db"
	"comanda/store/outbox"
)

// uncache drops a closed file from the kernel's cache, as on a box with less memory than the file.
func uncache(b *testing.B, path string) {
	f, err := os.Open(path)
	if err != nil {
		b.Fatal(err)
	}
	if err := errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close()); err != nil {
		b.Fatal(err)
	}
}

// The nightly care of a cold file with two million tickets, and the longest wait of a commit beside it.
// COMANDA_BIG_FILE names a file to use, and to write to, instead of a new one.
func BenchmarkCare(b *testing.B) {
	path := os.Getenv("COMANDA_BIG_FILE")
	if path == "" {
		made := openBig(b)
		path = made.Path()
		if err := made.Close(); err != nil {
			b.Fatal(err)
		}
	}
	uncache(b, path)
	db := open(b, path, db.Options{})
	var longest time.Duration
	for b.Loop() {
		done := make(chan error, 1)
		go func() {
			_, err := db.Checkpoint(b.Context())
			done <- errors.Join(err, db.Optimize(b.Context()))
		}()
		for len(done) == 0 {
			began := time.Now()
			update(b, db, (*outbox.Tx).Touch)
			longest = max(longest, time.Since(began))
		}
		if err := <-done; err != nil {
			b.Fatalf("%v; a commit waited %v", err, longest)
		}
	}
	b.ReportMetric(float64(longest.Milliseconds()), "ms-longest-wait")
}
