package whole

import (
	"errors"
	"path/filepath"
	"slices"
	"time"

	"comanda/store"
)

// A shop's recovery key, its stick and its backups are lines of the operator log, so a restore brings them back. These are
// their subjects.
const (
	ofKey   = "recovery key"
	ofStick = "backup stick"
	ofDaily = "daily backup"
	ofExtra = "extra backup"
	ofSaved = "whole backup"
)

// The codes of those lines. The detail is a public key, a folder or a file.
const (
	keyMade     store.ActCode = "backup.key_made"
	stickChosen store.ActCode = "backup.stick_chosen"
	written     store.ActCode = "backup.written"
	downloaded  store.ActCode = "backup.downloaded"
)

// argHere marks a folder or a file that is on the disk of the database.
const argHere = "on_this_disk"

func isHere(act store.OperatorAct) bool { return act.Args.Get(argHere) != "" }

// placed returns a line with a note if the path is on the disk of the database at db.
func placed(act store.OperatorAct, db, path string) store.OperatorAct {
	if store.SameDisk(db, path) {
		act.Action += " on this disk"
		act.Args = store.NewArgs(argHere, "yes")
	}
	return act
}

func wrote(who, subject, file string) store.OperatorAct {
	return store.OperatorAct{Who: who, Code: written, Action: "wrote", Subject: subject, Detail: file}
}

// Recent is how long a backup counts.
const Recent = 7 * 24 * time.Hour

// Record is the latest line of each kind. The ID of a missing one is 0.
type Record struct {
	Key      store.OperatorAct // Detail is its public half
	Stick    store.OperatorAct // Detail is its folder; "" once it is given up
	Daily    store.OperatorAct // on the stick
	Written  store.OperatorAct // on the stick, daily or on request
	Download store.OperatorAct
	Command  store.OperatorAct
}

// ErrKeyless says that a shop has no recovery key yet.
var ErrKeyless = errors.New("the shop has no recovery key yet: make one on the console's page Backups, or with --new-key")

// ReadRecord reads what the file remembers of its whole backups.
func ReadRecord(tx *store.Tx) (r Record, err error) {
	lines := []struct {
		into    *store.OperatorAct
		subject string
		code    store.ActCode
	}{
		{&r.Key, ofKey, keyMade},
		{&r.Stick, ofStick, stickChosen},
		{&r.Daily, ofDaily, written},
		{&r.Written, ofExtra, written},
		{&r.Download, ofSaved, downloaded},
		{&r.Command, ofSaved, written},
	}
	for _, line := range lines {
		*line.into, err = tx.LastActOf(line.subject, line.code)
		if err != nil {
			return r, err
		}
	}
	if r.Daily.ID > r.Written.ID {
		r.Written = r.Daily
	}
	return r, nil
}

// StickIsHere reports whether the stick's folder is on the disk of the database.
func (r Record) StickIsHere() bool { return isHere(r.Stick) }

// Elsewhere reports whether a Recent backup has left the database's disk, and opens with today's key.
func (r Record) Elsewhere(now time.Time) bool {
	for _, act := range []store.OperatorAct{r.Written, r.Download, r.Command} {
		if act.ID > r.Key.ID && !isHere(act) && now.Sub(time.UnixMilli(act.At)).Abs() < Recent {
			return true
		}
	}
	return false
}

// SetKey makes a public key that of all further backups.
func SetKey(tx *store.Tx, public, who string) error {
	return tx.LogAct(store.OperatorAct{Who: who, Code: keyMade, Action: "made", Subject: ofKey, Detail: public})
}

// NoteFile records a backup that a command has written from the database at db.
func NoteFile(tx *store.Tx, db, file, who string) error {
	return tx.LogAct(placed(wrote(who, ofSaved, file), db, file))
}

// Copies returns the folders to which whole backups were written, and the names of the downloaded ones, oldest first.
func Copies(tx *store.Tx) (folders, downloads []string, err error) {
	for _, subject := range []string{ofSaved, ofDaily, ofExtra} {
		acts, err := tx.ActsOf(subject, written, downloaded)
		if err != nil {
			return nil, nil, err
		}
		for _, act := range acts {
			if folder := filepath.Dir(act.Detail); act.Code == downloaded {
				downloads = append(downloads, act.Detail)
			} else if !slices.Contains(folders, folder) {
				folders = append(folders, folder)
			}
		}
	}
	return folders, downloads, nil
}
