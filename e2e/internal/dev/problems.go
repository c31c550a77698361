package dev

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"comanda/schema/ident"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// problem is a reason for a test to fail.
type problem struct {
	Kind   string `json:"kind"`
	Key    string `json:"key"` // the idempotency key of the run or the ticket
	Detail string `json:"detail"`
}

// The kinds of problems.
const (
	waitingRun    = "waiting_run"
	deadLetter    = "dead_letter"
	untakenSignal = "untaken_signal"
	failingTicket = "failing_ticket"

	missingFunction = "missing_function" // its key is an effect's name
)

// mostProblems bounds each kind.
const mostProblems = 20

// problems never returns a nil list without an error.
func (s *server) problems(ctx context.Context) ([]problem, error) {
	var search problemSearch
	err := s.sandbox.DB.View(ctx, func(tx *outbox.Tx) error {
		search = problemSearch{tx: tx, runs: runs.In(tx), types: s.ticketTypes(), now: s.sandbox.Now().UnixMilli(),
			found: []problem{}, counts: map[string]int{}}
		if err := search.checkRuns(); err != nil {
			return err
		}
		return search.checkTickets()
	})
	if err != nil {
		return nil, fmt.Errorf("look for problems: %w", err)
	}
	for _, check := range s.checkFunctions(ctx) {
		if check.Fault != "" {
			search.add(missingFunction, check.Effect, check.Fault)
		}
	}
	return search.found, nil
}

// ticketTypes lists the types that an application may give a ticket, apart from those of a shop.
func (s *server) ticketTypes() []string {
	types := append([]string{form.TicketSignal, form.TicketCancel}, s.front.env.Effects.Targets()...)
	for _, t := range s.settings.Remote.Targets {
		types = append(types, t.Name)
	}
	for _, w := range s.settings.Remote.Workflows {
		types = append(types, w.Name)
	}
	return types
}

// problemSearch reads one snapshot.
type problemSearch struct {
	tx    *outbox.Tx
	runs  *runs.Tx
	types []string
	now   int64 // in Unix milliseconds

	found  []problem
	counts map[string]int // by kind
}

func (p *problemSearch) add(kind, key, detail string) {
	if p.counts[kind] < mostProblems {
		p.counts[kind]++
		p.found = append(p.found, problem{Kind: kind, Key: key, Detail: detail})
	}
}

// checkRuns relies on the filter, which leaves out the ancestors of a waiting child.
func (p *problemSearch) checkRuns() error {
	waiting, err := p.runs.Runs(runs.RunFilter{Waiting: true, Limit: mostProblems})
	if err != nil {
		return err
	}
	for _, r := range waiting {
		story, err := p.runs.RunOutline(r.ID)
		if err != nil {
			return err
		}
		why, err := p.whyWaiting(story)
		if err != nil {
			return err
		}
		p.add(waitingRun, r.Key, "the run of "+r.Workflow+" needs attention: "+why)
	}
	return nil
}

// whyWaiting has the cause of the wait, and the failure that has led to it.
func (p *problemSearch) whyWaiting(story runs.RunStory) (string, error) {
	waiting, failed := story.Run, story.Run // RunFault tells only one of the two
	waiting.FailedStep, failed.WaitsFor = "", ""
	wait, err := p.runs.RunFault(waiting)
	if err != nil {
		return "", err
	}
	why := withEffect(*wait, story.Definition)
	if story.WaitsFor == workflow.WaitsChildFailed && story.Blocker != nil {
		if story, err = p.runs.RunOutline(story.Blocker.ID); err != nil {
			return "", err
		}
		failed = story.Run
	}
	quotesFailure := failed.ID == waiting.ID && failed.FailedStep == wait.Step && !wait.IsUndo && wait.Message != ""
	if quotesFailure {
		return why, nil
	}
	failure, err := p.runs.RunFault(failed)
	if failure != nil {
		why += "; before that, " + withEffect(*failure, story.Definition)
	}
	return why, err
}

func withEffect(fault runs.RunFault, w workflow.Definition) string {
	for _, step := range w.Steps {
		effect := step.Effect
		if fault.IsUndo {
			effect = step.Undo
		}
		if step.Name == fault.Step && effect != "" {
			fault.Step += " (effect " + effect + ")"
			break
		}
	}
	return fault.String()
}

// checkTickets includes the claimed tickets, since the relay may have begun a retry since the drain.
func (p *problemSearch) checkTickets() error {
	for _, status := range []string{outbox.StatusDead, outbox.StatusReview, outbox.StatusPending, outbox.StatusProcessing} {
		tickets, err := p.tx.Tickets(outbox.TicketFilter{Status: status, Limit: math.MaxInt32, Brief: true})
		if err != nil {
			return err
		}
		for _, t := range slices.Backward(tickets) { // the oldest has opened the circuit breaker, and says why
			if err := p.checkTicket(t); err != nil {
				return err
			}
		}
	}
	return nil
}

// badRowType is that of the dead letter for a row of the application's table.
const badRowType = "comanda.row"

func isSetAside(t outbox.Ticket) bool {
	return t.Status == outbox.StatusDead || t.Status == outbox.StatusReview
}

