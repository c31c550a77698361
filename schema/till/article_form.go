package till

import (
	"strconv"

	"comanda/schema/money"
)

// ArticleForm is a whole article as a program enters it. It gets no further fields: [ArticlePatch] can set all.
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

// Patch is the change that the form asks for. It names the code only if that is to change.
func (f ArticleForm) Patch() ArticlePatch {
	p := ArticlePatch{ForgetCodes: f.ForgetCodes}
	if f.NewSKU != "" {
		p.Set(FieldSKU, f.NewSKU)
	}
	p.Set(FieldName, f.Name)
	p.SetList(FieldBarcodes, f.Barcodes)
	p.Set(FieldUnit, string(f.Unit))
	p.Set(FieldPrice, string(f.Price))
	p.Set(FieldCurrency, string(f.Currency))
	p.Set(FieldTaxRate, string(f.TaxRate))
	p.Set(FieldMinimum, string(f.Minimum))
	p.Set(FieldArchived, strconv.FormatBool(f.Archived))
	if f.Cost != "" || f.Clears.Cost {
		p.Set(FieldCost, string(f.Cost))
	}
	if f.Department != "" || f.Clears.Department {
		p.Set(FieldDepartment, f.Department)
	}
	if f.Untracked || f.Clears.Untracked {
		p.Set(FieldUntracked, strconv.FormatBool(f.Untracked))
	}
	if f.FirstTaxRate != "" || f.Clears.FirstTaxRate {
		p.Set(FieldFirstTaxRate, string(f.FirstTaxRate))
	}
	return p
}

// Article checks a form. shop is the currency of the shop's articles, or "".
func (f ArticleForm) Article(shop Currency) (Article, error) { return f.Patch().New(f.SKU, shop) }
