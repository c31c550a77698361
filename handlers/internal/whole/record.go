package whole

import (
	"cmp"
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

// The actions of those lines. The detail is a public key, a folder or a file.
const (
	made       = "made"
	chose      = "chose"
	wrote      = "wrote"
	downloaded = "downloaded"
	onThisDisk = " on this disk" // ends chose and wrote
)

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
	last := func(subject, action string) store.OperatorAct {
		act, unread := tx.LastActOn(subject, action)
		err = cmp.Or(err, unread)
		return act
	}
	r = Record{Key: last(ofKey, made), Stick: last(ofStick, chose), Daily: last(ofDaily, wrote), Written: last(ofExtra, wrote),
		Download: last(ofSaved, downloaded), Command: last(ofSaved, wrote)}
	if r.Daily.ID > r.Written.ID {
		r.Written = r.Daily
	}
	return r, err
}

// StickIsHere reports whether the stick's folder is on the disk of the database.
func (r Record) StickIsHere() bool { return r.Stick.Action == chose+onThisDisk }

// Elsewhere reports whether a Recent backup has left the database's disk, and opens with today's key.
func (r Record) Elsewhere(now time.Time) bool {
	for _, act := range []store.OperatorAct{r.Written, r.Download, r.Command} {
		if act.ID > r.Key.ID && act.Action != wrote+onThisDisk && now.Sub(time.UnixMilli(act.At)).Abs() < Recent {
			return true
		}
	}
	return false
}

// SetKey makes a public key that of all further backups.
func SetKey(tx *store.Tx, public, who string) error { return tx.Log(who, made, ofKey, public) }

// NoteFile records a backup that a command has written from the database at db.
func NoteFile(tx *store.Tx, db, file, who string) error {
	return tx.Log(who, wrote+where(db, file), ofSaved, file)
}

func where(db, path string) string {
	if store.SameDisk(db, path) {
		return onThisDisk
	}
	return ""
}

// Copies returns the folders to which whole backups were written, and the names of the downloaded ones, oldest first.
func Copies(tx *store.Tx) (folders, downloads []string, err error) {
	for _, subject := range []string{ofSaved, ofDaily, ofExtra} {
		acts, err := tx.ActsOn(subject, "")
		if err != nil {
			return nil, nil, err
		}
		for _, act := range acts {
			if folder := filepath.Dir(act.Detail); act.Action == downloaded {
				downloads = append(downloads, act.Detail)
			} else if !slices.Contains(folders, folder) {
				folders = append(folders, folder)
			}
		}
	}
	return folders, downloads, nil
}
