package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store/db"
)

// session is one run of one command. Its output is printed when the command has ended, except that of a stream.
type session struct {
	ctx      context.Context
	program  Program
	args     []string
	settings []settings.Setting // of the command
	file     *config.File       // comanda.toml, or nil

	fileProblems []config.Problem // of the parts that file lacks
	out          bytes.Buffer
}

func call[C any](s *session, do func(context.Context, C) error, config C) error {
	if do == nil {
		return fmt.Errorf("this build of comanda can't do that: use a complete one")
	}
	return do(s.ctx, config)
}

// callUntilStopped is call for a command that a signal ends. A start that was stopped, also while it waited for the file,
// has not failed.
func callUntilStopped[C any](s *session, run func(context.Context, C) error, config C) error {
	err := call(s, run, config)
	if s.ctx.Err() != nil && (errors.Is(err, context.Canceled) || errors.Is(err, db.ErrBusy)) && !errors.Is(err, db.ErrMoved) {
		return nil
	}
	return err
}

// usageOf turns an act that is invalid in itself into wrong usage.
func usageOf(err error) error {
	var wrong acts.Problem
	if errors.As(err, &wrong) {
		return settings.Usage(wrong)
	}
	return err
}
