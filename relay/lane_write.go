package relay

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
)

// evidenceFor is how long the relay tries to record a reply. It is long because the reply exists in memory only.
const evidenceFor = 10 * time.Minute

func (l *lane) writeEvidence(j *job, fn func(*outbox.Tx) error) error {
	return l.writeWhile(evidenceFor, j, fn, fileUnavailable)
}

func (l *lane) write(j *job, fn func(*outbox.Tx) error) error {
	return l.writeWhile(settleFor, j, fn, fileUnavailable)
}

// writeWhile retries for d while the error is worth waiting out. A send whose reply is never recorded counts as unknown.
func (l *lane) writeWhile(d time.Duration, j *job, fn func(*outbox.Tx) error, worthWaiting func(error) bool) error {
	giveUp := time.Now().Add(d)
	for again := settleAgain; ; again = min(2*again, settleSlowest) {
		err := l.update(j, fn)
		if err == nil {
			return nil
		}
		if !worthWaiting(err) {
			return err
		}
		if time.Now().After(giveUp) {
			return err
		}
		time.Sleep(again)
	}
}

var errOutlived = errors.New("the database has failed over since the claim, so nothing of this try is recorded")

// update runs every transaction of a job. Replies are written by id, without a token, and a failover can give that id
// to another order's ticket. The job then only gives its claim back, and the epoch has the ticket looked up.
func (l *lane) update(j *job, fn func(*outbox.Tx) error) error {
	var outlived bool
	err := l.r.opt.DB.UpdateOptimistic(context.Background(), []string{j.ticket.AggregateID}, func(tx *outbox.Tx) error {
		outlived = tx.Outlived(j.claim)
		if !outlived {
			return fn(tx)
		}
		_, err := tx.Release(j.claim.Token, []int64{j.ticket.ID})
		return err
	})
	if err != nil {
		return err
	}
	if outlived {
		return errOutlived
	}
	return nil
}
