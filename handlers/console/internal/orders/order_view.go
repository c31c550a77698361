package orders

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/receipt"
	"comanda/schema/till"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/views"
)

// orderView is the page of an order, or of another aggregate.
type orderView struct {
	Heading       orderHeading
	Headline      datedText
	HeadlineClass string
	Alarm         *datedText // a verdict that contradicts the headline, or nil
	Lost          []string   // see readLostMoney
	Questions     []Question
	Notice        *noticeCard // nil unless the shop has changed the order
	Held          *heldCard   // nil unless it waits for a person
	Undecided     *saleView   // nil if another section shows the sale

	Decided    *decidedView   // nil unless it was decided
	Statement  *statementView // nil if the headline says all
	Articles   *articlesView  // nil without any
	Exceptions []till.Entry
	SamePaid   *samePaidView // nil unless other orders name its payment
	Runs       []runs.Run
	RunsHref   string

	IsStoryOpen bool
	Story       *storyView // nil if only the shop has told of it
	Deliveries  *deliveryTable
}

type orderHeading struct {
	Text string
	Name string // "" for a sale at the till, which Text names
	ID   string // "" unless Name is the shop's number
}

// noticeCard tells of a change that the shop has made to a decided order.
type noticeCard struct {
	Order orderLink
	Text  string
	Shown string // see shownOrder
}

// heldCard offers the choices for an order that waits for a person.
type heldCard struct {
	Cause causeText
	Back  string
	Shown string // see shownOrder
}

// samePaidView sets an order beside the others that name its payment.
type samePaidView struct {
	This   *saleView
	Others []*saleView
}

// nounWords are the ids of the messages that call a story an order's, or another aggregate's.
type nounWords struct {
	word, heading, byHand, pruned             string
	receiptTitle, receiptHeading, receiptBack string
}

func isAggregate(story views.Story) bool { return story.Noun() == "aggregate" }

func nounWordsOf(story views.Story) nounWords {
	if isAggregate(story) {
		return nounWords{
			word:           "aggregate.word",
			heading:        "aggregate.heading",
			byHand:         "aggregate.by_hand",
			pruned:         "aggregate.pruned",
			receiptTitle:   "aggregate.receipt.title",
			receiptHeading: "aggregate.receipt.heading",
			receiptBack:    "aggregate.receipt.back",
		}
	}
	return nounWords{
		word:           "order.word",
		heading:        "order.heading",
		byHand:         "order.by_hand",
		pruned:         "order.pruned",
		receiptTitle:   "receipt.title",
		receiptHeading: "receipt.heading",
		receiptBack:    "receipt.back",
	}
}

func newOrderView(v *page.Visit, s *orderSheet) *orderView {
	l := v.Lang
	view := &orderView{
		Heading:     newOrderHeading(l, s),
		Lost:        s.Lost,
		Runs:        s.Story.Runs,
		RunsHref:    pathWith("/runs", "q", s.ID),
		IsStoryOpen: isAggregate(s.Story),
		Deliveries:  newDeliveryTable(l, s.Story.Told, func(string) bool { return true }),
	}
	view.Headline, view.HeadlineClass = orderHeadline(l, s)
	if s.People != nil {
		view.Decided = newDecidedView(l, s.People)
		view.Articles = newArticlesView(l, s.People)
		view.Exceptions = s.People.withExceptions()
		if s.Verdict.Code == receipt.Doubled || s.Verdict.Code == receipt.Contradiction {
			view.Alarm = new(verdictText(l, s.Verdict))
		}
	}
	if s.Money != nil {
		view.Questions = QuestionsOf(v, s.Money.Statement, page.OrderPath(s.Money.OrderID))
		view.Statement = newStatementView(v, s.Money, s.Story)
	}
	if s.Sale != nil {
		view.addSale(l, s)
	}
	if s.Begun {
		view.Story = newStoryView(l, s)
		if s.Money != nil && view.Statement == nil { // else the statement has the button
			view.Story.NoteHref = noteHref(v, s.Money.Statement)
		}
	}
	return view
}

// orderTitle is the title of the browser's tab.
func orderTitle(l *page.Language, s *orderSheet) string {
	sale := s.Story.AtTill()
	if sale != nil {
		return l.Say("till.kind.sale") + " " + sale.Number.String()
	}
	return l.Say(nounWordsOf(s.Story).heading, "ID", page.Visible(cmp.Or(s.Number, s.ID)))
}

func newOrderHeading(l *page.Language, s *orderSheet) orderHeading {
	if s.Story.AtTill() != nil {
		return orderHeading{Text: orderTitle(l, s)}
	}
	word := l.Say(nounWordsOf(s.Story).word)
	if s.Number == "" {
		return orderHeading{Text: word, Name: s.ID}
	}
	return orderHeading{Text: word, Name: s.Number, ID: s.ID}
}

// orderHeadline says how the order stands.
func orderHeadline(l *page.Language, s *orderSheet) (headline datedText, class string) {
	switch {
	case s.People != nil:
		return datedText{Text: s.People.headline(l)}, s.People.tone()
	case s.Story.IsCut():
		return datedText{Text: l.Say("order.story_cut")}, "verdict"
	case s.Begun:
		return verdictText(l, s.Verdict), "verdict v-" + s.Verdict.Code
	case s.Sale == nil:
		return datedText{Text: l.Say("order.not_paid")}, "verdict"
	}
	headline.Text = l.Say("sale." + s.Sale.State)
	if s.Sale.SettledAt != nil {
		headline.At = *s.Sale.SettledAt
	}
	if s.Sale.State == shop.SaleHeld {
		return headline, "verdict warn"
	}
	return headline, "verdict"
}

// addSale adds the sections that show what the shop's own system has told.
func (view *orderView) addSale(l *page.Language, s *orderSheet) {
	sale := newSaleView(l, s.Sale)
	shown := shownOrder(s.Sale.Seq, s.Sale.OrderID)
	if s.Sale.Notice != "" {
		view.Notice = &noticeCard{Order: sale.Order, Text: s.Sale.Notice, Shown: shown}
	}
	if s.Sale.State == shop.SaleHeld {
		view.Held = &heldCard{Cause: newCauseText(l, s.Sale.Cause), Back: sale.Order.Href, Shown: shown}
	}
	if len(s.SamePaid) > 0 {
		view.SamePaid = &samePaidView{This: sale, Others: saleViews(l, s.SamePaid)}
	} else if s.Story.Order == nil {
		view.Undecided = sale
	}
}
