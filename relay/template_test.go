package relay

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"comanda/store"
)

var template struct {
	once sync.Once
	body []byte
}

// migratedPath returns the path of a new file. It is a copy, since applying the schema costs more than most tests do.
func migratedPath(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "t.db")
	template.once.Do(func() {
		first := filepath.Join(t.TempDir(), "template.db")
		if db, err := store.Open(t.Context(), first, store.Options{Readers: 1, Synchronous: "OFF"}); err == nil && db.Close() == nil {
			template.body, _ = os.ReadFile(first) // after an error the copy is empty, and the test's own Open reports it
		}
	})
	if err := os.WriteFile(path, template.body, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
