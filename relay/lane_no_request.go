package relay

import (
	"time"

	"comanda/store/outbox"
)

// clockPoll is how often a ticket that waits for the clock checks it.
const clockPoll = 10 * time.Second

// endWithoutRequest carries out a step that is neither a send nor a lookup.
func (l *lane) endWithoutRequest(j *job, next step, past outbox.Past) *end {
	switch next.do {
	case stepMarkDone:
		e := l.finish(j, func(tx *outbox.Tx) (end, error) { return closeAndMarkDoneIn(tx, j) })
		e.detail = next.why
		return e
	case stepPark:
		l.noteListed(j)
		return l.park(j, next.reason())
	case stepAskOfList:
		l.noteListed(j)
		return l.askOfList(j, next.reason())
	case stepStop:
		l.noteListed(j)
		return l.stop(j, next.reason())
	case stepHold:
		return l.hold(j)
	case stepWait:
		j.wait.through = next.through
		return l.keepWaiting(j, next.reason())
	case stepAwait:
		return l.finish(j, func(tx *outbox.Tx) (end, error) { return l.awaitIn(tx, j, past, outbox.Reason{}) })
	case stepCanary:
		return l.requeue(j, outcomeReleased, outbox.Requeue{WaitMS: next.waitMS}.For(next.reason()))
	case stepClock:
		wait := min(clockPoll, l.remote.RetryMax)
		return l.requeue(j, outcomeReleased, outbox.Requeue{WaitMS: wait.Milliseconds()}.For(next.reason()))
	default: // stepRelease
		return l.release(j)
	}
}
