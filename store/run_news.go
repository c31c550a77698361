package store

import (
	"strings"
	"sync"

	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// runNews passes the news of this process's relay to the callers that wait for just those runs. It is only a hint: RunWaiters
// also reads after any commit, a little later.
type runNews struct {
	mu          sync.Mutex
	subscribers map[*subscriber]struct{}
}

type subscriber struct {
	runs.AwaitedStep
	hasEnded    chan struct{} // its run has, so it need not read
	mayBeAtRest chan struct{}
}

func (n *runNews) subscribe(awaited runs.AwaitedStep) *subscriber {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.subscribers == nil {
		n.subscribers = map[*subscriber]struct{}{}
	}
	s := &subscriber{AwaitedStep: awaited, hasEnded: make(chan struct{}, 1), mayBeAtRest: make(chan struct{}, 1)}
	n.subscribers[s] = struct{}{}
	return s
}

func (n *runNews) unsubscribe(s *subscriber) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.subscribers, s)
}

func ring(bell chan struct{}) {
	select {
	case bell <- struct{}{}:
	default: // it is rung already
	}
}

// TellOfPlans wakes the callers that wait for the runs of some plans. It follows their commit.
func TellOfPlans(db *DB, stored []runs.PlannedRun) {
	n := db.runNews
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.subscribers) == 0 {
		return
	}
	byKey := map[string]*runs.PlannedRun{}
	for i, r := range stored {
		byKey[r.Run.Key] = &stored[i]
		if r.Run.FirstKey != "" {
			byKey[r.Run.FirstKey] = &stored[i]
		}
	}
	for s := range n.subscribers {
		r := byKey[s.Key]
		if r == nil {
			continue
		}
		hasEnded := r.Plan.State.Ended()
		isInChain := r.Plan.Next != nil || r.Run.FirstKey != "" // its first key stands for its newest run
		switch {
		case hasEnded && !isInChain:
			ring(s.hasEnded)
		case hasEnded, r.Plan.Wait.Cause != "", s.Step != "": // a plan can skip a step, judge it, or give it its signal
			ring(s.mayBeAtRest)
		}
	}
}

// TellOfTicket wakes the callers that may wait for a ticket's step, or for the run that it was to start. It follows the commit that
// ends the ticket's claim.
func TellOfTicket(db *DB, key string) {
	n := db.runNews
	n.mu.Lock()
	defer n.mu.Unlock()
	for s := range n.subscribers {
		mayBeItsStep := s.Step != "" && strings.Contains(key, ":"+s.Step+":") && form.RunKeyMayContain(key, s.Key)
		if mayBeItsStep || key == s.Key {
			ring(s.mayBeAtRest)
		}
	}
}
