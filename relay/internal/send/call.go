package send

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/relay/internal/job"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// call sends a request. If that calls a function, the job keeps its lease until the function returns.
func (s *Sender) call(ctx context.Context, j *job.Job, request outbox.Request) outbox.Reply {
	if !s.target.Rules.InCode() {
		return s.target.Remote.Client.Send(ctx, request)
	}
	if s.target.Remote.Transactional {
		ctx = s.withLeaseCheck(ctx, j)
		ctx = context.WithValue(ctx, stepsBeforeKey{}, j.Step.Before)
	}
	s.target.Claimer.Calls.Begin(&j.Ticket, j.Claim.Token)
	defer s.target.Claimer.Calls.End(&j.Ticket)
	returned := make(chan struct{})
	defer close(returned)
	// Most calls have returned by then, and cost no goroutine and no write.
	renewal := time.AfterFunc(j.Claim.Left()/3, func() { s.keepRenewing(j, returned) })
	defer renewal.Stop()
	return s.target.Remote.Client.Send(ctx, request)
}

func (s *Sender) keepRenewing(j *job.Job, returned <-chan struct{}) {
	for {
		if s.target.Uptime()-j.Next.At > s.target.Remote.Timeout {
			s.target.Claimer.Calls.MarkOverdue(&j.Ticket)
		}
		var err error
		if j.Ticket.ID != 0 { // a function inside its transition has no row yet
			err = s.target.Opt.DB.Update(context.Background(), func(tx *outbox.Tx) error { return outbox.RenewLease(tx, j.Claim, j.Ticket.ID) })
		}
		if errors.Is(err, db.ErrClosed) {
			return
		}
		wait := s.target.Opt.Lease / 4
		if err != nil {
			s.target.Log.Warn("the lease of a running call could not be renewed", "id", j.Ticket.ID, "error", err)
			wait = min(wait, time.Second)
		}
		select {
		case <-returned:
			return
		case <-time.After(wait):
		}
	}
}

type leaseCheckKey struct{}

// CheckLease takes the context of a transactional function's call. It returns an error unless the call still has its ticket's
// lease, in which case no lookup has begun since the call did.
func CheckLease(ctx context.Context) error {
	check, isCall := ctx.Value(leaseCheckKey{}).(func() error)
	if !isCall {
		return errors.New("the context is not that of a transactional call")
	}
	return check()
}

func (s *Sender) withLeaseCheck(ctx context.Context, j *job.Job) context.Context {
	return context.WithValue(ctx, leaseCheckKey{}, func() error {
		var t outbox.Ticket
		err := s.target.Opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
			t, err = tx.Ticket(j.Ticket.ID)
			return err
		})
		if err != nil {
			return fmt.Errorf("check the ticket's lease: %w", err)
		}
		isOurs := t.Status == outbox.StatusProcessing && t.ClaimToken != nil && *t.ClaimToken == j.Claim.Token
		if !isOurs {
			return errors.New("the call has lost its lease, so its function was not called")
		}
		return nil
	})
}

type stepsBeforeKey struct{}

// StepsBefore takes the context of a transactional function's call. It is nil unless the relay has seen, as the call began, which
// steps its own follows.
func StepsBefore(ctx context.Context) *runs.StepsBefore {
	before, _ := ctx.Value(stepsBeforeKey{}).(*runs.StepsBefore)
	return before
}
