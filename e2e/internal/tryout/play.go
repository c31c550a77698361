package tryout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"comanda/e2e/internal/driver"
	"comanda/handlers/app"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// The run's key and aggregate, and the name in its idempotency keys.
const (
	rootKey   = "run-1"
	aggregate = "aggregate-1"
	keyPrefix = "try"
)

// began lies ahead, so that a not-before from the input has passed.
var began = time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)

// mostSkips ends a play whose run neither ends nor asks for an operator, as when a response is pending for ever.
const mostSkips = 1000

// play is one run of the workflow, on a database of its own.
type play struct {
	*trial
	mishap mishap
	driver *driver.Driver
	ctx    context.Context
	abort  context.CancelCauseFunc // for an error in a handler or a hook

	mu    sync.Mutex      // the services and the hook run on the relay's goroutines
	added map[string]bool // the keys of the signals and of the cancellation
	sent  []request
	size  treeSize

	// As they were last read.
	root  *run
	onEnd []*run // the runs that on-end has started
	stuck []outbox.Ticket
}

func (t *trial) play(ctx context.Context, m mishap) (*play, error) {
	dir, err := os.MkdirTemp(t.dir, "play")
	if err != nil {
		return nil, fmt.Errorf("make a temporary directory: %w", err)
	}
	defer os.RemoveAll(dir)
	p := &play{trial: t, mishap: m, added: map[string]bool{}}
	p.ctx, p.abort = context.WithCancelCause(ctx)
	defer p.abort(nil)
	p.driver, err = driver.Open(dir, began)
	if err != nil {
		return nil, err
	}
	defer p.driver.Client.Close()
	p.driver.Serve(p)
	defer p.driver.StopServing()

	env := p.driver.Env(io.Discard)
	env.Lab = p.driver.Lab(p.atPoint)
	appliance, err := app.NewRelay(ctx, p.relayConfig(), env)
	if err != nil {
		return nil, settings.Usage(err)
	}
	defer appliance.Close()
	return p, p.toTheEnd()
}

// relayConfig has a small retry budget, since twelve failures end as two do. An effect's own budget holds.
func (p *play) relayConfig() settings.RelayConfig {
	return settings.RelayConfig{
		DB: p.driver.Path, Schedule: "@every 10s", Batch: 1, Lease: lease, Workers: 1,
		Log: settings.LogConfig{Level: "error", Format: "text"},
		Remote: settings.RemoteConfig{
			Shop: keyPrefix, Targets: p.effects, Workflows: p.mishap.definitions(p.workflows), Retry: settings.RetryConfig{Budget: 2},
		},
	}
}

// toTheEnd lets time pass until the run has ended, needs an operator, or waits for nothing that comes. The steps of other
// branches still go out while a run needs an operator.
func (p *play) toTheEnd() error {
	if _, err := p.addOnce(enqueue.Ticket{Type: p.config.Workflow, Key: rootKey, Payload: []byte(p.config.Input)}); err != nil {
		return err
	}
	for skips := 0; skips < mostSkips; {
		if err := p.driver.Drain(p.ctx); err != nil {
			return err
		}
		if err := p.readRoot(); err != nil {
			return err
		}
		hasSent, err := p.sendSignals()
		if err != nil {
			return err
		}
		hasDiscarded, err := p.discardRejected()
		if err != nil {
			return err
		}
		if hasSent || hasDiscarded {
			continue
		}
		isSettled := p.root.last().State.Ended() || p.root.needsOperator() != nil
		if isSettled && !slices.ContainsFunc(p.runs(), (*run).hasStepToCome) {
			return nil
		}
		hasMoved, err := p.driver.SkipAhead()
		if err != nil {
			return err
		}
		if !hasMoved {
			return nil
		}
		skips++
	}
	return nil
}

func (p *play) readRoot() error {
	return p.driver.DB.View(p.ctx, func(tx *outbox.Tx) error {
		start, _, err := shop.Operator(tx).KeyHolder(rootKey)
		if err != nil {
			return err
		}
		p.root, err = readRun(tx, start.ID, "")
		if errors.Is(err, outbox.ErrNotFound) {
			return fmt.Errorf("the run has not started: %s", start.Detail)
		}
		if err != nil {
			return err
		}
		return errors.Join(p.readOnEnd(tx), p.readStuck(tx))
	})
}

func (p *play) readOnEnd(tx *outbox.Tx) error {
	p.onEnd = nil
	for _, w := range p.workflows {
		isOnEnd := slices.ContainsFunc(p.workflows, func(other config.Workflow) bool { return other.OnEnd == w.Name })
		if !isOnEnd {
			continue
		}
		runs, err := runs.In(tx).Runs(runs.RunFilter{Workflow: w.Name, Limit: mostRequests})
		if err != nil {
			return err
		}
		for _, one := range slices.Backward(runs) {
			isOfAnotherTree := one.ParentID != 0 || one.FirstKey != "" || one.ID == p.root.ID
			if isOfAnotherTree {
				continue
			}
			r, err := readRun(tx, one.ID, w.Name+"/")
			if err != nil {
				return err
			}
			p.onEnd = append(p.onEnd, r)
		}
	}
	return nil
}

