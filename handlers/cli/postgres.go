package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/store"
)

// The ways in which a PostgreSQL database does the jobs that comanda does for a file.
const (
	usePgDump    = "back the database up with pg_dump"
	usePgRestore = "stop every comanda and load the dump into a new database with pg_restore; the next start begins an epoch"
)

// needsFile refuses a command or a flag if db is a PostgreSQL database.
func needsFile(db, what, instead string) error {
	if !store.IsURL(db) {
		return nil
	}
	return Usage(fmt.Errorf("%s is for a file, not for PostgreSQL: %s (see `comanda help postgres`)", what, instead))
}

// checkDatabase finds the faults of a start's settings for PostgreSQL. It makes no connection.
func checkDatabase(db string, home HomeConfig, backup BackupConfig) error {
	wrong := []error{Usage(store.CheckURL(db))}
	if backup.Dir != "" {
		wrong = append(wrong, needsFile(db, "--backup-dir", "leave it out, and "+usePgDump))
	}
	if home.Adopt {
		wrong = append(wrong, needsFile(db, "--adopt at a start", "leave it out; after a restore, run `comanda restore --adopt` once"))
	}
	return errors.Join(wrong...)
}

// dbArgument is the value of --db in a command to paste. A URL would either show its password or lack it.
func dbArgument(db string) string {
	if store.IsURL(db) {
		return `"$COMANDA_DB"`
	}
	return shellQuote(db)
}

var password = regexp.MustCompile(`(?s)://[^:/]*(:.+@)|(password=[^&\s]+)`)

// withoutPasswords removes the passwords of the given addresses from an error's text. A complaint about a command line
// may quote any part of it.
func (e *environment) withoutPasswords(text string) string {
	for _, given := range append(slices.Clone(e.args), e.values["COMANDA_DB"]) {
		for _, m := range password.FindAllStringSubmatch(given, -1) {
			secret, shown := m[1], "@"
			if secret == "" {
				secret, shown = m[2], "password=…"
			}
			quoted := strconv.Quote(secret)
			text = strings.NewReplacer(secret, shown, quoted[1:len(quoted)-1], shown).Replace(text)
		}
	}
	return text
}
