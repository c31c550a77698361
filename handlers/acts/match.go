package acts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Match is an act, such as a retry or a discard, on all unfinished tickets under a filter. Its preview returns a mark, and
// the act needs that mark: see coverage.
type Match struct {
	Action      // without IDs and Seen
	Status      string
	EffectType  string
	AggregateID string
	Before      int64 // only ids below this one; 0 means from the newest on
	Most        int   // how many tickets one act takes, the newest first. Report.Older leads to the others.
}

const (
	// ticketsInTurn is how many tickets of a Match share a transaction.
	ticketsInTurn = 200
	// betweenTurns lets another process's writer have the file.
	betweenTurns = 20 * time.Millisecond
)

// ErrPreviewOutdated says that the act of a Match would do something that its preview did not show.
var ErrPreviewOutdated = errors.New("nothing was done: the tickets that match have changed since that preview, or it was of another act; preview it again")

var unfinished = []string{outbox.StatusPending, outbox.StatusReview, outbox.StatusDead}

func (m Match) check() error {
	switch {
	case !m.kind().TakesFilter:
		return Problem(fmt.Sprintf("the act %q takes no filter: name its tickets", m.Do))
	case m.Status != "" && !slices.Contains(unfinished, m.Status):
		return Problem("the status to match must be pending, review or dead")
	case outbox.IsShortened(m.AggregateID), outbox.IsShortened(m.EffectType):
		return Problem("that id was shortened for a list: name the tickets by their numbers")
	case m.Before < 0:
		return Problem("before must be the id of a ticket")
	}
	return m.checkWords()
}

func (m *Match) prepare(ctx context.Context, db *store.DB) error {
	m.ByFilter = true
	err := m.check()
	if err != nil {
		return err
	}
	return m.checkAppDB(ctx, db)
}

// Preview tells what the act would do, and does nothing.
func (m Match) Preview(ctx context.Context, db *store.DB) (Report, error) {
	err := m.prepare(ctx, db)
	if err != nil {
		return Report{}, err
	}
	found, err := m.find(ctx, db)
	if err != nil {
		return Report{}, err
	}
	covered := coverageOf(found)
	r, err := m.previewCovered(ctx, db, found, covered)
	if err != nil {
		return Report{}, err
	}
	if err := m.previewConsequences(ctx, db, &r); err != nil {
		return Report{}, err
	}
	covered.count, covered.digest = len(r.Tickets), m.digest(r.Tickets)
	r.Preview, r.Previewed, r.Older = true, covered.String(), found.older
	m.sumUp(&r)
	return r, nil
}

// Carry does the act on the tickets that the preview with this mark has covered, and that are untouched since. It takes
// many short transactions. If one fails, the error says how many tickets are done.
func (m Match) Carry(ctx context.Context, db *store.DB, previewed string) (Report, error) {
	err := m.prepare(ctx, db)
	if err != nil {
		return Report{}, err
	}
	covered, err := parseCoverage(previewed)
	if err != nil {
		return Report{}, err
	}
	within := m
	within.Before = covered.newest + 1
	found, err := within.find(ctx, db)
	if err != nil {
		return Report{}, err
	}
	plan, err := m.previewCovered(ctx, db, found, covered)
	if err != nil {
		return Report{}, err
	}
	if len(plan.Tickets) > covered.count || m.digest(plan.Tickets) != covered.digest {
		return Report{}, ErrPreviewOutdated
	}
	r, err := m.carryInTurns(ctx, db, plan)
	if err != nil {
		return Report{}, err
	}
	r.gatherReleases()
	m.sumUp(&r)
	return r, nil
}

// matches are the newest tickets under a filter, at one moment.
type matches struct {
	tickets []outbox.TicketTrace // newest first
	claimed []outbox.TicketTrace // those that would match if a relay gave them back
	older   int64                // not 0: more may match below this id
}

func (m Match) find(ctx context.Context, db *store.DB) (found matches, err error) {
	err = db.View(ctx, func(tx *outbox.Tx) error {
		found = matches{}
		f := outbox.TicketFilter{EffectType: m.EffectType, AggregateID: m.AggregateID, Before: m.Before, Limit: m.Most + 1}
		for _, status := range unfinished {
			if m.Status != "" && m.Status != status {
				continue
			}
			f.Status = status
			some, err := tx.TicketTraces(f)
			if err != nil {
				return err
			}
			found.tickets = append(found.tickets, some...)
		}
		if m.Status != "" && m.Status != outbox.StatusPending {
			return nil
		}
		f.Status, f.Limit = outbox.StatusProcessing, math.MaxInt32 // the relays' batches bound these
		var err error
		found.claimed, err = tx.TicketTraces(f)
		return err
	})
	slices.SortFunc(found.tickets, func(a, b outbox.TicketTrace) int { return cmp.Compare(b.ID, a.ID) })
	if len(found.tickets) > m.Most {
		found.tickets = found.tickets[:m.Most]
		found.older = found.tickets[m.Most-1].ID
	}
	return found, err
}

// previewCovered previews the act on the matches that are covered, oldest first.
func (m Match) previewCovered(ctx context.Context, db *store.DB, found matches, covered coverage) (Report, error) {
	r := reportOf(nil)
	r.Changed = len(found.claimed)
	var ids []int64
	for _, t := range slices.Backward(found.tickets) {
		switch {
		case t.ID < covered.oldest:
		case t.Scheduled && m.kind().Sends: // only a ticket that is named goes early
		case covered.isUntouched(t):
			ids = append(ids, t.ID)
		default:
			r.Changed++
		}
	}
	for some := range slices.Chunk(ids, ticketsInTurn) {
		turn := m.Action
		turn.IDs = some
		part, err := turn.previewEach(ctx, db)
		if err != nil {
			return r, err
		}
		r.add(part)
	}
	return r, nil
}

// carryInTurns acts on the tickets of a plan, each as the plan saw it.
func (m Match) carryInTurns(ctx context.Context, database *store.DB, plan Report) (Report, error) {
	r := Report{Tickets: []One{}, Refused: plan.Refused, LeftOut: plan.LeftOut, Changed: plan.Changed}
	if m.endsTickets() { // the newest first, or discarding the head of a line would let the next one go out
		slices.Reverse(plan.Tickets)
	}
	for some := range slices.Chunk(plan.Tickets, ticketsInTurn) {
		turn := m.Action
		turn.Seen = make(map[int64]string, len(some))
		for _, t := range some {
			turn.IDs = append(turn.IDs, t.ID)
			turn.Seen[t.ID] = t.Version
		}
		part, err := turn.Carry(ctx, database)
		if err != nil && len(r.Tickets) > 0 {
			return r, fmt.Errorf("%w: the act is done for %s, so preview it again for the rest: %v", db.ErrUnknownOutcome, count(len(r.Tickets), "ticket"), err)
		}
		if err != nil {
			return r, err
		}
		r.add(part)
		if len(some) == ticketsInTurn {
			time.Sleep(betweenTurns)
		}
	}
	return r, nil
}

// add merges the report of another turn of the same act.
func (r *Report) add(part Report) {
	r.Tickets = append(r.Tickets, part.Tickets...)
	r.Refused = append(r.Refused, part.Refused...)
	r.LeftOut = append(r.LeftOut, part.LeftOut...)
	for _, w := range part.Waits {
		if !slices.Contains(r.Waits, w) {
			r.Waits = append(r.Waits, w)
		}
	}
}
