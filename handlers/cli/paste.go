package cli

import (
	"regexp"
	"runtime"
	"strings"

	"comanda/handlers/text/terminal"
	"comanda/store/db"
)

// Commands that are printed for the reader to paste into a shell.

// shellQuote makes a path safe to paste into a shell.
func shellQuote(s string) string {
	plain := func(r rune) bool {
		return (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || strings.ContainsRune("/._-", r)
	}
	if strings.IndexFunc(s, func(r rune) bool { return !plain(r) }) < 0 {
		return s
	}
	if runtime.GOOS == "windows" {
		return terminal.QuoteForPowerShell(s)
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// dbArgument is the value of --db in a command to paste. A URL would either show its password or lack it.
func dbArgument(database string) string {
	if db.IsURL(database) && runtime.GOOS == "windows" {
		return "$env:COMANDA_DB"
	}
	if db.IsURL(database) {
		return `"$COMANDA_DB"`
	}
	return shellQuote(database)
}

var command = regexp.MustCompile("`comanda [^`]+")

// onFile has the commands that a detail names ask the file that was examined, if it is not the usual one.
func onFile(detail, db string) string {
	if db == "comanda.db" {
		return detail
	}
	return command.ReplaceAllStringFunc(detail, func(c string) string {
		if strings.HasPrefix(c, "`comanda help") { // takes no file
			return c
		}
		return c + " --db " + dbArgument(db)
	})
}
