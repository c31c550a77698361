package appdb

import (
	"context"
	"errors"
	"fmt"
	"math"

	"comanda/store/appdb/apptable"
	"comanda/store/outbox"
)

// This file tells the history in a replaced file, which another database may have sent, from new rows.

// textOf leaves the device out, since its number may change at a boot.
func textOf(identity apptable.Identity) string {
	return fmt.Sprintf("%d %d", identity.File.Inode, identity.SchemaVersion)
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

// mayBeReplaced takes the page above the position.
func (s source) mayBeReplaced(identity apptable.Identity, page apptable.Page) bool {
	if s.identity != "" && s.identity != textOf(identity) {
		return true
	}
	if s.last == atStart || s.last.isAt(page) {
		return false
	}
	// An application that deletes the rows that were read gets here with every page.
	goesOnAfterDeletion := page.Previous == nil && len(page.Rows) > 0 && s.last.isFollowedBy(page.Rows[0].ID)
	return !goesOnAfterDeletion
}

func (p position) isFollowedBy(id int64) bool { return p.id > 0 && id-1 == p.id }

// fewRows are so many as an application may commit right after a migration.
const fewRows = 10

var errGoesOn = errors.New("the first unknown row directly follows the position")

// askIfHistory returns errUndecided if the rows above an id look like a history, and makes the table wait for a choice.
func (r *Reader) askIfHistory(ctx context.Context, s source, after int64) error {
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
	unknown, err := r.countUnknown(ctx, s, after, next.last.id)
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
	if 2*unknown <= all {
		return nil
	}
	err = r.db.Update(ctx, func(tx *outbox.Tx) error { return replaceSource(tx, s, next) })
	if err != nil {
		return err
	}
	r.log.Warn("the application's file seems to be replaced, so its rows wait for a choice",
		"app_db", s.path, "rows", all, "unknown", unknown)
	return errUndecided
}

// countUnknown counts a bad row that was corrected as known, since its open dead letter has its id and its key.
func (r *Reader) countUnknown(ctx context.Context, s source, after, through int64) (count int64, err error) {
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
			if count == 0 && s.last.isFollowedBy(e.row.ID) {
				return errGoesOn
			}
			count++
		}
		return nil
	})
	return count, err
}
