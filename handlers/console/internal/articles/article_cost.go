package articles

import (
	"net/url"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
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
	return costField{Typed: till.Typed(strings.Trim(f.Get("cost"), page.MoneySigns)), Way: f.Get("costs"), Shops: f.Get("shops-costs")}
}

// show fills the field for an article, or for nil. A form that was refused keeps what was typed.
func (c *costField) show(shop till.Shop, a *till.Article, refused bool) {
	switch {
	case !shop.CostsSaid:
		c.Shops = ""
	case shop.CostsWithTax:
		c.Shops = costsWithTax
	default:
		c.Shops = costsWithoutTax
	}
	if a != nil {
		c.Stands = string(shop.TypedCost(*a))
	}
	if !refused {
		c.Typed, c.Way = till.Typed(c.Stands), c.Shops
	}
}

// net is the cost without tax that the field gives the article a. was is nil for a new one.
func (c costField) net(a till.Article, was *till.Article) (*money.Amount, error) {
	if c.Typed == "" {
		return a.Cost, nil
	}
	typed, err := c.Typed.Cost(a.Currency)
	if err != nil {
		return nil, err
	}
	isAsShown := was != nil && was.Cost != nil && was.Cost.Equal(typed)
	if c.Way == "" && isTaxed(a) && !isAsShown {
		return nil, errCostsUnsaid
	}
	return new(till.Shop{CostsWithTax: c.Way == costsWithTax}.NetCost(typed, a)), nil
}

// remember makes an answer that was given in this form the shop's way.
func (c costField) remember(tx *store.Tx, who string) error {
	if c.Way == "" || c.Way == c.Shops {
		return nil
	}
	return tx.SetCostsWithTax(c.Way == costsWithTax, who)
}
