package mapping

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/itchyny/gojq"

	"comanda/schema/jq"
)

// The bounds of one run of an expression.
const (
	maxTime   = time.Second
	maxMemory = 128 << 20
	maxOutput = 1 << 20
)

// ErrLimit: an expression took too much time or memory. It may be without an end, or the machine was busy or asleep.
var ErrLimit = errors.New("an expression took too much")

// limitError is why a run was ended: an ErrLimit.
type limitError struct{ text string }

func (e *limitError) Error() string        { return e.text }
func (e *limitError) Is(target error) bool { return target == ErrLimit }

// expression is one compiled jq expression with its name in the configuration.
type expression struct {
	name string
	code *jq.Program
}

// compile reads an expression; "" is none.
func compile(name, source string) (*expression, error) {
	if source == "" {
		return nil, nil
	}
	code, err := jq.Compile(source, variables, slices.Concat(arithmetic, []gojq.CompilerOption{
		gojq.WithFunction("skip", 1, 1, skip), gojq.WithFunction("skip_if_new", 2, 2, skipIfNew), gojq.WithFunction("gone", 1, 3, gone), gojq.WithFunction("news", 1, 1, news),
		gojq.WithFunction("not_paid", 1, 1, notPaid), gojq.WithFunction("unhtml", 0, 0, unhtml)})...)
	if err != nil {
		return nil, cmp.Or(syntaxError(name, source, err), meaningError(name, source, err))
	}
	return &expression{name, code}, nil
}

// one runs an expression that has to give exactly one result, or a verdict.
func (e *expression) one(ctx context.Context, in input) (any, *verdict, error) {
	results, v, err := e.run(ctx, in, 1)
	if err != nil || v != nil {
		return nil, v, err
	}
	if len(results) == 0 {
		return nil, nil, fmt.Errorf(`%s gave no result: in jq an "empty" inside an object makes the whole object vanish, and so does `+
			`a select or .[] that finds nothing; write [ … ][0] or (… // null) there, or skip("why") for what is no order`, e.name)
	}
	return results[0], nil, nil
}

// run collects at most so many results, or the verdict that ended the expression.
func (e *expression) run(ctx context.Context, in input, most int) ([]any, *verdict, error) {
	results, err := e.code.Run(ctx, jq.Bounds{Results: most, Time: maxTime, Memory: maxMemory, Output: maxOutput}, in.body, in.values...)
	var halt *gojq.HaltError
	switch {
	case err == nil:
		return results, nil, nil
	case !errors.As(err, &halt):
		return nil, nil, e.failure(err, most)
	}
	v, isVerdict := halt.Value().(*verdict)
	switch {
	case !isVerdict:
		return nil, nil, fmt.Errorf(`%s ended with halt: use skip("why") or error("why")`, e.name)
	case len(results) > 0 && most == 1:
		return nil, nil, e.tooMany(1)
	}
	return nil, v, nil
}

func (e *expression) tooMany(most int) error {
	if most > 1 {
		return fmt.Errorf("%s gave more than %d parts", e.name, most)
	}
	return fmt.Errorf("%s gave more than one result: in jq each .[] or comma inside an object makes one more object; "+
		"write [ … ] around it, or first(…)", e.name)
}

// failure words the error of a run.
func (e *expression) failure(err error, most int) error {
	switch {
	case errors.Is(err, jq.ErrResults):
		return e.tooMany(most)
	case errors.Is(err, jq.ErrOutput):
		return fmt.Errorf("%s gave more than 1 MiB, or arrays too deep in one another: hand over only what is needed", e.name)
	case errors.Is(err, jq.ErrTime):
		return &limitError{e.name + " did not end within 1 s: look for a repeat, until, range or recursion without an end"}
	case errors.Is(err, jq.ErrMemory):
		return &limitError{fmt.Sprintf("%s took more than %d MiB of memory: look for a range, repeat or text that grows without an end", e.name, maxMemory>>20)}
	case errors.Is(err, jq.ErrValue):
		return fmt.Errorf("%s %w: look for a number of the message that repeats a text or is a place in an array", e.name, err)
	case errors.Is(err, jq.ErrPanic):
		return fmt.Errorf("%s %w", e.name, err)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	}
	if why, ok := err.(gojq.ValueError); ok {
		return fmt.Errorf("%s refused it: %s", e.name, text(why.Value()))
	}
	return fmt.Errorf("%s stopped: %s; a field that may be missing is read with ? or //", e.name, withoutValues(err.Error()))
}
