package db

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"
	"sync/atomic"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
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

// ErrDamaged says that the file has a broken page or lacks acknowledged rows, and takes no new work. The returned
// error's text is a sentence with the way out.
var ErrDamaged = errors.New("the file is damaged")

// WayOut is the advice for a file with broken pages.
const WayOut = "stop every comanda on it, then run `comanda repair`, or restore it from a backup, as `comanda help file` shows"

type damaged string

func (d damaged) Error() string        { return string(d) }
func (d damaged) Is(target error) bool { return target == ErrDamaged }

// damage holds the findings and suspicions that only this process has.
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

// Findings are the lines of SQLite's quick_check or integrity_check, by kind. Rows that break a constraint and unused
// pages are left out, since they harm no other row.
type Findings struct {
	Pages   []string // broken pages
	Gaps    []string // pages that have lost entries, of a table or of an index
	Indexes []string // indexes that disagree with their table
}

// Unreadable is the finding when SQLite can't even go on.
const Unreadable = "pages of it can't be read as what they should be"

// Add sorts in one row of a check's answer.
func (f *Findings) Add(row string) {
	lines, ofPages := strings.CutPrefix(row, "*** in database main ***\n")
	for line := range strings.SplitSeq(lines, "\n") {
		switch {
		case strings.Contains(line, " index "):
			f.Indexes = append(f.Indexes, line)
		case strings.Contains(line, "Fragmentation of"):
			f.Gaps = append(f.Gaps, line)
		case ofPages && !strings.Contains(line, "never used"), strings.Contains(line, "PRIMARY KEY order"):
			f.Pages = append(f.Pages, line)
		}
	}
}

// Check runs one of the two pragmas and adds its findings.
func (f *Findings) Check(ctx context.Context, c Querier, pragma string) error {
	rows, err := Texts(ctx, c, pragma)
	for _, row := range rows {
		f.Add(row)
	}
	if IsDamage(err) {
		f.Pages, err = append(f.Pages, Unreadable), nil
	}
	return err
}

// None reports whether nothing was found.
func (f *Findings) None() bool { return len(f.Pages)+len(f.Gaps)+len(f.Indexes) == 0 }

func isWhole(ctx context.Context, dsn string) (bool, error) {
	db, err := openShared(dsn)
	if err != nil {
		return false, err
	}
	defer db.Close()
	var found Findings
	err = found.Check(ctx, db, `PRAGMA integrity_check`)
	return found.None(), err
}

// Condition is what ConditionOf finds at the path of a database.
type Condition int

// The conditions.
const (
	FileSound        Condition = iota // no harm was found, also where the disk kept SQLite from looking
	FileNotOurs                       // it is another program's, or a newer comanda's
	FileMissing                       // and there are no commits in a -wal
	FileEmpty                         // and there are no commits in a -wal
	FileOnlyWAL                       // it is missing or empty beside a -wal with commits
	FileCut                           // it is comanda's, and shorter than its header says
	FileSpoilt                        // it is comanda's, and has a broken page or does not fit its -wal
	FileUnrecognised                  // it has no header of SQLite: it is spoilt, or never was a database
)

// headerBytes is the length of SQLite's header (https://sqlite.org/fileformat2.html#the_database_header).
const headerBytes = 100

// ConditionOf says why the file at an absolute path can't be used, and changes neither it nor its -wal. It reads every page of
// a file that is small or marked as damaged, and with everyPage that of any file. This process must not have it open.
func ConditionOf(ctx context.Context, path string, everyPage bool) Condition {
	st, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return conditionOfStump(path, nil)
	}
	if err != nil {
		return FileSound // opening it says why
	}
	if st.Size() < headerBytes { // SQLite would take it for a new file, and delete the -wal
		return conditionOfStump(path, st)
	}
	h, err := headerOf(ctx, path)
	if isUnreadable(err) {
		return conditionByHeader(path, st.Size(), FileUnrecognised)
	}
	if err != nil {
		return FileSound
	}
	if h.check(path) != nil {
		return FileNotOurs
	}
	marked := exists(path + damagedNote)
	if !everyPage && !marked && st.Size() > SmallFile {
		return FileSound
	}
	if hasBrokenPages(ctx, path, marked) || checkPair(ctx, path, Options{}) != nil {
		return conditionByHeader(path, st.Size(), FileSpoilt)
	}
	return FileSound
}

// conditionOfStump judges a file that is too short for a header. st is nil if it is missing.
func conditionOfStump(path string, st os.FileInfo) Condition {
	switch {
	case hasWAL(path):
		return FileOnlyWAL
	case st == nil:
		return FileMissing
	case st.Size() == 0:
		return FileEmpty
	}
	return FileUnrecognised
}

func isUnreadable(err error) bool {
	return IsDamage(err) || extendedCode(err) == sqlitelib.SQLITE_IOERR_READ
}

// hasBrokenPages counts a page that has lost entries only in a marked file, since a new index may still mend that.
func hasBrokenPages(ctx context.Context, path string, marked bool) bool {
	before, quiet := stillnessOf(path)
	var found Findings
	err := Inspect(ctx, path, func(c *sql.Conn) error { return found.Check(ctx, c, `PRAGMA quick_check`) })
	after, still := stillnessOf(path)
	if quiet && (!still || after != before) { // it was read without locks, and another process has opened it meanwhile
		return false
	}
	return isUnreadable(err) || len(found.Pages) > 0 || (marked && len(found.Gaps) > 0)
}

// conditionByHeader reads whose a broken file is from its first bytes. without is the answer for a file that has no header.
func conditionByHeader(path string, size int64, without Condition) Condition {
	f, err := os.Open(path)
	if err != nil {
		return without
	}
	defer f.Close()
	head := make([]byte, headerBytes)
	if _, err := io.ReadFull(f, head); err != nil {
		return without
	}
	if !strings.HasPrefix(string(head), "SQLite format 3\x00") {
		return without
	}
	number := func(at int) int { return int(int32(binary.BigEndian.Uint32(head[at:]))) }
	pages, version, app := number(28), number(60), number(68)
	if app == 0 { // a young file has its application_id only in the -wal
		return without
	}
	if checkHeader(path, app, version) != nil {
		return FileNotOurs
	}
	if size < int64(pages)*schema.PageSize {
		return FileCut
	}
	return FileSpoilt
}
