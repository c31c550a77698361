// Package seeded makes a test's testing/synctest bubble draw every choice from one seed. All of that takes the changes to
// Go's runtime with which .ci/simulate builds; in a plain `go test` the order of goroutines and maps stays Go's own.
//
// A history must not depend on what is left to chance all the same: the real time, the name of its Folder, and the order
// of a map that has more than eight pointers as its keys.
package seeded

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"comanda/store/lab/crashdisk"
)

// Reseed fixes crypto/rand and SQLite's generator, and has SQLite wait in the bubble's time and make no real sync. If
// Exact, it also fixes the order of goroutines, selects, timers and maps, the globals of math/rand and the process id, and
// garbage is collected whenever the bubble is at rest after some work.
//
// Call it right before synctest.Test, in a test that is not parallel. Only the first history of a process can be repeated,
// since later ones find its caches filled.
func Reseed(t *testing.T, seed uint64) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, seed)
	if err := crashdisk.ReplaceDefault(); err != nil {
		t.Fatal(err)
	}
	reseedRuntime(seed)
}

// folderBytes is the length of a Folder's path, wherever the system's temporary files lie.
const folderBytes = 64

// Folder makes a temporary folder, outside the bubble and before Reseed. Its path has the same length in every run, so
// rows and answers that hold it have too. Replace the path in whatever is hashed.
func Folder(t *testing.T) string {
	t.Helper()
	parent, err := filepath.EvalSymlinks(os.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for {
		// The overlay makes the process id and the random numbers equal in all processes, but not the time.
		dir := filepath.Join(parent, fmt.Sprintf("comanda-%016x", time.Now().UnixNano()))
		dir += strings.Repeat("_", max(0, folderBytes-len(dir)))
		err := os.Mkdir(dir, 0o700)
		if err == nil {
			t.Cleanup(func() { _ = os.RemoveAll(dir) })
			return dir
		}
		if !os.IsExist(err) {
			t.Fatal(err)
		}
	}
}
