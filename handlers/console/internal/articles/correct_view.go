package articles

import (
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
)

// correctionView is the form that corrects a cost or a quantity.
type correctionView struct {
	Title   string
	Problem string
	Article articleName
	Figure  string // as it stands, with what it is
	At      int64  // 0 if it is not known
	Who     string
	Hidden  []hiddenField
	Label   string
	Is      string
	Reason  string
	Effect  string
	Other   *link // to the other figure of a delivery
}

func (s correctionForm) view(l *page.Language, m mistyped) correctionView {
	view := correctionView{
		Title:   l.Say("correct.title." + string(s.Subject)),
		Problem: s.Problem,
		Article: nameOf(m.article),
		Hidden:  []hiddenField{{"sku", s.SKU}, {"subject", string(s.Subject)}, {"seq", strconv.FormatInt(s.Seq, 10)}, {"id", s.ID}},
		Is:      string(s.Is),
		Reason:  s.Reason,
	}
	other := till.OfCost
	if s.Subject == till.OfCost {
		view.showCost(l, m)
		other = till.OfQuantity
	} else {
		view.showQuantity(l, m)
	}
	if m.cost != nil && m.move != nil {
		view.Other = &link{Label: l.Say("correct.title." + string(other)), Href: correctionHref(s.SKU, other, s.Seq)}
	}
	return view
}

func (view *correctionView) showCost(l *page.Language, m mistyped) {
	cost := *m.cost
	view.Figure = costSource(l, cost) + ": " + shownCost(l, m.shop, cost, cost.Cost) + perUnit(m.article.Unit)
	view.At = cost.At
	view.Who = l.Who(cost.Who)
	view.Hidden = append(view.Hidden, hiddenField{"was", cost.Cost.String()}, hiddenField{"costs", wayOf(m.shop)})
	view.Label = l.Say("correct.right_cost")
	if isTaxed(cost.Article) && m.shop.CostsWithTax {
		view.Label += ", " + l.Say("receive.with_tax")
	} else if isTaxed(cost.Article) {
		view.Label += ", " + l.Say("receive.without_tax")
	}
	view.Effect = l.Say("correct.effect.former_cost")
	if cost.IsPresent {
		view.Effect = l.Say("correct.effect.present_cost")
	}
}

func (view *correctionView) showQuantity(l *page.Language, m mistyped) {
	move := *m.move
	view.Figure = l.Say("stock.kind."+string(move.Kind)) + ": " + l.Shelf(move.Quantity, m.article.Unit)
	view.At = move.At
	view.Who = l.Who(move.Who)
	view.Hidden = append(view.Hidden, hiddenField{"was", move.Quantity.String()})
	view.Label = l.Say("correct.right_quantity")
	view.Effect = l.Say("correct.effect.quantity")
}

// result tells what was corrected.
func (s correctionForm) result(l *page.Language, m mistyped, c till.Corrected) string {
	if s.Subject == till.OfCost {
		return l.Say("costs.corrected", "Was", shownCost(l, m.shop, *m.cost, c.Was), "Is", shownCost(l, m.shop, *m.cost, c.Is)) + "."
	}
	return l.Say("costs.corrected", "Was", l.Shelf(c.Was, m.article.Unit), "Is", l.Shelf(c.Is, m.article.Unit)) + "."
}
