// Package filetest has the helpers that the tests of the layers share: new files, and another
// program's view of them. Tests elsewhere get them through package storetest.
package filetest

import (
	"database/sql"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"comanda/schema"
	"comanda/store/lab/pgtest"
	"comanda/store/platform"
)

// NewPath is a path for a file that goes with the test.
func NewPath(t testing.TB) string { return filepath.Join(Dir(t), "comanda.db") }

// Dir is t.TempDir, spelled as the store reports paths. On macOS that folder lies behind a symbolic link, and on Windows
// it may have a short name.
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := platform.RealPath(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// CopyOpen copies a file that SQLite has open in this process. On Unix another process must do that, since closing any
// descriptor of a file drops the process's locks on it.
func CopyOpen(t testing.TB, from, to string) {
	t.Helper()
	if runtime.GOOS != "windows" {
		if out, err := exec.Command("cp", from, to).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Client opens the file as any other client would, with foreign keys on and one connection.
func Client(t testing.TB, path string) *sql.DB {
	t.Helper()
	db, err := sql.Open("sqlite", platform.FileURI(path)+"?_foreign_keys=ON&_busy_timeout=5000")
	if err != nil {
		t.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	t.Cleanup(func() { db.Close() })
	return db
}

// EitherClient is Client for a path, and uses onServer for a URL.
func EitherClient(t testing.TB, path string, onServer func(url string) (*sql.DB, error)) *sql.DB {
	t.Helper()
	if !strings.Contains(path, "://") {
		return Client(t, path)
	}
	if pgtest.On() {
		path = pgtest.Address(t, path)
	}
	db, err := onServer(path)
	if err != nil {
		t.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	t.Cleanup(func() { db.Close() })
	return db
}

// Exec runs a statement that must succeed.
func Exec(t testing.TB, db *sql.DB, text string, args ...any) {
	t.Helper()
	if _, err := db.Exec(text, args...); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

// Steps are the schema's steps.
func Steps(t testing.TB) []schema.Step {
	t.Helper()
	s, err := schema.Steps()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Folder returns the names in a directory, with the bytes of regular files.
func Folder(t *testing.T, dir string) map[string]string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), "-shm") { // any reader rebuilds this index, and Windows won't read its locked bytes
			found[e.Name()] = "an index"
			continue
		}
		found[e.Name()] = e.Type().String()
		if e.Type().IsRegular() {
			text, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				t.Fatal(err)
			}
			found[e.Name()] = string(text)
		}
	}
	return found
}

// Template makes migrated files by copying one, since applying the schema costs more than most tests do.
type Template struct {
	Kind string // see pgtest.MigratedAs

	once sync.Once
	body []byte
}

// Path returns the path of a new migrated file, or a URL if pgtest.On. The first call uses open to make the original.
func (p *Template) Path(t testing.TB, open func(path string) io.Closer) string {
	t.Helper()
	if pgtest.On() {
		return pgtest.MigratedAs(t, p.Kind, open)
	}
	return p.File(t, NewPath(t), open)
}

// File makes a migrated file at path, and returns path.
func (p *Template) File(t testing.TB, path string, open func(path string) io.Closer) string {
	t.Helper()
	p.once.Do(func() {
		err := open(path).Close()
		if err == nil {
			p.body, err = os.ReadFile(path)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	if err := os.WriteFile(path, p.body, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
