package relay

import (
	"log/slog"
	"math/rand/v2"
	"time"

	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Options are the settings of a Runner. DB, Effects and Holder are required.
type Options struct {
	DB      *store.DB
	Holder  *outbox.Holder
	Effects Effects
	Batch   int                // tickets a claim; 0 means 100
	Lease   time.Duration      // 0 means 2 minutes
	Workers int                // calls of Carry at once; 0 means 4
	Crash   func(point string) // the crash points of proofs; nil does nothing
	Log     *slog.Logger       // nil discards
	Observe Observer           // its funcs may be nil

	// CheckSignal sends a signal to review if its data does not suit its run's workflow. It runs outside of any write, and may be nil.
	CheckSignal func(workflow, signal string, data []byte) error

	// CheckMembers refuses a payload that lacks a member which its effect or workflow requires. It is as quick as a Checker, and may be nil.
	CheckMembers func(effect, payload string) error
	// FindKeptRows looks for the rows of the transactional steps that some reruns are about to keep. What it returns is called in the
	// transaction that starts them. Without it, such a rerun waits for an operator.
	FindKeptRows func(reruns []outbox.Ticket) (record func(*outbox.Tx) error)

	// AppDB is read before timers fire and steps begin, since it may have their signals and cancellations. It may be nil.
	AppDB *appdb.Reader

	// RealOnly leaves every ticket pending that is not for one of Remotes or for a workflow. Nothing is simulated.
	RealOnly bool

	Listen time.Duration // between polls for commits of other processes, see ListenEvery; 0 leaves them to the schedule

	StopWait     time.Duration // how long a send or a Carry may go on after the relay was asked to stop; 0 means 8 s
	LongStopWait time.Duration // the same for a send that can't be repeated; it is at least StopWait

	Remotes      []Remote      // the targets that have an address; the effects of others are local
	Periodic     []string      // the names of the schedules whose tickets it adds; see outbox.Tx.SetPeriodic
	RetryBase    time.Duration // 0 means 5 s
	RetryMax     time.Duration // 0 means 6 h
	RetryBudget  int           // failed tries before a person is asked; 0 means 12
	Compensate   bool          // a rejected line takes its whole order back
	RefundLimits []shop.Limit  // a refund beyond one of them goes to review
	Backoff      func(failures int64) time.Duration

	// SeededJitter is for tests: a ticket's waits follow from its id, so they are the same in every run.
	SeededJitter bool
}

func (o Options) withDefaults() Options {
	if o.Batch == 0 {
		o.Batch = 100
	}
	if o.Lease == 0 {
		o.Lease = 2 * time.Minute
	}
	if o.Workers == 0 {
		o.Workers = 4
	}
	if o.StopWait == 0 {
		o.StopWait = 8 * time.Second
	}
	o.LongStopWait = max(o.LongStopWait, o.StopWait)
	if o.Crash == nil {
		o.Crash = func(string) {}
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	o.Observe = o.Observe.withDefaults()
	if o.RetryBase == 0 {
		o.RetryBase = 5 * time.Second
	}
	if o.RetryMax == 0 {
		o.RetryMax = 6 * time.Hour
	}
	if o.RetryBudget == 0 {
		o.RetryBudget = 12
	}
	return o
}

func (o Options) localScope() outbox.Scope {
	if o.RealOnly {
		return outbox.NoEffects()
	}
	return outbox.LocalEffects()
}

// backoff tells how long a failed try waits: full jitter under a doubling ceiling, as in
// https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/.
func (o Options) backoff(ticketID, failures int64) time.Duration {
	if o.Backoff != nil {
		return o.Backoff(failures)
	}
	ceiling := o.RetryBase
	for range min(failures, 62) {
		if ceiling >= o.RetryMax/2 {
			ceiling = o.RetryMax
			break
		}
		ceiling *= 2
	}
	draw := rand.Int64N
	if o.SeededJitter { // a shared source would make the waits depend on the order of goroutines
		draw = rand.New(rand.NewPCG(uint64(ticketID), uint64(failures))).Int64N
	}
	return time.Duration(draw(int64(min(ceiling, o.RetryMax)))) + time.Millisecond
}
