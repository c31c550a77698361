package relay

import (
	"context"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// needsList reports whether a refund's next step needs the payment's list: every send does, and so does the end of a
// send whose answer was lost, since the list may show it or a refund made in its place.
func (r Remote) needsList(next step, p outbox.Past) bool {
	// A presumed send has no key yet by which its row could be known.
	wouldBeListed := !p.Presumed && p.Elsewhere == ""
	answerLost := p.Unknown > 0 && !p.Accepted && wouldBeListed
	endsLostSend := answerLost && (next.do == stepLookup || next.do == stepPark)
	return r.canList() && (next.do == stepSend || endsLostSend)
}

// readList reads the refunds of a ticket's payment, if its step needs them, and books them.
func (l *lane) readList(ctx context.Context, j *job) *end {
	if !j.reads.needsList {
		if err := l.endOldTrouble(j); err != nil {
			return endByError(err)
		}
		return nil
	}
	if l.noTimeLeft(ctx, j.claim) {
		return l.release(j)
	}
	began := time.Now()
	askedAt := l.uptime()
	interrupted := l.timeRequest(ctx)
	reading, cancel := context.WithTimeout(ctx, l.remote.Timeout)
	defer cancel()
	list := l.remote.Client.(Lister).List(reading, j.outgoing)

	waived := j.reads.garbled.Waived // a person has said to send it without its list
	if list.Outage != nil {
		if waived {
			return nil
		}
		return l.endByMissedList(j, *list.Outage, interrupted())
	}

	list = list.Saying(list.Why().Hiding(j.outgoing.Hide))
	denied := list.Refused == shop.ReadDenied
	j.reads.listed = !denied
	j.reads.understood = list.Understood()
	if ended := l.bookList(j, list, l.arrivedNow(askedAt)); ended != nil {
		return ended
	}
	if denied && !waived { // like a send whose key is refused, this pauses the target until a probe or another key gets through
		refusal := outbox.Reply{Evidence: outbox.Denied, Status: list.Status}.Saying(list.Why())
		return l.endByMissedList(j, refusal, false)
	}
	if !isGarbled(list) || waived {
		return nil
	}
	if j.reads.garbled.Overdue() { // the gate asks a person
		j.reads.garbledTooLong = true
		j.reads.whyGarbled = list.Why()
		return nil
	}
	return l.tryListAgain(j, list.Why(), time.Since(began))
}

const waitsForList = "waits for the list of the payment's refunds: "

// endByMissedList puts a refund back whose list the gateway has not given.
func (l *lane) endByMissedList(j *job, reply outbox.Reply, interrupted bool) *end {
	why := followedBy(outbox.NewReason(waitsForList, outbox.CauseWaits, "kind", "list"), reply.Why())
	return l.endByMissedRead(j, missedRead{reply: reply.Saying(why), interrupted: interrupted})
}

// isGarbled reports whether the gateway's answer is neither a list nor a clear refusal of one.
func isGarbled(list shop.Listing) bool { return !list.Understood() && list.Refused == "" }

// bookList writes what a read has shown. The usual one, which finds no refund and ends no trouble, writes nothing.
func (l *lane) bookList(j *job, list shop.Listing, arrived arrival) *end {
	garbledChanges := isGarbled(list) != j.reads.garbled.Known
	worksAgain := j.reads.trouble != "" && j.reads.understood && list.Status != 0
	troubleChanges := list.Refused != "" || worksAgain
	if len(list.Rows) == 0 && !garbledChanges && !troubleChanges {
		return nil
	}
	var after outbox.Ticket
	err := l.write(j, func(tx *outbox.Tx) (err error) {
		if garbledChanges {
			if err := noteGarbled(tx, j, list); err != nil {
				return err
			}
		}
		if troubleChanges {
			if err := shop.In(tx).SetListTrouble(l.remote.Name, list.Refused, l.veil(list.Unusable)); err != nil {
				return err
			}
		}
		if err := l.noteDates(tx, j, list.Dates, "", arrived); err != nil {
			return err
		}
		if err := shop.In(tx).BookListing(j.outgoing, l.remote.Name, list.Rows); err != nil {
			return err
		}
		after, err = tx.Ticket(j.ticket.ID)
		return err
	})
	if err != nil {
		return endByError(err)
	}
	// Its own key in the list has made the ticket done, or another's refund has sent it to review.
	if after.Status == outbox.StatusDone || after.Status == outbox.StatusReview {
		l.noteListed(j)
		return &end{outcome: after.Status, detail: after.Detail}
	}
	if err := l.load(j); err != nil { // the list may have brought its receipt
		return endByError(err)
	}
	return nil
}

func noteGarbled(tx *outbox.Tx, j *job, list shop.Listing) error {
	if isGarbled(list) {
		return shop.In(tx).NoteGarbled(j.ticket.ID)
	}
	return shop.In(tx).EndGarbled(j.ticket.ID)
}

// endOldTrouble ends the trouble of a target whose settings no longer have a list, since no read will.
func (l *lane) endOldTrouble(j *job) error {
	if l.remote.canList() || j.reads.trouble == "" {
		return nil
	}
	return l.write(j, func(tx *outbox.Tx) error { return shop.In(tx).SetListTrouble(l.remote.Name, "", "") })
}

// tryListAgain puts a refund back whose list could not be understood. The gateway has answered, so this is no outage, and
// the ticket is charged nothing. Its pauses grow with the time for which that has lasted. Its next try goes before
// new tickets, so a slow read is followed by a long pause, which leaves the workers to those.
func (l *lane) tryListAgain(j *job, garbled outbox.Reason, took time.Duration) *end {
	l.noteListed(j)
	pace := outbox.Pace{Least: max(soonestLook, l.remote.RetryBase), Most: max(soonestLook, min(latestList, l.remote.RetryMax))}
	pause := max(pace.After(j.reads.garbled.For.Milliseconds()/4), min(pauseForSlowRead*took, latestList))
	why := outbox.NewReason(waitsForList+"it can't be understood: ", outbox.CauseWaits, "kind", "garbled_list")
	again := outbox.Requeue{WaitMS: pause.Milliseconds()}.For(followedBy(why, garbled))
	return l.requeue(j, outcomeWaiting, again)
}

const (
	// latestList is the longest pause between two reads of a list that can't be understood.
	latestList = 5 * time.Minute
	// pauseForSlowRead is how many times as long as such a read the pause after it is at least.
	pauseForSlowRead = 30
)
