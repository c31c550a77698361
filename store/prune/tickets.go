package prune

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// An application's tickets are pruned one by one, by the age of their own end, whatever their aggregate is. First a ticket
// loses its requests, and later its row. From the first of these on, its key stands in pruned_keys.

// ownEffect is an application's effect that has finished tickets.
type ownEffect struct {
	name     string
	keepMS   int64 // 0: the file's days apply
	lookedUp bool

	requests, rows Horizon
	controls       []int64 // the tickets that its lookups are tested with, which stay whole
}

const sqlFinishedEffects = `SELECT DISTINCT c.effect_type, coalesce(r.keep_ms, 0), coalesce(r.looked_up, 0) <> 0
	FROM ` + outbox.TicketCounts + ` AS c LEFT JOIN effect_retention AS r ON r.effect_type = c.effect_type
	WHERE c.status IN ('done', 'discarded') AND c.n > 0 ORDER BY 1`

// pruneOwnEffects prunes the finished tickets of all of an application's effects.
func (d *DB) pruneOwnEffects(ctx context.Context, p Job, r *PruneReport) error {
	var effects []ownEffect
	err := d.View(ctx, func(tx *Tx) (err error) {
		effects, err = db.Collect(tx.sql, sqlFinishedEffects, nil, func(scan func(...any) error, e *ownEffect) error {
			return scan(&e.name, &e.keepMS, &e.lookedUp)
		})
		return err
	})
	if err != nil {
		return err
	}
	for _, e := range effects {
		if !outbox.IsOwnEffect(e.name) || (p.onlyByKeep && e.keepMS == 0) {
			continue
		}
		if err := d.pruneOwnEffect(ctx, p, e, r); err != nil {
			return fmt.Errorf("prune the tickets of %s: %w", e.name, err)
		}
	}
	return nil
}

// ownSliceRows is how many tickets of an effect one read covers.
const ownSliceRows = 1000

const (
	hasLetter = outbox.HasRequestData + ` OR (SELECT count(*) FROM private_letters WHERE ticket_id = outbox.id) > 0`

	// A discarded ticket whose effect has happened after all does not count as discarded: it is shown to a person.
	ownColumns = `id, seq, max(seq, ended_seq), coalesce(processed_at, 0), status = 'done',
	CASE status WHEN 'discarded' THEN (SELECT count(*) FROM ledger WHERE effect_key = idempotency_key) = 0 ELSE FALSE END,
	` + hasLetter + `,
	coalesce(octet_length(payload), 0) + coalesce(octet_length(wire_body), 0), (SELECT count(*) FROM attempts WHERE ticket_id = outbox.id), ` + isOfRun + `, ` + hasSpentRequest
	// By outbox_effect_type, whose predicate it repeats.
	sqlOwnSlice   = `SELECT ` + ownColumns + ` FROM outbox WHERE effect_type = $1 AND effect_type <> '' AND id > $2 ORDER BY id LIMIT $3`
	sqlOwnTickets = `SELECT ` + ownColumns + ` FROM outbox WHERE id` + inSet + ` ORDER BY id`
)

// ownTicket is what pruning reads of a ticket.
type ownTicket struct {
	id, seq           int64
	endedSeq, endedAt int64
	done, discarded   bool
	hasLetter         bool
	bytes, attempts   int
	isOfRun           bool // see runs.go
	hasSpentRequest   bool // see step_requests.go
}

func scanOwnTicket(scan func(...any) error, t *ownTicket) error {
	return scan(&t.id, &t.seq, &t.endedSeq, &t.endedAt, &t.done, &t.discarded, &t.hasLetter, &t.bytes, &t.attempts, &t.isOfRun, &t.hasSpentRequest)
}

