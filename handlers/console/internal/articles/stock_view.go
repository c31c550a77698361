package articles

import (
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
)

// stockView is the page of a delivery, a count or a loss. It has either the form for a quantity or the search.
type stockView struct {
	Title     string
	Problem   string
	Untracked *articleName // was chosen, and no stock is kept of it
	Form      *quantityForm
	Search    *stockSearch
	Total     *deliveryTotal // of a delivery that has lines
	Done      []doneRow
}

type quantityForm struct {
	Hidden             []hiddenField
	Name, Stock, Price string
	Margin             *marginView
	Label, Quantity    string
	Delivery           *deliveryView // nil for a count or a loss
	Recount            *recountView  // nil unless the article was counted just before
	Note               string
	CancelHref         string
	Hint               string
}

type deliveryView struct {
	LossSeen           []hiddenField
	CostLabel          string
	Cost, CostStands   string
	Price, PriceStands string
	Way                []hiddenField  // if the shop has said how it types costs
	Question           *costsQuestion // if it has not, and that matters
}

type stockSearch struct {
	Hidden  []hiddenField
	Found   []foundRow
	Missing string // was searched for in vain
	AddHref string // adds that
	Lead    string
}

type foundRow struct {
	articleName
	Price, Stock string
	IsLow        bool
}

// doneRow is a movement that the person has entered.
type doneRow struct {
	articleName
	Quantity   string
	Stock      string
	Cost       string // of a line of a delivery, with its amount
	NewPrice   string
	Difference string // of a count
}

func (s stockForm) view(l *page.Language) stockView {
	view := stockView{Title: l.Say("stock.title." + string(s.Kind)), Problem: s.Problem}
	a := s.Article
	if a != nil && a.Untracked && s.Problem == "" {
		view.Untracked = new(nameOf(*a))
		view.Untracked.Name = page.Visible(a.Name)
	}
	if a != nil && a.Stock != nil {
		view.Form = s.quantityForm(l, *a)
	} else {
		view.Search = s.search(l)
	}
	if s.Kind == till.Received && len(s.Done) > 0 {
		view.Total = s.Costs.total(l, s.Done, s.Named)
	}
	for _, m := range s.Done {
		a := s.Named[m.SKU]
		row := doneRow{articleName: nameOf(a), Quantity: l.Shelf(m.Quantity, a.Unit), Stock: quantity(l, a.Stock, a.Unit)}
		if m.Price != nil {
			row.NewPrice = l.ArticlePrice(a)
		}
		if s.Kind == till.Received {
			row.Cost = s.lineCost(l, m, a)
		}
		if s.Kind == till.Counted && m.AddsTo == 0 {
			row.Difference = l.Shelf(m.Change, a.Unit)
		}
		view.Done = append(view.Done, row)
	}
	return view
}

func (s stockForm) lineCost(l *page.Language, m till.Move, a till.Article) string {
	unit, amount, hasCost := s.Costs.line(m, a)
	if !hasCost {
		return l.Say("value.no_cost")
	}
	currency := string(a.Currency)
	return l.Shelf(m.Quantity, a.Unit) + " × " + l.Amount(unit.String(), currency) + " = " + l.Amount(amount.String(), currency)
}

// hidden begins the hidden fields of both forms.
func (s stockForm) hidden(more ...hiddenField) []hiddenField {
	return append([]hiddenField{{"kind", string(s.Kind)}, {"since", strconv.FormatInt(s.Since, 10)}}, more...)
}

func (s stockForm) quantityForm(l *page.Language, a till.Article) *quantityForm {
	form := &quantityForm{
		Hidden:     s.hidden(hiddenField{"sku", a.SKU}, hiddenField{"id", s.ID}, hiddenField{"mark", strconv.FormatInt(s.Mark, 10)}),
		Name:       a.Name,
		Stock:      quantity(l, a.Stock, a.Unit),
		Price:      l.ArticlePrice(a),
		Label:      l.Say("stock.quantity." + string(s.Kind)),
		Quantity:   string(s.Quantity),
		Note:       s.Note,
		CancelHref: s.Path(),
	}
	if a.Unit == till.Kilo {
		form.Label += " (kg)"
	}
	if s.Since == 0 {
		form.CancelHref = page.ArticlePath(a.SKU)
	}
	switch s.Kind {
	case till.Received:
		form.Margin = marginOf(l, a.Margin())
		form.Delivery = s.Delivery.view(l, a)
		form.Hint = l.Say("receive.last_cost")
	case till.Counted:
		form.Hint = l.Say("stock.count_now")
		form.Hidden = append(form.Hidden, hiddenField{"earlier", strconv.FormatInt(s.Recount.Earlier.Seq, 10)})
		form.Recount = s.Recount.view(l, a.Unit)
	case till.Lost:
		form.Hidden = append(form.Hidden, hiddenIfSet("excess", string(s.ExcessSeen))...)
	}
	return form
}

func (d deliveryForm) view(l *page.Language, a till.Article) *deliveryView {
	view := &deliveryView{
		LossSeen:    hiddenIfSet("loss", d.LossSeen),
		CostLabel:   l.Say("receive.cost." + string(a.Unit)),
		Cost:        string(d.Cost.Typed),
		CostStands:  l.Decimal(d.Cost.Stands),
		Price:       string(d.Price),
		PriceStands: quantity(l, a.Price, ""),
	}
	shopHasSaid := d.Cost.Shops != ""
	if shopHasSaid {
		view.Way = []hiddenField{{"costs", d.Cost.Way}, {"shops-costs", d.Cost.Way}}
	}
	switch {
	case !isTaxed(a):
	case !shopHasSaid:
		view.Question = askCosts(d.Cost.Way)
	case d.Cost.Way == costsWithTax:
		view.CostLabel += ", " + l.Say("receive.with_tax")
	default:
		view.CostLabel += ", " + l.Say("receive.without_tax")
	}
	return view
}

func (s stockForm) search(l *page.Language) *stockSearch {
	search := &stockSearch{Hidden: s.hidden(hiddenField{"note", s.Note})}
	switch {
	case s.Article != nil: // the page says why it takes no quantity
	case len(s.Found) > 0:
		for _, a := range s.Found {
			row := foundRow{articleName: nameOf(a), Price: l.ArticlePrice(a), Stock: quantity(l, a.Stock, a.Unit), IsLow: a.Low}
			row.Href = s.PathOf(a.SKU)
			search.Found = append(search.Found, row)
		}
	case s.Text != "":
		search.Missing = page.Visible(s.Text)
		search.AddHref = href("/article", "q", s.Text, "back", s.Path())
	case len(s.Done) == 0:
		search.Lead = l.Say("stock.lead." + string(s.Kind))
	}
	return search
}
