package queue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/enqueue"
)

// Signal is the name of an outside event for which a [Step] waits, with data of type D:
//
//	const paid = queue.Signal[Payment]("paid")
type Signal[D any] string

// AnySignal is a [Signal], whatever its type argument is.
type AnySignal interface{ signalName() string }

func (s Signal[D]) signalName() string { return string(s) }

// Event is one occurrence of a [Signal]. [Signal.Event] makes it, and [Run.Signal] sends it.
type Event struct {
	name, key string
	data      json.RawMessage
	err       error
}

// Event returns one occurrence of the signal, whose data is stored as JSON of at most 64 KiB.
//
// key is its idempotency key, such as "payment:pay_1". Take it from the event and not from the run, so that a second payment is
// not mistaken for a repeat of the first.
func (s Signal[D]) Event(key string, data D) Event {
	text, err := encode(data)
	return Event{name: string(s), key: key, data: text, err: err}
}

// Signal sends an event to the run inside tx. tx and the results are as for [Effect.Add].
//
// The event may come before its step is ready, or before the run has started. If no step takes it, as after a timeout, it is
// compensated by that step's Undo, or else becomes a dead letter. [Queue.Ticket] reads it by its key.
func (r Run[I, O]) Signal(ctx context.Context, tx Tx, e Event) (added bool, err error) {
	if e.err != nil {
		return false, fmt.Errorf("signal the run %.100q: %w", r.key, e.err)
	}
	isKnown, err := r.knowsSignal(ctx, e.name)
	if err != nil {
		return false, fmt.Errorf("signal the run %.100q: %w", r.key, err)
	}
	if !isKnown {
		return false, fmt.Errorf("%w: no step of %s waits for the signal %.64q", ErrInvalid, r.workflow.Name, e.name)
	}
	signal := enqueue.Signal{Run: r.key, Name: e.name, Key: e.key, AggregateID: shortID(r.key), Data: e.data}
	return r.queue.add(ctx, tx, signal.Ticket())
}

// knowsSignal also asks the run's own definition, which may be older than this program's.
func (r Run[I, O]) knowsSignal(ctx context.Context, name string) (bool, error) {
	if slices.ContainsFunc(r.workflow.Steps, func(s Step) bool { return s.Signal != nil && s.Signal.signalName() == name }) {
		return true, nil
	}
	s, err := r.read(ctx, (*store.Tx).RunOutline)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return slices.ContainsFunc(s.story.Definition.Steps, func(s workflow.Step) bool { return s.Signal == name }), err
}

// Cancel asks inside tx that the run be rolled back, also if it has yet to start. tx and the results are as for [Effect.Add].
//
// [Run.Await] tells the outcome. A run that has completed, failed or passed a pivot stays as it is, and the request then
// becomes a dead letter, so that an operator sees it.
func (r Run[I, O]) Cancel(ctx context.Context, tx Tx) (added bool, err error) {
	id := shortID(r.key)
	return r.queue.add(ctx, tx, enqueue.Cancellation{Run: r.key, Key: "comanda.cancel:" + id, AggregateID: id}.Ticket())
}
