package relay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store/outbox"
)

// errNothingSent means that the target was halted, or the commit failed, before a request could be sent.
var errNothingSent = errors.New("nothing was sent")

// planned is a ticket's next step, with the earlier sends from which it follows.
type planned struct {
	step
	past    outbox.Past
	attempt outbox.Begun  // of stepSend: the attempt's row, and the frozen letter
	at      time.Duration // the uptime before that row was written

	deferred bool // nothing is planned, since its gate must see the attempt of another job of its set
}

// planAndBegin sets j.next. If that is a send, the same transaction writes the attempt's row, which is on disk when
// planAndBegin returns no error.
func (l *lane) planAndBegin(ctx context.Context, j *job) error {
	j.stopped = ctx.Err() != nil
	err := l.begins.join(j, l.beginBytes(j), unforeseen, func(jobs []*job) error {
		return l.updateSet(jobs, func(tx *outbox.Tx) error { return l.planAndBeginIn(tx, jobs) })
	})
	isPlanned := err == nil && !j.next.deferred
	if isPlanned || mayBeWritten(err) {
		return mayRequest(j.next.attempt, err)
	}
	err = l.update(j, func(tx *outbox.Tx) error { return l.planAndBeginIn(tx, []*job{j}) })
	return mayRequest(j.next.attempt, err)
}

// beginBytes is about what a job's beginning adds to a draft. That of a refund includes the reads of its gate.
func (l *lane) beginBytes(j *job) int {
	if l.sendsRefunds() {
		return len(j.letter.Body) + 1<<10
	}
	return len(j.letter.Body)
}

func (l *lane) planAndBeginIn(tx *outbox.Tx, jobs []*job) error {
	now := l.uptime()
	pasts, err := tx.Pasts(idsOf(jobs), l.remote.Name, l.remote.Address)
	if err != nil {
		return err
	}
	jobs, err = l.deferDependent(tx, jobs)
	if err != nil {
		return err
	}
	err = l.eachOfSet(tx, jobs, func(j *job) (err error) {
		j.next = planned{past: pasts[j.ticket.ID], at: now}
		j.next.step, err = l.nextStep(tx, j, j.next.past)
		return err
	})
	if err != nil {
		return err
	}
	if err := l.holdOverLimit(tx, jobs); err != nil {
		return err
	}
	var sending []*job
	var rows []outbox.Begin
	for _, j := range jobs {
		if j.next.do == stepSend {
			sending = append(sending, j)
			rows = append(rows, l.attempt(j, "send"))
		}
	}
	begun, err := tx.BeginAttempts(rows)
	if err != nil {
		return err
	}
	for i, j := range sending {
		j.next.attempt = begun[i]
	}
	return nil
}

// nextStep plans by the earlier sends, and asks the gate about a send.
func (l *lane) nextStep(tx *outbox.Tx, j *job, past outbox.Past) (step, error) {
	why, err := whyHeld(tx, j, past)
	if err != nil {
		return step{}, err
	}
	if why != (outbox.Reason{}) {
		return parks(why), nil
	}
	next := l.remote.plan(j.ticket, past, int64(l.remote.RetryBudget))
	needsRequest := next.do == stepSend || next.do == stepLookup
	inTime := !j.stopped && j.claim.Left() >= l.remote.Timeout // the lease must outlast the request
	if needsRequest && !inTime {
		next.do = stepRelease
	}
	if next.do != stepSend {
		return next, nil
	}
	return l.atTheGate(tx, j, past)
}

// beginLookup writes a lookup's row. When it returns no error, the row is on disk and the letter is the frozen one.
func (l *lane) beginLookup(j *job) (outbox.Begun, error) {
	row := l.attempt(j, "lookup")
	row.Letter = outbox.Request{Key: l.remote.Client.Key(j.outgoing)} // for a ticket that has none yet
	var begun outbox.Begun
	err := l.update(j, func(tx *outbox.Tx) (err error) {
		begun, err = tx.BeginAttempt(row)
		return err
	})
	return begun, mayRequest(begun, err)
}

// mayRequest reads the result of the transaction that precedes a request. If it returns an error, the request must not
// be sent.
func mayRequest(begun outbox.Begun, err error) error {
	if mayBeWritten(err) { // if the row is on disk, it counts as an unknown send
		return fmt.Errorf("%w: %w", errNothingSent, err)
	}
	if err != nil {
		return err
	}
	if begun.Lost {
		return outbox.ErrIgnored // orSetBack finds out whether the claim is really lost
	}
	if begun.Halted {
		return errNothingSent
	}
	return nil
}

// attempt describes the row of a request; kind is the value of attempts.kind.
func (l *lane) attempt(j *job, kind string) outbox.Begin {
	return outbox.Begin{
		Ticket: j.ticket.ID, Token: j.claim.Token, Letter: j.letter, Probe: j.claim.Probe,
		Kind: kind, Target: l.remote.Name, Address: l.remote.Address, URL: l.url,
		KeyTTL: l.remote.KeyTTL.Milliseconds(), Timeout: l.remote.Timeout.Milliseconds(),
	}
}
