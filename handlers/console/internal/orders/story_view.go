package orders

import (
	"fmt"
	"html/template"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// storyView is the technical story of an order.
type storyView struct {
	Omitted     string     // says how many rows are left out, or ""
	Verdict     *datedText // nil if the story is cut, or if the page's headline is the verdict
	ReceiptHref string
	TicketsHref string
	NoteHref    string // may be ""

	Facts          *storyFacts // nil unless the order was decided
	NoFactsText    string
	Timeline       []momentRow
	Tickets        []storyTicketRow
	NoTicketsText  string
	Attempts       []outbox.Attempt
	NoAttemptsText string // in place of Attempts, or ""
	Rows           []storedRow
	Events         []eventCard
	Hash           string
}

type storyFacts struct {
	Decision *decisionView // nil for a sale at the till
	Category string
	Priority string
	Sale     *saleView // nil unless a shop's own system has told of it
}

type decisionView struct {
	Code  string
	Label string
	Why   string
}

type momentRow struct {
	Kind      string
	Seq       int64
	At        int64
	Text      template.HTML
	IsBooking bool // the decision of a sale at the till, which has a text of its own
}

type storyTicketRow struct {
	Ticket  outbox.Ticket
	Href    string
	State   string
	Why     template.HTML
	DueAt   int64
	DueText string // in place of DueAt
}

// storedRow is a row of the ledger or of the log of effects.
type storedRow struct {
	Table string
	Key   string
	How   string
	At    int64
}

type eventCard struct {
	ID         string
	ReceivedAt int64
	Outcome    string
	Caption    string
	Body       string // "" once it is pruned
}

func newStoryView(l *page.Language, s *orderSheet) *storyView {
	story := s.Story
	words := nounWordsOf(story)
	pruned := l.Say(words.pruned)
	isAtTill := story.AtTill() != nil
	view := &storyView{
		ReceiptHref:   page.ReceiptPath(s.ID),
		TicketsHref:   pathWith("/rail", "order", s.ID),
		Facts:         newStoryFacts(l, s),
		NoFactsText:   l.Say(words.byHand),
		NoTicketsText: l.Say("order.no_tickets"),
		Attempts:      story.Attempts,
		Rows:          storedRows(l, story),
		Hash:          s.Hash,
	}
	if story.IsCut() {
		view.Omitted = l.Say("order.story_omitted", "Tickets", story.TicketsOmitted, "Rows", story.LedgerOmitted)
	} else if s.People != nil {
		view.Verdict = new(verdictText(l, s.Verdict))
	}
	for _, m := range story.Timeline {
		isBooking := isAtTill && m.Kind == "decided"
		if at := slices.Index(m.Names, any("Customer")); m.Kind == "decided" && at >= 0 && s.People != nil {
			m.Names = slices.Clone(m.Names)
			m.Names[at+1] = s.People.Customer
		}
		view.Timeline = append(view.Timeline, momentRow{Kind: m.Kind, Seq: m.Seq, At: m.At, Text: l.Moment(m), IsBooking: isBooking})
	}
	for _, t := range story.Tickets {
		view.Tickets = append(view.Tickets, newStoryTicketRow(l, t))
	}
	if story.Pruned != nil {
		view.NoTicketsText = pruned
	}
	switch {
	case len(story.Attempts) > 0:
	case story.Pruned != nil:
		view.NoAttemptsText = pruned
	case len(story.Effects) > 0 && !isAtTill:
		view.NoAttemptsText = l.Say("attempt.none_needed")
	}
	for _, e := range story.Events {
		card := eventCard{ID: e.EventID, ReceivedAt: e.ReceivedAt, Outcome: l.SayOr("event."+e.Outcome, e.Outcome), Caption: pruned}
		if len(e.Body) > 0 {
			card.Caption = l.Say("order.raw", "N", len(e.Body))
			card.Body = page.Pretty(e.Body)
		}
		view.Events = append(view.Events, card)
	}
	return view
}

func newStoryFacts(l *page.Language, s *orderSheet) *storyFacts {
	o := s.Story.Order
	if o == nil {
		return nil
	}
	facts := &storyFacts{
		Category: l.SayOr("category."+o.Category, o.Category),
		Priority: l.SayOr("priority."+o.Priority, o.Priority),
	}
	if s.Story.AtTill() == nil {
		facts.Decision = &decisionView{Code: o.Decision, Label: l.Say("decision." + o.Decision), Why: whyDecided(l, o)}
	}
	if s.Sale != nil {
		facts.Sale = newSaleView(l, s.Sale)
	}
	return facts
}

// whyDecided gives the reason of a decision, and says who was asked about credit.
func whyDecided(l *page.Language, o *shop.Order) string {
	var text string
	switch {
	case o.Unpaid && !o.CreditOK && o.Deposit == "":
		text = l.Say("order.is.declined") + "."
	case o.CreditSource == triage.SourcePerson:
		text = l.Say("order.why.person." + o.Decision)
	case o.CreditOK && o.CreditSource == "":
		text = l.Say("order.why.paid")
	case o.CreditOK:
		text = l.Say("order.why.credit")
	default:
		text = l.Say("order.why.no_credit")
	}
	text = page.Joined(" ", text, l.SayOr("order.asked."+o.CreditSource, ""))
	if o.Compensating {
		text += " " + l.Say("order.compensating")
	}
	return text
}

func newStoryTicketRow(l *page.Language, t outbox.Ticket) storyTicketRow {
	row := storyTicketRow{Ticket: t, Href: fmt.Sprint("/tickets/", t.ID), State: t.State(), Why: l.Why(t.Reason()), DueText: "–"}
	if t.Status == outbox.StatusPending {
		row.DueAt = t.DueAt
		row.DueText = l.Say("ticket.now")
	}
	return row
}

func storedRows(l *page.Language, story views.Story) (all []storedRow) {
	for _, row := range story.Ledger {
		how := l.SayOr("how."+story.How(row), row.How)
		all = append(all, storedRow{Table: "ledger", Key: row.EffectKey, How: how, At: row.CreatedAt})
	}
	for _, row := range story.Effects {
		all = append(all, storedRow{Table: "external_effects_log", Key: row.EffectKey, How: "–", At: row.OccurredAt})
	}
	return all
}
