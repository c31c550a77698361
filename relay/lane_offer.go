package relay

import (
	"cmp"
	"context"
	"slices"
	"time"

	"comanda/relay/internal/background"
	"comanda/relay/internal/transition"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A transition offers each new step to its lane. If the lane has a worker, the step is inserted with its claim and its attempt, and
// its job begins at step 5 of send.

// stepJob implements transition.Job, where its methods are documented.
type stepJob struct {
	*job
	lane *lane

	// These are set by offer.
	first    *outbox.FirstSend
	turnAt   time.Time
	inherits *job // the ended job whose worker it gets, or nil

	call *Call // nil unless its function has run inside its transition
}

// largestOffered bounds a payload whose request is built before its transition.
const largestOffered = 256 << 10

// offer returns nil unless the step can be sent at once. It overtakes no ticket that waits for a worker or a turn.
func (l *lane) offer(step transition.Step, ended []transition.Job) (s *stepJob) {
	effect := l.r.opt.Effects[step.Ticket.EffectType]
	_, isChecked := effect.(Checker) // by its plan
	isQuick := l.remote.LettersAskNothing && (l.remote.PlainLetters || step.IsCall || !step.IsUnderLock)
	if !isChecked || !isQuick || !outbox.IsOwnEffect(l.remote.Name) || l.remote.Ordered || len(step.Ticket.Payload) > largestOffered {
		return nil
	}
	s = &stepJob{lane: l, job: &job{effect: effect, holds: neither, scope: l.r.loop.Load()}}
	if !s.takeRoom(step, ended) {
		return nil
	}
	s.step = stepFacts{result: step.Result, runKey: step.RunKey, hasNoTxStepsBefore: step.IsFirst}
	s.outgoing = outbox.Outgoing{LedgerType: effect.Kind().LedgerType, CreatedAt: l.r.opt.DB.Now().UnixMilli(), Shop: l.r.shopName(),
		Work: outbox.Work{AggregateID: step.Ticket.AggregateID, Payload: step.Ticket.Payload, EffectKey: step.Ticket.Key}, TrimsResult: step.Result.Source != ""}
	request := l.r.newRequest(1)
	request.Scope = outbox.RealTarget(l.remote.Name, l.remote.Address)
	s.claim.Token = request.Token
	defer func() {
		if s.first == nil { // the lane meets the same error or panic, and parks the ticket
			_ = recover()
			s.GiveBack(false)
			s = nil
		}
	}()
	var err error
	s.letter, err = l.remote.Client.Letter(s.scope.sends, s.outgoing)
	if err == nil {
		s.first = outbox.NewFirstSend(step.Ticket, request, l.attempt(s.job, "send"), s.outgoing.Shop)
	}
	return s
}

// takeRoom takes a worker and a turn. Calls inside transitions run one at a time, so they need no worker unless earlier ones hang.
func (s *stepJob) takeRoom(step transition.Step, ended []transition.Job) bool {
	l := s.lane
	isWanted := l.waitsForRoom.Load() || l.backlog.Load() != nil
	hasRate := l.remote.Rate > 0
	if hasRate && (isWanted || !l.pace.isResumed()) {
		return false
	}
	hasOwnWorker := func(other transition.Job) bool {
		return other.(*stepJob).lane == l && other.(*stepJob).holds == aWorker
	}
	switch i := slices.IndexFunc(ended, hasOwnWorker); {
	case step.IsCall:
		if l.inTransitions.Load() >= int64(l.remote.Concurrency) {
			return false
		}
	case i >= 0 && !isWanted:
		s.inherits = ended[i].(*stepJob).job
		s.inherits.holds, s.holds = neither, aWorker
	case l.workers.tryTake(): // a lane that waits for a worker would have got it
		s.holds = aWorker
	default:
		return false
	}
	s.turnAt = time.Now()
	if l.pace.take(1) == 0 {
		s.freeWorker()
		return false
	}
	return true
}

func (s *stepJob) freeWorker() {
	if s.inherits != nil {
		s.inherits.holds = aWorker
		return
	}
	s.lane.freePlaceOf(s.job)
}

func (s *stepJob) FirstSend() *outbox.FirstSend { return s.first }

func (s *stepJob) Ticket() outbox.Ticket { return s.ticket }

func (s *stepJob) Begin() {
	l := s.lane
	s.claim, s.ticket = s.first.Claim, s.first.Claim.Tickets[0]
	sinceAttempt := l.r.opt.Lease - s.claim.Left()
	s.next = planned{step: step{do: stepSend}, past: s.first.Past, attempt: s.first.Attempt, at: l.uptime() - sinceAttempt}
	s.credential = l.credential()
}

func (s *stepJob) Send() {
	l := s.lane
	s.Begin()
	l.pace.claimed(1, s.turnAt)
	l.r.opt.Crash("relay.claimed")
	s.scope.pool.Go(func() {
		defer l.r.watch.Drop(s.claim.Token)
		defer l.pokeAfterTicket(s.job)
		defer l.freePlaceOf(s.job)
		l.carry(s.scope.sends, s.job) // the claim is new, so the request's timeout ends before its lease
	})
}

func (s *stepJob) GiveBack(isInDoubt bool) {
	l := s.lane
	defer l.r.watch.Drop(s.claim.Token)
	s.freeWorker()
	if s.call == nil {
		l.pace.giveBack(1, time.Now())
	}
	if !isInDoubt {
		return
	}
	s.Begin()
	// If this fails too, the claim is void, and its attempt counts as a send in doubt.
	_ = l.update(s.job, func(tx *outbox.Tx) error {
		isWritten, err := tx.IsClaimed(s.ticket.ID, s.claim.Token)
		if err != nil || !isWritten {
			return err
		}
		return giveBackIn(tx, []*job{s.job})
	})
	background.Ring(l.poke)
}

// Call is the transaction in which a function with Remote.OwnFile runs inside its run's transition.
type Call struct {
	Part *db.Part
	Conn db.PoolConn

	began       time.Time
	afterCommit []func()
}

type callKey struct{}

// CallOf takes the context of a function. It is nil unless the function is to run inside a transition.
func CallOf(ctx context.Context) *Call {
	call, _ := ctx.Value(callKey{}).(*Call)
	return call
}

// AfterCommit has fn called if the call's outcome is committed.
func (c *Call) AfterCommit(fn func()) { c.afterCommit = append(c.afterCommit, fn) }

func (s *stepJob) Call(part *db.Part, conn db.PoolConn, failed transition.Job) (result string, ended outbox.Ended) {
	l := s.lane
	s.Begin()
	s.call = &Call{Part: part, Conn: conn, began: time.Now()}
	l.pace.claimed(1, s.turnAt)
	if earlier, _ := failed.(*stepJob); earlier != nil && earlier.ticket.Key == s.ticket.Key {
		s.result, s.answeredIn, s.call = earlier.result, earlier.answeredIn, earlier.call
		return "", ended
	}
	l.inTransitions.Add(1)
	defer l.inTransitions.Add(-1)
	l.request(context.WithValue(s.scope.sends, callKey{}, s.call), s.job)
	l.weigh(s.job, outbox.Blame{Charge: true})
	return s.plainResult(), s.result.row
}

func (s *stepJob) Report() {
	l := s.lane
	l.r.watch.Drop(s.claim.Token)
	for _, fn := range s.call.afterCommit {
		fn()
	}
	s.ticket.ID = s.first.TicketID()
	if s.plainResult() != "" {
		s.result.end, s.result.hasTransition = end{outcome: outcomeDone}, true
	}
	l.logTarget(s.result.blame, s.result.reply)
	l.report(s.job, &s.result.end, s.call.began)
	l.pokeAfterTicket(s.job)
}

// plainResult is "" unless a step has succeeded at its first attempt, and its result is known.
func (j *job) plainResult() string {
	reply := j.result.reply
	if !j.isPlainSuccess() || j.ticket.Attempts > 1 || reply.ResultIsLost || !outbox.IsStepKey(j.ticket.Key) {
		return ""
	}
	return cmp.Or(reply.Result, j.step.resultOfNull, "null")
}

// recordWithTransition reports whether a transition has recorded a job's result. In a backlog the next step would only queue, so the
// planner takes many runs at once instead.
func (l *lane) recordWithTransition(j *job) bool {
	result := j.plainResult()
	if result == "" || l.backlog.Load() != nil {
		return false
	}
	isRepeatable := l.remote.KeyTTL > 0 || l.remote.CanLookup || l.remote.inCode() || l.remote.isAtLeastOnce()
	success := transition.Success{Job: &stepJob{job: j, lane: l}, Result: result, IsRepeatable: isRepeatable}
	j.result.hasTransition = l.r.transitions.Succeed(success)
	return j.result.hasTransition
}
