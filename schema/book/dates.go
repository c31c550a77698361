package book

// A date never joins two reports, and never lets a refund go. It can only keep two reports apart, or say whether a notice
// is needed. A date of 0 says nothing.

const (
	// wholeSeconds is how much a vendor rounds its times down, in milliseconds.
	wholeSeconds = 1000
	// clocksDiffer is how far two clocks that are both kept right may be apart, in milliseconds.
	clocksDiffer = 60 * 1000
)

// before reports whether a vendor's date is earlier than a time. A record of 10:31:05 may have been made after 10:31:05.2.
func before(date, at int64) bool { return date != 0 && at != 0 && date+wholeSeconds <= at }

// clearlyBefore is before by more than clocks differ.
func clearlyBefore(date, at int64) bool { return before(date, at) && date+clocksDiffer < at }

// earlier is the earlier of two dates.
func earlier(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// copyDate is the time by which a record was made. A sum from before an upgrade has no date, but is no younger than its
// arrival.
func (e *entry) copyDate() int64 {
	first := e.Movements[0]
	if first.Kind == Sum && first.Carried {
		return earlier(e.date, first.KnownAt)
	}
	return e.date
}

// trustedSentAt is when a refund of ours was sent, or 0. Under a clock that is not trusted that time says nothing.
func (e *entry) trustedSentAt() int64 {
	for _, m := range e.Movements {
		if m.SentAt != 0 && !m.ClockDoubted {
			return m.SentAt
		}
	}
	return 0
}

// isFromTheFuture reports whether a report is dated clearly after its own arrival. Then one of the clocks is wrong.
func (e *entry) isFromTheFuture() bool {
	for _, m := range e.Movements {
		if !m.ClockDoubted && m.At > m.KnownAt+clocksDiffer {
			return true
		}
	}
	return false
}

// sending is the stretch from the beginning of our send to its answer.
type sending struct {
	of        *Promised
	refund    *entry // that it made, in the likely reading
	answerSeq int64

	sentAt, answeredAt int64 // by our clock
	doubted            bool  // that clock was not trusted
	atGateway          int64 // the gateway's own date of the refund, or 0
}

// began is the time to set a record's date against. The gateway's date is better than a clock that is not trusted. It is
// also better after a repeat: a first send at 10:00 that never arrived does not hide cash of 10:20 from a refund of 11:00.
func (s sending) began() int64 {
	switch {
	case s.atGateway == 0:
		return s.sentAt
	case s.doubted:
		return s.atGateway
	case s.atGateway <= s.answeredAt:
		return max(s.sentAt, s.atGateway)
	}
	return s.sentAt
}

// endedBefore reports whether trusted dates put a vendor's date after the answer.
//
// Even a wrong clock tells how long a send took. If that was 2 seconds, and the gateway dates our refund 10:31:05, it was
// answered by 10:31:08. After a long wait the clock may have been set in between.
func (s sending) endedBefore(date int64) bool {
	var answered int64
	if !s.doubted {
		answered = s.answeredAt
	}
	took := s.answeredAt - s.sentAt
	wasQuick := s.sentAt != 0 && took >= 0 && took <= clocksDiffer
	if wasQuick && s.atGateway != 0 {
		answered = max(answered, s.atGateway+wholeSeconds+took)
	}
	return answered != 0 && date > answered
}
