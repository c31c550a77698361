package relay

import (
	"context"
	"slices"
	"time"

	"comanda/store/outbox"
)

// A send needs three writes: claim, attempt and result. Where nothing is read in between, the attempt joins the claim. In a
// backlog that claim joins the results which free its workers, so a whole set of tickets costs one commit. Unless the lane
// prefetches, tickets are claimed for free workers only, so a crash puts no more in doubt than there are workers.

// claimed is a claim with a job for each of its tickets.
type claimed struct {
	outbox.Claim
	jobs    []*job
	turnsAt time.Time // when their turns of the pace count
}

func withJobs(claim outbox.Claim) claimed {
	c := claimed{Claim: claim}
	for _, t := range claim.Tickets {
		c.jobs = append(c.jobs, &job{claim: claim, ticket: t})
	}
	for _, j := range c.jobs {
		j.ofClaim = c.jobs
	}
	return c
}

// claimBy has makeClaim claim tickets for the room, and counts them. Their token stays in the watch until start drops it. The
// turns of the pace that find no ticket are given back.
func (l *lane) claimBy(room room, makeClaim func(outbox.ClaimRequest) (claimed, error)) (c claimed, err error) {
	taken := time.Now()
	defer func() {
		l.pace.giveBack(room.size()-len(c.jobs), taken)
		c.turnsAt = l.pace.claimed(len(c.jobs), taken)
	}()
	l.claiming.Lock()
	defer l.claiming.Unlock()
	want := l.r.newRequest(room.workers)
	want.Prefetch = room.spare
	want.Scope = l.back.narrow(l.scope(), l.remote.Concurrency)
	c, err = makeClaim(want)
	if err != nil {
		l.r.watch.Drop(want.Token)
		return claimed{}, err
	}
	if c.Paused || c.Halted != outbox.NotHalted || c.Probe {
		l.prefetch.drop()
	}
	if len(c.jobs) == 0 {
		l.r.watch.Drop(want.Token)
		return c, nil
	}
	l.claims++
	for _, j := range c.jobs {
		j.place = l.claims
		l.back.begin(j)
	}
	return c, nil
}

