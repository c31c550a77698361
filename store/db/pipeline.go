package db

import (
	"cmp"
	"database/sql/driver"
	"errors"
	"fmt"
	"iter"
	"slices"

	"comanda/store/db/postgres"
)

// On a server a statement costs little beside its round trip. So independent parts of one transaction run as coroutines:
// each goes up to its next statement, and these are sent at once. A read saves more: BEGIN goes with its first
// statements, and it asks no question twice.

// trips is what a transaction on a server keeps to save round trips.
type trips struct {
	shared  bool  // the transaction is a read, or has the write lock; an optimistic one is neither
	running *part // nil outside ForAll

	// Of a read alone.
	begin   func(first []postgres.Statement) ([]postgres.Result, error) // nil once it has begun
	refused error                                                       // by begin
	answers map[string]postgres.Result
}

// part is one call of ForAll's function. It yields the statements that it waits for.
type part struct {
	yield   func([]postgres.Statement) bool
	resume  func() ([]postgres.Statement, bool)
	asked   int
	results []postgres.Result
}

// SharesTrips reports whether ForAll saves round trips.
func (tx *Tx) SharesTrips() bool { return tx.trips.shared }

// ForAll calls fn with 0 up to n-1, and returns the first error in that order. On a server the calls take turns at each
// statement, so none may rely on what another reads or writes. Only one runs at any moment, and the n-th statements of
// all are run in the order of the calls. On a file it is a loop that ends at an error.
func (tx *Tx) ForAll(n int, fn func(i int) error) (err error) {
	if n < 2 || !tx.SharesTrips() {
		for i := 0; i < n && err == nil; i++ {
			err = fn(i)
		}
		return err
	}
	errs, parts, outer := make([]error, n), make([]*part, n), tx.trips.running
	defer func() { tx.trips.running = outer }()
	for i := range parts {
		var stop func()
		p := &part{}
		p.resume, stop = iter.Pull(func(yield func([]postgres.Statement) bool) { p.yield = yield; errs[i] = fn(i) })
		defer stop() // after a panic
		parts[i] = p
	}
	for len(parts) > 0 {
		parts = tx.round(parts, outer)
	}
	return cmp.Or(errs...)
}

// round lets each part go on to its next statements, has them sent, and returns the parts that have not ended.
func (tx *Tx) round(parts []*part, outer *part) []*part {
	var all []postgres.Statement
	parts = slices.DeleteFunc(parts, func(p *part) bool {
		tx.trips.running = p
		asks, goesOn := p.resume()
		all, p.asked = append(all, asks...), len(asks)
		return !goesOn
	})
	tx.trips.running = outer
	if len(parts) == 0 || (len(all) == 0 && outer == nil) { // see Once
		return parts
	}
	results := tx.send(all)
	for i := 0; i < len(parts) && tx.err == nil; i++ {
		parts[i].results, results = results[:parts[i].asked], results[parts[i].asked:]
	}
	return parts
}

// Once returns a function that calls read at most once in this transaction. A part that asks meanwhile lets rounds pass.
func Once[T any](tx *Tx, read func() (T, error)) func() (T, error) {
	var value T
	var err error
	var begun, ended bool
	return func() (T, error) {
		if !begun {
			begun = true
			defer func() { ended = true }()
			value, err = read()
			return value, err
		}
		for !ended && tx.err == nil {
			tx.send(nil)
		}
		return value, cmp.Or(err, tx.err)
	}
}

// Together is ForAll for different functions.
func (tx *Tx) Together(fns ...func() error) error {
	return tx.ForAll(len(fns), func(i int) error { return fns[i]() })
}

// Map is ForAll for the items of a list, with a result for each.
func Map[T, R any](tx *Tx, items []T, fn func(T) (R, error)) ([]R, error) {
	all := make([]R, len(items))
	return all, tx.ForAll(len(items), func(i int) (err error) {
		all[i], err = fn(items[i])
		return err
	})
}

// Into makes a function for Together that keeps the result of read.
func Into[T any](result *T, read func() (T, error)) func() error {
	return func() (err error) {
		*result, err = read()
		return err
	}
}

// CollectInto is Into for Collect.
func CollectInto[T any](rows *[]T, tx *Tx, text string, args []any, row func(scan func(...any) error, into *T) error) func() error {
	return Into(rows, func() ([]T, error) { return Collect(tx, text, args, row) })
}

// send returns the results of statements, or sets tx.err. Inside a part it waits for the statements of the others.
func (tx *Tx) send(all []postgres.Statement) (results []postgres.Result) {
	var err error
	switch t := &tx.trips; {
	case t.running != nil:
		p := t.running
		if !p.yield(all) {
			err = errors.New("another part of the transaction has panicked")
		}
		results = p.results
	case t.begin != nil:
		begin := t.begin
		t.begin = nil
		results, err = begin(all)
	default:
		results, err = tx.conn.session.Send(tx.ctx, all...)
	}
	if err != nil {
		_ = tx.fail(err)
	}
	return results
}

// A read keeps so many answers, each of so many rows at most.
const mostAnswers, answerRows = 2000, 100

// sendAhead gives the session the result of a statement that is about to run, if that saves a round trip. A write reads
// the sequence at once, so that the first part reads for the rest.
func (tx *Tx) sendAhead(text string, args []any) {
	t := &tx.trips
	if tx.err != nil || (t.answers == nil && (t.running == nil || text == sqlSequence)) {
		return
	}
	var key string
	if t.answers != nil {
		key = question(text, args)
	}
	r, known := t.answers[key]
	if !known {
		results := tx.send([]postgres.Statement{{Text: text, Args: args}})
		if tx.err != nil {
			return
		}
		if r = results[0]; t.answers != nil && len(t.answers) < mostAnswers && r.Len() <= answerRows {
			t.answers[key] = r
		}
	}
	tx.conn.session.Answer(&r)
}

// question is equal for two statements only if their texts and values are.
func question(text string, args []any) string {
	key := []byte(text)
	for _, arg := range args {
		value, err := driver.DefaultParameterConverter.ConvertValue(arg)
		key = fmt.Appendf(key, "\x00%T %#v %v", value, value, err)
	}
	return string(key)
}

// viewed returns the outcome of a read whose function has returned err. A read without a statement begins now, since its
// caller wants to know that it can.
func (tx *Tx) viewed(err error) error {
	if err == nil && tx.trips.begin != nil {
		tx.send(nil)
	}
	return cmp.Or(tx.trips.refused, err)
}