func (p *problemSearch) checkTicket(t outbox.Ticket) error {
	isUnknownType := outbox.IsOwnEffect(t.EffectType) && !slices.Contains(p.types, t.EffectType)
	switch {
	case t.EffectType == badRowType:
		var row struct {
			Key string `json:"idempotency_key"`
		}
		_ = json.Unmarshal([]byte(t.Payload), &row) // without the row's key, the ticket's own will do
		p.add(deadLetter, cmp.Or(row.Key, t.Key), t.Detail)
	case t.EffectType == form.TicketSignal, t.EffectType == form.TicketCancel:
		return p.checkSignal(t.ID)
	case isUnknownType && !outbox.IsStepKey(t.Key):
		detail := fmt.Sprintf("the settings have no effect or workflow %q", t.EffectType)
		if nearest := ident.Nearest(t.EffectType, p.types); nearest != "" {
			detail += fmt.Sprintf(": did you mean %q?", nearest)
		}
		p.add(deadLetter, t.Key, detail)
	case isSetAside(t):
		return p.checkSetAside(t)
	default:
		return p.checkUnfinished(t)
	}
	return nil
}

func (p *problemSearch) checkSetAside(t outbox.Ticket) error {
	r, err := p.runs.RunOfTicket(t.ID)
	if err != nil && !errors.Is(err, outbox.ErrNotFound) {
		return err
	}
	if isToldByItsRun := r.WaitsFor != ""; !isToldByItsRun {
		p.add(deadLetter, t.Key, fmt.Sprintf("the ticket of %s has the status %s: %s", t.EffectType, t.Status, t.Detail))
	}
	return nil
}

// checkSignal also takes a cancellation. It reads the ticket again, since a list leaves out a large payload.
func (p *problemSearch) checkSignal(id int64) error {
	t, err := p.tx.Ticket(id)
	if err != nil {
		return err
	}
	signal, malformed := form.ReadSignal(t.EffectType, t.Payload)
	kind, subject := untakenSignal, fmt.Sprintf("the signal %q for the run %q", signal.Name, signal.Run)
	if t.EffectType == form.TicketCancel {
		kind, subject = deadLetter, fmt.Sprintf("the cancellation of the run %q", signal.Run)
	}
	switch {
	case malformed != nil:
		p.add(kind, t.Key, malformed.Error())
	case isSetAside(t):
		p.add(kind, t.Key, subject+": "+t.Detail)
	case t.Cause.Code == outbox.CauseSignalKept:
		hasRun, err := p.hasOrAwaitsRun(signal.Run)
		if err != nil {
			return err
		}
		if !hasRun {
			p.add(kind, t.Key, subject+": no run has that key")
		}
	}
	return nil
}

// hasOrAwaitsRun is also true for a ticket that has yet to start the run, and for a child that an unfinished run may yet start.
func (p *problemSearch) hasOrAwaitsRun(key string) (bool, error) {
	if _, err := p.runs.RunByKey(key); !errors.Is(err, outbox.ErrNotFound) {
		return true, err
	}
	start, exists, err := outbox.TicketByKey(p.tx, key)
	if err != nil {
		return false, err
	}
	if exists || !outbox.IsStepKey(key) {
		return exists && start.Status != outbox.StatusDone && start.Status != outbox.StatusDiscarded, nil
	}
	running, err := p.runs.Runs(runs.RunFilter{State: workflow.Running, Limit: math.MaxInt32})
	isParent := func(r runs.Run) bool { return strings.HasPrefix(key, form.StepKeyPrefix(r.Key)) }
	return slices.ContainsFunc(running, isParent), err
}

func (p *problemSearch) checkUnfinished(t outbox.Ticket) error {
	attempts, err := p.tx.Attempts(t.ID)
	if err != nil {
		return err
	}
	if failed, hasFailed := lastFailure(attempts); hasFailed {
		p.add(failingTicket, t.Key, fmt.Sprintf("the last %s of %s has failed: %s", failed.Kind, t.EffectType, failed.Detail))
		return nil
	}
	target, err := p.tx.TargetInFamily(t.EffectType)
	if err != nil {
		return err
	}
	state := target.State(p.now)
	isBehindItsEffect := state == outbox.TargetPaused || state == outbox.TargetOffline
	if isBehindItsEffect && t.NotBefore <= p.now {
		why := cmp.Or(target.PausedReason, "its circuit breaker is open, since other requests have failed")
		p.add(failingTicket, t.Key, fmt.Sprintf("the effect %s is %s: %s", t.EffectType, state, why))
	}
	return nil
}

// lastFailure passes over a lookup that has found nothing, since the failed send before it says what to fix.
func lastFailure(attempts []outbox.Attempt) (_ outbox.Attempt, hasFailed bool) {
	for _, a := range slices.Backward(attempts) {
		if a.Outcome == nil {
			continue
		}
		switch outbox.Evidence(*a.Outcome) {
		case outbox.Happened, outbox.Accepted, outbox.Evidence(outbox.Found):
			return a, false
		case outbox.NotSent, outbox.Unknown, outbox.NotYet, outbox.Denied, outbox.NoPlace, outbox.Rejected, outbox.Doubtful, outbox.Failed,
			outbox.Evidence(outbox.CouldNotAsk):
			return a, true
		}
	}
	return outbox.Attempt{}, false
}
