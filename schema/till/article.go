package till

import "comanda/schema/money"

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

// The names of an article's fields. Each is that of its member in JSON and of its column in the database.
const (
	FieldSKU          = "sku"
	FieldName         = "name"
	FieldPrice        = "price"
	FieldCurrency     = "currency"
	FieldMinimum      = "minimum"
	FieldUnit         = "unit"
	FieldTaxRate      = "tax_rate"
	FieldBarcodes     = "barcodes"
	FieldArchived     = "archived"
	FieldCost         = "cost"
	FieldDepartment   = "department"
	FieldFirstTaxRate = "first_tax_rate"
	FieldUntracked    = "untracked"
)

// articleFields is the one list of what a person can set. The store, the API, the console's form, the import and the
// download all range over it. A new field goes last, since this is the order of the download's columns.
var articleFields = []ArticleField{
	textField(FieldSKU, func(a *Article) *string { return &a.SKU }, readCode),
	textField(FieldName, func(a *Article) *string { return &a.Name }, readName).original(),
	amountField(FieldPrice, func(a *Article) **money.Amount { return &a.Price }, Typed.Money).original(),
	textField(FieldCurrency, func(a *Article) *Currency { return &a.Currency }, readCurrency),
	amountField(FieldMinimum, func(a *Article) **money.Amount { return &a.Minimum }, readLevel).original(),
	textField(FieldUnit, func(a *Article) *Unit { return &a.Unit }, readUnit).original(),
	rateField(FieldTaxRate, func(a *Article) *money.Amount { return &a.TaxRate }).original(),
	listField(FieldBarcodes, func(a *Article) *[]string { return &a.Barcodes }, readBarcodes).original(),
	flagField(FieldArchived, func(a *Article) *bool { return &a.Archived }).original(),
	amountField(FieldCost, func(a *Article) **money.Amount { return &a.Cost }, Typed.Cost),
	textField(FieldDepartment, func(a *Article) *string { return &a.Department }, readPlain("a department")),
	rateField(FieldFirstTaxRate, func(a *Article) *money.Amount { return &a.FirstTaxRate }),
	flagField(FieldUntracked, func(a *Article) *bool { return &a.Untracked }),
}

// MostBarcodes is how many an article may have.
const MostBarcodes = 20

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
