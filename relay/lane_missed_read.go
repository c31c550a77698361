package relay

import "comanda/store/outbox"

// missedRead is a read that a send needs, and that the target did not answer. Nothing was sent.
type missedRead struct {
	reply       outbox.Reply
	interrupted bool // the process was stopped or paused during it
}

// endByMissedRead records a missed read for the target, and puts the ticket back or, with its budget spent, parks it.
func (l *lane) endByMissedRead(j *job, read missedRead) *end {
	var noSends outbox.Past // a read says nothing of earlier sends
	var blame outbox.Blame
	var e end
	err := l.write(j, func(tx *outbox.Tx) (err error) {
		blame, err = l.noteTry(tx, j, l.readOf(j, read.reply), read.interrupted)
		if err != nil {
			return err
		}
		answer := read.reply.Why()
		v := verdict{do: doRequeue, detail: answer.Detail, cause: answer.Cause, requeue: outbox.Requeue{}.For(answer)}
		v = v.again(read.reply, l.backoffAfter(j.ticket.ID, j.ticket.Failures, blame), blame)
		// A read leaves no attempt by which its next refusal could be known as a repeat, so each pause that it causes is charged.
		if blame.After == outbox.TargetPaused && !j.claim.Probe && read.reply.Evidence == outbox.Denied {
			v.requeue.Failures = 1
		}
		if j.ticket.Failures+v.requeue.Failures >= int64(l.remote.RetryBudget) {
			v.do = doPark
		}
		e, err = l.apply(tx, j, v, noSends, blame)
		return err
	})
	l.logTarget(blame, read.reply)
	return e.with(err)
}
