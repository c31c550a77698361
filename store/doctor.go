package store

import (
	"context"
	"time"

	"comanda/store/internal/doctor"
)

// The types of package doctor. They are documented there.
type (
	Asked = doctor.Asked
	Check = doctor.Check
	Level = doctor.Level
)

// The constants of package doctor. They are documented there.
const (
	LevelOK      = doctor.LevelOK
	LevelWarning = doctor.LevelWarning
	LevelWrong   = doctor.LevelWrong
	LeastFree    = doctor.LeastFree
)

// TooFast reports whether no disk could have put something on it in that time.
func TooFast(sync time.Duration) bool { return doctor.TooFast(sync) }

// TimeSyncs writes 4 KiB to a file of its own in dir, syncs it, and does so n times. See [doctor.TimeSyncs].
func TimeSyncs(dir string, n int) (times []time.Duration, err error) { return doctor.TimeSyncs(dir, n) }

// Invariants are the queries that must never find a row, whatever happened to a file.
func Invariants() (texts []string) { return doctor.Invariants() }

// Examine opens the file at path, runs Doctor and closes it. A file of ours that can't be opened is an answer too: one
// check that is wrong. A foreign file returns the error of Open (ErrRefused). For machine see Machine.
func Examine(ctx context.Context, path, machine string, opt Options) ([]Check, error) {
	if IsURL(path) {
		opt.Synchronous = "OFF" // a server that does not sync is a finding, not a refusal
	}
	db, err := Open(ctx, path, opt)
	if err != nil {
		return doctor.WhyClosed(ctx, path, err)
	}
	checks, err := doctor.Examine(ctx, db.doctorDB, machine)
	if closeErr := db.Close(); err == nil && closeErr != nil {
		checks = append(checks, Check{Code: "close", Name: "close", Level: LevelWrong, Answer: closeErr.Error()})
	}
	return checks, err
}
