package views

import (
	"cmp"
	"context"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Follower reports the changes to a file by any process: decisions, new tickets, their claims and ends, attempts and operators'
// acts, each once and in sequence order. It holds no transaction between two calls. Of two claims of a ticket between two
// calls it reports the second, since the file keeps no other. It is for one goroutine.
type Follower struct {
	db    *DB
	seq   int64              // everything up to here is told
	open  map[int64]struct{} // tickets that may still change
	tries map[int64]struct{} // attempts that may still end
	last  Place              // at the last call that ended well
}

// Pages are so short that no read keeps the -wal from being emptied.
const (
	followRows  = 10_000
	followLines = 500
)

// Follow begins after the sequence number since, or now if since is negative. It returns ErrRefused for a number that the
// file has not come to.
func (d *DB) Follow(ctx context.Context, since int64) (*Follower, error) {
	f := &Follower{db: d, open: map[int64]struct{}{}, tries: map[int64]struct{}{}}
	err := d.View(ctx, func(tx *Tx) (err error) {
		if f.last, err = CurrentPosition(tx); err != nil || since >= 0 {
			return err
		}
		return cmp.Or(tx.ids(sqlOpenTickets, f.open), tx.ids(sqlOpenAttempts, f.tries))
	})
	if err != nil {
		return nil, err
	}
	f.seq = f.last.seq
	if since < 0 {
		return f, nil
	}
	if since > f.seq {
		return nil, db.Refuse("the file has come to sequence number %d only, and not to %d", f.seq, since)
	}
	f.seq = since
	if err := f.loadWatched(ctx, sqlTicketsFrom, f.open); err != nil {
		return nil, err
	}
	return f, f.loadWatched(ctx, sqlAttemptsFrom, f.tries)
}

// Seq is the sequence number up to which all changes were reported.
func (f *Follower) Seq() int64 { return f.seq }

// The rows that may still change, in the partial indexes, and the newest attempts.
const (
	sqlOpenTickets = `SELECT id FROM outbox WHERE status = 'pending' UNION ALL SELECT id FROM outbox WHERE status = 'processing'
	UNION ALL SELECT id FROM outbox WHERE status = 'dead' UNION ALL SELECT id FROM outbox WHERE status = 'review'`
	sqlOpenAttempts = `SELECT id FROM attempts WHERE ` + outbox.IsUnknown + ` AND ended_at IS NULL
	UNION SELECT id FROM (SELECT id, ended_at FROM attempts ORDER BY id DESC LIMIT 1000) AS newest WHERE ended_at IS NULL`
)

// A page of rows, each with whether it has changed since a sequence number or still may: $1 is the id before the page, $2
// that number.
const (
	sqlTicketsFrom = `SELECT id, status IN ('pending', 'processing', 'dead', 'review') OR claimed_seq > $2 OR ended_seq > $2
	FROM outbox WHERE id > $1 ORDER BY id LIMIT $3`
	sqlAttemptsFrom = `SELECT id, ended_at IS NULL OR ended_seq > $2 FROM attempts WHERE id > $1 ORDER BY id LIMIT $3`
)

func (tx *Tx) ids(text string, into map[int64]struct{}, args ...any) error {
	return tx.sql.Each(text, args, func(scan func(...any) error) error {
		var id int64
		err := scan(&id)
		into[id] = struct{}{}
		return err
	})
}

// loadWatched finds the rows that a follower must watch if it begins in the past.
func (f *Follower) loadWatched(ctx context.Context, text string, into map[int64]struct{}) error {
	for last, n := int64(0), followRows; n == followRows; {
		n = 0
		err := f.db.View(ctx, func(tx *Tx) error {
			return tx.sql.Each(text, []any{last, f.seq, followRows}, func(scan func(...any) error) error {
				var may bool
				if err := scan(&last, &may); err != nil {
					return err
				}
				n++
				if may {
					into[last] = struct{}{}
				}
				return nil
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// found is a sequence number and the row that has it.
type found struct {
	seq, id int64
	tell    teller
}

// Place is how far the file has come at one moment.
type Place struct {
	seq, at  int64
	standing string          // see sqlUnsequenced
	offline  map[string]bool // by target
}

// CurrentPosition is where a Follower begins.
func CurrentPosition(tx *Tx) (h Place, err error) {
	h.at, h.offline = tx.Now(), map[string]bool{}
	if h.seq, err = tx.sql.CommittedSeq(); err != nil {
		return h, err
	}
	if _, err = tx.sql.Find(sqlUnsequenced, nil, &h.standing); err != nil {
		return h, err
	}
	targets, err := tx.Targets()
	for _, t := range targets {
		h.offline[t.Name] = t.OfflineSince != nil
	}
	return h, err
}

func (f *Follower) readPosition(ctx context.Context) (h Place, err error) {
	err = f.db.View(ctx, func(tx *Tx) (err error) {
		h, err = CurrentPosition(tx)
		return err
	})
	return h, err
}

// Next passes the changes since its last call to tell, in pages of whole sequence numbers. After an error the next call
// goes on behind the last page that tell took.
func (f *Follower) Next(ctx context.Context, tell func([]Change) error) error {
	now, err := f.readPosition(ctx)
	if err != nil {
		return err
	}
	return f.advance(ctx, now, tell)
}

func (f *Follower) advance(ctx context.Context, now Place, tell func([]Change) error) error {
	if now.seq > f.seq {
		if err := f.catchUp(ctx, now.seq, tell); err != nil {
			return err
		}
	}
	if moved := f.reachChanges(now.offline, now.at); len(moved) > 0 {
		if err := tell(moved); err != nil {
			return err
		}
	}
	f.last = now
	return nil
}

func (f *Follower) catchUp(ctx context.Context, to int64, tell func([]Change) error) error {
	all, err := f.addedRows(ctx, to)
	if err != nil {
		return err
	}
	if err := f.watchReopened(ctx); err != nil {
		return err
	}
	tickets, endedTickets, err := f.changedAmong(ctx, to, sqlTicketSeqs, f.open, ticketTellers)
	if err != nil {
		return err
	}
	attempts, endedAttempts, err := f.changedAmong(ctx, to, sqlAttemptSeqs, f.tries, attemptTellers)
	if err != nil {
		return err
	}
	byID := func(a, b found) int { return cmp.Compare(a.id, b.id) } // PostgreSQL returns the rows of one claim in any order
	slices.SortStableFunc(tickets, byID)
	slices.SortStableFunc(attempts, byID)
	all = slices.Concat(attempts, all, tickets) // under one number the cause comes first
	slices.SortStableFunc(all, func(a, b found) int { return cmp.Compare(a.seq, b.seq) })
	if err := f.tellAll(ctx, all, tell); err != nil {
		return err
	}
	f.seq = to
	for _, id := range endedTickets { // not before it is told
		delete(f.open, id)
	}
	for _, id := range endedAttempts {
		delete(f.tries, id)
	}
	return nil
}

// tellAll reads the rows again and tells them. A number that its row no longer has belonged to an earlier claim.
func (f *Follower) tellAll(ctx context.Context, all []found, tell func([]Change) error) error {
	for len(all) > 0 {
		n := min(followLines, len(all))
		for n < len(all) && all[n].seq == all[n-1].seq {
			n++
		}
		var lines []Change
		err := f.db.View(ctx, func(tx *Tx) error {
			lines = lines[:0]
			for _, one := range all[:n] {
				err := one.tell(tx, one.id, func(about Change, moments ...Moment) {
					for _, m := range moments {
						if m.Seq == one.seq {
							about.Seq, about.At, about.Kind, about.Text = m.Seq, m.At, m.Kind, m.Text
							lines = append(lines, about)
						}
					}
				})
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		if len(lines) > 0 {
			if err := tell(lines); err != nil {
				return err
			}
		}
		f.seq, all = all[n-1].seq, all[n:]
	}
	return nil
}

// reachChanges reports targets that went offline or came back. Such a change has no sequence number, so it comes last, and a
// follower that begins later does not hear of it.
func (f *Follower) reachChanges(now map[string]bool, at int64) (lines []Change) {
	for name, off := range now {
		text := map[bool]string{true: name + " can't be reached", false: name + " is reached again"}[off]
		if off != f.last.offline[name] {
			lines = append(lines, Change{Seq: f.seq, At: at, Kind: "target", Text: text, Target: name})
		}
	}
	slices.SortFunc(lines, func(a, b Change) int { return cmp.Compare(a.Target, b.Target) })
	return lines
}
