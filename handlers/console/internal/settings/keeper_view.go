package settings

import (
	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/store/outbox"
)

// keeperView is the question of who keeps the stock.
type keeperView struct {
	Step           string // "stock" among the owner's steps, or ""
	Refusal        *refusalView
	Warehouse      string // the host of a keeper that is none of Shops, or ""
	Action         string
	Shops          []shopAnswer
	IsKeptHere     bool // the answer comanda is marked
	OffersUntested bool
	Password       *PasswordPrompt
}

// shopAnswer is a web shop that could keep the stock.
type shopAnswer struct {
	Name, Label, Vendor string
	AddKeyHref          string // in place of the answer; "" if the shop has a key
	Value               string
	IsChosen            bool
	Rights              string // what its key must be allowed to do, or ""
	Location            *locationField
}

type locationField struct{ Value, Hint string }

func newKeeperView(l *page.Language, q keeperQuestion, action string) keeperView {
	view := keeperView{
		Step:           q.step,
		Warehouse:      q.Warehouse,
		Action:         action,
		IsKeptHere:     q.chosen == keptHere,
		OffersUntested: failedTest(q.refusal),
	}
	if q.refusal != nil {
		view.Refusal = keeperRefusal(l, q.refusal)
	}
	for _, shop := range q.Shops {
		view.Shops = append(view.Shops, q.shopAnswer(l, shop))
	}
	return view
}

func keeperRefusal(l *page.Language, why *setup.Refusal) *refusalView {
	view := newRefusalView(l, why)
	if why.Key != "" { // the form has no other field
		view.Field = l.Say("setting.field.location")
	}
	if failedTest(why) {
		view.Advice = l.Say("keeper.mend")
	}
	return view
}

func (q keeperQuestion) shopAnswer(l *page.Language, shop setup.StockShop) shopAnswer {
	vendor := VendorName(shop.Preset)
	answer := shopAnswer{Name: shop.Name, Label: vendor, Vendor: vendor}
	if len(q.Shops) > 1 {
		answer.Label += " (" + shop.Name + ")"
	}
	if !shop.HasKey {
		answer.AddKeyHref = EditPath(setup.Source, shop.Name)
		return answer
	}
	answer.Value = keptAtShop + shop.Name
	answer.IsChosen = answer.Value == q.chosen
	answer.Rights = keyRights(l, outbox.LedgerInventory, shop.Preset)
	if shop.NeedsLocation {
		hint := WhereText(l, WhereWords(outbox.LedgerInventory, shop.Preset, "with.location"))
		answer.Location = &locationField{Value: shop.Location, Hint: hint}
	}
	return answer
}
