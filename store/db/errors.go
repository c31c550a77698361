package db

import (
	"errors"
	"fmt"

	"modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/db/postgres"
	"comanda/store/platform"
)

// Errors that callers tell apart with errors.Is. Anything else that a method returns is a fault of
// the file, the disk or the program.
var (
	// ErrBusy: another process held the file's write lock for longer than the busy timeout. Nothing was written.
	ErrBusy = errors.New("the file is held by another writer")
	// ErrFull: the disk has no room. Nothing was written.
	ErrFull = errors.New("the disk is full")
	// ErrUnknownOutcome: COMMIT itself failed. What was asked for may be on disk or not; ask again to find out.
	ErrUnknownOutcome = errors.New("the commit failed and its outcome is unknown")
	// ErrMoved: the open file was removed, moved or replaced. Nothing was written.
	ErrMoved = errors.New("the file was removed, moved or replaced while it was open")
	// ErrOtherSchema: another comanda has changed the file's schema since this one opened it. Nothing was written.
	ErrOtherSchema = errors.New("the file's schema was changed by another comanda while it was open")
	// ErrClosed: the DB was closed.
	ErrClosed = errors.New("the file is closed")
	// ErrRefused: the file is not one that this program may touch. The text around it says why and what to do.
	ErrRefused = errors.New("refused")
)

// refusal is an ErrRefused whose text is a whole sentence for the operator.
type refusal struct{ sentence string }

func (r refusal) Error() string        { return r.sentence }
func (r refusal) Is(target error) bool { return target == ErrRefused }

// Refuse returns an ErrRefused whose text is the given sentence.
func Refuse(format string, args ...any) error { return refusal{fmt.Sprintf(format, args...)} }

// code returns the primary SQLite result code of err, or 0. Extended codes (517 is BUSY_SNAPSHOT)
// share their low byte with the primary one.
func code(err error) int { return extendedCode(err) & 0xFF }

// AgainstRules reports whether a constraint or a trigger refused a write. A retry would fail again.
func AgainstRules(err error) bool {
	return code(err) == sqlitelib.SQLITE_CONSTRAINT || postgres.FaultOf(err) == postgres.Rules
}

func extendedCode(err error) int {
	if err == nil {
		return 0
	}
	if e, isDirect := errors.AsType[*sqliteError](err); isDirect {
		return e.Code()
	}
	if e, isOfDriver := errors.AsType[*sqlite.Error](err); isOfDriver {
		return e.Code()
	}
	return 0
}

// translate wraps a driver error in the matching sentinel.
func translate(err error) error {
	switch code(err) {
	case sqlitelib.SQLITE_BUSY, sqlitelib.SQLITE_LOCKED:
		return fmt.Errorf("%w: %w", ErrBusy, err)
	case sqlitelib.SQLITE_FULL:
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	if extendedCode(err) == platform.ShmCannotGrow() {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return translateServer(err)
}

// IsDiskFault reports whether err says that the disk or the file, not the program, is at fault: an
// I/O error, a file that can't be opened, is read-only or is damaged. ErrFull and ErrBusy have names
// of their own.
func IsDiskFault(err error) bool {
	switch code(err) {
	case sqlitelib.SQLITE_IOERR, sqlitelib.SQLITE_CANTOPEN, sqlitelib.SQLITE_READONLY, sqlitelib.SQLITE_CORRUPT,
		sqlitelib.SQLITE_NOTADB, sqlitelib.SQLITE_PROTOCOL, sqlitelib.SQLITE_NOLFS:
		return true
	}
	return errors.Is(err, errDisk)
}

// RanOutOfRoom is IsFull for an error that may come straight from SQLite, as from Edit.
func RanOutOfRoom(err error) bool { return IsFull(translate(err)) }

// IsDamage reports whether SQLite met a page that it can't read.
func IsDamage(err error) bool {
	return code(err) == sqlitelib.SQLITE_CORRUPT || code(err) == sqlitelib.SQLITE_NOTADB
}

var errDisk = errors.New("disk I/O error")

// diskFault makes the error of a file operation outside SQLite an ErrFull, or one that IsDiskFault knows. nil stays nil.
func diskFault(err error) error {
	if err == nil || IsFull(err) {
		return OrFull(err)
	}
	return fmt.Errorf("%w: %w", errDisk, err)
}
