package storetest

import (
	"fmt"
	"hash/crc32"
	"os"
	"sync"
	"testing"

	"comanda/store/db"
)

// With this environment variable set, a test reports the checksum of each statement that the store has run on its database,
// as the attribute "statement". TestConformance in e2e chooses its tests by them.
const statementsVar = "COMANDA_TEST_STATEMENTS"

// recorder collects the statements of the databases that belong to running tests.
type recorder struct {
	mu     sync.Mutex
	byPath map[string]map[string]bool
}

var sharedRecorder = sync.OnceValue(func() *recorder {
	r := &recorder{byPath: map[string]map[string]bool{}}
	db.ObserveStatements(r.add)
	return r
})

func (r *recorder) add(path, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byPath[path] != nil {
		r.byPath[path][text] = true
	}
}

func (r *recorder) start(path string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byPath[path] = map[string]bool{}
}

func (r *recorder) stop(path string) (texts map[string]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	texts = r.byPath[path]
	delete(r.byPath, path)
	return texts
}

// reportStatements must be called before the database is opened, so that its cleanup runs after the one that closes it.
func reportStatements(t testing.TB, path string) {
	if os.Getenv(statementsVar) == "" {
		return
	}
	r := sharedRecorder()
	r.start(path)
	t.Cleanup(func() {
		for text := range r.stop(path) {
			t.Attr("statement", fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))))
		}
	})
}
