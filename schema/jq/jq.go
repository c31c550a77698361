// Package jq compiles the jq expressions of the settings and runs them within bounds. An expression has no environment,
// files, modules or further input. Callers word the errors, since they know the setting and what its reader can do.
package jq

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/itchyny/gojq"
)

// Program is a compiled expression. It may run in several goroutines at once.
type Program struct {
	code *gojq.Code

	// These are for CompileChecked.
	lookups   []*Lookup // those with a guard
	allowed   []*Lookup // to find nothing
	excusing  func() *Program
	isExcused func(*AbsentError) bool
}

// Compile reads an expression that may use the variables, and functions made by gojq.WithFunction. A fault of syntax is a
// *gojq.ParseError.
func Compile(source string, variables []string, functions ...gojq.CompilerOption) (*Program, error) {
	query, err := Parse(source)
	if err != nil {
		return nil, err
	}
	return compileQuery(query, variables, functions...)
}

func compileQuery(query *gojq.Query, variables []string, functions ...gojq.CompilerOption) (*Program, error) {
	variables = append(slices.Clip(variables), boundsVariable)
	own := []gojq.CompilerOption{dateFunction, cronFunction, gojq.WithVariables(variables)}
	named := namesIn(query)
	if err := checkZone(named); err != nil {
		return nil, err
	}
	code, err := gojq.Compile(guarded(query, named), slices.Concat(guards, zoneFunctions, functions, own)...)
	if err != nil {
		return nil, err
	}
	return &Program{code: code}, nil
}

// Uses reports whether an expression names a function, a variable, or a variable's member such as $with.site. Its comments
// and texts do not count, and one that can't be read uses nothing.
func Uses(source, name string) bool {
	query, err := Parse(source)
	if err != nil {
		return false
	}
	used := false
	each(query, func(t *gojq.Term) {
		used = used || slices.Contains(namesOf(t), name)
	})
	return used
}

// namesOf lists the function or variable with which a term begins, and the member that it reads of it.
func namesOf(t *gojq.Term) []string {
	if t.Func == nil {
		return nil
	}
	if len(t.SuffixList) == 0 || t.SuffixList[0].Index == nil {
		return []string{t.Func.Name}
	}
	return []string{t.Func.Name, t.Func.Name + "." + t.SuffixList[0].Index.Name}
}

// ErrPanic is wrapped when jq itself has failed. One bad body must not end the server.
var ErrPanic = errors.New("failed within jq")

// Run returns the results for an input and the values of the variables, all as Decode makes them. With an error it
// returns the results that came before it. The error is that of a bound, of ctx, ErrPanic, or the expression's own.
func (p *Program) Run(ctx context.Context, b Bounds, input any, values ...any) (results []any, err error) {
	values = slices.Clip(values)
	if p.isExcused != nil {
		values = append(values, p.isExcused)
	}
	values = append(values, b.forGuards())
	watch := newWatch(ctx, b)
	results, err = p.run(watch, input, values)

	// Go can't say whose memory it is. So with Collect a run starts again, until the heap has twice shrunk at its end.
	const maxRestarts, proofsNeeded = 8, 2
	proofs := 0
	for range maxRestarts {
		if !b.Collect || !errors.Is(watch.why, ErrMemory) {
			break
		}
		if watch.growthWasOwn() {
			proofs++
		}
		if proofs == proofsNeeded {
			break
		}
		watch = newWatch(ctx, b)
		results, err = p.run(watch, input, values)
	}
	if b.Spent != nil {
		*b.Spent += int64(watch.steps)
	}
	return results, err
}

func (p *Program) run(watch *watch, input any, values []any) (results []any, err error) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case abort:
			err = cause.err
		default:
			err = fmt.Errorf("%w: %v", ErrPanic, cause)
		}
	}()
	b := watch.bounds
	left := b.Output
	for all := p.code.RunWithContext(watch, input, values...); ; {
		value, more := all.Next()
		if !more {
			return results, nil
		}
		if err, failed := value.(error); failed {
			return results, err
		}
		if len(results) == b.Results {
			return results, ErrResults
		}
		if b.Output > 0 {
			if left -= size(value, left, 0); left < 0 {
				return results, ErrOutput
			}
		}
		results = append(results, value)
	}
}

// Decode reads one JSON value and nothing after it. Numbers are json.Number, the digits that were sent. Other bytes than
// UTF-8 are refused, since encoding/json makes one character of all of them, and so one id of two.
func Decode(text []byte) (v any, err error) {
	if !utf8.Valid(text) {
		return nil, errors.New("it holds bytes that are not UTF-8")
	}
	d := json.NewDecoder(bytes.NewReader(Unmarked(text)))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		if errors.Is(err, io.EOF) {
			err = errors.New("it is empty")
		}
		return nil, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("something follows its JSON value")
	}
	return v, nil
}

// Unmarked is a JSON text without the byte order marks before it. A PHP site sends one for each of its files that has one.
func Unmarked(text []byte) []byte { return bytes.TrimLeft(text, "\ufeff \t\r\n") }
