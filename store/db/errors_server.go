package db

import (
	"errors"
	"fmt"
	"time"

	"comanda/store/db/postgres"
)

// ErrAway says that the server can't be reached, or has ended the transaction. Nothing was written, so the returned error
// is an ErrBusy too. Its text says what to do.
var ErrAway = errors.New("the database is out of reach")

// lostTries is how often a group is run whose transaction the server loses.
const lostTries = 3

func isLost(err error) bool { return err != nil && postgres.FaultOf(err) == postgres.Lost }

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

// lackOfRoom is a write that met a full disk.
type lackOfRoom struct {
	err error
	at  time.Time
}

const fullFor = 10 * time.Second

// LatelyFull returns the ErrFull of a write in the last seconds, or nil. A server can't be asked for its room, and a small
// write proves none: it fits into a page that is there.
func (db *DB) LatelyFull() error {
	if full := db.health.full.Load(); full != nil && time.Since(full.at) < fullFor {
		return full.err
	}
	return nil
}
