package articlelist

import (
	"crypto/sha256"
	"encoding/json"
	"iter"
	"slices"
	"strings"

	"comanda/schema/till"
)

var articleFields = till.ArticleFields()

// The names of what a change may set beside the fields of an article.
const (
	FormerCodes = "former_codes"
	VendorID    = "vendor_id"
	Stock       = "stock"
	CostWithTax = "cost_with_tax" // only a Difference has it
)

// Change is an article that an import adds or changes. It has a Stock if it takes one from the list.
type Change struct {
	till.CostedArticle
	Was    *till.Article `json:"was"`               // nil for a new one; without its stock, which sales change
	Fields []string      `json:"changed,omitempty"` // by their names in JSON

	VendorID till.VendorID `json:"vendor_id,omitzero"` // if that is new to it

	takesID    bool
	lacksStock bool // it is new, and Options.Stock says whether a stock is kept
	shopsWay   till.Shop
}

// changedFields is nil for a new article.
func (c *Change) changedFields() (names []string) {
	if c.Was == nil {
		return nil
	}
	for _, f := range articleFields {
		if f.Text(c.Was) != f.Text(&c.Article) {
			names = append(names, f.Name)
		}
	}
	if c.Was.SKU == c.SKU && !slices.Equal(c.Was.FormerCodes, c.FormerCodes) {
		names = append(names, FormerCodes)
	}
	if c.VendorID.ID != "" {
		names = append(names, VendorID)
	}
	if c.Stock != nil {
		names = append(names, Stock)
	}
	return names
}

// Difference is one value of an article that a change sets. A list's items are joined by spaces, and "" is none.
type Difference struct {
	Field  string         `json:"field"`
	Kind   till.FieldKind `json:"-"`
	Before string         `json:"before"`
	After  string         `json:"after"`
}

// HasNoColumn reports whether a preview must name this value of a new article. It is a figure or a flag that the columns
// of price, tax and stock do not show.
func (d Difference) HasNoColumn() bool {
	inColumns := []string{till.FieldPrice, till.FieldTaxRate, till.FieldFirstTaxRate, Stock}
	isFigureOrFlag := d.Kind == till.NumberField || d.Kind == till.FlagField
	return isFigureOrFlag && !slices.Contains(inColumns, d.Field)
}

// Differences has every value that the change sets. A new article is compared with one that has only a code. In a shop
// that types costs with tax, both costs are there, since a new rate changes only one of them.
func (c Change) Differences() (all []Difference) {
	was := c.Was
	if was == nil {
		was = &till.Article{SKU: c.SKU, Unit: till.Piece, Currency: c.Currency}
	}
	add := func(d Difference) {
		if d.Before != d.After {
			all = append(all, d)
		}
	}
	for _, f := range articleFields {
		if f.Name == till.FieldCost && c.shopsWay.CostsWithTax {
			add(Difference{CostWithTax, till.NumberField, string(c.shopsWay.TypedCost(*was)), string(c.shopsWay.TypedCost(c.Article))})
		}
		add(Difference{f.Name, f.Kind, shownText(f, was, " "), shownText(f, &c.Article, " ")})
	}
	if was.SKU == c.SKU {
		add(Difference{FormerCodes, till.ListField, strings.Join(was.FormerCodes, " "), strings.Join(c.FormerCodes, " ")})
	}
	add(Difference{VendorID, till.TextField, "", c.VendorID.ID})
	add(Difference{Stock, till.NumberField, "", string(typed(c.Stock))})
	return all
}

// shownText is the text of a field, with a separator between the items of a list.
func shownText(f till.ArticleField, a *till.Article, separator string) string {
	if f.Kind != till.ListField {
		return f.Text(a)
	}
	var items []string
	_ = json.Unmarshal([]byte(f.Text(a)), &items) // Text has written it
	return strings.Join(items, separator)
}

// fingerprint is the same for two changes only if they turn the same values of the same article into the same ones. So an
// edit of a field that a row leaves alone does not stop its import.
type fingerprint [16]byte

// contextFields give a price or a cost its meaning, so a fingerprint has them even if they stay.
var contextFields = []string{till.FieldSKU, till.FieldCurrency, till.FieldUnit, till.FieldTaxRate, till.FieldFirstTaxRate}

// fingerprint leaves out the answer to NoStock, so that it can be given with the confirmation.
func (c Change) fingerprint() fingerprint {
	if c.lacksStock {
		c.Untracked = false
	}
	text := make([]byte, 0, 512)
	add := func(value string) { text = append(append(text, value...), textEnd...) }
	for _, a := range []*till.Article{c.Was, &c.Article} {
		if a == nil {
			continue
		}
		for _, f := range articleFields {
			if c.Was == nil || slices.Contains(c.Fields, f.Name) || slices.Contains(contextFields, f.Name) {
				add(f.Name)
				add(f.Text(a))
			}
		}
		add(strings.Join(a.FormerCodes, "\n"))
	}
	add(string(typed(c.Stock)))
	add(c.VendorID.Vendor)
	add(c.VendorID.ID)
	sum := sha256.Sum256(text)
	return fingerprint(sum[:len(fingerprint{})])
}

// Changes are those of a plan, known articles first. Each is reckoned from its row when it is asked for, since all of them
// together would take more memory than the list.
type Changes struct {
	basis *basis
	rows  []changedRow
}

type changedRow struct {
	index int // of its entry
	print fingerprint
}

// Len is their number.
func (c Changes) Len() int { return len(c.rows) }

// All yields them in their order.
func (c Changes) All() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		for _, row := range c.rows {
			if !yield(c.of(row)) {
				return
			}
		}
	}
}

func (c Changes) of(row changedRow) Change { return c.basis.outcomeOf(row.index).Change }

// ForJSON is the change as a plan's JSON has it. A known article has its differences, since the JSON of Was has no cost.
func (c Change) ForJSON() any {
	shown := struct {
		Change
		Differences []Difference `json:"differences,omitempty"`
	}{Change: c}
	if c.Was != nil {
		shown.Differences = c.Differences()
	}
	return shown
}

// MarshalJSON writes an array. That of a long list takes hundreds of megabytes, so the command streams it instead.
func (c Changes) MarshalJSON() ([]byte, error) {
	all := []any{}
	for change := range c.All() {
		all = append(all, change.ForJSON())
	}
	return json.Marshal(all)
}
