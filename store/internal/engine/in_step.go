package engine

import (
	"context"
	"iter"
	"slices"

	"comanda/store/internal/engine/postgres"
)

// On a server each statement costs a round trip, under the write lock. So the orders of a group go in step: each runs up
// to its next statement, and these statements are sent at once. Only one member runs at any moment.

// AcceptInStep is Accept for work whose statements may alternate with those of other such work. keys name the rows that
// fn reads and then writes; members that share a key never go in step. Before fn reads any other row that such work
// may change, it must call Tx.Alone.
func (db *DB) AcceptInStep(ctx context.Context, keys []string, fn func(*Tx) error) error {
	if !db.OnServer() {
		keys = nil
	}
	return db.accept(ctx, keys, fn)
}

// Alone returns once no other member is in the middle of its work.
func (tx *Tx) Alone() {
	if tx.stepping != nil {
		tx.stepping.yield(nil)
	}
}

// gatherStep moves the members that can go in step with the first one up to it, and counts them all.
func gatherStep(group []*member) (n int) {
	if group[0].keys == nil {
		return 1
	}
	taken := map[string]bool{}
	for i, m := range group {
		if m.keys != nil && !slices.ContainsFunc(m.keys, func(key string) bool { return taken[key] }) {
			copy(group[n+1:i+1], group[n:i])
			group[n] = m
			n++
		}
		for _, key := range m.keys {
			taken[key] = true
		}
	}
	return n
}

// stepper is a member as a coroutine. It yields its next statement, or nil to go on alone.
type stepper struct {
	yield   func(*postgres.Statement) bool
	resume  func() (*postgres.Statement, bool)
	asks    postgres.Statement
	inserts bool // see Insert
	result  postgres.Result
}

// awaitStep returns when the statement was sent with those of the others. One without arguments, such as the reading of
// the sequence, is the same for all: it runs at once, so that the first member reads for the rest.
func (tx *Tx) awaitStep(text string, args []any) {
	if s := tx.stepping; len(args) > 0 && s.yield(&postgres.Statement{Text: text, Args: args}) && tx.err == nil {
		tx.conn.session.Answer(s.result)
	}
}

// runInStep runs all members to their ends, and returns the first error.
func runInStep(tx *Tx, members []*member) (err error) {
	var running, alone []*stepper
	for _, m := range members {
		s := &stepper{}
		s.resume, _ = iter.Pull(func(yield func(*postgres.Statement) bool) {
			s.yield = yield
			if own := runMember(tx, m); err == nil {
				err = own
			}
		})
		running = append(running, s)
	}
	for len(running) > 0 {
		var asking []*stepper
		for _, tx.stepping = range running {
			if next, goesOn := tx.stepping.resume(); next != nil {
				asking, tx.stepping.asks = append(asking, tx.stepping), *next
			} else if goesOn {
				alone = append(alone, tx.stepping)
			}
		}
		if running = asking; len(asking) > 0 && tx.err == nil {
			tx.err = tx.sendStep(asking)
		}
	}
	tx.stepping = nil
	for _, s := range alone {
		s.resume()
	}
	return err
}
