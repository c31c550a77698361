package queue

import (
	"context"
	"database/sql"
	"reflect"
	"strings"
	"time"
)

// This file has what a program calls to build a workflow from functions. flow_definition.go turns that into Steps, and
// flow_function.go calls the functions.

// Flow collects the steps of a workflow whose input is of type I. It is only for the function that [Define] calls.
type Flow[I any] struct{ *flow }

// Define builds a workflow from functions. build adds its steps by [Do], [DoTx], [Compute], [Wait], [Child] and [Send], and returns
// the handle of the output. A step follows all that were added before it, unless [Node.After] says otherwise.
//
//	checkout := queue.Define("checkout", func(f queue.Flow[Order]) queue.Handle[Parcel] {
//		charge := queue.Do(f, "charge", func(c queue.Call[Order]) (Charge, error) {
//			return gateway.Charge(c, c.Key, c.Input.Cents)
//		}).Undo(func(c queue.Call[Order], charge Charge) error {
//			return gateway.Refund(c, c.Key, charge.ID)
//		})
//		return queue.Do(f, "ship", func(c queue.Call[Order]) (Parcel, error) {
//			return carrier.Ship(c, c.Key, charge.Of(c).ID)
//		}, charge).Pivot()
//	})
//	checkout.Deadline = time.Hour
//
// build runs once, and calls no function of a step. The result is an ordinary [Workflow], of which you may set each field but Steps,
// Output and Again. [Open] reports the mistakes that the compiler can't see.
//
// The effect of a step is called WORKFLOW.STEP, and that of its undo WORKFLOW.STEP.undo.
func Define[I, O any](name string, build func(Flow[I]) Handle[O]) *Workflow[I, O] {
	f := &flow{name: name}
	f.input, f.runKey = newSource[I](f, "input"), newSource[string](f, "run")
	f.end = &flowStep{flow: f}
	output := build(Flow[I]{f})
	w := &Workflow[I, O]{Name: name, flow: f}
	w.Steps, w.Output, w.Again = f.finish(output)
	return w
}

// Input is the handle of the run's input, for a [Child] or for [Flow.Again]. A function has it in [Call.Input].
func (f Flow[I]) Input() Handle[I] { return ofRun[I]{f.input} }

// RunKey is the handle of the key by which the run is signalled, also if it is a child, a later run of a loop or a rerun. Hand it
// to a service, and give it to [Workflow.Run] when the answer comes.
func (f Flow[I]) RunKey() Handle[string] { return ofRun[string]{f.runKey} }

// Again makes a loop. When a run completes and more holds, the next one starts with the input next. Only the last has an output.
func (f Flow[I]) Again(more Handle[bool], next Handle[I]) {
	end := f.end.change()
	end.when, end.payload = end.take(more), end.take(next)
}

// Call is what a step's function gets. It is the context of the call, too.
type Call[I any] struct {
	context.Context
	Input I // of the run

	Key         string // the idempotency key of this step, element or undo
	AggregateID string // as in [StartOptions]
	Attempt     int    // as in [Ticket]
}

// Node is a step of a workflow with the input I, and the [Handle] of its result. Call its own methods first, and then
// [Node.Each], [Value.When] or [Value.Optional], which return the handle that later steps must read.
type Node[I, R any] struct{ Value[R] }

func newNode[R, I any](f Flow[I], name string, reads ...AnyHandle) (Node[I, R], *flowStep) {
	step := f.add(name)
	for _, handle := range reads {
		step.reads = append(step.reads, step.take(handle))
	}
	step.result = newSource[R](f.flow, "result")
	return Node[I, R]{newValue[R](step, false)}, step
}

// Do adds a step that calls a function, with the rules of [NewEffectWithResult]. So the function must be idempotent. reads are the
// handles that it and its undo read. The step waits for those, and its ticket carries only them and the run's input.
func Do[I, R any](f Flow[I], name string, do func(Call[I]) (R, error), reads ...AnyHandle) Node[I, R] {
	node, step := newNode[R](f, name, reads...)
	step.do = newFunction(step, do, false, func(c Call[I], _ *sql.Tx) (R, error) { return do(c) })
	return node
}

// DoTx is [Do] for a function that writes the program's own tables exactly once, with the rules of [NewTxEffect].
func DoTx[I, R any](f Flow[I], name string, do func(Call[I], *sql.Tx) (R, error), reads ...AnyHandle) Node[I, R] {
	node, step := newNode[R](f, name, reads...)
	step.do = newFunction(step, do, true, do)
	return node
}

// Compute is [Do] for a function that changes nothing, such as a condition. Its result is stored, so the run decides once. It may be
// called again at any time, and no rollback asks about it. [ErrPermanent] fails the run, so it can also check an earlier result.
func Compute[I, R any](f Flow[I], name string, compute func(Call[I]) (R, error), reads ...AnyHandle) Node[I, R] {
	node := Do(f, name, compute, reads...)
	node.from.step.do.isReadOnly = true
	return node
}

// Wait adds a step that waits for a signal, and has its name, with - for each dot. It fails after timeout, unless that is 0.
// A signal may stand for a payment, so a rollback asks an operator about it, unless the step has an undo or [Node.NeedsNoUndo].
func Wait[I, D any](f Flow[I], signal Signal[D], timeout time.Duration) Node[I, D] {
	node, step := newNode[D](f, strings.ReplaceAll(string(signal), ".", "-"))
	step.signal, step.own.Timeout = signal, timeout
	return node
}

