package appdb

import (
	"context"
	"errors"
	"math"
	"time"

	"comanda/store/internal/appdb/apptable"
	"comanda/store/internal/outbox"
)

// This file has one step of a read: it looks at the application's table, and commits what follows.

var (
	errUndecided = errors.New("the rows that it had at the first look wait for a choice: " +
		"run `comanda app-db start --rows new` to skip them, or `--rows all` to send them")
	errTableGone = errors.New("its table comanda_outbox is gone")
)

func pagesAround(ctx context.Context, t *apptable.Table, p position) (atPosition, atEnd apptable.Page, err error) {
	atPosition, err = t.After(ctx, p.id)
	if err != nil {
		return atPosition, atEnd, err
	}
	atEnd, err = t.After(ctx, math.MaxInt64)
	return atPosition, atEnd, err
}

// lookFirst finds out whether the table has rows that another database may have sent.
func (r *Reader) lookFirst(ctx context.Context, s source) (next source, err error) {
	var atPosition, atEnd apptable.Page
	err = r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		atPosition, atEnd, err = pagesAround(ctx, t, s.last)
		return err
	})
	if err != nil {
		return s, err
	}
	next = s
	switch {
	case atEnd.Previous == nil:
		next.state = reading
		next.last = atStart
	case s.last.isAt(atPosition): // the file has moved
		next.state = reading
	default:
		next.state = undecided
		next.last = positionOf(*atEnd.Previous)
	}
	return next, r.db.Update(ctx, func(tx *outbox.Tx) error { return replaceSource(tx, s, next) })
}

// readPage commits the tickets of the next rows, and returns those rows. If the table is not as it was, it goes back to its start.
func (r *Reader) readPage(ctx context.Context, s source) (page apptable.Page, hasRewound bool, err error) {
	var identity apptable.Identity
	err = r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		if !t.Exists && s.last != atStart {
			return errTableGone
		}
		identity = t.Identity
		page, err = t.After(ctx, s.last.id)
		return err
	})
	if err != nil {
		return page, false, err
	}
	// Without any row up to the position, the application has deleted them all, and none can be unread.
	isIntact := page.Previous == nil || s.last.isAt(page)
	isVerified := r.verified != nil && r.verified.identity == identity && r.db.Jobs().Uptime() < r.verified.until
	if isIntact && page.Previous != nil && !isVerified {
		isIntact, err = r.knowsLastRows(ctx, s)
		if err != nil {
			return page, false, err
		}
	}
	if isIntact {
		err = r.addRows(ctx, s, page.Rows)
	} else {
		err = r.rewind(ctx, s)
	}
	if err != nil {
		return page, false, err
	}
	if !isVerified {
		r.verified = &verification{identity: identity, until: r.db.Jobs().Uptime() + verifiedFor}
	}
	return page, !isIntact, nil
}

// verification says that the last rows were known. It expires, since a file that is copied over another keeps its identity.
type verification struct {
	identity apptable.Identity
	until    time.Duration // an uptime
}

const (
	verifiedRows = 1000
	verifiedFor  = time.Minute
)

// knowsLastRows reports whether reading the last rows up to the position again would add nothing.
func (r *Reader) knowsLastRows(ctx context.Context, s source) (bool, error) {
	var from int64
	err := r.readTable(ctx, s, func(t *apptable.Table) (err error) {
		from, err = t.IDBefore(ctx, s.last.id, verifiedRows)
		return err
	})
	if err != nil {
		return false, err
	}
	knowsAll := true
	err = r.eachPage(ctx, s, from, s.last.id, func(rows []apptable.Row) error {
		return r.db.View(ctx, func(tx *outbox.Tx) error {
			unknown, err := unknownEntries(tx, entriesOf(rows))
			knowsAll = knowsAll && len(unknown) == 0
			return err
		})
	})
	return knowsAll, err
}

// eachPage calls do for the rows above one id and up to another. The application's database is closed meanwhile.
func (r *Reader) eachPage(ctx context.Context, s source, after, through int64, do func([]apptable.Row) error) error {
	for after < through {
		var page apptable.Page
		err := r.readTable(ctx, s, func(t *apptable.Table) (err error) {
			page, err = t.After(ctx, after)
			return err
		})
		if err != nil {
			return err
		}
		rows := page.Rows
		for len(rows) > 0 && rows[len(rows)-1].ID > through {
			rows = rows[:len(rows)-1]
		}
		if len(rows) == 0 {
			return nil
		}
		if err := do(rows); err != nil {
			return err
		}
		after = rows[len(rows)-1].ID
	}
	return nil
}

func (r *Reader) rewind(ctx context.Context, s source) error {
	next := s
	next.last = atStart
	if err := r.db.Update(ctx, func(tx *outbox.Tx) error { return replaceSource(tx, s, next) }); err != nil {
		return err
	}
	r.log.Warn("the application's table differs from what was read, as after its restore; it is read again from its start", "app_db", s.path)
	return nil
}

func (r *Reader) addRows(ctx context.Context, s source, rows []apptable.Row) error {
	if len(rows) == 0 {
		return nil
	}
	next := s
	next.last = positionOf(rows[len(rows)-1])
	entries := entriesOf(rows)
	var deadLetters []entry
	err := r.db.Accept(ctx, func(tx *outbox.Tx) (err error) {
		if err := replaceSource(tx, s, next); err != nil {
			return err
		}
		deadLetters, err = addEntries(tx, entries)
		return err
	})
	if err != nil {
		return err
	}
	for _, e := range deadLetters {
		r.log.Error("a row of the application's table is a dead letter", "key", e.key(), "detail", e.complaint())
	}
	return nil
}
