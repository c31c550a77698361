package db

import (
	"errors"
	"fmt"
	"syscall"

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

// IsFull reports whether SQLite or the system says that the disk is full.
func IsFull(err error) bool {
	return errors.Is(err, ErrFull) || platform.IsErrno(err, syscall.ENOSPC) || platform.IsErrno(err, syscall.EDQUOT)
}

// OrFull wraps the system's errors for a full disk in ErrFull and returns others unchanged.
func OrFull(err error) error {
	if IsFull(err) && !errors.Is(err, ErrFull) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

// IsBusy reports whether an error of a connection outside a DB means that another process holds the file.
func IsBusy(err error) bool { return code(err) == sqlitelib.SQLITE_BUSY }

// Unprepared reports whether SQLite could not compile a statement, as for a missing table.
func Unprepared(err error) bool { return code(err) == sqlitelib.SQLITE_ERROR }

// ErrAway says that the server can't be reached, or has ended the transaction. Nothing was written, so the returned error
// is an ErrBusy too. Its text says what to do.
var ErrAway = errors.New("the database is out of reach")

// serverError gives an error its sentinels without their texts, which speak of a file.
type serverError struct {
	error
	is []error
}

func (e serverError) Unwrap() []error { return append([]error{e.error}, e.is...) }

func translateServer(err error) error {
	if _, done := errors.AsType[serverError](err); done {
		return err
	}
	switch postgres.FaultOf(err) {
	case postgres.Away, postgres.Lost:
		return serverError{err, []error{ErrAway, ErrBusy}}
	case postgres.Busy:
		return serverError{fmt.Errorf("another client holds the database: end its transaction, which pg_stat_activity shows: %w", err), []error{ErrBusy}}
	case postgres.Full:
		return serverError{fmt.Errorf("the disk of the PostgreSQL server is full: free some space there: %w", err), []error{ErrFull}}
	case postgres.Unknown:
		return serverError{fmt.Errorf("%w: %w", ErrUnknownOutcome, err), nil}
	case postgres.Sick, postgres.ReadOnly:
		return serverError{err, []error{errDisk}}
	case postgres.Refused:
		return serverError{err, []error{ErrRefused}}
	}
	return err
}

// FromServer reports whether err speaks of a PostgreSQL server. Its text then says what to do.
func FromServer(err error) bool { return errors.As(err, new(serverError)) }
