package prune

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

const dayMS = 24 * 60 * 60 * 1000

// longestGap is the longest time without an order or a nightly care that counts towards an age. A longer one looks just
// like a clock that has jumped.
const longestGap = 7 * dayMS

// Horizon divides the file's rows into old and young ones. Times are Unix milliseconds.
type Horizon struct {
	now, keep int64
	oldSeq    int64 // rows up to here are old
	youngSeq  int64 // rows from here on are young
	jumped    int64 // the sum of the gaps that did not count
}

// ByClockAlone is the horizon of an operator who vouches for the clock.
func ByClockAlone(now, keep int64) Horizon {
	return Horizon{now: now, keep: keep, oldSeq: -1, youngSeq: math.MaxInt64}
}

// Before is the time before which rows are old.
func (h Horizon) Before() int64 { return h.now - h.keep - max(0, h.jumped) }

func (h Horizon) old(seq, at int64) bool {
	recent := h.now-h.keep < at && at <= h.now
	return !recent && seq < h.youngSeq && (seq <= h.oldSeq || at <= h.Before())
}

// IsOld reports whether a row with this sequence number and time lies before the horizon.
func IsOld(h Horizon, seq, at int64) bool { return h.old(seq, at) }

// YoungSeq is the sequence number from which on all rows are young.
func YoungSeq(h Horizon) int64 { return h.youngSeq }

// clockReading is the wall clock at a sequence number.
type clockReading struct{ rowid, seq, at int64 }

func scanReading(scan func(...any) error, r *clockReading) error {
	return scan(&r.rowid, &r.seq, &r.at)
}

const (
	sqlNights    = `SELECT 0, seq, at FROM nights WHERE seq > $1 AND seq < $2`
	sqlNoteNight = `INSERT INTO nights (seq, at) VALUES ($1, $2) ON CONFLICT DO NOTHING`
)

// NoteNight records that the file is in use at this time.
func (tx *Tx) NoteNight() error {
	seq, err := tx.sql.Seq()
	if err == nil {
		_, err = tx.sql.Exec(sqlNoteNight, seq, tx.outboxTx.Now())
	}
	return err
}

// Horizon finds the rows that are older than keep. It walks back from now through the times of orders and nights, and
// adds up the gaps between them. So neither a jump of years nor a boot in 1970 makes a row old.
func (d *DB) Horizon(ctx context.Context, keep time.Duration) (Horizon, error) {
	h := ByClockAlone(d.Options().Now().UnixMilli(), keep.Milliseconds())
	later := h.now
	for before := int64(math.MaxInt64); ; {
		var page []clockReading
		err := d.View(ctx, func(tx *Tx) (err error) {
			page, before, err = d.readings(tx, before, h.youngSeq)
			return err
		})
		if err != nil {
			return h, err
		}
		for _, r := range page {
			if gap := later - r.at; max(gap, -gap) > longestGap {
				h.jumped += gap
			}
			if h.now-r.at-h.jumped >= h.keep {
				h.oldSeq = r.seq
				return h, nil
			}
			later, h.youngSeq = r.at, r.seq
		}
		if len(page) == 0 {
			return h, nil
		}
	}
}

// readings lists a page of orders before a rowid and the nights among them, newest first. next is the following page's rowid.
func (d *DB) readings(tx *Tx, before, beforeSeq int64) (page []clockReading, next int64, err error) {
	if page, err = db.Collect(tx.sql, d.shop.OrderTimes, []any{before, outbox.SliceRows}, scanReading); err != nil {
		return nil, 0, err
	}
	oldest := clockReading{rowid: before}
	if len(page) > 0 {
		oldest = page[len(page)-1]
	}
	nights, err := db.Collect(tx.sql, sqlNights, []any{oldest.seq, beforeSeq}, scanReading)
	page = append(page, nights...)
	slices.SortStableFunc(page, func(a, b clockReading) int { return cmp.Compare(b.seq, a.seq) })
	return page, oldest.rowid, err
}
