package winapp

import (
	"errors"
	"fmt"
	"slices"
)

// InstallOptions are the arguments of Install.
type InstallOptions struct {
	// DB is the shop's database, or "" for the shop that a double click opens.
	DB string
	// ReadSettings checks the settings of a database, and returns the paths that they name.
	ReadSettings func(db string) (named []string, err error)
}

// Result tells of a service that was installed or removed.
type Result struct {
	Program, DB, Log string
	URL              string   // "" after a removal
	Notes            []string // what is left for a person to do
}

// step is a part of an installation. Either function may be nil. undo must also work after a do that has failed halfway.
type step struct {
	do, undo func() error
}

// runSteps does all the steps, or undoes those that it has begun.
func runSteps(steps []step) error {
	for i, s := range steps {
		if s.do == nil {
			continue
		}
		if err := s.do(); err != nil {
			return rollBack(steps[:i+1], err)
		}
	}
	return nil
}

func rollBack(begun []step, cause error) error {
	var failures error
	for _, s := range slices.Backward(begun) {
		if s.undo != nil {
			failures = errors.Join(failures, s.undo())
		}
	}
	if failures != nil {
		return fmt.Errorf("%w; the rollback failed too, so fix the cause and install again: %w", cause, failures)
	}
	return fmt.Errorf("%w; the installation was rolled back", cause)
}
