package queue

import (
	"context"
	"fmt"
	"reflect"
	"strings"
)

// Handle stands for a value of each run of a [Flow], such as a step's result. A step names the handles that its function reads.
type Handle[R any] interface {
	AnyHandle
	// Of returns the value. ctx is the function's [Call], or is derived from it. It panics if the step does not name the handle.
	Of(ctx context.Context) R
}

// AnyHandle is a [Handle] or a [Maybe], whatever its type argument is.
type AnyHandle interface{ source() *source }

// Value is the [Handle] of a step's result.
type Value[R any] struct{ from, maybe *source }

func newValue[R any](step *flowStep, isList bool) Value[R] {
	from := newSource[R](step.flow, "steps")
	from.step, from.isList = step, isList
	maybe := *from
	maybe.mayLack = true
	return Value[R]{from: from, maybe: &maybe}
}

func (v Value[R]) source() *source { return v.from }

// Of implements [Handle].
func (v Value[R]) Of(ctx context.Context) R { return *readingOf(ctx, v.from).value.(*R) }

// When skips the step unless a condition holds, which is usually a step of [Compute]. The steps after it still run.
func (v Value[R]) When(holds Handle[bool]) Maybe[R] { return v.Maybe().When(holds) }

// Optional lets the run go on if the step fails.
func (v Value[R]) Optional() Maybe[R] { return v.Maybe().Optional() }

// Maybe returns the handle for a step that [Node.With] has made optional or conditional.
func (v Value[R]) Maybe() Maybe[R] { return Maybe[R]{v.maybe} }

// Maybe is the handle of a step that may be skipped or fail. Such a step can't be read through a [Handle].
type Maybe[R any] struct{ from *source }

func (m Maybe[R]) source() *source { return m.from }

// Of returns the step's result, or else a *[NoResultError]. A step for each element has no result if any element has failed.
// It panics like [Handle.Of].
func (m Maybe[R]) Of(ctx context.Context) (result R, err error) {
	reading := readingOf(ctx, m.from)
	if reading.lack != nil {
		return result, reading.lack
	}
	return *reading.value.(*R), nil
}

// When is [Value.When].
func (m Maybe[R]) When(holds Handle[bool]) Maybe[R] {
	step := m.from.step.change()
	if step.when != nil {
		step.refuse("it has two conditions: join them in one step of Compute")
	}
	step.when = step.take(holds)
	return m
}

// Optional is [Value.Optional].
func (m Maybe[R]) Optional() Maybe[R] {
	m.from.step.change().own.Optional = true
	return m
}

// NoResultError says why a step has no result.
type NoResultError struct {
	// Cause is "skipped", or else "rejected", "discarded", "timeout", "fail_when" or "gave_up". After the last, the step may have happened.
	Cause   string `json:"cause"`
	Status  int    `json:"status,omitempty"`  // of a service's response
	Message string `json:"message,omitempty"` // the function's or the service's, or an operator's reason
}

func (e *NoResultError) Error() string {
	return strings.TrimSuffix("the step has no result: "+e.Cause+": "+e.Message, ": ")
}

// Element is the [Handle] of one element of a list, for a step with [Node.Each].
type Element[E any] struct{ from *source }

// ElementOf returns the handle for the elements of a list, which may have up to 1,000.
func ElementOf[E any](list Handle[[]E]) Element[E] {
	if list == nil || list.source() == nil {
		return Element[E]{} // the step that takes it is refused
	}
	from := newSource[E](list.source().flow, "item")
	from.list = list.source()
	return Element[E]{from}
}

func (e Element[E]) source() *source { return e.from }

// Of implements [Handle].
func (e Element[E]) Of(ctx context.Context) E { return *readingOf(ctx, e.from).value.(*E) }

// AnyElement is an [Element], whatever its type argument is.
type AnyElement interface {
	AnyHandle
	isElement()
}

func (Element[E]) isElement() {}

// ofRun is the Handle of a value that is no step's.
type ofRun[R any] struct{ from *source }

func (h ofRun[R]) source() *source { return h.from }

func (h ofRun[R]) Of(ctx context.Context) R { return *readingOf(ctx, h.from).value.(*R) }

// AwaitStep is [AwaitResult] for the step of a handle.
func AwaitStep[R, I, O any](ctx context.Context, run Run[I, O], step Handle[R]) (result R, err error) {
	if step == nil || step.source() == nil || step.source().step == nil || step.source().flow != run.workflow.flow {
		return result, fmt.Errorf("await a step of the run %.100q: %w: the handle is of no step of its workflow", run.key, ErrNotFound)
	}
	return AwaitResult[R](ctx, run, step.source().step.own.Name)
}

// source is where a handle's value comes from.
type source struct {
	flow   *flow
	member string // of a payload: input, run, item, result or steps
	goType reflect.Type
	decode func(text []byte) (pointer any, err error)

	step    *flowStep // of a result
	isList  bool      // it has the results of all elements of that step
	mayLack bool      // it is a Maybe
	list    *source   // of an element
}

func newSource[T any](f *flow, member string) *source {
	return &source{flow: f, member: member, goType: reflect.TypeFor[T](), decode: func(text []byte) (any, error) {
		value, err := decodeWhole[T](text)
		return &value, err
	}}
}

// String names the value in a message.
func (s *source) String() string {
	if s.step != nil {
		return "the result of step " + s.step.own.Name
	}
	return map[string]string{"input": "the input", "run": "the run's key", "item": "the element", "result": "the step's own result"}[s.member]
}

// reading is what one call has of a source.
type reading struct {
	value any // a pointer
	lack  *NoResultError
}

type readingsKey struct{}

func readingOf(ctx context.Context, from *source) reading {
	all, _ := ctx.Value(readingsKey{}).(map[*source]reading)
	found, isNamed := all[from]
	if !isNamed && from.list != nil {
		panic("a function reads an element, and its step lacks Each of that element")
	}
	if !isNamed {
		panic(fmt.Sprintf("a function reads %s, and its step does not name that handle: add it to the arguments after the function", from))
	}
	return found
}
