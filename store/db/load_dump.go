package db

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"io"
	"regexp"
	"strings"

	"modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"
)

// IsDump reports whether r begins like the output of sqlite3's .dump or .recover.
func IsDump(r *bufio.Reader) bool {
	head, _ := r.Peek(16)
	is, _ := regexp.Match(`^(PRAGMA |BEGIN|/\*|\.dbconfig )`, head)
	return is
}

// LoadDump makes a new file of a dump, one statement at a time. The dump can reach no other file.
func LoadDump(ctx context.Context, dump *bufio.Reader, path string) error {
	if err := writeNote(path, ""); err != nil { // for its mode
		return err
	}
	return Edit(ctx, path, func(c *sql.Conn) error {
		if _, err := sqlite.Limit(c, sqlitelib.SQLITE_LIMIT_ATTACHED, 0); err != nil {
			return err
		}
		text, err := `PRAGMA ignore_check_constraints = ON`, error(nil)
		for ; err == nil; text, err = nextStatement(dump) {
			if _, err := c.ExecContext(context.WithoutCancel(ctx), text); err != nil {
				return Refuse("the dump can't be loaded (%v): run `comanda repair` on the file that it was made from, or take a backup", err)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
}

// nextStatement passes over the shell's own commands.
func nextStatement(dump *bufio.Reader) (string, error) {
	var text strings.Builder
	for {
		line, err := dump.ReadString('\n')
		if text.Len() > 0 || !strings.HasPrefix(line, ".") {
			text.WriteString(line)
		}
		if strings.Contains(line, ";") && complete(text.String()) {
			return text.String(), nil
		}
		if err != nil {
			return "", err
		}
	}
}
