package db

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
)

// A restored file is one that sqlite3 has rebuilt from a .dump or a .recover. It has the rows, schema_steps among them.
// It may lack the header, the settings, and any part that could not be read from a damaged original.

// Restored reports whether the file was rebuilt by another program and has not been checked since.
func (db *DB) Restored() bool { return !db.OnServer() && exists(db.path+restoredNote) }

// RestoreChecked ends Restored.
func (db *DB) RestoreChecked() error {
	if !db.Restored() {
		return nil
	}
	return removeNote(db.path + restoredNote)
}

// noteRestored runs before the writer opens, since the switch to WAL removes the only sign of a .recover.
func noteRestored(path string, h header, opt Options) error {
	switch lacks := h.dumped || h.vacuum != incremental; {
	case h.version == 0 || (!lacks && h.wal):
		return nil
	case lacks && opt.MustExist:
		return Refuse("%s was rebuilt from a dump: start `comanda serve` once, which takes it back with all its rows", path)
	}
	if err := writeNote(path+restoredNote, ""); err != nil && !exists(path+restoredNote) {
		return Refuse("%s can't be taken back: %v: check that its directory can be written", path, err)
	}
	return nil
}

// wasUsed reports whether a shop's file has been at path, which a ballast or a note beside it shows.
func wasUsed(path string) bool { return exists(BallastPath(path)) || exists(path+damagedNote) }

// checkEmptied refuses an empty file in the place of one that was in use.
func checkEmptied(path string) error {
	if st, err := os.Stat(path); err != nil || st.Size() > 0 || !wasUsed(path) {
		return nil
	}
	return Refuse("%s is empty, and comanda's database was here before. The .dump of a damaged file ends in ROLLBACK and restores nothing: "+
		"put the damaged file back and run `comanda repair`. To begin anew and forget every refund, remove the empty file", path)
}

// takeBack gives a restored file its settings, its header and its missing indexes, triggers and views. It can be repeated.
func (db *DB) takeBack(ctx context.Context) error {
	db.opt.Report("taking back a file that was rebuilt from a dump")
	conn := db.writer.sql
	h, err := scanHeader(ctx, conn)
	if err != nil || h.version == 0 {
		return err
	}
	if h.vacuum != incremental {
		if _, err := conn.ExecContext(ctx, `PRAGMA auto_vacuum = INCREMENTAL; VACUUM; `+sqlEmptyWAL); err != nil {
			return err
		}
	}
	steps, err := db.opt.Steps()
	if err != nil {
		return err
	}
	return inTransaction(ctx, conn, func(ctx context.Context) error {
		version, err := currentVersion(ctx, conn) // another process may have migrated meanwhile
		if err != nil {
			return err
		}
		steps := steps[:min(version, len(steps))]
		unfinished, err := migration{conn: conn}.remaining(ctx, steps)
		if err == nil && len(unfinished) == 0 {
			err = completeSchema(ctx, conn, steps)
		}
		if err != nil {
			return err
		}
		return writeHeader(ctx, conn, version)
	})
}

func completeSchema(ctx context.Context, conn *sql.Conn, steps []schema.Step) error {
	want, err := SchemaOf(ctx, steps)
	if err != nil {
		return err
	}
	have, err := Texts(ctx, conn, `SELECT name FROM sqlite_schema`)
	if err != nil {
		return err
	}
	for _, o := range want {
		if slices.Contains(have, o.Name) {
			continue
		}
		if o.Kind == "table" {
			return lacksTable(o.Name)
		}
		if _, err := conn.ExecContext(ctx, o.SQL); err != nil {
			return fmt.Errorf("make %s again: %w", o.Name, err)
		}
	}
	return nil
}

func lacksTable(name string) error {
	return Refuse("the file was rebuilt from a dump that lacks the table %s: put the original back and run `comanda repair`, or restore a backup", name)
}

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
