package appdb

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"comanda/store/appdb/apptable"
	"comanda/store/outbox"
)

// This file follows a bad row after it has become a dead letter.

// rowName is the payload of a dead letter. The row's own stays out, since it may have personal data.
type rowName struct {
	AggregateID string `json:"aggregate_id"`
	EffectType  string `json:"effect_type"`
	ID          int64  `json:"id"`
	Key         string `json:"idempotency_key"`
}

func nameOf(row apptable.Row) rowName {
	beginning := func(v apptable.Value) string { return string([]rune(fmt.Sprintf("%.1000s", v.Text))) } // valid UTF-8, as in JSON
	return rowName{ID: row.ID, AggregateID: beginning(row.AggregateID), EffectType: beginning(row.EffectType), Key: beginning(row.Key)}
}

// mayBecome reports whether the row with the same id can be a correction of this one. After a restore it may be another row.
func (n rowName) mayBecome(now rowName) bool {
	return n.Key == now.Key || n.Key == "" || n.hasSubjectOf(now)
}

func (n rowName) hasSubjectOf(other rowName) bool {
	return n.AggregateID == other.AggregateID && n.EffectType == other.EffectType
}

type deadLetter struct {
	id     int64
	status string
	row    rowName

	// hasTicket says that a later ticket has the row's key, as when the row was inserted again or has got another id.
	hasTicket bool
}

// The statements on open dead letters use the index outbox_aside, and the last one outbox_effect_type.
const (
	selectLetters = `SELECT id, status, payload, EXISTS (SELECT 1 FROM outbox AS later WHERE later.id > outbox.id
		AND later.idempotency_key = CASE WHEN json_valid(outbox.payload)
			THEN /*SQLite*/ outbox.payload ->> 'idempotency_key' /*PostgreSQL ''*/ END)
	FROM outbox WHERE effect_type = 'comanda.row' AND id > $1`
	isAside          = ` AND status <> 'pending' AND status <> 'processing' AND status <> 'done'`
	sqlOpenLetters   = selectLetters + isAside + ` AND status = 'dead' ORDER BY id LIMIT 200`
	sqlReviewLetters = selectLetters + isAside + ` AND status = 'review' ORDER BY id LIMIT 200` // an operator has retried them
	// An operator has discarded these, or has said that they were done by hand.
	sqlClosedLetters = selectLetters + ` AND effect_type <> ''
	AND (status || '' = 'done' OR status || '' = 'discarded' AND cause = 'discarded') ORDER BY id LIMIT 200`
)

// eachDeadLetters calls do for each batch of dead letters, outside of any transaction.
func (r *Reader) eachDeadLetters(ctx context.Context, statement string, do func([]deadLetter) error) error {
	var after int64
	for {
		var letters []deadLetter
		err := r.db.View(ctx, func(tx *outbox.Tx) error {
			letters = nil
			return outbox.SQL(tx).Each(statement, []any{after}, func(scan func(...any) error) error {
				var letter deadLetter
				var payload string
				err := scan(&letter.id, &letter.status, &payload, &letter.hasTicket)
				_ = json.Unmarshal([]byte(payload), &letter.row) // one whose payload is lost names no row
				letters = append(letters, letter)
				return err
			})
		})
		if err != nil {
			return err
		}
		if len(letters) == 0 {
			return nil
		}
		err = do(letters)
		if err != nil {
			return err
		}
		after = letters[len(letters)-1].id
	}
}

// eachRowOf calls do for a batch of dead letters at a time, with those of their rows that the table still has.
func (r *Reader) eachRowOf(ctx context.Context, s source, checked apptable.Identity, statement string,
	do func([]deadLetter, map[int64]apptable.Row) error) error {
	return r.eachDeadLetters(ctx, statement, func(letters []deadLetter) error {
		for len(letters) > 0 {
			ids := make([]int64, len(letters))
			for i, letter := range letters {
				ids[i] = letter.row.ID
			}
			var rows map[int64]apptable.Row
			var asked int
			var identity apptable.Identity
			err := r.readTable(ctx, s, func(t *apptable.Table) (err error) {
				rows, asked, err = t.WithIDs(ctx, ids)
				if err != nil {
					return err
				}
				identity, err = t.IdentityNow(ctx)
				return err
			})
			if err != nil {
				return err
			}
			if identity != checked { // these rows may be a history
				return errOvertaken
			}
			err = do(letters[:asked], rows)
			if err != nil {
				return err
			}
			letters = letters[asked:]
		}
		return nil
	})
}

// The pause between two readings of the bad rows grows with their number, so that they take a small share of a core.
const (
	rereadPause       = 250 * time.Millisecond
	rereadPausePerRow = 5 * time.Millisecond
)

