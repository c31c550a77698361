package comandatest

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"comanda/store/outbox"
	"comanda/store/runs"
)

// Ticket returns the ticket with an idempotency key. The test fails if there is none.
func (b *Box) Ticket(key string) outbox.Ticket {
	b.t.Helper()
	found := b.tickets(outbox.TicketFilter{Key: key, Limit: 1})
	if len(found) == 0 {
		b.t.Fatalf("comandatest: there is no ticket with the key %q%s", key, b.newestKeys())
	}
	return found[0]
}

// Tickets returns the tickets of an effect or a workflow, oldest first. With "" it returns all.
func (b *Box) Tickets(effectType string) []outbox.Ticket {
	b.t.Helper()
	all := b.tickets(outbox.TicketFilter{EffectType: effectType, Limit: math.MaxInt32})
	slices.Reverse(all)
	return all
}

// Run returns the run that the ticket with this key has started, with its steps and their results. The first key of a chain
// gives its newest run. The test fails if there is none.
func (b *Box) Run(key string) runs.RunStory {
	b.t.Helper()
	run, isRun := b.runOf(key)
	if !isRun {
		b.t.Fatalf("comandatest: the ticket %q has started no run\n%s", key, b.ticketStory(b.Ticket(key)))
	}
	return run
}

// Require ends the test unless the ticket with this key is in a state, such as "pending", "review" or "dead". If the ticket
// has started a run, the state is that of the run, such as "running" or "rolled_back". A failure prints what has happened to it.
func (b *Box) Require(key, state string) {
	b.t.Helper()
	b.require(key, state, state)
}

// RequireDone is Require for a ticket that is done, or a run that is completed.
func (b *Box) RequireDone(key string) {
	b.t.Helper()
	b.require(key, "done", "completed")
}

func (b *Box) require(key, ofTicket, ofRun string) {
	b.t.Helper()
	run, isRun := b.runOf(key)
	if isRun && string(run.State) != ofRun {
		b.t.Fatalf("the run %q is %s, want %s\n%s", key, run.State, ofRun, b.runStory(run))
	}
	if isRun {
		return
	}
	t := b.Ticket(key)
	if t.Status != ofTicket {
		b.t.Fatalf("the ticket %q is %s, want %s\n%s", key, t.Status, ofTicket, b.ticketStory(t))
	}
}

// read runs fn on one snapshot of the file.
func read[T any](b *Box, what string, fn func(*outbox.Tx) (T, error)) (result T) {
	b.t.Helper()
	b.mustRun("you read " + what)
	err := b.driver.DB.View(context.Background(), func(tx *outbox.Tx) (err error) {
		result, err = fn(tx)
		return err
	})
	b.check("read "+what, err)
	return result
}

func (b *Box) tickets(f outbox.TicketFilter) []outbox.Ticket {
	b.t.Helper()
	return read(b, "tickets", func(tx *outbox.Tx) ([]outbox.Ticket, error) { return tx.Tickets(f) })
}

func (b *Box) runOf(key string) (run runs.RunStory, isRun bool) {
	b.t.Helper()
	run = read(b, "a run", func(tx *outbox.Tx) (runs.RunStory, error) {
		newest, err := runs.In(tx).RunByKey(key)
		if errors.Is(err, outbox.ErrNotFound) {
			return runs.RunStory{}, nil
		}
		if err != nil {
			return runs.RunStory{}, err
		}
		return runs.In(tx).RunStory(newest.ID)
	})
	return run, run.ID != 0
}

// newestKeys helps with a mistyped key.
func (b *Box) newestKeys() string {
	b.t.Helper()
	var keys []string
	for _, t := range b.tickets(outbox.TicketFilter{Limit: 10}) {
		keys = append(keys, t.Key)
	}
	if len(keys) == 0 {
		return ", and no other"
	}
	return fmt.Sprintf("; the newest have %q", keys)
}

// ticketStory is a ticket with its attempts, a line for each.
func (b *Box) ticketStory(t outbox.Ticket) string {
	b.t.Helper()
	var s strings.Builder
	fmt.Fprintf(&s, "ticket %d, %s %.200s: %s", t.ID, t.EffectType, t.Payload, t.Status)
	if t.Detail != "" {
		fmt.Fprintf(&s, ": %s", t.Detail)
	}
	wait := time.Duration(t.DueAt-b.Now().UnixMilli()) * time.Millisecond
	isHeld := t.DueAt > b.Now().AddDate(200, 0, 0).UnixMilli() // by another ticket or by its run
	if t.Status == outbox.StatusPending && wait > 0 && !isHeld {
		fmt.Fprintf(&s, " (due in %s, see Advance)", wait)
	}
	for _, a := range read(b, "attempts", func(tx *outbox.Tx) ([]outbox.Attempt, error) { return tx.Attempts(t.ID) }) {
		outcome := "it has not ended"
		if a.Outcome != nil {
			outcome = *a.Outcome
		}
		fmt.Fprintf(&s, "\n  attempt %d, %s: %s", a.Number, a.Kind, outcome)
		if a.Detail != "" {
			fmt.Fprintf(&s, ": %s", a.Detail)
		}
	}
	return s.String()
}

// mostStepsTold keeps the story of a step with a thousand elements readable.
const mostStepsTold = 40

// runStory is what a run waits for, and its tickets in the order in which they were planned.
func (b *Box) runStory(run runs.RunStory) string {
	b.t.Helper()
	lines := []string{fmt.Sprintf("run %d of %s, with the input %.200s", run.ID, run.Workflow, run.Input)}
	if run.WaitsFor != "" {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("it needs attention: %s %s %s", run.WaitsFor, run.WaitsStep, run.WaitsDetail)))
	}
	steps := slices.Clone(run.Steps)
	slices.SortStableFunc(steps, func(a, b runs.RunStep) int { return int(a.TicketID - b.TicketID) })
	for i, step := range steps {
		if i == mostStepsTold {
			lines = append(lines, fmt.Sprintf("and %d more", len(steps)-i))
			break
		}
		lines = append(lines, b.stepStory(step))
	}
	return strings.Join(lines, "\n")
}

func (b *Box) stepStory(step runs.RunStep) string {
	b.t.Helper()
	name := "step " + step.Step
	if step.Item > 0 {
		name += fmt.Sprintf("[%d]", step.Item)
	}
	if step.Undo {
		name = "undo of " + name
	}
	if step.TicketID == 0 {
		return fmt.Sprintf("%s: %s", name, step.Status)
	}
	if step.ChildID != 0 {
		return fmt.Sprintf("%s: run %d, %s", name, step.ChildID, step.Child)
	}
	t := read(b, "a step", func(tx *outbox.Tx) (outbox.Ticket, error) { return tx.Ticket(step.TicketID) })
	story := name + ": " + b.ticketStory(t)
	if step.Result != "" {
		story += fmt.Sprintf("\n  result %.200s", step.Result)
	}
	return story
}
