package articles

import (
	"net/url"
	"strings"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// The answers to the question whether costs are typed with tax.
const (
	costsWithTax    = "with"
	costsWithoutTax = "without"
)

// errCostsUnsaid refuses the cost of a taxed article until the shop has said how it types costs. A guess would make every
// profit wrong by the tax.
var errCostsUnsaid = till.Refuse(till.BadRequest, "", "", "say whether costs are typed with tax")

// costField is the cost in an article's form. The form says how it is typed, so a page that was opened before the shop
// changed its way is still read as it was shown.
type costField struct {
	Typed till.Typed
	Way   string // costsWithTax, costsWithoutTax, or "" for no answer
	Shops string // the shop's way when the page was made

	Stands string // the article's cost in the shop's way; "" for none
}

func readCostField(f url.Values) costField {
	return costField{Typed: till.Typed(strings.TrimSpace(f.Get("cost"))), Way: f.Get("costs"), Shops: f.Get("shops-costs")}
}

// wayOf is a shop's answer, or "".
func wayOf(shop till.Shop) string {
	switch {
	case !shop.CostsSaid:
		return ""
	case shop.CostsWithTax:
		return costsWithTax
	}
	return costsWithoutTax
}

// show fills the field for an article, or for nil. A form that was refused keeps what was typed.
func (c *costField) show(shop till.Shop, a *till.Article, refused bool) {
	c.Shops = wayOf(shop)
	if a != nil {
		c.Stands = string(shop.TypedCost(*a))
	}
	if !refused {
		c.Typed, c.Way = till.Typed(c.Stands), c.Shops
	}
}

// sayWay tells the patch of a known article how the person reckons its cost. It returns errCostsUnsaid if that matters, and
// neither the form nor the shop has said it.
func (c costField) sayWay(patch *till.ArticlePatch, was till.Article, shop till.Shop) error {
	_, isEdited := patch.Get(till.FieldCost)
	if c.Way != "" {
		patch.CostsWithTax = c.Way == costsWithTax
		// A new answer is also about the figure that she has left. It is no longer new when the form is sent again.
		isNewAnswer := c.Way != c.Shops && c.Shops == wayOf(shop)
		if isNewAnswer && !isEdited {
			patch.Set(till.FieldCost, string(till.Shop{CostsWithTax: c.Shops == costsWithTax}.TypedCost(was)))
		}
		return nil
	}

	a, err := patch.Apply(was)
	if err != nil {
		return err
	}
	if a.Cost == nil {
		return nil
	}
	hasNewCost := !till.SamePrice(a.Cost, was.Cost)
	hasNewRate := !a.TaxRate.Equal(was.TaxRate) || !a.FirstTaxRate.Equal(was.FirstTaxRate)
	if (hasNewCost && isTaxed(a)) || (hasNewRate && !shop.CostsSaid) {
		return errCostsUnsaid
	}
	patch.CostsWithTax = shop.CostsWithTax && !isEdited
	return nil
}

// net is the cost without tax that a delivery gives an article.
func (c costField) net(a till.Article) (*money.Amount, error) {
	if c.Typed == "" {
		return a.Cost, nil
	}
	patch := till.ArticlePatch{CostsWithTax: c.Way == costsWithTax}
	patch.Set(till.FieldCost, string(c.Typed))
	costed, err := patch.Apply(a)
	if err != nil {
		return nil, err
	}
	if c.Way == "" && isTaxed(a) {
		return nil, errCostsUnsaid
	}
	return costed.Cost, nil
}

// remember makes an answer that was given in this form the shop's way.
func (c costField) remember(tx *outbox.Tx, who string) error {
	if c.Way == "" || c.Way == c.Shops {
		return nil
	}
	return journal.In(tx).SetCostsWithTax(c.Way == costsWithTax, who)
}
