package appdb

import (
	"context"
	"database/sql"
	"errors"

	"comanda/store/appdb/apptable"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// The values of comanda_app_db.state. The schema explains them.
const (
	unseen    = "unseen"
	undecided = "undecided"
	skipping  = "skipping"
	reading   = "reading"
)

// position is a row of the application's table.
type position struct {
	id     int64
	digest string
}

// Two positions lie before the first row.
var (
	neverRead = position{id: apptable.BeforeFirst}                  // the table was empty at every look
	atStart   = position{id: apptable.BeforeFirst, digest: "start"} // its rows were chosen, or are read again
)

func (p position) isRow() bool { return p.id != apptable.BeforeFirst }

func positionOf(row apptable.Row) position { return position{id: row.ID, digest: row.Digest()} }

// isAt reports whether a page that was read above p has found p's own row before it.
func (p position) isAt(page apptable.Page) bool {
	return page.Previous != nil && positionOf(*page.Previous) == p
}

// source is the row of comanda_app_db. Its path is "" without one.
type source struct {
	path      string
	state     string
	last      position
	readEpoch int64
	identity  string // of the file at the last read, by textOf; "" if none was stored
}

func (s source) isAttached() bool { return s.path != "" }

func (s source) is(path string) bool { return s.path == path || platform.SameFile(s.path, path) }

func (s source) awaitsChoice() bool { return s.state == undecided || s.state == skipping }

const (
	sqlSource    = `SELECT path, state, last_id, last_digest, read_epoch, file_identity FROM comanda_app_db WHERE id = 1`
	sqlSetSource = `INSERT INTO comanda_app_db (id, path, state, last_id, last_digest, read_epoch, file_identity)
	VALUES (1, $1, $2, $3, $4, $5, $6)
	ON CONFLICT (id) DO UPDATE SET path = excluded.path, state = excluded.state, last_id = excluded.last_id,
		last_digest = excluded.last_digest, read_epoch = excluded.read_epoch, file_identity = excluded.file_identity`
	sqlDetach = `DELETE FROM comanda_app_db WHERE id = 1`
)

func readSource(tx *outbox.Tx) (s source, err error) {
	_, err = outbox.SQL(tx).Find(sqlSource, nil, &s.path, &s.state, &s.last.id, &s.last.digest, &s.readEpoch, &s.identity)
	s.path = db.HideURL(s.path) // an earlier release took a URL for a path
	return s, err
}

const sqlSourcePath = `SELECT path FROM comanda_app_db WHERE id = 1`

// IsReadBy reports whether one of comanda's databases names the application's file at path. It upgrades nothing. A database that
// is missing, can't be read or is on a server names none.
func IsReadBy(ctx context.Context, path, database string) bool {
	if db.IsURL(database) {
		return false
	}
	var s source
	err := db.ReadAsItIs(ctx, database, func(file *sql.DB) error { return file.QueryRowContext(ctx, sqlSourcePath).Scan(&s.path) })
	return err == nil && s.is(path)
}

func writeSource(tx *outbox.Tx, s source) error {
	return outbox.SQL(tx).Do(sqlSetSource, s.path, s.state, s.last.id, s.last.digest, s.readEpoch, s.identity)
}

var errOvertaken = errors.New("another process has read the table meanwhile")

// replaceSource is a compare-and-swap, since the application's table is read outside of the transaction.
func replaceSource(tx *outbox.Tx, old, next source) error {
	current, err := readSource(tx)
	if err != nil {
		return err
	}
	if current != old {
		return errOvertaken
	}
	return writeSource(tx, next)
}

// attach makes the database remember a path. A file in place of one that is gone has a first look of its own, which may
// find the same table there.
func attach(tx *outbox.Tx, path string) error {
	s, err := readSource(tx)
	if err != nil {
		return err
	}
	if s.path == path {
		return nil
	}
	if !s.is(path) {
		_, err := platform.Stat(s.path)
		if err == nil { // it may have unread rows, and an application that still writes
			return db.Refuse("this database reads the application's file %s, and can't also read %s: "+
				"name the first, or run `comanda app-db detach` once it has no unread rows", s.path, path)
		}
		wasRead := s.state == reading || s.state == unseen
		if !wasRead {
			s.last = atStart
		}
		s.state = unseen
	}
	s.path = path
	return writeSource(tx, s)
}

// Detach makes the database forget the application's file, and returns its path, or "" if it had none.
func Detach(tx *outbox.Tx, who string) (path string, err error) {
	s, err := readSource(tx)
	if err != nil {
		return "", err
	}
	if !s.isAttached() {
		return "", nil
	}
	if err := outbox.SQL(tx).Do(sqlDetach); err != nil {
		return "", err
	}
	return s.path, tx.Log(who, "app db detached", "", s.path)
}

// RefuseEarlyCatchUp precedes a catch-up. A row that is read after that counts as new, so the table must have been read to its end
// since the restore. Only the rows from before then can have been sent by the lost database.
func RefuseEarlyCatchUp(tx *outbox.Tx) error {
	s, err := readSource(tx)
	if err != nil {
		return err
	}
	epoch, err := tx.Epoch()
	if err != nil {
		return err
	}
	if s.isAttached() && epoch.Open() && s.readEpoch < epoch.Number {
		return unreadRefusal(s.path)
	}
	return nil
}

func unreadRefusal(path string) error {
	return db.Refuse("%s may have unread rows that the lost database has sent, and they would count as new: "+
		"let comanda run until `comanda app-db status` shows none", path)
}
