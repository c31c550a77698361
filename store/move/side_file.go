package move

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"strings"

	"comanda/store/db"
)

// file is the dialect of a SQLite file.
type file struct{ c conn }

var errInUse = db.Refuse("is in use: stop comanda, Litestream and any other program that has it open")

// openFile takes a lock that SQLite grants only while no other program has the file open, and keeps it until close.
func openFile(ctx context.Context, path string) (*side, error) {
	path, err := db.Resolve(path, true)
	if err != nil {
		return nil, err
	}
	pool, err := sql.Open(db.DriverName, db.FileURI(path, url.Values{"mode": {"rw"}, "_pragma": {"locking_mode(EXCLUSIVE)"}}))
	if err != nil {
		return nil, err
	}
	c, err := connect(ctx, pool)
	if err == nil {
		if err = c.exec(ctx, `PRAGMA synchronous = FULL; PRAGMA cache_size = -8000; BEGIN IMMEDIATE; COMMIT`); err != nil {
			_ = c.close()
		}
	}
	if db.IsBusy(err) {
		err = fmt.Errorf("%s %w", path, errInUse)
	}
	return &side{conn: c, dialect: file{c}, name: path}, err
}

func (f file) lock(ctx context.Context) error { return f.c.exec(ctx, `BEGIN IMMEDIATE`) }

const sqlRefuseTickets = `CREATE TRIGGER IF NOT EXISTS outbox_closed BEFORE INSERT ON outbox
	BEGIN SELECT RAISE(ABORT, 'comanda move has closed this file: see the table move_progress'); END`

func (f file) fence(ctx context.Context, closed bool) error {
	if closed {
		return f.c.exec(ctx, sqlRefuseTickets)
	}
	return f.c.exec(ctx, `DROP TRIGGER IF EXISTS outbox_closed`)
}

func (f file) tableNames(ctx context.Context) ([]string, error) { return f.c.texts(ctx, sqlFileTables) }

func (f file) stream(ctx context.Context, query string, args []any, row func([]any) error) error {
	return f.c.each(ctx, query, args, row)
}

func (f file) lastIDs(ctx context.Context) (map[string]int64, error) {
	return f.c.numbers(ctx, `SELECT name, seq FROM sqlite_sequence`)
}

const sqlTriggers = `SELECT coalesce(group_concat('DROP TRIGGER ' || name, ';'), ''), coalesce(group_concat(sql, ';' ORDER BY rowid), '')
	FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = $1`

// withoutTriggers makes a table's triggers anew after fn, in the same transaction.
func (f file) withoutTriggers(ctx context.Context, t table, fn func() error) error {
	var drop, create string
	if err := f.c.QueryRowContext(ctx, sqlTriggers, t.name).Scan(&drop, &create); err != nil {
		return err
	}
	if err := f.c.exec(ctx, drop); err != nil {
		return err
	}
	if err := fn(); err != nil {
		return err
	}
	return f.c.exec(ctx, create)
}

func (f file) empty(ctx context.Context, all []table) error {
	for _, t := range all {
		if err := f.withoutTriggers(ctx, t, func() error { return f.c.exec(ctx, `DELETE FROM `+t.name) }); err != nil {
			return err
		}
	}
	return nil
}

func (f file) insert(ctx context.Context, t table, rows [][]any) error {
	return f.withoutTriggers(ctx, t, func() error {
		insert, err := f.c.PrepareContext(ctx, `INSERT INTO `+t.into()+` VALUES (?`+strings.Repeat(", ?", len(t.columns)-1)+`)`)
		if err != nil {
			return err
		}
		defer insert.Close()
		for _, row := range rows {
			if _, err := insert.Exec(row...); err != nil { // a context would cost each row a goroutine
				return err
			}
		}
		return nil
	})
}

// finish sets the id counters. A file's query plans need no statistics.
func (f file) finish(ctx context.Context, all []table, lastIDs map[string]int64) error {
	err := f.c.exec(ctx, `DELETE FROM sqlite_sequence`)
	for _, t := range all {
		if err == nil && strings.Contains(t.ddl, "AUTOINCREMENT") {
			err = f.c.exec(ctx, `INSERT INTO sqlite_sequence (name, seq) SELECT $1, max($2, coalesce(max(rowid), 0)) FROM `+t.name, t.name, lastIDs[t.name])
		}
	}
	return err
}

func (f file) countAsBackup(ctx context.Context) error {
	return f.c.exec(ctx, `INSERT INTO home (id, used_by) VALUES (1, 'backup') ON CONFLICT (id) DO UPDATE SET used_by = 'backup'`)
}

func (f file) setSeq(ctx context.Context, seq int64) error {
	return f.c.exec(ctx, `UPDATE sequence SET value = $1`, seq)
}
