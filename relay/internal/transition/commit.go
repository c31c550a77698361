package transition

import (
	"context"
	"sync"

	"comanda/relay/internal/background"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The transitions that become ready during a commit form the next set. A set reads what concerns all runs once, and on PostgreSQL
// costs one statement for each table.

const (
	mostInSet = 128
	// mostSetBytes bounds a set with several transitions. A larger one could not go as an optimistic transaction.
	mostSetBytes = 48 << 10
)

type sets struct {
	committing background.Lock

	mu   sync.Mutex
	next *set
}

func newSets() sets { return sets{committing: background.NewLock()} }

type set struct {
	all   []*transition
	bytes int
	ended chan struct{}
	err   error
}

// commit returns once a transition's set is on disk. If that fails for one row, each goes alone, and only the faulty one fails.
func (e *Engine) commit(t *transition) error { return e.commitUnless(context.Background(), t) }

// commitUnless returns ctx's error if that ends before the transaction has taken the transition.
func (e *Engine) commitUnless(ctx context.Context, t *transition) error {
	e.opt.Crash("plan.before_write")
	s, isFirst := e.sets.join(t)
	switch {
	case !isFirst:
	case ctx.Done() == nil:
		e.lead(s)
	default:
		e.entered.Add(1)
		e.pool.Go(func() {
			defer e.entered.Done()
			e.lead(s)
		})
	}
	select {
	case <-s.ended:
	case <-ctx.Done():
		if t.withdraw() {
			return ctx.Err()
		}
		<-s.ended
	}
	err := t.errorOf(s.err)
	if len(s.all) > 1 && IsFaultOfOneRow(err) {
		err = e.write([]*transition{t})
	}
	if err == nil {
		e.opt.Crash("plan.after_commit")
	}
	return err
}

// A transition that waits for its transaction is either taken by that, or withdrawn by its caller.
const (
	waiting int32 = iota
	taken
	withdrawn
)

func (t *transition) withdraw() bool { return t.state.CompareAndSwap(waiting, withdrawn) }

func (t *transition) take() bool {
	t.state.CompareAndSwap(waiting, taken)
	return t.state.Load() == taken
}

// IsFaultOfOneRow reports whether other runs may do better than a transaction that has failed.
func IsFaultOfOneRow(err error) bool { return outbox.IsRowFault(err) || outbox.IsRowHeld(err) }

func (e *Engine) lead(s *set) {
	defer close(s.ended)
	e.sets.committing.Lock()
	defer e.sets.committing.Unlock()
	e.sets.close(s)
	s.err = e.write(s.all)
}

func (all *sets) join(t *transition) (s *set, isFirst bool) {
	bytes := t.bytes()
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.next == nil || len(all.next.all) == mostInSet || all.next.bytes+bytes > mostSetBytes {
		all.next = &set{ended: make(chan struct{})}
	}
	s = all.next
	s.all, s.bytes = append(s.all, t), s.bytes+bytes
	return s, len(s.all) == 1
}

// close has later transitions join another set.
func (all *sets) close(s *set) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.next == s {
		all.next = nil
	}
}

// bytes is about what a transition adds to an optimistic transaction. A step's payload is also in its request.
func (t *transition) bytes() int {
	bytes := len(t.Plan.Output)
	if t.Start != nil {
		bytes += len(t.Run.Input)
	}
	for _, added := range t.Plan.Add {
		bytes += 2 * len(added.Payload)
	}
	return bytes
}

// write commits transitions, in one transaction unless only some are plain work. errorOf tells whom its error concerns.
func (e *Engine) write(all []*transition) error {
	others, err := e.writePlainly(all)
	if err != nil {
		return err
	}
	if len(others) == 0 {
		return nil
	}
	return e.opt.DB.UpdateOptimistic(context.Background(), nil, func(tx *outbox.Tx) error { return e.writeIn(tx, others) })
}

func (t *transition) errorOf(ofSet error) error {
	if t.isWritten {
		return nil
	}
	return ofSet
}

func (e *Engine) writeIn(tx *outbox.Tx, all []*transition) error {
	rows := make([]*runs.Transition, 0, len(all))
	var ended []Job
	for _, t := range all {
		if t.take() {
			rows, ended = append(rows, t.Transition), append(ended, t.ended...)
		}
	}
	return runs.In(tx).StoreTransitions(rows, func() error { return e.relay.Record(tx, ended) })
}
