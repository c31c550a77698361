package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/handlers/settings"
)

// folder is a new directory with a file of settings in it.
func folder(t *testing.T, name, text string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

const shopFile = `batch = 7
lease = "120s"
host = ["a.example", "b.example"]
[refund]
url = "https://gateway.example/refunds"
[[source]]
name = "shop"
signature = "none"
map = 'skip("none")'
credit = false
`

func TestSettingsFile(t *testing.T) {
	dir := folder(t, "shop.toml", shopFile)
	named, db := filepath.Join(dir, "shop.toml"), filepath.Join(dir, "shop.db")
	for _, args := range [][]string{{"serve", "--config", named}, {"--db", db}, {"serve", "--db", db, "--batch", "7", "--lease", "2m"}} {
		b := newBench()
		if code := b.run(args...); code != 0 {
			t.Fatalf("%q exits %d: %s", args, code, b.err.String())
		}
		c := b.asked.(settings.ServeConfig)
		if c.Batch != 7 || c.Lease != 2*time.Minute || len(c.Hosts) != 2 || len(c.Remote.Targets) != 1 || len(c.Sources) != 1 || c.Sources[0].Name != "shop" {
			t.Errorf("%q: %+v", args, c)
		}
		for _, s := range b.settings {
			if s.Name == "--refund-url" && s.Origin != named+" line 5" {
				t.Errorf("%q: %+v", args, s)
			}
		}
	}
	b := newBench("COMANDA_CONFIG="+named, "COMANDA_BATCH=7")
	b.run("relay")
	if b.asked == nil || b.asked.(settings.RelayConfig).Batch != 7 || len(b.asked.(settings.RelayConfig).Remote.Targets) != 1 {
		t.Errorf("%+v %s", b.asked, b.err.String())
	}
}

// A setting is given once, or the same twice; the message names both places.
func TestSettingsThatContradict(t *testing.T) {
	dir := folder(t, "shop.toml", shopFile)
	db := filepath.Join(dir, "shop.db")
	newBench().failed(t, exitUsage, "batch is one thing by the command line and another in "+dir, "serve", "--db", db, "--batch", "8")
	newBench("COMANDA_BATCH=8").failed(t, exitUsage, "by COMANDA_BATCH and another in "+dir, "relay", "--db", db)
	newBench("COMANDA_BATCH=8").failed(t, exitUsage, "by the command line", "relay", "--db", db, "--batch", "9")
	newBench().failed(t, exitUsage, "--source shop is a [[source]]", "serve", "--db", db, "--source", "shop=x")
	newBench("COMANDA_REFUND_URL=https://other.example").failed(t, exitUsage, "COMANDA_REFUND_URL", "serve", "--db", db)
}

func TestFilesOfSettingsWithFaults(t *testing.T) {
	dir := folder(t, "shop.toml", "db = \"x.db\"\n")
	db, named := filepath.Join(dir, "shop.db"), filepath.Join(dir, "shop.toml")
	newBench().failed(t, exitUsage, "line 1: db can't stand here", "serve", "--db", db)
	b := newBench()
	b.run("serve", "--config", named)
	if b.asked == nil || b.asked.(settings.ServeConfig).DB != filepath.Join(dir, "x.db") {
		t.Errorf("%+v %s", b.asked, b.err.String())
	}
	wrong := filepath.Join(folder(t, "w.toml", "batch = 0\nbach = 1\n"), "w.toml")
	newBench().failed(t, exitUsage, "line 2: there is no key bach here: did you mean batch?", "serve", "--config", wrong)
	newBench().failed(t, exitUsage, "can't be read", "serve", "--config", wrong+"x")
	wrong = filepath.Join(folder(t, "w.toml", "batch = 0\n"), "w.toml")
	newBench().failed(t, exitUsage, "--batch comes from "+wrong+" line 1", "serve", "--config", wrong)
	wrong = filepath.Join(folder(t, "w.toml", "batch = \"many\"\n"), "w.toml")
	newBench().failed(t, exitUsage, "--batch comes from "+wrong+" line 1", "serve", "--config", wrong)
	if b := newBench(); b.run("version") != 0 || strings.Contains(b.out.String(), "w.toml") {
		t.Error("version reads no file")
	}
}
