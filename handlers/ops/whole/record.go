package whole

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// A shop's recovery key, its stick and its backups are lines of the operator log, so a restore brings them back. These are
// their subjects.
const (
	ofKey   = "recovery key"
	ofStick = "backup stick"
	ofDaily = "daily backup" // of the scheduled backups, one a day has a line
	ofExtra = "extra backup"
	ofSaved = "whole backup"
)

// The codes of those lines. The detail is a public key, a folder or a file.
const (
	keyMade        outbox.ActionCode = "backup.key_made"
	stickChosen    outbox.ActionCode = "backup.stick_chosen"
	written        outbox.ActionCode = "backup.written"
	downloaded     outbox.ActionCode = "backup.downloaded"
	downloadedHere outbox.ActionCode = "backup.downloaded_here" // by a browser on the box
)

// isOfBackups reports whether a line is the backups' own record, and so no trade.
func isOfBackups(act outbox.OperatorAction) bool {
	return slices.Contains([]outbox.ActionCode{keyMade, stickChosen, written, downloaded, downloadedHere}, act.Code)
}

// The arguments of those lines.
const (
	argHere   = "on_this_disk" // a folder or a file is on the disk of the database
	argAt     = "first_at"     // when a key or a stick that was taken from Kept was set, in Unix milliseconds
	argSeries = "series"       // see Record.Series
)

func isHere(act outbox.OperatorAction) bool { return act.Args.Get(argHere) != "" }

// placed returns a line with a note if the path is on the disk of the database at db.
func placed(act outbox.OperatorAction, db, path string) outbox.OperatorAction {
	if platform.SameDisk(db, path) {
		act.Action += " on this disk"
		act.Args = outbox.NewArgs(argHere, "yes")
	}
	return act
}

func wrote(who, subject, file string) outbox.OperatorAction {
	return outbox.OperatorAction{Who: who, Code: written, Action: "wrote", Subject: subject, Detail: file}
}

func madeKey(who, public string) outbox.OperatorAction {
	return outbox.OperatorAction{Who: who, Code: keyMade, Action: "made", Subject: ofKey, Detail: public}
}

// choseStick gives the stick up if dir is "".
func choseStick(who, dir string) outbox.OperatorAction {
	if dir == "" {
		return outbox.OperatorAction{Who: who, Code: stickChosen, Action: "chose no", Subject: ofStick}
	}
	return outbox.OperatorAction{Who: who, Code: stickChosen, Action: "chose", Subject: ofStick, Detail: dir}
}

// Record is the latest line of each kind. The ID of a missing one is 0.
type Record struct {
	Key      outbox.OperatorAction // Detail is its public half
	Stick    outbox.OperatorAction // Detail is its folder; "" once it is given up
	Daily    outbox.OperatorAction // on the stick
	Written  outbox.OperatorAction // on the stick, daily or on request
	Download outbox.OperatorAction // to another machine
	Command  outbox.OperatorAction

	// Series tells this file's backups from all others, whatever its shop is called. It is the name of its first recovery
	// key, unless the file has taken that over from a lost one.
	Series string

	keys   []string // all that it has had
	lastID int64
}

// ErrKeyless says that a shop has no recovery key yet.
var ErrKeyless = errors.New("this box has no recovery key yet: make one on the console's page Backups, or with --new-key")

type lineKind struct {
	subject string
	code    outbox.ActionCode
}

// recordLines are the kinds of lines in a Record, beside those of keys.
var recordLines = []lineKind{{ofStick, stickChosen}, {ofDaily, written}, {ofExtra, written}, {ofSaved, downloaded}, {ofSaved, written}}

// ReadRecord reads what the file remembers of its whole backups.
func ReadRecord(tx *outbox.Tx) (Record, error) {
	lines, err := tx.ActsOf(ofKey, keyMade)
	if err != nil {
		return Record{}, err
	}
	for _, kind := range recordLines {
		last, err := tx.LastActOf(kind.subject, kind.code)
		if err != nil {
			return Record{}, err
		}
		lines = append(lines, last)
	}
	return recordOf(lines), nil
}

// recordAt is ReadRecord for a database that need not be open, on a disk that need not take a write.
func recordAt(ctx context.Context, path string) (Record, error) {
	file, err := backup.OpenSnapshot(ctx, path, db.Options{})
	if err != nil {
		return Record{}, err
	}
	defer file.Close()
	var lines []outbox.OperatorAction
	for _, kind := range append([]lineKind{{ofKey, keyMade}}, recordLines...) {
		acts, err := file.Acts(kind.subject, kind.code)
		if err != nil {
			return Record{}, err
		}
		for _, act := range acts {
			// A file that awaits its upgrade has no codes. A backup needs only these two subjects, which have one each.
			if kind.subject == ofKey || kind.subject == ofStick {
				act.Code = kind.code
			}
			lines = append(lines, act)
		}
	}
	return recordOf(lines), nil
}

func recordOf(lines []outbox.OperatorAction) Record {
	slices.SortFunc(lines, func(a, b outbox.OperatorAction) int { return cmp.Compare(a.ID, b.ID) })
	return Record{}.with(lines...)
}

// with returns the record after further lines, which need not be in the log.
func (r Record) with(lines ...outbox.OperatorAction) Record {
	for _, line := range lines {
		line.ID = max(line.ID, r.lastID+1)
		r.lastID = line.ID
		if first, err := strconv.ParseInt(line.Args.Get(argAt), 10, 64); err == nil {
			line.At = first
		}
		switch {
		case line.Code == keyMade:
			r.Key, r.keys = line, append(slices.Clip(r.keys), line.Detail)
			r.Series = cmp.Or(r.Series, line.Args.Get(argSeries), strings.ToLower(KeyName(line.Detail)))
		case line.Code == stickChosen:
			r.Stick = line
		case line.Code == downloaded:
			r.Download = line
		case line.Code != written:
		case line.Subject == ofSaved:
			r.Command = line
		case line.Subject == ofDaily:
			r.Daily, r.Written = line, line
		default:
			r.Written = line
		}
	}
	return r
}

// StickIsHere reports whether the stick's folder is on the disk of the database.
func (r Record) StickIsHere() bool { return isHere(r.Stick) }

// NoteFile records a backup that a command has written from the database at db.
func NoteFile(tx *outbox.Tx, db, file, who string) error {
	return tx.LogAct(placed(wrote(who, ofSaved, file), db, file))
}

// Copies returns the folders to which whole backups were written, and the names of the downloaded ones, oldest first.
func Copies(tx *outbox.Tx) (folders, downloads []string, err error) {
	for _, subject := range []string{ofSaved, ofDaily, ofExtra} {
		acts, err := tx.ActsOf(subject, written, downloaded, downloadedHere)
		if err != nil {
			return nil, nil, err
		}
		for _, act := range acts {
			folder := filepath.Dir(act.Detail)
			if act.Code != written {
				downloads = append(downloads, act.Detail)
			} else if !slices.Contains(folders, folder) {
				folders = append(folders, folder)
			}
		}
	}
	return folders, downloads, nil
}
