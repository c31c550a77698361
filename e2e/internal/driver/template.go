package driver

import (
	"context"
	"os"
	"path/filepath"
	"sync"

	"comanda/store"
	"comanda/store/db"
)

// template is a database that has the schema and nothing else. Creating the schema costs several times as much as the
// rest of a small test, so a process does that once.
var template = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "comandatest")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "template.db")
	db, err := store.Open(context.Background(), path, db.Options{Synchronous: "OFF", Readers: 1})
	if err != nil {
		return nil, err
	}
	if err := db.Close(); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
})

func copyTemplate(path string) error {
	content, err := template()
	if err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}
