package winapp

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"comanda/store/platform"
)

const databaseName = "comanda.db"

// shop is a database with the files beside it.
type shop struct {
	db string // absolute
}

func shopIn(folder string) shop { return shop{db: filepath.Join(folder, databaseName)} }

func (s shop) folder() string      { return filepath.Dir(s.db) }
func (s shop) stem() string        { return strings.TrimSuffix(s.db, filepath.Ext(s.db)) }
func (s shop) settings() string    { return s.stem() + ".toml" }
func (s shop) log() string         { return s.db + ".log" }
func (s shop) addressFile() string { return s.db + ".address" }

// windowLock is held by the window that serves the shop, and during an installation.
func (s shop) windowLock() *flock.Flock { return flock.New(s.db + ".window") }

// exists also counts the remains of a shop whose database is lost. Its owner needs the recovery page, not an empty shop
// elsewhere.
func (s shop) exists() bool {
	for _, path := range []string{s.db, s.db + "-wal", s.db + ".ballast", s.settings(), s.settings() + ".guards.json"} {
		if mayExist(path) {
			return true
		}
	}
	return false
}

func mayExist(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// findShop returns the shop in the first of the folders that has one. Otherwise it returns the one in the user's local
// application folder, which need not exist yet.
func findShop(folders []string, localAppData func() (string, error)) (shop, error) {
	for _, folder := range folders {
		if shopIn(folder).exists() {
			return shopIn(folder), nil
		}
	}
	local, err := localAppData()
	if err != nil {
		return shop{}, err
	}
	return shopIn(filepath.Join(local, "comanda")), nil
}

func (s shop) makeFolder() error { return os.MkdirAll(s.folder(), 0o700) }

// firstSettings give a shop the recovery page and the daily backups that the Debian package gives.
const firstSettings = `managed = true
# The line above lets the console save your settings here. After a change by hand, restart comanda.

backup-dir = "backups"
`

// makeSettings writes firstSettings, unless the shop has settings. They get their name last, since an empty file would
// count as not managed. The caller holds windowLock.
func (s shop) makeSettings() error {
	if mayExist(s.settings()) {
		return nil
	}
	draft := s.settings() + ".new"
	_ = platform.Remove(draft) // a kill leaves one
	f, err := platform.CreatePrivate(draft)
	if err != nil {
		return fmt.Errorf("make the settings: %w", err)
	}
	_, err = f.WriteString(firstSettings)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("write the settings: %w", err)
	}
	return platform.RenameAndSync(draft, s.settings())
}
