package cli

import (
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
