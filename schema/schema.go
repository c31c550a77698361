// Package schema holds comanda's tables as SQL, which package store runs.
//
//   - sqlite/ is the current schema, with a file for each topic. Start reading there. New SQLite files are created from it.
//   - steps/ has the migrations that bring an older SQLite file up to date. A file keeps their checksums, so that a
//     changed one is noticed (TestMigrateRefusesAChangedStep).
//   - postgres/ has the migrations for PostgreSQL.
//
// The packages under it hold no tables. They are rules and types that know no database, such as an order's book and the
// till's reckoning.
package schema

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"sync"
)

// ApplicationID marks a SQLite file as ours (PRAGMA application_id). It spells "CMND".
const ApplicationID = 0x434D4E44

// PageSize is the page size of every file in bytes, which is SQLite's default and the block size of most disks: a write
// that the power cuts short can spoil no page but the one that it is about, and that stands in the -wal.
const PageSize = 4096

// Step is one embedded migration. A released step is never edited; a change is a new step.
type Step struct {
	Version  int    // 1, 2, 3 …; the file's PRAGMA user_version after it
	Name     string // the file's name, "0001_core.sql"
	SQL      string
	Checksum string // hex SHA-256 of SQL
}

//go:embed sqlite/*.sql steps/*.sql postgres/*.sql
var files embed.FS

// Steps returns all steps in the order in which they are applied.
func Steps() ([]Step, error) {
	steps, err := readStepsOnce()
	return slices.Clone(steps), err
}

var readStepsOnce = sync.OnceValues(readSteps)

func readSteps() ([]Step, error) {
	names, err := fs.Glob(files, "steps/*.sql") // sorted
	if err != nil {
		return nil, fmt.Errorf("list schema steps: %w", err)
	}
	steps := make([]Step, 0, len(names))
	for i, name := range names {
		text, err := files.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read schema step: %w", err)
		}
		sum := sha256.Sum256(text)
		steps = append(steps, Step{
			Version: i + 1, Name: name[len("steps/"):], SQL: string(text), Checksum: hex.EncodeToString(sum[:]),
		})
	}
	return steps, nil
}

// PostgresSteps returns the steps of a PostgreSQL database. The first makes the tables as they stand after the file's step
// of its number; from then on each step has a twin here. Files with one number are one step.
func PostgresSteps() (steps []Step, err error) {
	entries, err := files.ReadDir("postgres")
	for _, e := range entries {
		text, readErr := files.ReadFile("postgres/" + e.Name())
		version, nameErr := strconv.Atoi(e.Name()[:4])
		if err := errors.Join(readErr, nameErr); err != nil {
			return nil, fmt.Errorf("read schema step: %w", err)
		}
		if len(steps) == 0 || steps[len(steps)-1].Version != version {
			steps = append(steps, Step{Version: version, Name: e.Name()})
		}
		step := &steps[len(steps)-1]
		step.SQL += string(text)
		step.Checksum = fmt.Sprintf("%x", sha256.Sum256([]byte(step.SQL)))
	}
	return steps, err
}
