package appdb

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"

	"comanda/schema/translate"
	"comanda/store/appdb/apptable"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// This file serves commands and the metrics, which open the file that the database remembers.

// Status says how far the application's table has been read.
type Status struct {
	Path         string `json:"path"` // "" if the database reads none
	AwaitsChoice bool   `json:"awaits_choice"`
	HasTable     bool   `json:"has_table"`
	Unread       int64  `json:"unread"` // rows, or -1 if only the running server can open the file
	Found        int64  `json:"found"`  // those of them that the first look has found, while they wait for a choice
	Error        string `json:"error"`  // why it can't be read, or ""

	// Warning is the running server's on a file that it can read, or "".
	Warning string `json:"warning"`
	// FromServer says that this process sees something else than the running server, and that the status is the server's.
	FromServer bool `json:"from_server"`

	newestID int64
	position position // of the reader
}

func sourceOf(ctx context.Context, db *outbox.DB) (r *Reader, s source, err error) {
	r = &Reader{db: db, log: db.Options().Log}
	if pooled, exists := pooledReaders.Load(db); exists {
		r.opt = pooled.(*Reader).opt
	}
	if db.OnServer() {
		return r, s, nil
	}
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		s, err = readSource(tx)
		return err
	})
	return r, s, err
}

// StatusOf says what the running server sees, or without one what this process sees. It returns an error only if comanda's own
// database can't be read.
func StatusOf(ctx context.Context, db *outbox.DB) (Status, error) {
	status, err := statusNow(ctx, db)
	if err != nil {
		return Status{}, err
	}
	if !status.FromServer {
		return status, nil
	}
	// The file may have been mended or removed since the server's last read, so wait for its next one.
	err = wake.Sleep(ctx, retryRead+blindPoll)
	if err != nil {
		return Status{}, err
	}
	return statusNow(ctx, db)
}

func statusNow(ctx context.Context, db *outbox.DB) (Status, error) {
	own, err := ownStatus(ctx, db)
	if err != nil {
		return Status{}, err
	}
	if own.Path == "" {
		return own, nil
	}
	server, err := runningReport(ctx, db, own.Path)
	if err != nil {
		return Status{}, err
	}
	if server == nil {
		return own, nil
	}
	own.Warning = server.Warning
	hasSameView := server.View == viewOf(own.Path)
	onlyServerFails := server.Error != "" && own.Error == ""
	if hasSameView && !onlyServerFails {
		return own, nil
	}
	status := Status{
		Path: own.Path, AwaitsChoice: own.AwaitsChoice, Unread: -1,
		HasTable: server.HasTable, Error: server.Error, Warning: server.Warning, FromServer: true,
	}
	if hasSameView {
		status.Unread = own.Unread
	}
	return status, nil
}

// ownStatus opens the application's file.
func ownStatus(ctx context.Context, db *outbox.DB) (Status, error) {
	r, s, err := sourceOf(ctx, db)
	if err != nil {
		return Status{}, err
	}
	status := Status{Path: s.path, AwaitsChoice: s.awaitsChoice()}
	if !s.isAttached() {
		return status, nil
	}
	err = r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		status.HasTable = t.Exists
		if !t.Exists && s.state == reading && s.last.isRow() {
			return errTableGone
		}
		page, err := t.After(ctx, s.last.id)
		if err != nil {
			return err
		}
		status.newestID = page.NewestID
		status.position = s.last
		from := s.last
		isIntact := page.Previous == nil || s.last.isAt(page)
		if s.awaitsChoice() || !isIntact {
			from = atStart
		}
		status.Unread, err = t.CountAfter(ctx, from.id)
		if err != nil {
			return err
		}
		if !s.awaitsChoice() {
			return nil
		}
		newRows, err := t.CountAfter(ctx, s.last.id)
		status.Found = max(0, status.Unread-newRows)
		return err
	})
	if err != nil { // the counts may be those of a read that was rejected
		status = Status{Path: status.Path, AwaitsChoice: status.AwaitsChoice}
		status.Error = translate.Text(err)
	}
	return status, nil
}

// RefuseUnread precedes the command that catches up.
func RefuseUnread(ctx context.Context, db *outbox.DB) error {
	found, err := hasUnread(ctx, db)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	_, s, err := sourceOf(ctx, db)
	if err != nil {
		return err
	}
	return unreadRefusal(s.path)
}

// hasUnread gives a running reader two seconds for the rows that are there now, and reports whether any may still be unread. It makes
// no tickets itself, since a command may see another file at that path than the application does.
func hasUnread(ctx context.Context, db *outbox.DB) (bool, error) {
	const polls, pollInterval = 40, 50 * time.Millisecond
	first, err := StatusOf(ctx, db)
	if err != nil {
		return false, err
	}
	if first.Unread == 0 && first.Error == "" {
		return false, nil
	}
	if first.newestID == 0 { // this process can't read the table
		return true, nil
	}
	for range polls {
		err := wake.Sleep(ctx, pollInterval)
		if err != nil {
			return false, err
		}
		_, s, err := sourceOf(ctx, db)
		if err != nil {
			return false, err
		}
		hasMoved := s.last != first.position // an old position may be above all rows of a table that was rebuilt
		if s.state == reading && hasMoved && s.last.id >= first.newestID {
			return false, nil
		}
	}
	return true, nil
}

