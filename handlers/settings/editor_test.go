package settings

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"comanda/store"
	"comanda/store/db"
)

// Settings that were made in code have an editor too: that of `comanda serve --db DB`.
func TestEditorNeedsNoStart(t *testing.T) {
	dir := t.TempDir()
	c := ServeConfig{DB: filepath.Join(dir, "shop.db")}
	db, err := store.Open(t.Context(), c.DB, db.Options{Readers: 1, Synchronous: "OFF"})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := os.WriteFile(filepath.Join(dir, "shop.toml"), []byte(`alert-url = "https://alerts.example/shop"`), 0o600); err != nil {
		t.Fatal(err)
	}
	var to string
	alert := func(_ context.Context, c RemoteConfig, _ string) error { to = c.AlertURL; return nil }
	editor := c.Editor(db, func(string, string, string, bool) error { return nil }, alert)
	if editor == nil {
		t.Fatal("there is no editor")
	}
	if err := editor.Alert(t.Context(), "a test"); err != nil || to != "https://alerts.example/shop" {
		t.Errorf("the alert went to %q (%v), and not to the address in the file beside the database", to, err)
	}
}
