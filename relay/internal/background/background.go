// Package background has what the relay's background jobs share: their bells, their sleeps, a lock, a pool of goroutines,
// a pulse for the watchdog, and the backoff after a failed pass.
package background

import (
	"time"

	"comanda/store/wake"
)

// PollAfter is how soon a ticket is looked for again that a poll has found and the claim has not.
const PollAfter = time.Second

// LookAfter is how soon a look follows a commit of this process that did not ask for one, such as a pause.
const LookAfter = time.Second

// Ring rings a bell without waiting for its listener.
func Ring(bell chan<- struct{}) {
	select {
	case bell <- struct{}{}:
	default: // one is waiting already
	}
}

// WhenDue is the sleep that an Outlook.NextIn asks for.
func WhenDue(in time.Duration) wake.Next {
	if in == 0 {
		return wake.Asleep()
	}
	return wake.In(in + time.Millisecond)
}

// Lock is a lock that is held across a transaction. It is a channel, since a test's virtual clock stands still while a mutex
// is waited for.
type Lock chan struct{}

// NewLock returns a free lock.
func NewLock() Lock { return make(Lock, 1) }

// Lock waits until the lock is free.
func (l Lock) Lock() { l <- struct{}{} }

// Unlock frees the lock.
func (l Lock) Unlock() { <-l }
