package acts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/acts/ticketact"
	"comanda/store/outbox"
)

// InDoubtDiscarded is how many of the tickets are discarded although they may have happened.
func (r Report) InDoubtDiscarded() int { return r.count(func(t One) bool { return t.MayHaveHappened }) }

// NotRetried is how many tickets an act with ThenRetry has not made due.
func (r Report) NotRetried() int {
	return r.count(func(t One) bool { return t.State != outbox.StatusPending })
}

// firstHoldText says in brackets why the first ticket that was not retried is held back.
func (r Report) firstHoldText() string {
	for _, t := range r.Tickets {
		if t.whyHeld != "" {
			return " (" + t.whyHeld + ")"
		}
	}
	return ""
}

// Repeats is how many of the tickets the same resend has sent before.
func (r Report) Repeats() int { return r.count(func(t One) bool { return t.Repeat }) }

func (r Report) count(is func(One) bool) (n int) {
	for _, t := range r.Tickets {
		if is(t) {
			n++
		}
	}
	return n
}

func (r Report) resendText() string {
	const known = " sent again under this id before: for one more, give another id"
	repeats := r.Repeats()
	if repeats == len(r.Tickets) {
		return "this sends nothing; " + count(repeats, "ticket") + known
	}
	s := fmt.Sprintf("this sends %s again, each as a new ticket with a new key", count(len(r.Tickets)-repeats, "ticket"))
	if repeats > 0 {
		s += "; " + count(repeats, "ticket") + known
	}
	return s
}

func reportOf(all []One) Report {
	r := Report{Tickets: []One{}, Refused: []One{}}
	for _, one := range all {
		switch {
		case one.isLeftOut:
			r.LeftOut = append(r.LeftOut, one)
		case one.Why != "":
			r.Refused = append(r.Refused, one)
		default:
			r.Tickets = append(r.Tickets, one)
		}
	}
	return r
}

// says tells the report in a sentence: "this sends 3 calls: 1 refund with the same key, 2 never sent".
func (a Action) says(r Report) string {
	n := len(r.Tickets)
	var s string
	switch {
	case n == 0:
		s = "this does nothing"
	case a.Do == outbox.ActRetry:
		s = r.retryText()
	case a.Do == outbox.ActResend:
		s = r.resendText()
	default:
		summary := a.kind().SummaryFor(a.Happened)
		s = fmt.Sprintf(summary.Format, count(n, summary.Noun))
	}
	if a.ThenRetry && !r.Preview && r.NotRetried() > 0 {
		s += fmt.Sprintf("; %s held back%s", count(r.NotRetried(), "ticket"), r.firstHoldText())
	}
	if r.InDoubtDiscarded() > 0 {
		s += fmt.Sprintf("; %d may have happened already", r.InDoubtDiscarded())
	}
	if len(r.Sums) > 0 {
		s += "; " + sumsText(r.Sums) + " in all"
	}
	if len(r.LostMoney) > 0 {
		s += "; " + r.LostMoneyIn(English)
	}
	for _, clause := range r.Compensation.Clauses() {
		s += "; " + clause
	}
	if len(r.Releases) > 0 {
		s += "; " + r.releasesText()
	}
	if len(r.Refused) > 0 {
		s += fmt.Sprintf("; %s left alone", count(len(r.Refused), "ticket"))
	}
	if r.Changed > 0 {
		s += fmt.Sprintf("; %s left out as being tried just now, or changed since the preview", count(r.Changed, "ticket"))
	}
	if r.Changed > 0 && a.endsTickets() {
		s += "; to keep tickets from being tried, pause their effect first (`comanda targets pause NAME`)"
	}
	if r.Older > 0 {
		s += fmt.Sprintf("; more may match before ticket %d", r.Older)
	}
	if r.Stored {
		s += "; the same key may get the service's stored answer again"
	}
	if len(r.LeftOut) > 0 {
		s += "; " + ticketact.LeftOutText(r.LeftOutRuns())
	}
	if r.OvertakenRuns() != "" {
		s += "; " + ticketact.OvertakenWarning + r.OvertakenRuns()
	}
	for _, w := range r.Waits {
		s += "; " + w.String()
	}
	return s
}

// amounts sums up the money of refunds, by currency.
func amounts(tickets []One) (sums []currency.Amount) {
	for _, t := range tickets {
		if !outbox.IsRefund(t.Effect) || t.retry.way == lookedUp {
			continue
		}
		money, ok := PayloadMoney(t.Payload)
		if !ok {
			continue
		}
		i := slices.IndexFunc(sums, func(a currency.Amount) bool { return a.CurrencyCode() == money.CurrencyCode() })
		if i < 0 {
			sums = append(sums, money)
		} else if sum, err := sums[i].Add(money); err == nil {
			sums[i] = sum
		}
	}
	slices.SortFunc(sums, func(a, b currency.Amount) int { return cmp.Compare(a.CurrencyCode(), b.CurrencyCode()) })
	return sums
}

func sumsText(sums []currency.Amount) string {
	parts := make([]string, len(sums))
	for i, sum := range sums {
		parts[i] = sum.Number() + " " + sum.CurrencyCode()
	}
	return strings.Join(parts, " and ")
}

func count(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}
