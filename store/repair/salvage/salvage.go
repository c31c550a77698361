// Package salvage copies the readable rows of a damaged SQLite file into a new one of the same schema version, and says what
// each table has lost. Rows keep their rowids, and no trigger fires for them.
//
// Its statements are built from the tables that it finds, and it knows little of their meaning. It fixes only the rows that need the
// damaged file's indexes, or must be right before the new file can be opened. Package repair does the rest.
package salvage

import (
	"context"
	"database/sql"
	"fmt"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/platform"
	"comanda/store/repair/btree"
)

// Request names the files.
type Request struct {
	From, To string // To must not exist

	Acknowledged int64 // the last sequence number that From is known to have committed, or 0
	MadeAt       int64 // for a lost record of the migrations
}

// Result is the damage that Copy has found.
type Result struct {
	BrokenPages int
	Losses      map[string]*Loss // by table
	NewestLost  bool             // the -wal is cut or stale, or the file does not reach Request.Acknowledged
	LostOrders  []string         // the ids of all that an index still names

	// SetUpMayBeLost says that lost lines of the operator log may be about the shop's set-up.
	SetUpMayBeLost bool
	// UnnamedMayBeLost says that they may include one of outbox.NoteUnnamedOrders.
	UnnamedMayBeLost bool
}

// Loss is as in package repair.
type Loss struct {
	IsOwn bool // the table is comanda's

	Rows    int64
	Exact   bool
	Names   []string
	Rebuilt int64
	Dropped int64
	Suspect int64
	Emptied bool
}

// Lost reports whether rows of any of these tables may be lost.
func (r *Result) Lost(tables ...string) bool {
	for _, name := range tables {
		l := r.Losses[name]
		if l != nil && (l.Rows > 0 || !l.Exact) {
			return true
		}
	}
	return false
}

// Of returns the entry of one of comanda's tables, and adds an empty one if there is none.
func (r *Result) Of(table string) *Loss {
	if r.Losses[table] == nil {
		r.Losses[table] = &Loss{IsOwn: true, Exact: true}
	}
	return r.Losses[table]
}

// copier is one run of Copy.
type copier struct {
	Result
	request Request
	opt     db.Options
	from    *btree.File
	to      *sql.Conn

	steps   []schema.Step // those that the damaged file has
	tables  []*table
	lastSeq int64 // the highest sequence number in a copied row
}

// CHECKs are off, since a row that breaks one is no damage, and the outbox parks it. Foreign keys are off by default.
const sqlBeginCopy = `PRAGMA auto_vacuum = INCREMENTAL; PRAGMA cache_size = -8000; PRAGMA ignore_check_constraints = ON; BEGIN IMMEDIATE`

// Copy makes the new file in one transaction. It returns ErrRefused if the damaged one is not comanda's, or too little of it
// is left. After an error the caller removes the new file.
func Copy(ctx context.Context, r Request, opt db.Options) (*Result, error) {
	from, err := btree.Open(r.From)
	if err != nil {
		return nil, db.Refuse("%s can't be read: %v; nothing was touched", r.From, err)
	}
	defer from.Close()
	c := &copier{request: r, opt: opt, from: from}
	c.Result = Result{Losses: map[string]*Loss{}, NewestLost: from.CutWAL}
	if err := c.dropStaleWAL(ctx); err != nil {
		return nil, err
	}
	c.BrokenPages = c.from.BrokenPages

	plan, err := c.readSchema(ctx)
	if err != nil {
		return nil, err
	}
	empty, err := platform.CreatePrivate(r.To)
	if err != nil {
		return nil, err
	}
	if err := empty.Close(); err != nil {
		return nil, err
	}
	err = db.Edit(ctx, r.To, func(to *sql.Conn) error {
		c.to = to
		return c.fill(ctx, plan)
	})
	if err != nil {
		return nil, err
	}
	return &c.Result, nil
}

func (c *copier) fill(ctx context.Context, plan *schemaPlan) error {
	if _, err := c.to.ExecContext(ctx, sqlBeginCopy); err != nil {
		return err
	}
	if err := c.createTables(ctx, plan); err != nil {
		return fmt.Errorf("create the tables: %w", err)
	}
	if err := c.findRoots(ctx, plan); err != nil {
		return fmt.Errorf("look for tables whose definitions are lost: %w", err)
	}
	for _, t := range c.tables {
		c.opt.Report("copying the table " + t.name)
		if err := c.copyTable(ctx, t); err != nil {
			return fmt.Errorf("copy the table %s: %w", t.name, err)
		}
	}
	if _, err := c.exec(ctx, `PRAGMA ignore_check_constraints = ON`); err != nil { // copyTable has switched it
		return err
	}
	if err := c.mend(ctx, plan); err != nil {
		return err
	}
	if err := c.createVirtualTables(ctx, plan); err != nil {
		return fmt.Errorf("create the virtual tables: %w", err)
	}
	if err := c.createTriggersAndViews(ctx, plan); err != nil {
		return fmt.Errorf("create the triggers and views: %w", err)
	}
	const finish = `PRAGMA application_id = %d; PRAGMA user_version = %d; COMMIT; PRAGMA journal_mode = WAL`
	_, err := c.to.ExecContext(ctx, fmt.Sprintf(finish, schema.ApplicationID, len(c.steps)))
	return err
}

// exec runs a statement on the new file, and returns how many rows it has changed.
func (c *copier) exec(ctx context.Context, text string, args ...any) (int64, error) {
	result, err := c.to.ExecContext(ctx, text, args...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// each runs a query, and scans each of its rows into the same places before it calls row.
func each(ctx context.Context, conn *sql.Conn, text string, args, into []any, row func()) error {
	rows, err := conn.QueryContext(ctx, text, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		row()
	}
	return rows.Err()
}
