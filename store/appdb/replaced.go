package appdb

import (
	"context"
	"errors"
	"fmt"
	"math"

	"comanda/store/appdb/apptable"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// This file tells the history in a replaced file, which another database may have sent, from new rows.

// textOf leaves the device out, since its number may change at a boot.
func textOf(identity apptable.Identity) string {
	return fmt.Sprintf("%d %d %d", identity.File.Inode, identity.SchemaVersion, identity.Lasting.BornAt)
}

// storedIdentity parses textOf. A part that an earlier release has not stored is 0.
func (s source) storedIdentity() (file platform.Identity, schemaVersion int64) {
	var inode uint64
	_, _ = fmt.Sscan(s.identity, &inode, &schemaVersion, &file.BornAt)
	file.Inode = int64(inode)
	return file, schemaVersion
}

// identityToStore keeps the stored identity while a pool may still have the file open that was at its path before. That file's
// empty table would otherwise vouch for the new one's rows.
func (r *Reader) identityToStore(s source, identity apptable.Identity, page apptable.Page) string {
	if r.firstFile == nil {
		r.firstFile = &identity.File
	}
	mayReadOldFile := r.opt.Pool != nil && identity.File != *r.firstFile
	if mayReadOldFile && len(page.Rows) == 0 {
		return s.identity
	}
	return textOf(identity)
}

// doubt says how far a read can trust that it has the table of the last read before it.
type doubt int

const (
	sameTable    doubt = iota
	changedTable       // a migration, a deletion, or a copy over the file
	unknownFile        // nothing ties its rows to those that were read
)

// doubtOf takes the page above the position.
func (r *Reader) doubtOf(s source, identity apptable.Identity, page apptable.Page) doubt {
	file, schemaVersion := s.storedIdentity()
	isStarting := r.verified == nil
	// A copy over the file keeps its identity, and an empty table has left no row by which to recognise it.
	mayBeOverwritten := isStarting && s.last == neverRead
	if mayBeOverwritten || identity.Lasting.Differs(file) {
		return unknownFile
	}
	// Here the inode counts even on a filesystem on which a mount may change it.
	isAsStored := file.Inode == int64(identity.File.Inode) && schemaVersion == identity.SchemaVersion
	if s.identity != "" && !isAsStored {
		return changedTable
	}
	// An application that deletes the rows that were read does this with every page.
	goesOnAfterDeletion := page.Previous == nil && len(page.Rows) > 0 && s.last.isFollowedBy(page.Rows[0].ID)
	if !s.last.isRow() || s.last.isAt(page) || goesOnAfterDeletion {
		return sameTable
	}
	return changedTable
}

func (p position) isFollowedBy(id int64) bool { return p.id > 0 && id-1 == p.id }

// fewRows are so many as an application may commit right after a migration.
const fewRows = 10

var errGoesOn = errors.New("the first unknown row directly follows the position")

// askIfHistory returns errUndecided if the rows above an id look like a history, and makes the table wait for a choice. That takes
// more than fewRows unknown ones. In a changedTable they must also be the majority, and not directly follow the position.
func (r *Reader) askIfHistory(ctx context.Context, s source, d doubt, after int64) error {
	if d == sameTable {
		return nil
	}
	var atEnd apptable.Page
	next := s
	err := r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		next.identity = textOf(t.Identity)
		atEnd, err = t.After(ctx, math.MaxInt64)
		return err
	})
	if err != nil {
		return err
	}
	if atEnd.Previous == nil {
		return nil
	}
	next.state = undecided
	next.last = positionOf(*atEnd.Previous)
	unknown, err := r.countUnknown(ctx, s, d, after, next.last.id)
	if errors.Is(err, errGoesOn) {
		return nil
	}
	if err != nil {
		return err
	}
	if unknown <= fewRows {
		return nil
	}
	var all int64
	err = r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		all, err = t.CountThrough(ctx, next.last.id)
		return err
	})
	if err != nil {
		return err
	}
	if d == changedTable && 2*unknown <= all {
		return nil
	}
	err = r.db.Update(ctx, func(tx *outbox.Tx) error { return replaceSource(tx, s, next) })
	if err != nil {
		return err
	}
	r.log.Warn("the application's file may have been replaced, so its rows wait for a choice",
		"app_db", s.path, "rows", all, "unknown", unknown)
	return errUndecided
}

// countUnknown counts a bad row that was corrected as known, since its open dead letter has its id and its key.
func (r *Reader) countUnknown(ctx context.Context, s source, d doubt, after, through int64) (count int64, err error) {
	open, err := r.readOpenRows(ctx)
	if err != nil {
		return 0, err
	}
	err = r.eachPage(ctx, s, after, through, func(rows []apptable.Row) error {
		unknown, err := r.unknownRows(ctx, rows)
		if err != nil {
			return err
		}
		for _, e := range unknown {
			if open.has(e.row) {
				continue
			}
			if d == changedTable && count == 0 && s.last.isFollowedBy(e.row.ID) {
				return errGoesOn
			}
			count++
		}
		return nil
	})
	return count, err
}
