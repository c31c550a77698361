package appdb

import (
	"context"

	"comanda/store/appdb/apptable"
)

// idleRead is a read that has found no new row in a stopped application's database.
type idleRead struct {
	source   source
	database apptable.Stopped
}

// readPageUnlessIdle does not repeat an idleRead. With no other connection open, SQLite scans the whole WAL for each one.
func (r *Reader) readPageUnlessIdle(ctx context.Context, s source) (page apptable.Page, hasRewound bool, err error) {
	if r.opt.InApplication { // it never opens the file
		return r.readPage(ctx, s)
	}
	database, isStopped := apptable.Source{Path: s.path, Pool: r.opt.Pool}.Stopped()
	this := idleRead{source: s, database: database}
	if isStopped && this == r.idle {
		return page, false, nil
	}
	if isStopped { // this may be the last read, so it must not leave a corrected row for a later one
		r.rereadAt = 0
	}
	page, hasRewound, err = r.readPage(ctx, s)
	if err != nil {
		return page, false, err
	}
	if isStopped && !hasRewound && len(page.Rows) == 0 {
		r.idle = this
	}
	return page, hasRewound, nil
}
