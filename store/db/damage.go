package db

import (
	"cmp"
	"errors"
	"os"
	"sync/atomic"

	"comanda/store/platform"
)

// Two notes beside the file reach every process and outlast a restart. A row would not do, since a damaged file may
// take no write. Neither is synced: the start after a power cut checks the file anyway.
const (
	damagedNote  = ".damaged"  // holds the finding and the way out
	restoredNote = ".restored" // the file was rebuilt by another program, and is not checked yet
)

func writeNote(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|platform.NoFollow, private)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

func removeNote(path string) error {
	if err := platform.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// ErrDamaged says that the file has a broken page or lacks acknowledged rows, and takes no new work. The returned
// error's text is a sentence with the way out.
var ErrDamaged = errors.New("the file is damaged")

// WayOut is the advice for a file with broken pages.
const WayOut = "stop every comanda on it, then run `comanda repair`, or restore it from a backup, as `comanda help file` shows"

type damaged string

func (d damaged) Error() string        { return string(d) }
func (d damaged) Is(target error) bool { return target == ErrDamaged }

// damage is this process's own knowledge of damage.
type damage struct {
	unwritten atomic.Pointer[damaged] // a finding whose note could not be written
	suspected chan struct{}
}

// Damage returns ErrDamaged once any process has called MarkDamaged.
func (db *DB) Damage() error {
	if d := db.damage.unwritten.Load(); d != nil {
		return *d
	}
	err := db.seam.damageNote()
	if err != nil && db.OnServer() {
		return serverError{error: err}
	}
	return err
}

func (db onFile) damageNote() error {
	if !exists(db.path + damagedNote) {
		return nil
	}
	text, _ := os.ReadFile(db.path + damagedNote) // another user's note counts too
	return damaged(cmp.Or(string(text), "the file is damaged: run `comanda doctor`"))
}

// MarkDamaged makes Accept refuse with the given sentence, in every process, until MarkWhole.
func (db *DB) MarkDamaged(sentence string) {
	if db.seam.setDamageNote(sentence) != nil && db.seam.damageNote() == nil {
		db.damage.unwritten.Store((*damaged)(&sentence))
	}
}

// MarkWhole undoes MarkDamaged.
func (db *DB) MarkWhole() error {
	db.damage.unwritten.Store(nil)
	return db.seam.setDamageNote("")
}

func (db onFile) setDamageNote(sentence string) error {
	if sentence == "" {
		return removeNote(db.path + damagedNote)
	}
	return writeNote(db.path+damagedNote, sentence)
}

// Suspected is signalled when SQLite has called the file corrupt. That is no proof, since a wrong index reads the same.
func (db *DB) Suspected() <-chan struct{} { return db.damage.suspected }

func (db *DB) suspect(err error) {
	if err != nil && IsDamage(err) {
		select {
		case db.damage.suspected <- struct{}{}:
		default:
		}
	}
}
