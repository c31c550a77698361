package backup

import (
	"context"
	"database/sql"
	"fmt"
	"path/filepath"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Compared is the result of the comparison with the replaced file.
type Compared struct {
	Differences outbox.DifferenceCounts `json:"differences"`       // that are open in the restored file
	NoFile      NoFile                  `json:"no_file,omitempty"` // why nothing was compared, or ""
	NotCompared []string                `json:"not_compared"`      // the subjects that could not be read, each with its error
	Erased      int                     `json:"erased,omitempty"`  // see Erasures

	KnowsRuns bool `json:"-"` // the replaced file has all that the runs have done since the backup
}

// Erasures is the result of Above.KeepErasures.
type Erasures struct {
	Rows        int      // the orders, tickets, messages and accounts that were erased again
	NotCompared []string // as in Compared
}

// NoFile says why a restore had no file to compare the backup with.
type NoFile string

// The reasons.
const (
	FileGone       NoFile = "gone"
	FileOfOther    NoFile = "other_shop" // also a shop that was begun anew
	FileUnreadable NoFile = "unreadable"
)

// Compare returns what Restore would find at this moment, by a restore into a scratch directory. The file at r.To may be in
// use, and is only read.
func Compare(ctx context.Context, r RestoreRequest, opt db.Options, above Above) (Compared, error) {
	opt = opt.WithDefaults()
	opt.BeforeUpgrade = NoBackup
	file, err := db.Resolve(r.To, false)
	if err != nil {
		return Compared{}, err
	}
	if noFile := whyNoFile(ctx, file, SameShop(ctx, file, r.From)); noFile != "" {
		return Compared{NoFile: noFile}, nil
	}
	s, err := ScratchFor(r.From, filepath.Dir(file), opt)
	if err != nil {
		return Compared{}, err
	}
	defer s.Remove()
	trial := Restoration{File: file}
	_, _, err = trial.stage(ctx, r, s, opt, above)
	return trial.Compared, err
}

func whyNoFile(ctx context.Context, path string, isSameShop bool) NoFile {
	switch {
	case sizeWithWAL(path) == 0:
		return FileGone
	case len(marksOf(ctx, path)) > 0 && !isSameShop:
		return FileOfOther
	case !isSameShop:
		return FileUnreadable
	}
	hasTables, _ := askRemains(ctx, path, sqlHasTables) // false after an error
	if !hasTables {                                     // only its ballast has named the shop
		return FileUnreadable
	}
	return ""
}

const sqlHasTables = `SELECT EXISTS (SELECT 1 FROM sqlite_schema)`

// replacedFile is the file that a restore replaces, as the comparison reads it.
type replacedFile struct {
	noFile     NoFile
	place      string   // where it lies
	path       string   // its own, or that of its upgraded copy
	scratch    *Scratch // of that copy
	upgradeErr error    // the file is then read as it is
	erasures   Erasures
}

// openReplaced upgrades a private copy of a file of an older schema, so that the comparison knows only today's columns.
func openReplaced(ctx context.Context, path string, isSameShop bool, opt db.Options, above Above) replacedFile {
	f := replacedFile{noFile: whyNoFile(ctx, path, isSameShop), place: path, path: path}
	if f.noFile == "" && isOlder(ctx, path, opt) {
		opt.Report("upgrading a copy of " + path + " to compare it")
		f.upgradeErr = f.upgradeCopy(ctx, opt, above)
	}
	return f
}

// isOlder is false for a file whose schema can't be told. The comparison then reports each table that it misses.
func isOlder(ctx context.Context, path string, opt db.Options) bool {
	steps, err := opt.Steps()
	if err != nil {
		return false
	}
	todo, _ := db.Remaining(ctx, path, steps)
	return len(todo) > 0
}

func (f *replacedFile) upgradeCopy(ctx context.Context, opt db.Options, above Above) error {
	s, err := newScratch(filepath.Dir(f.path), sizeWithWAL(f.path), opt)
	if err != nil {
		return err
	}
	f.scratch = &s
	if err := db.Copy(ctx, f.path, s.File, opt.Report); err != nil {
		return err
	}
	db, err := above.Open(ctx, s.File, opt)
	if err != nil {
		return err
	}
	if err := db.Close(); err != nil {
		return err
	}
	f.path = s.File
	return nil
}

func (f replacedFile) close() {
	if f.scratch != nil {
		f.scratch.Remove()
	}
}

// isCopy is true in any doubt. A copy may be older than the lost database.
func (f replacedFile) isCopy(ctx context.Context) (isCopy bool) {
	err := db.InspectRemains(ctx, f.path, func(conn *sql.Conn) (err error) {
		isCopy, err = outbox.IsCopyAt(ctx, conn, f.place)
		return err
	})
	return isCopy || err != nil
}

// keepErasures precedes compare, which would take an erased reference for another movement of money.
func (f *replacedFile) keepErasures(ctx context.Context, restored *DB, above Above) (err error) {
	if f.noFile == "" {
		f.erasures, err = above.KeepErasures(ctx, restored.outboxDB, f.path)
	}
	return err
}

// compare records the differences in the restored file, and counts them.
func (f replacedFile) compare(ctx context.Context, tx *Tx, above Above) (c Compared, err error) {
	if f.noFile == "" {
		c, err = above.KeepDifferences(ctx, tx.outboxTx, f.path)
		if err != nil {
			return c, err
		}
	}
	c.NoFile = f.noFile
	c.NotCompared = append([]string{}, c.NotCompared...) // a list in JSON, even if it is empty
	c.NotCompared = append(c.NotCompared, f.erasures.NotCompared...)
	c.Erased = f.erasures.Rows
	if f.upgradeErr != nil {
		c.NotCompared = append(c.NotCompared, fmt.Sprintf("what its older schema keeps in other tables (%v)", f.upgradeErr))
	}
	c.KnowsRuns = c.KnowsRuns && len(c.NotCompared) == 0 && !f.isCopy(ctx)
	if !c.KnowsRuns {
		if err := outbox.MarkNotCompared(tx.outboxTx); err != nil {
			return c, err
		}
	}
	c.Differences, err = tx.CountDifferences()
	return c, err
}
