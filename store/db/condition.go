package db

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
)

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

// InspectAtRest is Inspect for a file that no process can write. It needs no -shm unless there are commits in a -wal: a start
// that has failed on a full disk leaves one that can't grow.
func InspectAtRest(ctx context.Context, path string, fn func(*sql.Conn) error) error {
	if hasWAL(path) {
		return Inspect(ctx, path, fn)
	}
	return withConn(ctx, probeDSN(path, true), fn)
}