// rereadBadRows reads the row of each open dead letter again, since no position shows that it was corrected.
func (r *Reader) rereadBadRows(ctx context.Context, s source, checked apptable.Identity) error {
	if r.db.Jobs().Uptime() < r.rereadAt {
		return nil
	}
	pause := rereadPause
	for _, statement := range []string{sqlOpenLetters, sqlReviewLetters} {
		err := r.eachRowOf(ctx, s, checked, statement, func(letters []deadLetter, rows map[int64]apptable.Row) error {
			stillBad, err := r.readCorrections(ctx, s, letters, rows)
			pause += time.Duration(stillBad) * rereadPausePerRow
			return err
		})
		if err != nil {
			return err
		}
	}
	r.rereadAt = r.db.Jobs().Uptime() + pause
	return nil
}

// readCorrections writes only if a row has changed. Its ticket, or its next dead letter, commits with the end of the old one.
func (r *Reader) readCorrections(ctx context.Context, s source, letters []deadLetter,
	rows map[int64]apptable.Row) (stillBad int, err error) {
	var found []apptable.Row
	for _, letter := range letters {
		row, exists := rows[letter.row.ID]
		if exists {
			found = append(found, row)
		}
	}
	entries := entriesOf(found)
	var ended []deadLetter
	var hasWork bool
	err = r.db.View(ctx, func(tx *outbox.Tx) error {
		judged, err := judge(tx, entries)
		ended = endedLetters(letters, judged)
		hasWork = len(ended) > 0 || len(unknownOf(judged)) > 0
		return err
	})
	if err != nil {
		return 0, err
	}
	if !hasWork {
		return len(letters), nil
	}
	err = r.commitEntries(ctx, s, s, entries, func(tx *outbox.Tx, judged []entry) error {
		for _, letter := range endedLetters(letters, judged) {
			why := outbox.Plainly(fmt.Sprintf("row %d of comanda_outbox was changed, and has been read again", letter.row.ID))
			err := outbox.Discard(tx, outbox.Ticket{ID: letter.id, Status: letter.status}, why)
			if err != nil {
				return err
			}
		}
		return nil
	})
	return len(letters) - len(ended), err
}

// endedLetters leaves the dead letter of a deleted row open, since that row was never sent.
func endedLetters(letters []deadLetter, judged []entry) (ended []deadLetter) {
	byID := map[int64]entry{}
	for _, e := range judged {
		byID[e.row.ID] = e
	}
	for _, letter := range letters {
		e, exists := byID[letter.row.ID]
		hasEnded := letter.hasTicket
		if exists && letter.row.mayBecome(nameOf(e.row)) {
			// A row that is bad in a known way gets no new dead letter, so only this one has it read again.
			// A key that is only remembered may be that of the ticket with which the row conflicts.
			hasOwnTicket := e.fault == nil && !e.isPruned
			hasEnded = hasOwnTicket || !e.isKnown
		}
		if hasEnded {
			ended = append(ended, letter)
		}
	}
	return ended
}

// openRows has the key of each row with an open dead letter, by its id.
type openRows map[int64]string

func (o openRows) has(row apptable.Row) bool {
	key, isOpen := o[row.ID]
	return isOpen && key == nameOf(row).Key
}

func (r *Reader) readOpenRows(ctx context.Context) (openRows, error) {
	open := openRows{}
	err := r.eachDeadLetters(ctx, sqlOpenLetters, func(letters []deadLetter) error {
		for _, letter := range letters {
			open[letter.row.ID] = letter.row.Key
		}
		return nil
	})
	return open, err
}

// skipClosedRows precedes a reading from the start. The operator who has closed a row's dead letter may have had its effect done in
// another way, so a later correction of that row must not send it.
func (r *Reader) skipClosedRows(ctx context.Context, s source) error {
	keys := map[string]bool{} // a rebuilt table may have other ids
	keyless := map[int64]rowName{}
	err := r.eachDeadLetters(ctx, sqlClosedLetters, func(letters []deadLetter) error {
		for _, letter := range letters {
			if letter.row.Key == "" {
				keyless[letter.row.ID] = letter.row
			} else if !letter.hasTicket {
				keys[letter.row.Key] = true
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(keys)+len(keyless) == 0 {
		return nil
	}
	return r.eachPage(ctx, s, apptable.BeforeFirst, math.MaxInt64, func(rows []apptable.Row) error {
		var closed []apptable.Row
		for _, row := range rows {
			was, hadNoKey := keyless[row.ID]
			hasGotAKey := hadNoKey && row.Key.Text != "" && was.hasSubjectOf(nameOf(row))
			if keys[row.Key.Text] || hasGotAKey {
				closed = append(closed, row)
			}
		}
		return r.skipRows(ctx, closed)
	})
}

func (r *Reader) skipRows(ctx context.Context, rows []apptable.Row) error {
	if len(rows) == 0 {
		return nil
	}
	entries := entriesOf(rows)
	var skipped []entry
	err := r.db.Update(ctx, func(tx *outbox.Tx) (err error) {
		skipped, err = skipEntries(tx, entries)
		return err
	})
	if err != nil {
		return err
	}
	for _, e := range skipped {
		r.log.Warn("a changed row of the application's table is not sent, since its dead letter was closed", "row", e.row.ID)
	}
	return nil
}
