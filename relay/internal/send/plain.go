package send

import (
	"errors"
	"slices"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// On PostgreSQL the first send of an own effect and its success are plain work, which does not wait for other servers. Whatever
// the database refuses goes the usual way, in begin.go and result.go.

// DoesPlainWork reports whether the target's tickets are worth a try as plain work.
func (s *Sender) DoesPlainWork() bool {
	remote := s.target.Remote
	return outbox.IsOwnEffect(remote.Name) && !remote.Ordered && s.target.Opt.DB.MayBePlain()
}

// beginPlainly is planAndBeginIn for first sends. Its errors are those of outbox.DB.UpdatePlain.
func (s *Sender) beginPlainly(jobs []*job.Job) error {
	if !s.DoesPlainWork() || slices.ContainsFunc(jobs, s.needsPlan) {
		return db.ErrNotPlain
	}
	now := s.target.Uptime()
	byTicket := map[int64]*job.Job{}
	var rows []outbox.Begin
	for _, j := range jobs {
		byTicket[j.Ticket.ID], rows = j, append(rows, s.target.Attempt(j, "send"))
	}
	return s.target.Opt.DB.UpdatePlain(s.target.Remote.Name, func(p *outbox.Plain) error {
		for _, j := range jobs {
			if err := p.CheckClaim(j.Claim); err != nil {
				return err
			}
		}
		return p.BeginAttempts(rows, func(ticket int64, attempt outbox.Begun, past outbox.Past) {
			byTicket[ticket].Next = job.Planned{Action: rules.Action{Do: rules.Send}, Past: past, Attempt: attempt, At: now}
		})
	})
}

// needsPlan reports whether a job knows of anything but a first send that may go at once. The database checks the rest.
func (s *Sender) needsPlan(j *job.Job) bool {
	isFirst := j.Ticket.Attempts == 1 && j.Request.Key != "" && isOrdinary(j) && !j.Claim.Probe
	inTime := !j.Stopped && j.Claim.Left() >= s.target.Remote.Timeout
	readsAppDB := s.target.Opt.HasAppDB() && outbox.IsStepKey(j.Ticket.Key)
	return !isFirst || !inTime || readsAppDB || j.Outgoing.Private != ""
}

// MayRecordPlainly reports whether RecordPlainly knows all that follows from a job's success.
func (s *Sender) MayRecordPlainly(j *job.Job) bool {
	name := s.target.Remote.Name
	hasOwnName := j.Ticket.EffectType == name && j.Effect.Kind().LedgerType == name
	hasResult := !outbox.IsStepKey(j.Ticket.Key) || j.PlainResult() != ""
	if !s.DoesPlainWork() || !j.IsPlainSuccess() || !hasOwnName || !hasResult {
		return false
	}
	s.Weigh(j, outbox.Blame{Charge: true})
	return j.Result.Verdict.Do == rules.DoMarkDone
}

// PlainSuccesses are the rows of successes, which may be of several targets.
type PlainSuccesses struct {
	ends    []outbox.Success
	results []runs.PlainResult
}

// AddSuccess takes a job that MayRecordPlainly, and gives it the end that it will have. Any other way of recording it sets that anew.
func (s *Sender) AddSuccess(to *PlainSuccesses, j *job.Job) {
	remote := s.target.Remote
	j.Tried, j.Result.Blame, j.Result.End = true, outbox.Blame{Charge: true}, job.End{Outcome: claims.OutcomeDone}
	to.ends = append(to.ends, outbox.Success{Ended: j.Result.Row, Claim: j.Claim, Target: remote.Name, Address: remote.Address, Proves: j.Result.Verdict.Proves})
	if outbox.IsStepKey(j.Ticket.Key) {
		to.results = append(to.results, runs.PlainResult{Ticket: j.Ticket.ID, JSON: j.PlainResult(), HasTxRow: remote.Transactional})
	}
}

// Record writes the successes. Without a transition, the runs of their steps become due.
func (all PlainSuccesses) Record(p *outbox.Plain, hasTransition bool) error {
	return errors.Join(p.Succeed(all.ends), runs.KeepResultsPlainly(p, all.results, hasTransition))
}

// RecordPlainly commits successes, and whatever else then adds. Its errors are those of outbox.DB.UpdatePlain.
func (s *Sender) RecordPlainly(jobs []*job.Job, then func(*outbox.Plain) error) error {
	var all PlainSuccesses
	for _, j := range jobs {
		if !s.MayRecordPlainly(j) {
			return db.ErrNotPlain
		}
		s.AddSuccess(&all, j)
	}
	return s.target.Opt.DB.UpdatePlain(s.target.Remote.Name, func(p *outbox.Plain) error {
		if err := all.Record(p, false); err != nil {
			return err
		}
		return then(p)
	})
}
