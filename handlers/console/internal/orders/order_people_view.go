package orders

import (
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/views"
)

// decidedView is the upper half of a decided order's page.
type decidedView struct {
	Stuck         []stuckCard
	Facts         orderFacts
	Buttons       []linkButton
	Because       string // why it was refused or taken back, or ""
	NamesakesHref string // in place of Because, if several customers have the order's name
	Twins         []twinRow
}

// stuckCard is a ticket that needs a person.
type stuckCard struct {
	Title string
	Note  string // what stands in the meantime, or ""
	Why   outbox.Reason
	Step  StuckStep
}

type orderFacts struct {
	Customer     string
	CustomerHref string // "" for a walk-in customer
	Buyer        string // "" unless the order has another name than the customer
	Amount       string
	TotalNow     string // "" unless the shop has edited the order
	DecidedAt    int64
	Till         *tillFacts // nil unless it was sold at the till
	Source       string     // in place of Till; may be ""
	TillReturns  []page.Offer
	References   []string
}

type tillFacts struct {
	Name     string
	Cashier  string
	Payments string
}

// twinRow is an order that may be the same purchase.
type twinRow struct {
	Order     orderLink
	DecidedAt int64
}

func newDecidedView(l *page.Language, p *orderForPeople) *decidedView {
	view := &decidedView{Facts: newOrderFacts(l, p), Buttons: orderButtons(l, p)}
	for _, step := range p.Stuck {
		card := stuckCard{Title: step.Why, Why: step.Ticket.Reason(), Step: step}
		if outbox.IsRefund(step.EffectType) {
			card.Note = l.Say("order.refund_open")
		} else if p.Sale != nil {
			card.Note = l.Say("order.sale_stands")
		}
		view.Stuck = append(view.Stuck, card)
	}
	switch {
	case p.Compensating:
		view.Because = l.Say("order.because.taken_back")
	case p.CreditOK: // an accepted order needs no reason
	case p.CreditSource == triage.SourcePerson:
		view.Because = l.Say("order.because.person")
	case p.CreditSource == triage.SourceDoubt:
		view.NamesakesHref = pathWith("/customers", "q", p.CustomerID)
	default:
		view.Because = l.Say("order.because.credit")
	}
	for _, twin := range p.Twins {
		view.Twins = append(view.Twins, twinRow{Order: linkToOrder(twin.Number, twin.OrderID), DecidedAt: twin.DecidedAt})
	}
	return view
}

// stuckStepButtons lead to the confirmations of the acts that help.
func stuckStepButtons(l *page.Language, s StuckStep) (all []linkButton) {
	for i, do := range s.Acts {
		all = append(all, linkButton{
			Label:     l.Say("order.help." + do),
			Href:      pathWith("/rail/confirm", "do", do, "id", s.ID, "back", s.Back),
			IsPrimary: s.First && i == 0,
		})
	}
	return all
}

func newOrderFacts(l *page.Language, p *orderForPeople) orderFacts {
	facts := orderFacts{
		Customer:   p.Customer,
		Amount:     l.Amount(p.Amount, p.Currency),
		DecidedAt:  p.DecidedAt,
		References: p.references(),
	}
	if !p.Summary.WalkIn() {
		facts.CustomerHref = page.CustomerPath(p.CustomerID)
	}
	if p.Buyer != p.Customer {
		facts.Buyer = p.Buyer
	}
	if p.Money.Total != nil {
		facts.TotalNow = l.Amount(p.Money.Total.String(), p.Currency)
	}
	if p.Sale != nil {
		var payments []string
		for _, paid := range p.Sale.Payments {
			payments = append(payments, l.Say("day.column."+string(paid.Way))+" "+l.Amount(paid.Amount.String(), p.Currency))
		}
		facts.Till = &tillFacts{Name: p.Sale.Till, Cashier: p.Sale.Who, Payments: strings.Join(payments, " · ")}
	} else {
		facts.Source = p.Summary.Source
	}
	for _, e := range p.TillReturns {
		facts.TillReturns = append(facts.TillReturns, page.Offer{Label: e.Number.String(), Path: page.PaperPath(e.Number)})
	}
	return facts
}

// orderButtons lists what can be done with an order. The first is primary, unless a card above asks for something.
func orderButtons(l *page.Language, p *orderForPeople) (all []linkButton) {
	if p.canGiveBack() {
		all = append(all, linkButton{ID: "give-back", Label: l.Say("refund.title"), Href: pathWith("/refund", "order", p.OrderID)})
	}
	slip := linkButton{ID: "slip", Label: l.Say("order.slip"), Href: page.SlipPath(p.OrderID)}
	if p.Sale != nil {
		slip.Href = page.PaperPath(p.Sale.Number) + "?copy=1"
	}
	all = append(all, slip)
	returnPath := p.returnPath()
	if returnPath != "" {
		all = append(all, linkButton{ID: "till-return", Label: l.Say("order.till_return"), Href: returnPath})
	}
	if p.canCancel() {
		all = append(all, linkButton{ID: "cancel", Label: l.Say("money.offer.cancel"), Href: MoneyPath(p.OrderID, book.ActCancel)})
	}
	all[0].IsPrimary = len(p.Stuck) == 0 && len(p.Money.Questions) == 0
	return all
}

