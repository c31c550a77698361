package lane

import (
	"context"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/transition"
	"comanda/store/db"
	"comanda/store/outbox"
)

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
	l.pace.Claimed(1, s.turnAt)
	if earlier, _ := failed.(*stepJob); earlier != nil && earlier.job.Ticket.Key == s.job.Ticket.Key {
		s.job.Result, s.job.AnsweredIn, s.call = earlier.job.Result, earlier.job.AnsweredIn, earlier.call
		return "", ended
	}
	l.inTransitions.Add(1)
	defer l.inTransitions.Add(-1)
	l.sender.Deliver(context.WithValue(s.job.Scope.Sends, callKey{}, s.call), s.job)
	l.sender.Weigh(s.job, outbox.Blame{Charge: true})
	return s.job.PlainResult(), s.job.Result.Row
}

func (s *stepJob) Report() {
	l := s.lane
	l.Target.Claimer.Watch.Drop(s.job.Claim.Token)
	for _, fn := range s.call.afterCommit {
		fn()
	}
	s.job.Ticket.ID = s.first.TicketID()
	if s.job.PlainResult() != "" {
		s.job.Result.End, s.job.Result.HasTransition = job.End{Outcome: claims.OutcomeDone}, true
	}
	l.Target.LogTarget(s.job.Result.Blame, s.job.Result.Reply)
	l.sender.Report(s.job, &s.job.Result.End, s.call.began)
	l.pokeAfterTicket(s.job)
}
