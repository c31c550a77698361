package apptable

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"comanda/store/platform"
)

// Two databases of comanda that read one application's file would each send its rows. So the processes of one database share the
// lock of a file that is named after the application's, and that names their database. It is in platform.LockFolder, since the
// application's folder is not comanda's, and SQLite's locks must not be touched.

// Claim is a process's share of that lock.
type Claim struct {
	lock   platform.Lock
	folder *os.File // the application's; while it is open, no new folder gets its inode and so this lock's name
}

// owner is the content of a lock file.
type owner struct {
	Path string
	File platform.FileID
}

// TakenError says that a live process of another database has claimed the file.
type TakenError struct{ Database string }

func (e *TakenError) Error() string {
	return fmt.Sprintf("a running comanda reads it with another database, %s, and both would send each row: "+
		"use that database, stop that process, or run `comanda app-db detach` on this one", e.Database)
}

// lockName is the same through each mount of the file's folder, before the file exists, and after it is replaced.
func lockName(path string) (string, error) {
	path = resolve(path)
	folder, err := platform.Stat(filepath.Dir(path))
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%.16x.lock", sha256.Sum256(fmt.Append(nil, folder.ID, filepath.Base(path)))), nil
}

// NewClaim claims the application's file at path for one of comanda's databases, or returns a *TakenError.
func NewClaim(path, database string) (*Claim, error) {
	name, err := lockName(path)
	if err != nil {
		return nil, err
	}
	info, err := platform.Stat(database)
	if err != nil {
		return nil, err
	}
	locks, err := platform.LockFolder()
	if err != nil {
		return nil, err
	}
	gate, err := lockGate(locks)
	if err != nil {
		return nil, err
	}
	defer func() { _ = gate.Unlock() }() // it closes the file in any case
	removeFreeLocks(locks)
	c := &Claim{lock: platform.NewLock(filepath.Join(locks, name), os.O_RDONLY)}
	err = c.share(owner{Path: database, File: info.ID})
	if err != nil {
		return nil, err
	}
	c.folder, _ = os.Open(filepath.Dir(resolve(path))) // the lock holds without it
	return c, nil
}

// lockGate lets one process at a time look at the lock files.
func lockGate(locks string) (platform.Lock, error) {
	gate := platform.NewLock(filepath.Join(locks, "gate"), os.O_RDWR|os.O_CREATE)
	began := time.Now()
	for time.Since(began) < 5*longestWait {
		isLocked, err := gate.TryLock()
		if err != nil {
			return nil, err
		}
		if isLocked {
			return gate, nil
		}
		time.Sleep(pause)
	}
	return nil, fmt.Errorf("another process keeps %s locked", gate.Path())
}

// removeFreeLocks leaves only the files of live processes. One that stays by a failure refuses too much, and never too little.
func removeFreeLocks(locks string) {
	entries, _ := os.ReadDir(locks)
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".lock") {
			continue
		}
		lock := platform.NewLock(filepath.Join(locks, entry.Name()), os.O_RDONLY)
		isFree, _ := lock.TryLock()
		_ = lock.Unlock()
		if isFree {
			_ = platform.Remove(lock.Path())
		}
	}
}

func (c *Claim) share(own owner) error {
	text, err := os.ReadFile(c.lock.Path())
	if errors.Is(err, os.ErrNotExist) {
		text, _ = json.Marshal(own) // its fields always can be
		err = os.WriteFile(c.lock.Path(), text, 0o600)
	}
	if err != nil {
		return err
	}
	var first owner
	_ = json.Unmarshal(text, &first) // a damaged file is another database's
	if first.File != own.File {
		return &TakenError{Database: cmp.Or(first.Path, "whose name is unknown")}
	}
	_, err = c.lock.TryRLock() // only the gate's holder ever has it alone
	return err
}

// Covers reports whether this is still the claim of the file at path. A link may have been changed, or the lock file cleaned away.
func (c *Claim) Covers(path string) bool {
	name, _ := lockName(path) // no lock has the empty name
	if name != filepath.Base(c.lock.Path()) {
		return false
	}
	held, err := c.lock.Stat()
	if err != nil {
		return false
	}
	_, isInPlace := platform.SizeIfSame(c.lock.Path(), held.ID)
	return isInPlace
}

// Release leaves the lock file for the next claim to remove.
func (c *Claim) Release() {
	_ = c.lock.Unlock() // it closes the file in any case
	_ = c.folder.Close()
}
