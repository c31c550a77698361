package views

import (
	"context"
	"slices"
)

// Summary is a follower's news in short, for pages that read themselves anew.
type Summary struct {
	Seq     int64    // the file's sequence number now
	Changed bool     // since the last summary
	Orders  []string // ids of orders that changed, at most 100; others may have changed too
}

// A summary names no orders past these bounds, so an open page costs a busy shop next to nothing.
const (
	summarySeqs   = 500  // sequence numbers since the last summary
	summaryOpen   = 2000 // open tickets to read again
	summaryOrders = 100
)

// Pauses, targets and alerts change without a sequence number. They are few, so they are compared as text.
const sqlUnsequenced = `SELECT (SELECT paused FROM relay_state WHERE id = 1)
	|| ' / ' || (SELECT coalesce(string_agg(quote(cause) || since || ' ' || told_at || ' ' || times || quote(detail), ',' ORDER BY cause), '') FROM alerts)
	|| ' / ' || (SELECT coalesce(string_agg(quote(name) || mode || quote(url) || quote(paused) || quote(paused_at) || quote(paused_why)
		|| probe_at || ' ' || hold_until || ' ' || quote(offline_since) || quote(proven_url), ',' ORDER BY name), '') FROM targets)`

// Summarize is Next in short. Changed misses no new row and no change of state. It does miss another client's edit of a
// detail or a due time, so a page reads itself anew now and then.
func (f *Follower) Summarize(ctx context.Context) (Summary, error) {
	now, err := f.readPosition(ctx)
	if err != nil {
		return Summary{}, err
	}
	s := Summary{Seq: now.seq, Changed: now.seq != f.last.seq || now.standing != f.last.standing}
	if behind := now.seq - f.seq; behind < 0 || behind > summarySeqs || len(f.open) > summaryOpen {
		f.seq, f.open, f.tries = now.seq, map[int64]struct{}{}, map[int64]struct{}{}
	}
	err = f.advance(ctx, now, func(changes []Change) error {
		for _, c := range changes {
			if c.OrderID != "" && len(s.Orders) < summaryOrders && !slices.Contains(s.Orders, c.OrderID) {
				s.Orders = append(s.Orders, c.OrderID)
			}
		}
		return nil
	})
	return s, err
}
