package store

import (
	"context"

	"comanda/store/db"
	"comanda/store/doctor"
)

// Examine opens the file at path, runs Doctor and closes it. A file of ours that can't be opened is an answer too: one
// check that is wrong. A foreign file returns the error of Open (ErrRefused). For machine see Machine.
func Examine(ctx context.Context, path, machine string, opt db.Options) ([]doctor.Check, error) {
	if db.IsURL(path) {
		opt.Synchronous = "OFF" // a server that does not sync is a finding, not a refusal
	}
	db, err := Open(ctx, path, opt)
	if err != nil {
		return doctor.WhyClosed(ctx, path, err)
	}
	checks, err := doctor.Examine(ctx, db.Doctor, machine)
	if closeErr := db.Close(); err == nil && closeErr != nil {
		checks = append(checks, doctor.Check{Code: "close", Name: "close", Level: doctor.LevelWrong, Answer: closeErr.Error()})
	}
	return checks, err
}
