package send

import (
	"context"
	"errors"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/outbox"
)

// readAndBuild is step 2 of send. The shop's last read follows the request, so that it is as fresh as can be.
func (s *Sender) readAndBuild(ctx context.Context, j *job.Job) *job.End {
	if ended := s.target.Shop.ReadFirst(ctx, j); ended != nil {
		return ended
	}
	if ended := s.buildRequest(ctx, j); ended != nil {
		return ended
	}
	if ended := s.target.Shop.ReadLast(ctx, j, s.load); ended != nil {
		return ended
	}
	if s.prefetch.IsTooLargeToWait(&j.Seat, len(j.Request.Body)) {
		return s.target.Release(j)
	}
	return nil
}

// buildRequest sets j.Request, or ends a job whose request can't be built.
func (s *Sender) buildRequest(ctx context.Context, j *job.Job) *job.End {
	interrupted := s.target.TimeRequest(ctx)
	isFrozen := s.target.IsFrozen(j)
	if isFrozen && !j.ChecksFrozen {
		return nil
	}
	// The errors below say that nothing was sent, so such a ticket is left to plan. One that may be repeated after a restore
	// needs its request anyway.
	if j.Outgoing.WentOut && !s.target.Rules.IsAtLeastOnce() && !j.AddedInGap {
		return nil
	}
	request, err := s.checkedRequest(ctx, j)
	var unprepared *outbox.Unprepared
	if errors.As(err, &unprepared) {
		read := job.MissedRead{Reply: unprepared.Reply}
		read.Reply = read.Reply.Hiding(j.Outgoing.Hide)
		read.Interrupted = interrupted()
		return s.target.EndByMissedRead(j, read)
	}
	if ended := s.target.Shop.CheckRequest(j, request, err); ended != nil {
		return ended
	}
	if err != nil {
		return s.target.ParkAs(j, "undecodable", rules.Undecodable(j.Outgoing.Hide(translate.Text(err))))
	}
	if !isFrozen {
		j.Request = request
	}
	return nil
}

// checkFrozenPayload ends a job whose function must not get its payload. A plain claim freezes a request unchecked, and the
// process may die after that claim. So the check comes before each call whose request the job has not built itself.
func (s *Sender) checkFrozenPayload(j *job.Job) *job.End {
	mayBeUnchecked := s.target.Rules.InCode() && s.target.Remote.Template != nil && s.target.Opt.DB.HasOptimisticTx()
	if !mayBeUnchecked || j.Request.Key != "" {
		return nil
	}
	refusal := s.target.Opt.CheckPayload(j.Ticket.EffectType, string(j.Next.Attempt.Request.Body))
	if refusal == nil {
		return nil
	}
	reason := rules.Undecodable(j.Outgoing.Hide(refusal.Error()))
	return s.target.ToReview(j, func(tx *outbox.Tx) (job.End, error) {
		err := outbox.WithdrawSend(tx, j.Ticket.ID, j.Next.Attempt.ID, reason)
		if err != nil {
			return job.End{}, err
		}
		ours, err := tx.ReviewFor(j.Claim.Token, j.Ticket.ID, "undecodable", reason)
		return job.End{Outcome: claims.OrLost(ours, claims.OutcomeReview), Detail: reason.Detail}, err
	})
}

// checkedRequest has the effect check the payload, and the client build the request.
func (s *Sender) checkedRequest(ctx context.Context, j *job.Job) (outbox.Request, error) {
	var err error
	switch effect := j.Effect.(type) {
	case config.Checker:
		err = s.target.Opt.CheckPayload(j.Ticket.EffectType, j.Outgoing.Payload)
	case config.Carrier: // it shares the key prefix of a target, and Carry is its only check
		_, err = effect.Carry(ctx, store.Work(j.Outgoing.Work))
	}
	if err != nil {
		return outbox.Request{}, err
	}
	return s.target.Remote.Client.Request(ctx, j.Outgoing)
}
