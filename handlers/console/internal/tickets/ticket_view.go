package tickets

import (
	"html/template"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/runs"
	"comanda/store/outbox"
)

// ticketView is the page of one ticket.
type ticketView struct {
	Heading string
	State   string
	Run     *runs.TicketsRun // nil if it has none

	AggregateLabel string
	Aggregate      aggregateLink
	Effect         outbox.Ticket // for the part "effect"
	Key            string
	WireKey        string
	RetiredKeys    []outbox.RetiredKey
	Payload        string
	Claims         int64
	Times          []ticketTime
	Why            template.HTML

	Waits        []ticketWait
	AdvisesPause bool   // it is being sent, and can be given up only after a pause of its target
	AtLeastOnce  string // see AtLeastOnceAdvice
	IsSimulated  bool
	Questions    []orders.Question
	Acts         *ticketActs // nil if the visitor can do nothing, or has to answer Questions

	Result   string // of its step
	Attempts []outbox.Attempt
}

type ticketTime struct {
	Label string
	At    int64
}

type ticketActs struct {
	ID      int64
	Back    string
	Buttons []actButton
}

func newTicketView(v *page.Visit, d *ticketData) ticketView {
	l := v.Lang
	t := d.Ticket
	view := ticketView{
		Heading:        ticketHeading(l, t.ID),
		State:          t.State(),
		Run:            d.Run,
		AggregateLabel: l.Say(d.Names.Word),
		Aggregate:      aggregateLink{Name: d.Names.Of(t.AggregateID), Href: page.OrderPath(t.AggregateID)},
		Effect:         t,
		Key:            t.Key,
		WireKey:        orZero(t.WireKey),
		RetiredKeys:    d.Retired,
		Payload:        t.Payload,
		Claims:         t.Attempts,
		Times:          ticketTimes(l, t),
		Why:            whyOf(l, t),
		Waits:          ticketWaits(l, d.Waits, d.Attempts, d.Target),
		AtLeastOnce:    AtLeastOnceAdvice(l, d.Target, t.Status, t.Cause),
		IsSimulated:    d.Simulated,
		Questions:      d.Questions,
		Attempts:       d.Attempts,
	}
	if d.Run != nil {
		view.Result = d.Run.Result
	}
	if !access.VisitorOf(v.Context).MayOperate() {
		return view
	}
	view.AdvisesPause = t.Status == outbox.StatusProcessing && outbox.IsOwnEffect(t.EffectType) && t.AcceptedAt == nil
	if len(d.Offers) > 0 && len(d.Questions) == 0 {
		view.Acts = newTicketActs(l, t, d.Offers)
	}
	return view
}

func ticketTimes(l *page.Language, t outbox.Ticket) []ticketTime {
	times := []ticketTime{{l.Say("ticket.created"), t.CreatedAt}}
	if t.AcceptedAt != nil {
		times = append(times, ticketTime{l.Say("ticket.accepted"), *t.AcceptedAt})
	}
	if t.ProcessedAt != nil {
		times = append(times, ticketTime{l.Say("ticket.ended"), *t.ProcessedAt})
	}
	if t.NotBefore != 0 {
		times = append(times, ticketTime{l.Say("ticket.not_before"), t.NotBefore})
	}
	hasNextTry := t.Status == outbox.StatusPending && t.DueAt != 0 && !t.Scheduled()
	switch {
	case hasNextTry && t.AtTarget():
		times = append(times, ticketTime{l.Say("ticket.next_check"), t.DueAt})
	case hasNextTry:
		times = append(times, ticketTime{l.Say("ticket.due"), t.DueAt})
	}
	return times
}

func newTicketActs(l *page.Language, t outbox.Ticket, offers []string) *ticketActs {
	form := &ticketActs{ID: t.ID, Back: ticketPath(t.ID)}
	for _, name := range offers {
		button := newActButton(l, name)
		if name == outbox.ActRetry && t.Scheduled() {
			button.Label = l.Say("act.send_now")
		}
		form.Buttons = append(form.Buttons, button)
	}
	return form
}

// AtLeastOnceAdvice names the setting with which a ticket would not wait for a person. It is "" where that would not help.
func AtLeastOnceAdvice(l *page.Language, target outbox.Target, status string, cause outbox.Cause) string {
	switch {
	case status != outbox.StatusReview || !target.AtLeastOnceWouldSend(cause):
		return ""
	case target.Address == outbox.InCode:
		return l.Say("attention.at_least_once_func", "Name", page.Visible(target.Name))
	}
	return l.Say("attention.at_least_once", "Name", page.Visible(target.Name))
}
