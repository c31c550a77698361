package till

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/fold"
	"comanda/schema/money"
)

// Unit is what an article's price is for.
type Unit string

// The units.
const (
	Piece Unit = "piece"
	Kilo  Unit = "kilo"
)

// Article is something that the shop sells.
type Article struct {
	SKU      string        `json:"sku"`
	Name     string        `json:"name"`
	Barcodes []string      `json:"barcodes"`
	Unit     Unit          `json:"unit"`
	Price    *money.Amount `json:"price"` // with tax; nil is asked for at each sale
	Currency Currency      `json:"currency"`
	TaxRate  money.Amount  `json:"tax_rate"` // per cent
	Minimum  *money.Amount `json:"minimum"`
	Archived bool          `json:"archived"` // scans and searches pass it by

	Cost         *money.Amount `json:"-"` // of one unit, without tax; nil is none. CostedArticle has it in its JSON.
	Department   string        `json:"department"`
	Untracked    bool          `json:"untracked"`      // no stock is kept of it
	FirstTaxRate money.Amount  `json:"first_tax_rate"` // per cent; TaxRate is due on this tax too

	Stock *money.Amount `json:"stock"` // nil if it is untracked, and while a real warehouse keeps the stock
	Low   bool          `json:"low"`

	FormerCodes []string `json:"former_codes,omitempty"` // it still answers to them; oldest first
}

// IsLow reports whether a level is below 0, or not above the article's minimum.
func (a Article) IsLow(level money.Amount) bool {
	if a.Archived || a.Untracked {
		return false
	}
	return level.Sign() < 0 || (a.Minimum != nil && !level.Above(*a.Minimum))
}

// fits refuses a part of a piece.
func (u Unit) fits(name string, quantity money.Amount) error {
	if u == Piece && quantity.Short().Places() > 0 {
		return Refuse(WholePieces, name, "", "%q is sold by the piece, so its quantity must be a whole number; the owner can set its unit to kilo", name)
	}
	return nil
}

// ArticleForm is an article as a person enters it.
type ArticleForm struct {
	SKU      string   `json:"sku"`
	Name     string   `json:"name"`
	Barcodes []string `json:"barcodes"`
	Unit     Unit     `json:"unit"` // "" is Piece
	Price    Typed    `json:"price"`
	Currency Currency `json:"currency"` // "" is that of the shop's other articles
	TaxRate  Typed    `json:"tax_rate"`
	Minimum  Typed    `json:"minimum"`
	Archived bool     `json:"archived"`

	// Older programs don't know these four. So a known article keeps its own in place of an empty one, unless Clears names that.
	Cost         Typed  `json:"cost"` // of one unit, without tax
	Department   string `json:"department"`
	Untracked    bool   `json:"untracked"`
	FirstTaxRate Typed  `json:"first_tax_rate"`
	Clears       Clears `json:"-"`

	NewSKU      string   `json:"new_sku"`      // renames the article that SKU names
	ForgetCodes []string `json:"forget_codes"` // former codes that it is to answer to no longer
}

// Clears names the fields of an ArticleForm that count even if they are empty.
type Clears struct{ Cost, Department, Untracked, FirstTaxRate bool }

// ClearsAll is for a form that shows every field.
func ClearsAll() Clears { return Clears{true, true, true, true} }

// Form is the form that saves the article as it is.
func (a Article) Form() ArticleForm {
	typed := func(n *money.Amount) Typed {
		if n == nil {
			return ""
		}
		return Typed(n.String())
	}
	return ArticleForm{SKU: a.SKU, Name: a.Name, Barcodes: a.Barcodes, Unit: a.Unit, Price: typed(a.Price), Currency: a.Currency,
		TaxRate: typed(&a.TaxRate), Minimum: typed(a.Minimum), Archived: a.Archived,
		Cost: typed(a.Cost), Department: a.Department, Untracked: a.Untracked, FirstTaxRate: typed(&a.FirstTaxRate), Clears: ClearsAll()}
}

// Over checks the form of a known article, which keeps what the form says nothing of.
func (f ArticleForm) Over(was Article) (Article, error) {
	a, err := f.Article(was.Currency)
	if f.Cost == "" && !f.Clears.Cost {
		a.Cost = was.Cost
	}
	if f.Department == "" && !f.Clears.Department {
		a.Department = was.Department
	}
	if !f.Untracked && !f.Clears.Untracked {
		a.Untracked = was.Untracked
	}
	if f.FirstTaxRate == "" && !f.Clears.FirstTaxRate {
		a.FirstTaxRate = was.FirstTaxRate
	}
	return a, err
}

// MostBarcodes is how many an article may have.
const MostBarcodes = 20

// Article checks a form. shop is the currency of the shop's articles, or "".
func (f ArticleForm) Article(shop Currency) (a Article, err error) {
	a = Article{SKU: f.SKU, Barcodes: []string{}, Unit: cmp.Or(f.Unit, Piece), Currency: Currency(strings.ToUpper(string(cmp.Or(f.Currency, shop)))), Archived: f.Archived}
	a.Untracked = f.Untracked
	var faults [7]error
	a.Name, faults[0] = plainText("an article's name", cmp.Or(strings.TrimSpace(fold.Seen(f.Name)), f.SKU), mostName)
	a.TaxRate, faults[1] = f.TaxRate.Rate()
	if f.Price != "" {
		a.Price = new(money.Amount)
		*a.Price, faults[2] = f.Price.Money(a.Currency)
	}
	if f.Minimum != "" {
		a.Minimum = new(money.Amount)
		*a.Minimum, faults[3] = f.Minimum.quantity(mostStock)
	}
	if f.Cost != "" {
		a.Cost = new(money.Amount)
		*a.Cost, faults[4] = f.Cost.Cost(a.Currency)
	}
	a.Department, faults[5] = plainText("a department", f.Department, mostName)
	a.FirstTaxRate, faults[6] = f.FirstTaxRate.Rate()
	if err := cmp.Or(checkCode("an article's code", a.SKU), a.Currency.Check(), cmp.Or(faults[:]...)); err != nil {
		return a, err
	}
	if (a.Unit != Piece && a.Unit != Kilo) || len(f.Barcodes) > MostBarcodes {
		return a, Refuse(BadRequest, "", "", "an article is sold by the piece or by the kilo, and has %d barcodes at most", MostBarcodes)
	}
	for _, code := range f.Barcodes {
		if err := checkCode("a barcode", code); err != nil {
			return a, err
		}
		if !slices.ContainsFunc(a.Barcodes, func(other string) bool { return CodeKey(other) == CodeKey(code) }) {
			a.Barcodes = append(a.Barcodes, strings.TrimSpace(code))
		}
	}
	return a, nil
}
