package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"comanda/relay/internal/transition"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The application may have committed a cancellation in its own file during a run's last request. Three acts of the planner would
// make that cancellation come too late: the start of a child, which may be a pivot, the beginning of a step, and the completion of the
// run. So a read of that file comes first. It makes a ticket of the cancellation, which the transactions of these acts look for.

var errReadHasFailed = errors.New("a read of the application's database has failed in this pass")

// syncAppDB makes no further read in a pass after one has failed. A read may take seconds to time out, and the pass would otherwise
// wait that long for each workflow, while signals and undos wait for the pass.
func (p *Planner) syncAppDB(ctx context.Context) (readFrom int64, err error) {
	if p.hasReadFailed.Load() {
		return 0, errReadHasFailed
	}
	readFrom, err = p.relay.SyncAppDB(ctx)
	if err != nil {
		p.hasReadFailed.Store(true)
	}
	return readFrom, err
}

func startsChild(t outbox.Ticket) bool { return outbox.IsStepKey(t.Key) }

// syncBeforeStarts returns the claimed tickets that may start. While the file can't be read, those of children go back to the queue.
func (p *Planner) syncBeforeStarts(ctx context.Context, claim outbox.Claim) ([]outbox.Ticket, error) {
	if !slices.ContainsFunc(claim.Tickets, startsChild) {
		return claim.Tickets, nil
	}
	_, err := p.syncAppDB(ctx)
	if err == nil {
		return claim.Tickets, nil
	}
	wait := p.relay.WaitForAppDB() // the file's reader reports the error
	err = p.opt.DB.Update(context.Background(), func(tx *outbox.Tx) error {
		for _, t := range claim.Tickets {
			if !startsChild(t) {
				continue
			}
			_, err := tx.Requeue(claim.Token, t.ID, wait)
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("put off the start of children: %w", err)
	}
	return slices.DeleteFunc(slices.Clone(claim.Tickets), startsChild), nil
}

func completesRun(r runs.PlannedRun) bool { return r.Plan.State == workflow.Completed }

// syncBeforePlans returns the plans that may be stored, and whether their steps may begin with them. While the file can't be read,
// the runs that would complete are set aside.
func (p *Planner) syncBeforePlans(ctx context.Context, planned []runs.PlannedRun) (_ []runs.PlannedRun, mayBegin bool) {
	if !p.relay.HasAppDB() || !slices.ContainsFunc(planned, transition.NeedsAppDB) {
		return planned, true
	}
	if !slices.ContainsFunc(planned, completesRun) { // the lanes can wait for the read instead
		ctx, cancel := context.WithTimeout(ctx, transition.SyncWithin)
		defer cancel()
		_, err := p.relay.SyncAppDB(ctx)
		return planned, err == nil
	}
	_, err := p.syncAppDB(ctx)
	if err == nil {
		return planned, true
	}
	for _, run := range planned { // the file's reader reports the error
		if completesRun(run) {
			p.slow.setAside(run.ID, run.Version)
		}
	}
	return slices.DeleteFunc(slices.Clone(planned), completesRun), false
}
