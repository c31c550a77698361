package lane

import (
	"context"
	"errors"
	"slices"
	"time"

	"comanda/relay/internal/claims"
	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/relay/internal/sets"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A send needs three writes: claim, attempt and result. Where nothing is read in between, the attempt joins the claim. In a
// backlog that claim joins the results which free its workers, so a whole set of tickets costs one commit. Unless the lane
// prefetches, tickets are claimed for free workers only, so a crash puts no more in doubt than there are workers.

// claimed is a claim with a job for each of its tickets.
type claimed struct {
	outbox.Claim
	jobs    []*job.Job
	turnsAt time.Time // when their turns of the pace count
}

func withJobs(claim outbox.Claim) claimed {
	c := claimed{Claim: claim}
	for _, t := range claim.Tickets {
		c.jobs = append(c.jobs, &job.Job{Claim: claim, Ticket: t})
	}
	sets.KeepTogether(c.jobs)
	return c
}

// claimBy has makeClaim claim tickets for the room, and counts them. Their token stays in the watch until start drops it. The
// turns of the pace that find no ticket are given back.
func (l *Lane) claimBy(room room, makeClaim func(outbox.ClaimRequest) (claimed, error)) (c claimed, err error) {
	taken := time.Now()
	defer func() {
		l.pace.GiveBack(room.size()-len(c.jobs), taken)
		c.turnsAt = l.pace.Claimed(len(c.jobs), taken)
	}()
	l.claiming.Lock()
	defer l.claiming.Unlock()
	want := l.Target.Claimer.NewRequest(room.workers)
	want.Prefetch = room.spare
	want.Scope = l.back.narrow(l.Target.Scope(), l.Target.Remote.Concurrency)
	c, err = makeClaim(want)
	if err != nil {
		l.Target.Claimer.Watch.Drop(want.Token)
		return claimed{}, err
	}
	if c.Paused || c.Halted != outbox.NotHalted || c.Probe {
		l.prefetch.Drop()
	}
	if len(c.jobs) == 0 {
		l.Target.Claimer.Watch.Drop(want.Token)
		return c, nil
	}
	l.claims++
	for _, j := range c.jobs {
		j.Place = l.claims
		l.back.begin(j)
	}
	return c, nil
}

// freeAndClaim claims tickets. Once in claims.VoidEvery it frees void leases in the same transaction, unless a new ticket waits for it.
func (l *Lane) freeAndClaim(ctx context.Context, want outbox.ClaimRequest) (c claimed, err error) {
	if l.announced.Swap(false) {
		if c, err := l.claimPlainly(want, nil); !errors.Is(err, db.ErrNotPlain) {
			return c, err
		}
		outbox.Admit(ctx, l.Target.Opt.DB.DB) // no other claim takes the ticket before that
	}
	if time.Since(l.freedAt) <= claims.VoidEvery {
		return l.claim(ctx, want)
	}
	err = l.Target.Claimer.WithVoidLeases(ctx, func(void []outbox.VoidLease) (_ outbox.Claim, err error) {
		want.Void = void
		c, err = l.claim(ctx, want)
		return c.Claim, err
	})
	if err == nil {
		l.freedAt = time.Now()
	}
	return c, err
}

// claim claims tickets for a pass, and begins those that it can.
func (l *Lane) claim(ctx context.Context, want outbox.ClaimRequest) (claimed, error) {
	if c, err := l.claimPlainly(want, nil); !errors.Is(err, db.ErrNotPlain) {
		return c, err
	}
	if l.sender.BeginsWithClaim() {
		c, err := l.claimAndBegin(ctx, want, nil)
		if err == nil || claims.MayBeWritten(err) {
			return c, err
		}
	}
	claim, err := l.Target.Opt.DB.Claim(ctx, want) // it finds a faulty ticket, and takes the others
	return withJobs(claim), err
}

// claimAfter is claimAndBegin, as plain work if it can be.
func (l *Lane) claimAfter(ctx context.Context, want outbox.ClaimRequest, succeeded []*job.Job) (claimed, error) {
	if c, err := l.claimPlainly(want, succeeded); !errors.Is(err, db.ErrNotPlain) {
		return c, err
	}
	return l.claimAndBegin(ctx, want, succeeded)
}

// claimAndBegin claims tickets, begins those that it can, and records the successes of earlier jobs, in one transaction.
func (l *Lane) claimAndBegin(ctx context.Context, want outbox.ClaimRequest, succeeded []*job.Job) (claimed, error) {
	var c claimed
	_, err := l.Target.Opt.DB.ClaimWith(ctx, want, job.AggregatesOf(succeeded), func(tx *outbox.Tx, claim outbox.Claim) error {
		c = withJobs(claim)
		if err := l.sender.BeginWithClaim(ctx, tx, c.Claim, c.jobs); err != nil {
			return err
		}
		if len(succeeded) == 0 {
			return nil
		}
		return l.sender.Recorder(succeeded)(tx)
	})
	if err != nil {
		return claimed{}, err
	}
	return c, nil
}

// claimPlainly is claimAndBegin as plain work. Its errors are those of outbox.DB.UpdatePlain.
func (l *Lane) claimPlainly(want outbox.ClaimRequest, succeeded []*job.Job) (claimed, error) {
	if !l.sender.DoesPlainWork() || !want.MayBePlain() {
		return claimed{}, db.ErrNotPlain
	}
	if l.Target.Remote.Template != nil && l.sender.BeginsWithClaim() {
		want.Template = new(l.Target.Attempt(&job.Job{Request: *l.Target.Remote.Template}, "send"))
		want.StepsNeedRead = l.Target.Opt.HasAppDB()
	}
	var claim outbox.Claim
	began := l.Target.Uptime()
	if err := l.sender.RecordPlainly(succeeded, func(p *outbox.Plain) error { return p.Claim(&claim, want) }); err != nil {
		return claimed{}, err
	}
	return l.withBegunJobs(claim, began), nil
}

// withBegunJobs makes the jobs of a plain claim, which may have taken its tickets through steps 1 to 4 of send. began is the
// uptime before it wrote their attempts.
func (l *Lane) withBegunJobs(claim outbox.Claim, began time.Duration) claimed {
	c := withJobs(claim)
	for _, j := range c.jobs {
		attempt, past, isBegun := claim.Begun(j.Ticket.ID)
		if !isBegun {
			continue
		}
		j.Effect = l.Target.Opt.Effects[j.Ticket.EffectType]
		j.Next = job.Planned{Action: rules.Action{Do: rules.Send}, Past: past, Attempt: attempt, At: began}
	}
	return c
}

// backlog says that the claims of a lane's loop come back full, and has what it takes to start more of its jobs.
type backlog struct {
	loop   *job.Scope
	polled time.Time
}

// standingBacklog returns nil unless results may claim the next tickets. Once in claims.VoidEvery they leave that to a pass, which
// also frees void leases and shows that the lane lives. While tickets are prefetched, passes make all claims.
func (l *Lane) standingBacklog() *backlog {
	b := l.backlog.Load()
	if b == nil {
		return nil
	}
	stopping := b.loop.Ctx.Err() != nil || l.Target.Claimer.Closed.Load()
	if stopping || time.Since(b.polled) > claims.VoidEvery || l.prefetch.IsActive() {
		return nil
	}
	return b
}

// endBacklog does nothing if another backlog has begun since b.
func (l *Lane) endBacklog(b *backlog) {
	if b == nil {
		return
	}
	l.backlog.CompareAndSwap(b, nil)
	l.set.Planner.BacklogEnded()
}

// RecordAndClaim records a set of plain successes. In a backlog their workers go on to the next tickets.
func (l *Lane) RecordAndClaim(succeeded []*job.Job) error {
	b := l.standingBacklog()
	if b != nil {
		recorded, err := l.handOn(b, succeeded)
		if claims.MayBeWritten(err) {
			return err
		}
		if recorded {
			return nil
		}
	}
	return l.sender.RecordSet(succeeded)
}

// handOn records some successes, claims as many tickets for their workers as the pace allows, and starts those.
func (l *Lane) handOn(b *backlog, succeeded []*job.Job) (recorded bool, err error) {
	ofLoop := slices.DeleteFunc(slices.Clone(succeeded), func(j *job.Job) bool { return j.Scope != b.loop })
	workers := l.pace.Take(min(len(ofLoop), l.Target.Opt.Batch))
	if workers == 0 {
		return false, nil
	}
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) {
		return l.claimAfter(b.loop.Ctx, want, succeeded)
	})
	if len(c.jobs) < workers || c.Probe {
		l.endBacklog(b)
	}
	if len(c.jobs) == 0 {
		return err == nil, err
	}
	for i, next := range c.jobs {
		ofLoop[i].PassTo(&next.Seat)
	}
	// The next set goes to the database first. It would otherwise wait for a processor behind all these sends.
	b.loop.Running.Go(func() { l.start(b.loop, c, &claims.Tallies{}) })
	return true, nil
}
