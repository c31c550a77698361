package dev

import (
	"errors"
	"fmt"
	"io/fs"

	"comanda/store/appdb"
	"comanda/store/appdb/apptable"
	"comanda/store/platform"
)

// A real server asks an operator about the rows that its first look at an application's file finds. Here they are skipped, unless the
// file did not exist when dev was given it.

// firstRows says what becomes of the rows of that first look.
type firstRows int

const (
	areDecided firstRows = iota
	areOld
	areNew
)

// refuseTakenAppDB has other advice than the start's own refusal, which follows if another process is quicker.
func (f *front) refuseTakenAppDB(path string, realDBs []string) error {
	if path == "" {
		return nil
	}
	claim, err := apptable.NewClaim(path, f.standIns.Token) // any file of this process can own it
	if taken, isTaken := errors.AsType[*apptable.TakenError](err); isTaken {
		return fmt.Errorf("a running comanda reads %s with its database %s, and would send the rows of your tests too: give this one a file of its own",
			path, taken.Database)
	}
	if err == nil {
		claim.Release()
	}
	for _, database := range realDBs {
		if appdb.IsReadBy(f.life, path, database) {
			return fmt.Errorf("the database %s reads %s, and its server would send the rows of your tests at its next start: "+
				"give `comanda dev` a file of its own", database, path)
		}
	}
	return nil
}

// lookAtAppDB follows each start.
func (s *server) lookAtAppDB() error {
	b := s.sandbox
	if path := s.settings.AppDB; path != b.appDB && path != "" {
		b.appDB, b.firstRows = path, areOld
		if _, err := platform.Stat(path); errors.Is(err, fs.ErrNotExist) {
			b.firstRows = areNew
		}
	}
	wereOld := b.firstRows == areOld
	_, err := s.decideFirstRows()
	if err == nil && wereOld { // the reader learns of the choice by its next read
		_, err = b.Runner.RunOnce(s.life)
	}
	return err
}

// decideFirstRows returns the status as it is afterwards.
func (s *server) decideFirstRows() (appdb.Status, error) {
	b := s.sandbox
	status, err := appdb.StatusOf(s.life, b.DB.DB)
	if err != nil || status.Error != "" || b.firstRows == areDecided {
		return status, err
	}
	if status.AwaitsChoice {
		if _, err := appdb.Choose(s.life, b.DB.DB, b.firstRows == areNew, "dev"); err != nil {
			return status, err
		}
	}
	if status.AwaitsChoice || status.Unread == 0 {
		b.firstRows, status.AwaitsChoice = areDecided, false
	}
	return status, nil
}

// checkAppDB returns why the application's table is not being read.
func (s *server) checkAppDB() error {
	status, err := s.decideFirstRows()
	switch {
	case err != nil:
		return err
	case status.Error != "":
		return fmt.Errorf("%s can't be read, so no step begins and no timer fires: %s", status.Path, status.Error)
	case status.AwaitsChoice:
		return fmt.Errorf("%s was replaced by a file with other rows: POST /dev/reset skips them", status.Path)
	}
	return nil
}
