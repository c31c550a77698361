package articlelist

import (
	"slices"
	"strings"

	"comanda/schema/money"
	"comanda/schema/till"
)

// knownArticle is one of the shop's articles. All of them are in memory while a list is planned, so only what finds an
// article stands ready. Its other fields are packed into one text, which takes a fraction of the room.
type knownArticle struct {
	SKU, Name             string
	Barcodes, FormerCodes []string
	rest                  string // the texts of packedFields and then its stock, with a textEnd between them
	archived              bool
	hasLevel              bool // its stock is shown, and is not 0
}

var packedFields = slices.DeleteFunc(till.ArticleFields(), func(f till.ArticleField) bool {
	return f.Name == till.FieldSKU || f.Name == till.FieldName || f.Name == till.FieldBarcodes
})

func pack(a *till.Article) *knownArticle {
	rest := make([]byte, 0, 128)
	for _, f := range packedFields {
		rest = append(append(rest, f.Text(a)...), textEnd...)
	}
	return &knownArticle{
		SKU:         a.SKU,
		Name:        a.Name,
		Barcodes:    a.Barcodes,
		FormerCodes: a.FormerCodes,
		rest:        string(append(rest, typed(a.Stock)...)),
		archived:    a.Archived,
		hasLevel:    a.Stock != nil && !a.Stock.IsZero(),
	}
}

// unpack returns the article without its stock, and that stock or 0.
func (k *knownArticle) unpack() (a *till.Article, level money.Amount) {
	a = &till.Article{SKU: k.SKU, Name: k.Name, Barcodes: k.Barcodes, FormerCodes: k.FormerCodes}
	rest := k.rest
	for _, f := range packedFields {
		var text string
		text, rest, _ = strings.Cut(rest, textEnd)
		_ = f.Load(a, text) // pack has written it
	}
	if k.hasLevel {
		level, _ = money.Parse(rest) // likewise
	}
	return a, level
}

// Codes are all that a scan finds the article by.
func (k *knownArticle) Codes() []string {
	return till.Article{SKU: k.SKU, Barcodes: k.Barcodes, FormerCodes: k.FormerCodes}.Codes()
}

// catalogue finds the shop's articles by their codes.
type catalogue struct {
	known    []*knownArticle
	byKey    map[string]*knownArticle   // by the keys of all their codes; the first that was added has a key
	sharers  map[string][]*knownArticle // the others for sale that have a key, as in an older file
	shadowed map[string]*knownArticle   // by their code, those that its key does not lead to

	departments map[string]int // the number of articles for sale in each
}

func newCatalogue() catalogue {
	return catalogue{byKey: map[string]*knownArticle{}, sharers: map[string][]*knownArticle{}, shadowed: map[string]*knownArticle{},
		departments: map[string]int{}}
}

// addKnown takes the articles for sale before the archived ones.
func (c *catalogue) addKnown(article till.Article) {
	a := pack(&article)
	c.known = append(c.known, a)
	if !article.Archived && article.Department != "" {
		c.departments[article.Department]++
	}
	for _, code := range a.Codes() {
		key := till.CodeKey(code)
		first := c.byKey[key]
		if first == nil {
			c.byKey[key] = a
		} else if first != a && !a.archived {
			c.sharers[key] = append(c.sharers[key], a)
		}
	}
	if c.byKey[till.CodeKey(a.SKU)] != a {
		c.shadowed[a.SKU] = a
	}
}

// withSKU returns the article with a present code, byte for byte, or nil.
func (c *catalogue) withSKU(sku string) *knownArticle {
	if a := c.byKey[till.CodeKey(sku)]; a != nil && a.SKU == sku {
		return a
	}
	return c.shadowed[sku]
}