// loses says what goes of a ticket. Its requests never outlast its row.
func (e ownEffect) loses(p Job, t ownTicket) (requests, row bool) {
	finished := t.done || t.discarded
	if !finished || slices.Contains(e.controls, t.id) {
		return false, false
	}
	if t.isOfRun {
		return p.losesStepRequest(t), false
	}
	row = e.rows.old(t.endedSeq, t.endedAt)
	hasRequests := t.hasLetter || t.attempts > 0
	return row || (hasRequests && e.requests.old(t.endedSeq, t.endedAt)), row
}

func (d *DB) pruneOwnEffect(ctx context.Context, p Job, e ownEffect, r *PruneReport) (err error) {
	e.requests, e.rows = p.Bodies, p.Tickets
	if e.keepMS > 0 {
		e.rows, err = d.horizonOf(ctx, time.Duration(e.keepMS)*time.Millisecond, p.TrustClock)
		if err != nil {
			return err
		}
	}
	if p.onlyByKeep {
		e.requests = e.rows
	}
	for after := int64(math.MinInt64); ; {
		var slice []ownTicket
		err := d.View(ctx, func(tx *Tx) (err error) {
			if e.lookedUp {
				if e.controls, err = tx.controlsOf(e.name); err != nil {
					return err
				}
			}
			slice, err = db.Collect(tx.sql, sqlOwnSlice, []any{e.name, after, ownSliceRows}, scanOwnTicket)
			return err
		})
		if err != nil {
			return err
		}
		if !e.mayHoldOld(slice) {
			return nil
		}
		after = slice[len(slice)-1].id
		if err := d.pruneSets(ctx, p, e, e.setsOf(p, slice), r); err != nil {
			return err
		}
	}
}

// mayHoldOld reports whether a slice has a ticket that was added before the horizons. If a whole slice came later, so did
// the tickets behind it, and a night need not read all that are kept.
func (e ownEffect) mayHoldOld(slice []ownTicket) bool {
	youngSeq := max(e.requests.youngSeq, e.rows.youngSeq)
	return slices.ContainsFunc(slice, func(t ownTicket) bool { return t.seq < youngSeq })
}

// The bounds of the tickets that share their statements. Sends wait for them.
const (
	setTickets = 100
	setBytes   = 2 << 20
)

// setsOf divides the tickets that lose something into sets of ids.
func (e ownEffect) setsOf(p Job, slice []ownTicket) (sets [][]int64) {
	bytes := 0
	for _, t := range slice {
		requests, _ := e.loses(p, t)
		if !requests {
			continue
		}
		if len(sets) == 0 || len(sets[len(sets)-1]) == setTickets || bytes >= setBytes {
			sets, bytes = append(sets, nil), 0
		}
		sets[len(sets)-1] = append(sets[len(sets)-1], t.id)
		bytes += t.bytes
	}
	return sets
}

func (d *DB) pruneSets(ctx context.Context, p Job, e ownEffect, sets [][]int64, r *PruneReport) error {
	if len(sets) == 0 { // young tickets must not use the patience up
		return d.RestAfterRead(ctx, p)
	}
	if err := d.Rest(ctx, p.Courtesy, 0); err != nil {
		return err
	}
	cuts := make([]ownCut, len(sets))
	err := d.InBatches(ctx, p.Courtesy, func(tx *Tx, i int) (more bool, err error) {
		more = i+1 < len(sets)
		cuts[i], err = tx.planOwnCut(p, e, sets[i])
		if err != nil {
			return false, err
		}
		if p.DryRun {
			return more, nil
		}
		return more, tx.applyOwnCut(cuts[i])
	})
	if err != nil {
		return err
	}
	return d.reportCuts(ctx, p, cuts, r)
}

// reportCuts adds cuts that were made to the report, and takes their done tickets out of the chart's base.
func (d *DB) reportCuts(ctx context.Context, p Job, cuts []ownCut, r *PruneReport) error {
	done := int64(0)
	for _, c := range cuts {
		Add(r, c.PruneReport)
		done += c.done
	}
	if p.DryRun || done == 0 {
		return nil
	}
	return d.Update(ctx, func(tx *Tx) error { return tx.sql.Do(d.shop.DoneDeleted, done) })
}
