package queue

import (
	"errors"
	"fmt"
	"time"

	"comanda/schema/effect"
	"comanda/store/db"
	"comanda/store/enqueue"
	"comanda/store/outbox"
)

// ErrPermanent is wrapped by a function's error if the effect has not happened and no retry can succeed, as with a declined
// card. The ticket becomes a dead letter, and a workflow with undos rolls back. If an earlier call of a step had an unknown
// outcome, its run waits for an operator instead: see [EffectOptions.RemembersRejections].
var ErrPermanent = effect.ErrPermanent

// ErrUnavailable is wrapped by a function's error if the service behind it is down. The ticket is retried without using its
// retry budget. After five such errors in a row the effect's circuit breaker opens, and single tickets probe the service.
var ErrUnavailable = effect.ErrUnavailable

// Later returns the error by which a function says that it has done nothing yet, and is to be called again after wait. That
// uses no retry budget, and other tickets go on. The longest wait is 24 hours, and one of zero or less means a second.
func Later(wait time.Duration) error { return &effect.LaterError{Wait: wait} }

// ErrConfig is returned by [Open] for a wrong [Config]. The message lists each fault, and the database is untouched.
var ErrConfig = errors.New("invalid queue.Config")

// ErrDamaged is returned by [Open] if a SQLite file is corrupt, lacks commits that it had acknowledged, or was here and is gone.
// The message names the command that helps. If damage shows later, or a failover has lost commits, the calls that add something
// return it, and [Queue.Health] reports it.
var ErrDamaged = db.ErrDamaged

// ErrOtherMachine is returned by [Open] for a SQLite file that another machine has used. Two copies would both send their
// tickets, so nothing is sent. See [Config.Machine] and [Config.Adopt].
var ErrOtherMachine = errors.New("the database belongs to another machine")

// ErrCopied is returned by [Open] for a SQLite file that is a copy of the one that was last closed. An older copy would send
// its tickets again, so nothing is sent. Say what it is with [Config.Moved] or [Config.Adopt].
var ErrCopied = errors.New("the database is a copy of the file that was last opened")

// ErrInvalid says that a key or a value can't be stored, or that stored JSON does not decode into its type. Nothing was
// changed, and the caller's transaction stays usable.
var ErrInvalid = enqueue.ErrInvalid

// ErrKeyTaken says that a key belongs to a ticket, a run or a signal with other content. Nothing was added, and the caller's
// transaction stays usable. All effects, workflows and signals share one set of keys.
var ErrKeyTaken = enqueue.ErrKeyTaken

// ErrNotFound says that no committed ticket or run has a key, or that a result is not there.
var ErrNotFound = outbox.ErrNotFound

// ErrPruned says that a ticket or a run has ended, and that retention has removed its outcome. Its key still adds nothing.
var ErrPruned = errors.New("it has ended, and was pruned")

// ErrNeedsOperator is returned by [Run.Await] if a run can't go on by itself, for example because it is unknown whether a step
// has happened. The run has not ended, so don't start its work anew. The message names the command that shows what to do.
var ErrNeedsOperator = errors.New("it needs attention")

// ErrClosed says that [Queue.Close] was called. Tickets and runs go on in the next process.
var ErrClosed = db.ErrClosed

// ErrInterrupted is returned by [Queue.Close] if a call outlasted [Config.StopWait]. The queue is closed all the same. The
// call's outcome is unknown, so the next process treats its ticket as after a crash.
var ErrInterrupted = errors.New("a call was interrupted")

// errorOf returns an error that matches a sentinel of a lower layer, whose own text would mislead here.
func errorOf(sentinel error, format string, args ...any) error {
	return rewordedError{sentinel: sentinel, cause: fmt.Errorf(format, args...)}
}

type rewordedError struct{ sentinel, cause error }

func (e rewordedError) Error() string   { return e.cause.Error() }
func (e rewordedError) Unwrap() []error { return []error{e.sentinel, e.cause} }