// runs lists all runs of the play.
func (p *play) runs() []*run {
	all := p.root.all()
	for _, r := range p.onEnd {
		all = append(all, r.all()...)
	}
	return all
}

// sendSignals sends each signal that a step waits for, unless the mishap holds it back.
func (p *play) sendSignals() (hasSent bool, err error) {
	for _, r := range p.runs() {
		for _, s := range r.Definition.Steps {
			if s.Signal == "" || !p.isDue(r, s) {
				continue
			}
			data := p.response(r.Workflow, workflow.Ref{Step: s.Name}, "")
			signal := enqueue.Signal{Run: r.Key, Name: s.Signal, Key: fmt.Sprintf("signal:%d:%s", r.ID, s.Name), Data: []byte(data)}
			isNew, err := p.addOnce(signal.Ticket())
			if err != nil {
				return false, err
			}
			hasSent = hasSent || isNew
		}
	}
	return hasSent, nil
}

func (p *play) isDue(r *run, s workflow.Step) bool {
	ref := workflow.Ref{Step: s.Name}
	has := func(status workflow.Status) bool {
		return slices.ContainsFunc(r.rowsOf(s.Name), func(row runs.RunStep) bool { return row.Status == status })
	}
	switch {
	case p.mishap.hits(signalIsLate, r.Key, ref):
		return has(workflow.TimedOut) || r.Cancelled
	case p.mishap.hits(signalIsMissing, r.Key, ref), p.mishap.hits(isCancelled, r.Key, ref):
		return false
	}
	return has(workflow.Waiting) && r.State == workflow.Running && !r.Cancelled
}

// discardRejected is the operator's answer to a step that waits at its rejection, if the mishap has one.
func (p *play) discardRejected() (hasDiscarded bool, err error) {
	step, found := p.rejectedStep()
	if !p.mishap.isDiscarded || !found || step.Status != workflow.Refused {
		return false, nil
	}
	discard := operator.TicketAction{Do: outbox.ActDiscard, Who: "try", Reason: "it was rejected"}
	return true, p.driver.DB.Update(p.ctx, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(step.TicketID, discard)
		return err
	})
}

// rejectedStep returns the step whose service the mishap has respond with a rejection.
func (p *play) rejectedStep() (step runs.RunStep, found bool) {
	for _, r := range p.root.all() {
		for _, t := range r.Steps {
			if p.mishap.hits(isRejected, r.Key, t.Ref) {
				return t, true
			}
		}
	}
	return step, false
}

// atPoint is called at each of the engine's crash points.
func (p *play) atPoint(point string) {
	if point != "plan.after_commit" {
		return
	}
	if err := p.checkSize(); err != nil {
		p.abort(err)
		return
	}
	if p.mishap.kind == isCancelled {
		p.cancelIfPlanned()
	}
}

// cancelIfPlanned cancels the run as soon as the mishap's step is planned. A committed cancellation holds that step back.
func (p *play) cancelIfPlanned() {
	var isPlanned bool
	err := p.driver.DB.View(p.ctx, func(tx *outbox.Tx) error {
		start, _, err := shop.Operator(tx).KeyHolder(p.mishap.runKey)
		if err != nil {
			return err
		}
		story, err := runs.In(tx).RunOutline(start.ID)
		if errors.Is(err, outbox.ErrNotFound) {
			return nil
		}
		isPlanned = slices.ContainsFunc(story.Steps, func(row runs.RunStep) bool { return row.Ref == p.mishap.ref })
		return err
	})
	if err != nil {
		p.abort(err)
		return
	}
	if !isPlanned {
		return
	}
	cancel := enqueue.Ticket{Type: "comanda.cancel", Key: "cancel", Payload: []byte(`{"run":"` + rootKey + `"}`)}
	if _, err := p.addOnce(cancel); err != nil {
		p.abort(err)
	}
}

// addOnce reports whether the ticket is new.
func (p *play) addOnce(t enqueue.Ticket) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.added[t.Key] {
		return false, nil
	}
	p.added[t.Key] = true
	t.AggregateID = aggregate
	tx, err := p.driver.Client.Begin()
	if err != nil {
		return false, err
	}
	defer func() { _ = tx.Rollback() }() // it does nothing after the commit
	if _, err := (enqueue.Outbox{}).Add(p.ctx, tx, t); err != nil {
		return false, settings.Usage(err)
	}
	return true, tx.Commit()
}