// headline is the sentence that says how the order stands.
func (p *orderForPeople) headline(l *page.Language) string {
	text := l.Say(p.headlineID(), "Sum", l.Amount(p.headlineSum(), p.Currency))
	if p.partlySimulated() {
		text += " · " + l.Say("money.simulated", "Sum", l.Amount(p.Money.Simulated.String(), p.Currency))
	}
	return text
}

// headlineID is the id of the headline's message.
func (p *orderForPeople) headlineID() string {
	state := p.Summary.State
	isDone := state == views.OrderDelivered
	isSettled := isDone || p.readsRefunded()
	onAccount := p.Sale == nil && p.Unpaid && p.CreditOK && isSettled
	switch {
	case p.Sale != nil && isDone:
		return "order.is.sold"
	case p.Sale != nil && p.readsRefunded():
		return "order.at_till." + state
	case p.Money.OnHold && (isDone || state == views.OrderPartRefunded):
		return "order.is.on_hold"
	case p.Money.Trashed && isDone:
		return "order.is.trashed"
	case onAccount && p.Back.All():
		return "order.is.taken_back"
	case onAccount && p.Summary.FromShop:
		return "order.is.accepted_on_account"
	case onAccount:
		return "order.is.on_account"
	case p.onlySimulated():
		return "order.is.simulated"
	case p.Money.Cancelled && isDone:
		return "order.is.cancelled"
	case p.Summary.FromShop && isDone: // comanda does not hear when its goods arrive
		return "order.is.accepted"
	}
	return "order.is." + state
}

// headlineSum is the money that has gone back. With a deposit, the summary's sum also has the rest, which was never paid.
func (p *orderForPeople) headlineSum() string {
	if !p.Money.Deposit.IsZero() && p.Sale == nil {
		return p.Money.GivenBack.String()
	}
	return p.Summary.Returned()
}

// onlySimulated reports whether the order would read as refunded, although no money moved at all.
func (p *orderForPeople) onlySimulated() bool {
	return p.readsRefunded() && !p.Money.Simulated.IsZero() && p.Money.Simulated.Equal(p.Money.GivenBack)
}

// partlySimulated reports whether the headline's sum includes money that did not move.
func (p *orderForPeople) partlySimulated() bool {
	return p.readsRefunded() && !p.Money.Simulated.IsZero() && !p.onlySimulated()
}

func (p *orderForPeople) readsRefunded() bool {
	return p.Summary.State == views.OrderRefunded || p.Summary.State == views.OrderPartRefunded
}

// tone is the headline's class.
func (p *orderForPeople) tone() string {
	if p.onlySimulated() {
		return "warn"
	}
	return map[string]string{views.OrderNeedsYou: "bad", views.OrderWaitsGateway: "warn", views.OrderWaitsWarehouse: "warn"}[p.Summary.State]
}

// canGiveBack reports whether a part refund would be taken.
func (p *orderForPeople) canGiveBack() bool {
	return p.mayOperate && p.Sale == nil && p.CreditOK && !p.Compensating && p.Back.AnyLeft()
}

// references are the first ids of the payment and its refunds. The statement's lines have those of all refunds.
func (p *orderForPeople) references() []string {
	const most = 3
	return p.Summary.References[:min(len(p.Summary.References), most)]
}

// canCancel reports whether goods of the order have yet to leave.
func (p *orderForPeople) canCancel() bool {
	return p.Sale == nil && p.undelivered && p.mayOperate && !p.Compensating && !p.Money.Stopped
}

// withExceptions lists the order's sale and its returns at the till, as far as they have exceptions.
func (p *orderForPeople) withExceptions() []till.Entry {
	all := slices.Clone(p.TillReturns)
	if p.Sale != nil && len(p.Sale.Exceptions()) > 0 {
		all = slices.Insert(all, 0, *p.Sale)
	}
	return all
}

// returnPath leads to the till's return of a sale, or is "" if all of it has come back or the visitor may only look.
func (p *orderForPeople) returnPath() string {
	if p.Sale == nil || !p.mayOperate || !slices.ContainsFunc(p.Sale.Left(p.TillReturns), func(left money.Amount) bool { return !left.IsZero() }) {
		return ""
	}
	return page.TillReturnPath(p.OrderID)
}
