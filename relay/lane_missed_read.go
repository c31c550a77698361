package relay

import "comanda/store"

// missedRead is a read that a send needs, and that the target did not answer. Nothing was sent.
type missedRead struct {
	reply       store.Reply
	interrupted bool // the process was stopped or paused during it
	mayCharge   bool // it may count against the ticket
}

// endByMissedRead records a missed read for the target, and puts the ticket back or, with its budget spent, parks it.
func (l *lane) endByMissedRead(j *job, read missedRead) *end {
	var noSends store.Past // a read says nothing of earlier sends
	var reach store.Reach
	var e end
	err := l.write(j, func(tx *store.Tx) (err error) {
		reach, err = l.noteContact(tx, l.contactOf(j, noSends, read.reply), read.interrupted)
		if err != nil {
			return err
		}
		v := l.remote.judge(noSends, read.reply, l.backoff(max(j.ticket.Failures, reach.Missed)), reach)
		// The request before this one got through, so the fault may be this ticket's own.
		missedAlone := read.mayCharge && reach.Missed == 1
		// A probe only meets a pause that stands already.
		causedPause := v.pauses && !j.claim.Probe
		if missedAlone || causedPause {
			v.requeue.Failures = 1
		}
		if j.ticket.Failures+v.requeue.Failures >= int64(l.remote.RetryBudget) {
			v.do = doPark
		}
		if err := l.noteTarget(tx, j, v, read.reply); err != nil {
			return err
		}
		e, err = l.apply(tx, j, v, noSends, reach.Offline)
		return err
	})
	l.logReach(reach, read.reply.Detail)
	return e.with(err)
}