// freeAndClaim is claim. Once in voidEvery it frees void leases in the same transaction, unless a new ticket waits for it.
func (l *lane) freeAndClaim(ctx context.Context, want outbox.ClaimRequest) (c claimed, err error) {
	want.Announced = l.announced.Swap(false)
	if want.Announced || time.Since(l.freedAt) <= voidEvery {
		return l.claim(ctx, want)
	}
	err = l.r.withVoidLeases(ctx, func(void []outbox.VoidLease) (_ outbox.Claim, err error) {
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
func (l *lane) claim(ctx context.Context, want outbox.ClaimRequest) (claimed, error) {
	if l.beginsWithClaim() {
		c, err := l.claimAndBegin(ctx, want, nil)
		if err == nil || mayBeWritten(err) {
			return c, err
		}
	}
	claim, err := l.r.opt.DB.Claim(ctx, want) // it finds a faulty ticket, and takes the others
	return withJobs(claim), err
}

// claimAndBegin claims tickets, begins those that it can, and records the successes of earlier jobs, in one transaction.
func (l *lane) claimAndBegin(ctx context.Context, want outbox.ClaimRequest, succeeded []*job) (claimed, error) {
	want.Template = l.template()
	var c claimed
	var began time.Duration
	committed, err := l.r.opt.DB.ClaimWith(ctx, want, aggregatesOf(succeeded), func(tx *outbox.Tx, claim outbox.Claim) error {
		began = l.uptime()
		c = withJobs(claim)
		if err := l.beginWithClaim(ctx, tx, c); err != nil {
			return err
		}
		if len(succeeded) == 0 {
			return nil
		}
		return l.recorder(succeeded)(tx)
	})
	if err != nil {
		return claimed{}, err
	}
	wentByTemplate := len(committed.Tickets) > len(c.jobs)
	if wentByTemplate {
		return l.withBegunJobs(committed, began), nil
	}
	return c, nil
}

// template is outbox.ClaimRequest.Template.
func (l *lane) template() *outbox.Begin {
	if l.remote.Template == nil || !l.beginsWithClaim() {
		return nil
	}
	attempt := l.attempt(&job{letter: *l.remote.Template}, "send")
	return &attempt
}

// withBegunJobs is withJobs for a claim by template, which has taken most of its tickets through steps 1 to 4 of send. began is
// the uptime before it wrote their attempts.
func (l *lane) withBegunJobs(claim outbox.Claim, began time.Duration) claimed {
	c := withJobs(claim)
	for _, j := range c.jobs {
		attempt, past, isBegun := claim.Begun(j.ticket.ID)
		if !isBegun {
			continue
		}
		j.effect = l.r.opt.Effects[j.ticket.EffectType]
		j.next = planned{step: step{do: stepSend}, past: past, attempt: attempt, at: began}
	}
	return c
}

// beginsWithClaim reports whether the lane's tickets need no read between their claim and their attempt.
func (l *lane) beginsWithClaim() bool {
	return l.remote.PlainLetters && !l.sendsRefunds() && !l.remote.repeatable()
}

// beginWithClaim takes the ordinary tickets of a claim through steps 1 to 4 of send. Any other is left as it is, and its worker
// begins with step 1.
func (l *lane) beginWithClaim(ctx context.Context, tx *outbox.Tx, c claimed) error {
	if !l.beginsWithClaim() || c.Probe {
		return nil
	}
	jobs := withinBytes(c.jobs)
	if len(jobs) == 0 {
		return nil
	}
	if err := l.readTickets(tx, jobs); err != nil {
		return err
	}
	var ordinary []*job
	for _, j := range jobs {
		if !j.isOrdinary() {
			continue
		}
		letter, err := l.checkedLetter(ctx, j)
		if err != nil { // its worker meets the same error, and parks it
			continue
		}
		j.letter = letter
		ordinary = append(ordinary, j)
	}
	if len(ordinary) == 0 {
		return nil
	}
	return l.planAndBeginIn(tx, ordinary)
}

// isOrdinary reports whether a job's attempt can be written from what its claim has read.
func (j *job) isOrdinary() bool {
	_, isChecker := j.effect.(Checker)
	if !isChecker { // Carry must not run inside a transaction
		return false
	}
	mayNeedALookup := j.restored || j.outgoing.WentOut
	needsNoRequest := j.takenByShop
	mayNeedANewKey := j.outgoing.FrozenIsStale
	return !mayNeedALookup && !needsNoRequest && !mayNeedANewKey
}

// withinBytes returns those of the jobs whose payloads fit into one set.
func withinBytes(jobs []*job) (fitting []*job) {
	room := mostSetBytes
	for _, j := range jobs {
		if len(j.ticket.Payload) <= room {
			room -= len(j.ticket.Payload)
			fitting = append(fitting, j)
		}
	}
	return fitting
}

// backlog says that the claims of a lane's loop come back full, and has what it takes to start more of its jobs.
type backlog struct {
	loop   *scope
	polled time.Time
}

// standingBacklog returns nil unless results may claim the next tickets. Once in voidEvery they leave that to a pass, which
// also frees void leases and shows that the lane lives. While tickets are prefetched, passes make all claims.
func (l *lane) standingBacklog() *backlog {
	b := l.backlog.Load()
	if b == nil {
		return nil
	}
	stopping := b.loop.ctx.Err() != nil || l.r.closed.Load()
	if stopping || time.Since(b.polled) > voidEvery || l.prefetch.isActive() {
		return nil
	}
	return b
}

// endBacklog does nothing if another backlog has begun since b.
func (l *lane) endBacklog(b *backlog) {
	if b == nil {
		return
	}
	l.backlog.CompareAndSwap(b, nil)
	l.r.planner.BacklogEnded()
}

// recordAndClaim records a set of plain successes. In a backlog their workers go on to the next tickets.
func (l *lane) recordAndClaim(succeeded []*job) error {
	b := l.standingBacklog()
	if b != nil {
		recorded, err := l.handOn(b, succeeded)
		if mayBeWritten(err) {
			return err
		}
		if recorded {
			return nil
		}
	}
	return l.recordSet(succeeded)
}

// handOn records some successes, claims as many tickets for their workers as the pace allows, and starts those.
func (l *lane) handOn(b *backlog, succeeded []*job) (recorded bool, err error) {
	ofLoop := slices.DeleteFunc(slices.Clone(succeeded), func(j *job) bool { return j.scope != b.loop })
	workers := l.pace.take(min(len(ofLoop), l.r.opt.Batch))
	if workers == 0 {
		return false, nil
	}
	c, err := l.claimBy(room{workers: workers}, func(want outbox.ClaimRequest) (claimed, error) {
		return l.claimAndBegin(b.loop.ctx, want, succeeded)
	})
	if len(c.jobs) < workers || c.Probe {
		l.endBacklog(b)
	}
	if len(c.jobs) == 0 {
		return err == nil, err
	}
	for _, j := range ofLoop[:len(c.jobs)] {
		j.holds = neither
	}
	// The next set goes to the database first. It would otherwise wait for a processor behind all these sends.
	b.loop.running.Go(func() { l.start(b.loop, c, &tallies{}) })
	return true, nil
}
