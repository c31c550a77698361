package prune

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store/outbox"
)

// Job is one pass over the database.
type Job struct {
	Retention
	TrustClock bool          // ages are read off the wall clock, whatever its gaps
	DryRun     bool          // only count
	GiveWay    time.Duration // for how long in all the job slows down while orders come

	// First may be nil. It comes first so that the seal of an order covers the tickets that go in the same job.
	First Part

	// Run sets these.
	Bodies, Tickets Horizon
	Courtesy        *Courtesy

	onlyByKeep bool               // the file's pruning is off, and only the effects and workflows that have a keep are pruned
	ofWorkflow map[string]Horizon // for those with a keep
}

// Part prunes the rows of a higher layer.
type Part func(context.Context, Job, *PruneReport) error

// GivesWay is the usual Job.GiveWay.
const GivesWay = time.Hour

// PruneReport is the result of a job.
type PruneReport struct {
	Orders        int   `json:"orders"`
	Bodies        int   `json:"bodies"`
	Attempts      int   `json:"attempts"`
	Tickets       int   `json:"tickets"`
	Open          int   `json:"open"`           // old orders that were left whole
	UncountedDays int64 `json:"uncounted_days"` // see Horizon
	BytesBefore   int64 `json:"bytes_before"`
	BytesAfter    int64 `json:"bytes_after"`
}

func (r PruneReport) String() string {
	taken := fmt.Sprintf("bodies %d, attempts %d, tickets %d", r.Bodies, r.Attempts, r.Tickets)
	if r.Orders > 0 {
		taken = fmt.Sprintf("orders %d (%s)", r.Orders, taken)
	}
	return fmt.Sprintf("%s, left open %d; file %d KiB, now %d KiB", taken, r.Open, r.BytesBefore>>10, r.BytesAfter>>10)
}

// Add adds the counts of o to r.
func Add(r *PruneReport, o PruneReport) {
	r.Orders, r.Bodies, r.Attempts, r.Tickets, r.Open = r.Orders+o.Orders, r.Bodies+o.Bodies, r.Attempts+o.Attempts, r.Tickets+o.Tickets, r.Open+o.Open
}

// Run prunes, and shrinks the file. Each ticket or run goes in one transaction, so a job may end anywhere.
func (d *DB) Run(ctx context.Context, p Job) (r PruneReport, err error) {
	p.Bodies, err = d.horizonOf(ctx, inDays(p.BodiesDays), p.TrustClock)
	if err != nil {
		return r, err
	}
	p.Tickets, err = d.horizonOf(ctx, inDays(p.TicketsDays), p.TrustClock)
	if err != nil {
		return r, err
	}
	p.Courtesy = &Courtesy{Patience: p.GiveWay}
	r.UncountedDays = max(0, p.Bodies.jumped, p.Tickets.jumped) / dayMS
	r.BytesBefore, err = d.bytes(ctx)
	if err != nil {
		return r, err
	}
	r.BytesAfter = r.BytesBefore
	if p.First != nil && !p.onlyByKeep {
		if err := p.First(ctx, p, &r); err != nil {
			return r, err
		}
	}
	if err := d.pruneOwnEffects(ctx, p, &r); err != nil {
		return r, err
	}
	if err := d.pruneRuns(ctx, p, &r); err != nil {
		return r, fmt.Errorf("prune the runs: %w", err)
	}
	if p.DryRun {
		return r, nil
	}
	err = d.Shrink(ctx, p.Courtesy)
	if err == nil || errors.Is(err, errLitestreamReads) { // Litestream's own checkpoint shrinks the file
		r.BytesAfter, err = d.bytes(ctx)
	}
	return r, err
}

const sqlAnyKeep = `SELECT 1 FROM effect_retention WHERE keep_ms > 0 LIMIT 1`

// Nightly runs a job by the stored settings, and returns a line for the log. A keep is a wish of its own, so it counts also
// while the file's pruning is off.
func (d *DB) Nightly(ctx context.Context, first Part) (string, error) {
	p := Job{First: first, GiveWay: GivesWay}
	var anyKeep bool
	err := d.Update(ctx, func(tx *Tx) (err error) {
		p.Retention, err = tx.Retention()
		if err != nil {
			return err
		}
		anyKeep, err = tx.sql.Find(sqlAnyKeep, nil, new(int))
		if err != nil {
			return err
		}
		return tx.NoteNight()
	})
	if err != nil {
		return "", err
	}
	if !p.Nightly && !anyKeep {
		return "off: `comanda prune --nightly on` begins it", nil
	}
	p.onlyByKeep = !p.Nightly
	r, err := d.Run(ctx, p)
	return r.String(), err
}

func inDays(days int) time.Duration { return time.Duration(days) * 24 * time.Hour }

func (d *DB) horizonOf(ctx context.Context, keep time.Duration, trustClock bool) (Horizon, error) {
	if trustClock || keep <= time.Millisecond { // no clock can be wrong about keeping nothing
		return ByClockAlone(d.Options().Now().UnixMilli(), keep.Milliseconds()), nil
	}
	return d.Horizon(ctx, keep)
}

func (d *DB) bytes(ctx context.Context) (int64, error) {
	return outbox.ReadNumber(ctx, d.outboxDB, d.shop.Size)
}
