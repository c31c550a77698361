package db

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"comanda/store/platform"
)

// private is the mode of every file that this program makes. The directory's mode is left to the operator; the doctor
// warns of a wide one.
const private fs.FileMode = 0o600

// model is an empty private file whose mode SQLite copies to a new database, whatever the umask; the -wal and the -shm
// inherit it. We don't create the database ourselves, because closing a descriptor of it would drop this process's
// locks (https://sqlite.org/howtocorrupt.html, 2.2).
type model string

func newModel(path string) (model, error) {
	f, err := os.CreateTemp(filepath.Dir(path), ".comanda-new-*") // 0600 less the umask
	if err != nil {
		return "", fmt.Errorf("make a file beside it: %w", err)
	}
	m := model(f.Name())
	if err := f.Chmod(private); err != nil && runtime.GOOS != "windows" {
		f.Close()
		return "", fmt.Errorf("set the mode of a file beside it: %w", err)
	}
	return m, f.Close()
}

// dsn is the part of a DSN that names the model; SQLite reads %XX there and takes a plus as it is.
func (m model) dsn() string {
	return "&modeof=" + strings.ReplaceAll(url.QueryEscape(string(m)), "+", "%20")
}

func (m model) remove() error { return platform.Remove(string(m)) }
