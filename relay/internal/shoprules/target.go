package shoprules

import (
	"context"
	"errors"

	"comanda/relay/internal/job"
	"comanda/relay/internal/rules"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// lister is a Client whose target may be able to list a payment's refunds.
type lister interface {
	// Lists reports whether it is, and whether the rows never have our key.
	Lists() (can, keyless bool)
	// List reads every page for a ticket. It changes nothing at the target.
	List(ctx context.Context, o outbox.Outgoing) shop.Listing
}

// atTarget implements job.Shop for one target. Its methods are documented there.
type atTarget struct {
	target *job.Target
	all    *Rules
	waits  waits
}

// shopJob is a job with the shop's notes.
type shopJob struct {
	*job.Job
	wait         wait
	reads        reads
	waitsThrough int64 // of waitForNews: the last delivery that it waits for, as in shop.Wait
}

func notesOf(j *job.Job) *shopJob {
	if j.OfShop == nil {
		j.OfShop = &shopJob{Job: j}
	}
	return j.OfShop.(*shopJob)
}

// ReadsFirst implements job.Shop.
func (at *atTarget) ReadsFirst() bool {
	return outbox.Family(at.target.Remote.Name) == outbox.LedgerRefund
}

// eachOfSet calls fn for each job, up to an error. Refunds share their reads of the shop. Few other tickets have a book, so
// those of a whole set would be read in vain.
func (at *atTarget) eachOfSet(tx *outbox.Tx, jobs []*job.Job, fn func(*shopJob) error) error {
	each := func() error { return job.EachJob(jobs, func(j *job.Job) error { return fn(notesOf(j)) }) }
	if at.ReadsFirst() {
		return shop.In(tx).Preload(job.TicketsOf(jobs), each)
	}
	return each()
}

// Load implements job.Shop.
func (at *atTarget) Load(tx *outbox.Tx, jobs []*job.Job) error {
	return at.eachOfSet(tx, jobs, func(j *shopJob) (err error) {
		if !at.target.Remote.IgnoresGoods {
			j.Outgoing.Goods, err = shop.In(tx).Goods(j.Ticket)
			if err != nil {
				return err
			}
		}
		if at.target.Remote.Vendor != "" {
			j.Outgoing.Article, err = shop.In(tx).ArticleAt(j.Ticket, at.target.Remote.Vendor)
			if err != nil {
				return err
			}
		}
		j.ChecksFrozen = j.isManualRefund()
		j.MayNeedNoSend, err = shop.In(tx).LeftToShop(j.Ticket)
		return err
	})
}

// ReadFirst implements job.Shop.
func (at *atTarget) ReadFirst(ctx context.Context, of *job.Job) *job.End {
	j := notesOf(of)
	if j.MayNeedNoSend && !j.Outgoing.WentOut { // the ticket was written under other settings
		return at.doneUnsent(j, shop.ByShop, "left to the shop")
	}
	if j.Restored && !j.Outgoing.WentOut {
		if ended := at.askForOtherDecision(ctx, of); ended != nil {
			return ended
		}
	}
	j.wait = at.waits.take(j.Ticket.ID)
	if outbox.IsRefund(j.Ticket.EffectType) {
		return at.readForRefund(ctx, j)
	}
	return nil
}

// CheckRequest implements job.Shop.
func (at *atTarget) CheckRequest(of *job.Job, request outbox.Request, err error) *job.End {
	j := notesOf(of)
	switch {
	case errors.Is(err, outbox.ErrUnkept):
		return at.doneUnsent(j, outbox.Unkept, outbox.ErrUnkept.Error())
	case mayPay(err):
		return at.target.Park(of, reasonRecordMayPay)
	case err != nil && outbox.IsRefund(j.Ticket.EffectType):
		return at.parkUnbuilt(j, rules.Undecodable(j.Outgoing.Hide(translate.Text(err))))
	case err == nil && at.target.IsFrozen(of) && j.isFrozenRefundOfZero() && !request.Restocks:
		return at.target.Park(of, reasonReleaseMayPay)
	}
	return nil
}

// Gate implements job.Shop.
func (at *atTarget) Gate(tx *outbox.Tx, jobs []*job.Job) ([]*job.Job, error) {
	jobs, err := at.deferDependent(tx, jobs)
	if err != nil {
		return nil, err
	}
	err = at.eachOfSet(tx, jobs, func(j *shopJob) (err error) {
		if j.Next.Do == rules.Send {
			j.Next.Action, err = at.atTheGate(tx, j, j.Next.Past)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return jobs, at.holdOverLimit(tx, jobs)
}

// EndUnsent implements job.Shop.
func (at *atTarget) EndUnsent(of *job.Job) *job.End {
	j := notesOf(of)
	switch j.Next.Do {
	case rules.Park:
		at.noteListed(j)
	case askAboutList:
		at.noteListed(j)
		return at.askOfList(j, j.Next.Reason())
	case stopAtGate:
		at.noteListed(j)
		return at.stop(j, j.Next.Reason())
	case waitForNews:
		j.wait.through = j.waitsThrough
		return at.keepWaiting(j, j.Next.Reason())
	}
	return nil
}
