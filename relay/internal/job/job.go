package job

import (
	"cmp"
	"context"
	"sync"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/background"
	"comanda/relay/internal/rules"
	"comanda/relay/internal/seats"
	"comanda/relay/internal/sets"
	"comanda/schema/book"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Job is one ticket of a real target, with the claim under which a worker sends it.
type Job struct {
	Claim  outbox.Claim
	Ticket outbox.Ticket
	Place  int64 // of its claim among the lane's

	sets.Member
	seats.Seat

	Scope      *Scope
	Credential string // with which its requests go, see Target.Credential

	// Set by step 1 of a send.
	Effect     config.Effect
	Outgoing   outbox.Outgoing
	Restored   bool // it may fall into the gap of an epoch
	MayDiffer  bool // a restore has recorded differences
	AddedInGap bool // as in outbox.Past

	Step StepFacts

	// Set by step 2.
	Request outbox.Request // empty if an earlier try has frozen one

	// Set by the shop.
	OfShop        any  // its own notes
	MayNeedNoSend bool // ReadFirst may end it, so it must not begin with its claim
	ChecksFrozen  bool // its request is built and checked before each send, although the frozen one goes out
	ListWillTell  bool // the gate would see an effect that an unclear lookup has missed

	// Set by steps 3 and 4.
	Stopped bool // the time for which a stop waits was over
	Next    Planned

	AnsweredIn time.Duration // set by step 5
	Result     SendResult    // set by steps 5 to 7

	HasReadAppDB bool // or has tried to, since its claim
	Tried        bool // a request of it has shown how its target is
}

// StepFacts are those of a job whose ticket is a step.
type StepFacts struct {
	Result       workflow.ResultExpression // see trim.go in package steps
	RunKey       string                    // its $run; it may be "" unless it names that
	ResultOfNull string                    // what it keeps of a response without JSON

	Before *runs.StepsBefore // see send.StepsBefore
}

// HasAttempt reports whether the attempt of a send is on disk, so that its request may leave.
func (j *Job) HasAttempt() bool { return j.Next.Do == rules.Send && j.Next.Attempt.ID != 0 }

// Planned is a ticket's next action, with the earlier sends from which it follows.
type Planned struct {
	rules.Action
	Past    outbox.Past
	Attempt outbox.Begun  // of a send: the attempt's row, and the frozen request
	At      time.Duration // the uptime before that row was written

	Deferred bool // nothing is planned, since its gate must see the attempt of another job of its set
}

// SendResult is the reply to a job's send, and what the transaction that records it has made of it.
type SendResult struct {
	Reply    outbox.Reply
	Arrived  Arrival
	CutShort bool // the process was stopped or paused, and the reply tells nothing

	Blame   outbox.Blame
	Verdict rules.Verdict
	Row     outbox.Ended
	End     End

	HasTransition bool // which has recorded it, and planned its run
}

// IsPlainSuccess reports whether a send has succeeded, and neither ends a doubt nor closes the breaker.
func (j *Job) IsPlainSuccess() bool {
	return j.Result.Reply.Evidence == outbox.Happened && j.Next.Past.Unknown == 0 && !j.Claim.Probe
}

// Arrival is when a response came. It is measured before its transaction, which may run several times.
type Arrival struct {
	At      book.Uptime
	Latency time.Duration
}

// Scope is the Loop or the single pass for which jobs run.
type Scope struct {
	Ctx     context.Context
	Running *sync.WaitGroup  // it waits for them
	Sends   context.Context  // of a Loop: it ends Settings.StopWait after Ctx
	Pool    *background.Pool // of a Loop
}

// PlainResult is "" unless a step has succeeded at its first attempt, and its result is known.
func (j *Job) PlainResult() string {
	reply := j.Result.Reply
	if !j.IsPlainSuccess() || j.Ticket.Attempts > 1 || reply.ResultIsLost || !outbox.IsStepKey(j.Ticket.Key) {
		return ""
	}
	return cmp.Or(reply.Result, j.Step.ResultOfNull, "null")
}