// Choose ends the wait of a table that had unknown rows at the first look at a new or a replaced file, and counts the rows that it
// skips. Rows that were committed since that look are sent in either case, and known rows in neither.
func Choose(ctx context.Context, database *outbox.DB, sendsAll bool, who string) (skipped int, err error) {
	r, s, err := sourceOf(ctx, database)
	switch {
	case err != nil:
		return 0, err
	case !s.isAttached():
		return 0, db.Refuse("this database reads no application's file: start comanda once with --app-db, or your program with Config.AppDB")
	case !s.awaitsChoice():
		return 0, db.Refuse("no row of %s waits for a choice: `comanda app-db status` says how it stands", s.path)
	case sendsAll && s.state == skipping:
		return 0, db.Refuse("an interrupted command has skipped some rows of %s already: repeat it with --rows new", s.path)
	}
	next := s
	next.last = atStart
	if sendsAll {
		next.identity, err = r.prepareToSendAll(ctx, s)
		if err != nil {
			return 0, fmt.Errorf("read %s: %w", s.path, err)
		}
	} else {
		if err := r.refuseChangedTable(ctx, s); err != nil {
			return 0, err
		}
		s, next.last, skipped, err = r.skipFound(ctx, s)
		if err != nil {
			return skipped, fmt.Errorf("skip the rows of %s: %w", s.path, err)
		}
	}
	next.state = reading
	return skipped, database.Update(ctx, func(tx *outbox.Tx) error {
		if err := replaceSource(tx, s, next); err != nil {
			return err
		}
		if sendsAll {
			return tx.Log(who, "app db rows sent", "", s.path)
		}
		return tx.Log(who, "app db rows skipped", "", s.path)
	})
}

// prepareToSendAll returns the identity of the file as it is now, for which the choice is made. The file is needed only if an
// operator has closed dead letters. Without it, a change since the look may be asked about again.
func (r *Reader) prepareToSendAll(ctx context.Context, s source) (identity string, err error) {
	var now apptable.Identity
	identity = s.identity
	err = r.readTable(ctx, s, func(t *apptable.Table) error {
		now = t.Identity
		return nil
	})
	if err == nil {
		identity = textOf(now)
	}
	return identity, r.skipClosedRows(ctx, s)
}

// refuseChangedTable repeats the first look if its last row is no longer there as it was, since the rows that have come after that
// look can't be told from the others then.
func (r *Reader) refuseChangedTable(ctx context.Context, s source) error {
	var atPosition, atEnd apptable.Page
	err := r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		if !t.Exists { // no key could be stored, so its old rows would be sent when it is back
			return errTableGone
		}
		atPosition, atEnd, err = pagesAround(ctx, t, s.last)
		return err
	})
	if err != nil {
		return fmt.Errorf("read %s: %w", s.path, err)
	}
	if atPosition.Previous == nil || atEnd.Previous == nil || s.last.isAt(atPosition) {
		return nil
	}
	next := s
	next.last = positionOf(*atEnd.Previous)
	if err := r.db.Update(ctx, func(tx *outbox.Tx) error { return replaceSource(tx, s, next) }); err != nil {
		return err
	}
	return db.Refuse("the table in %s has changed since the first look, so its new rows can't be told from the old ones, and none was "+
		"skipped. Repeat this command to skip every row that it has now, or delete the old rows and choose --rows all", s.path)
}

// skipFound stores the keys of the rows that the first look has found. It returns the source as it stands then, and the last such row.
func (r *Reader) skipFound(ctx context.Context, s source) (_ source, last position, skipped int, err error) {
	last = atStart
	open, err := r.readOpenRows(ctx) // these were never sent, and are sent when they are corrected
	if err != nil {
		return s, last, 0, err
	}
	err = r.eachPage(ctx, s, apptable.BeforeFirst, s.last.id, func(rows []apptable.Row) error {
		next := s
		next.state = skipping
		entries := entriesOf(slices.DeleteFunc(slices.Clone(rows), open.has))
		var unknown []entry
		err := r.db.Update(ctx, func(tx *outbox.Tx) (err error) {
			if err := replaceSource(tx, s, next); err != nil {
				return err
			}
			unknown, err = skipEntries(tx, entries)
			return err
		})
		s = next
		last = positionOf(rows[len(rows)-1])
		skipped += len(unknown)
		return err
	})
	return s, last, skipped, err
}

// HasUnreadRows waits briefly for a running reader, and reports whether the application's table may still have unread rows. That
// includes a table that can't be read. It opens that file too.
func HasUnreadRows(ctx context.Context, db *outbox.DB) (bool, error) {
	found, err := hasUnread(ctx, db)
	if err != nil {
		return false, fmt.Errorf("look for the application's unread rows: %w", err)
	}
	return found, nil
}

// IsSQLite asks an application's pool which database it has.
func IsSQLite(ctx context.Context, pool *sql.DB) (bool, error) {
	path, err := apptable.PathOf(ctx, pool)
	return path != "", err
}