// Child adds a step that starts a run of another workflow, and has that run's output as its result.
func Child[I, P, O any](f Flow[I], name string, child *Workflow[P, O], input Handle[P]) Node[I, O] {
	return addTask[O](f, name, child, input)
}

// Send adds a step that an effect carries out, such as one of [NewHTTPEffect]. R is the type of its result, and must be named:
//
//	charge := queue.Send[Charge](f, "charge", createCharge, request)
func Send[R, I, P any](f Flow[I], name string, effect *Effect[P], payload Handle[P]) Node[I, R] {
	node := addTask[R](f, name, effect, payload)
	want := reflect.TypeFor[R]()
	if effect != nil && effect.result != nil && effect.result != want && !isEmptyStruct[R]() {
		node.from.step.refuse("the result of %s is a %s, and no %s", effect.name, effect.result, want)
	}
	return node
}

func addTask[R, I any](f Flow[I], name string, task Task, payload AnyHandle) Node[I, R] {
	node, step := newNode[R](f, name, payload)
	step.task, step.payload = task, step.reads[0]
	return node
}

// Undo compensates the step if it is done and the run rolls back. The function gets the step's result, or with [Node.Each] that of
// one element, and may read the step's handles. It must be idempotent.
func (n Node[I, R]) Undo(undo func(Call[I], R) error) Node[I, R] {
	return n.setUndo(undo, false, func(c Call[I], _ *sql.Tx, result R) error { return undo(c, result) })
}

// UndoTx is [Node.Undo] in a transaction, as for [DoTx].
func (n Node[I, R]) UndoTx(undo func(Call[I], *sql.Tx, R) error) Node[I, R] {
	return n.setUndo(undo, true, undo)
}

// NeedsNoUndo says that nothing of the step must be taken back, as with an approval. Without it or an undo, a rollback asks an
// operator before it compensates the steps on which this one rests. It is an undo that does nothing.
func (n Node[I, R]) NeedsNoUndo() Node[I, R] {
	return n.Undo(func(Call[I], R) error { return nil }).UndoOptions(EffectOptions{AtLeastOnce: true})
}

func (n Node[I, R]) setUndo(given any, isTx bool, undo func(Call[I], *sql.Tx, R) error) Node[I, R] {
	step := n.from.step.change()
	if step.undo != nil {
		step.refuse("it has two undos")
	}
	step.undo = newFunction(step, given, isTx, func(c Call[I], tx *sql.Tx) (struct{}, error) {
		var result R
		if step.result.goType != reflect.TypeFor[struct{}]() {
			result = ofRun[R]{step.result}.Of(c)
		}
		return struct{}{}, undo(c, tx, result)
	})
	return n
}

// After has the step follow only these steps and those that it reads, so that it runs beside the others. Without any it may begin
// with the run. The next step follows all branches again.
//
//	hotel := queue.Do(f, "hotel", bookHotel)
//	flight := queue.Do(f, "flight", bookFlight).After(charge) // and not after hotel
func (n Node[I, R]) After(steps ...AnyHandle) Node[I, R] {
	step := n.from.step.change()
	step.hasOwnOrder = true
	for _, handle := range steps {
		step.after = append(step.after, step.take(handle))
	}
	return n
}

// Each runs the step once for each element of a list, and returns the handle of all results. The functions may read the element.
//
//	lines := queue.Compute(f, "lines", func(c queue.Call[Order]) ([]Line, error) { return c.Input.Lines, nil })
//	line := queue.ElementOf(lines)
//	holds := queue.Do(f, "reserve", func(c queue.Call[Order]) (Hold, error) { return stock.Reserve(c, c.Key, line.Of(c)) }).Each(line)
func (n Node[I, R]) Each(element AnyElement) Value[[]R] {
	step := n.from.step.change()
	if step.each != nil {
		step.refuse("it has Each twice")
	}
	step.each = step.take(element)
	return newValue[[]R](step, true)
}

// Pivot sets [Step.Pivot].
func (n Node[I, R]) Pivot() Node[I, R] { return n.With(func(s *Step) { s.Pivot = true }) }

// Delay sets [Step.Delay].
func (n Node[I, R]) Delay(wait time.Duration) Node[I, R] {
	return n.With(func(s *Step) { s.Delay = wait })
}

// NotBefore has the step wait until a time.
func (n Node[I, R]) NotBefore(at Handle[time.Time]) Node[I, R] {
	step := n.from.step.change()
	step.notBefore = step.take(at)
	return n
}

// With sets any other field of the [Step], such as Parallel or OnRejection. Do, Signal, Payload, Each and Result are not for it.
func (n Node[I, R]) With(set func(*Step)) Node[I, R] {
	set(&n.from.step.change().own)
	return n
}

// Options tune the step's function.
func (n Node[I, R]) Options(options EffectOptions) Node[I, R] {
	n.from.step.change().options = &options
	return n
}

// UndoOptions tune the function of the step's undo.
func (n Node[I, R]) UndoOptions(options EffectOptions) Node[I, R] {
	n.from.step.change().undoOptions = &options
	return n
}

// Removed leaves the step out of new runs, and keeps its functions for the runs that have it. Only removed steps may read it.
// Delete it once [Diff] allows that.
func (n Node[I, R]) Removed() Node[I, R] {
	n.from.step.change().isRemoved = true
	return n
}
