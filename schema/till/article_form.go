package till

import (
	"strconv"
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

	// A known article keeps its own value of each of these four in place of an empty one.
	Cost         Typed  `json:"cost"` // of one unit, without tax
	Department   string `json:"department"`
	Untracked    bool   `json:"untracked"`
	FirstTaxRate Typed  `json:"first_tax_rate"`

	NewSKU      string   `json:"new_sku"`      // renames the article that SKU names
	ForgetCodes []string `json:"forget_codes"` // former codes that it is to answer to no longer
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
	if f.Cost != "" {
		p.Set(FieldCost, string(f.Cost))
	}
	if f.Department != "" {
		p.Set(FieldDepartment, f.Department)
	}
	if f.Untracked {
		p.Set(FieldUntracked, strconv.FormatBool(f.Untracked))
	}
	if f.FirstTaxRate != "" {
		p.Set(FieldFirstTaxRate, string(f.FirstTaxRate))
	}
	return p
}
