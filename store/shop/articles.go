package shop

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"comanda/schema/money"
)

// Article is one of an order's line_items.
type Article struct {
	SKU      string      `json:"sku"`
	Quantity json.Number `json:"quantity"`
}

// ArticlesOf lists an order's lines by SKU; none if they can't be read.
func ArticlesOf(o Order) []Article {
	all := plainArticles(string(o.LineItems))
	if all == nil {
		_ = json.Unmarshal(o.LineItems, &all)
	}
	slices.SortFunc(all, func(a, b Article) int { return cmp.Compare(a.SKU, b.SKU) })
	return all
}

// plainArticles reads whole quantities of SKUs without escapes, as the director writes them, and is nil for any other
// text. encoding/json took a tenth of the order index's time.
func plainArticles(text string) (all []Article) {
	text, begins := strings.CutPrefix(text, `[{"sku":"`)
	text, ends := strings.CutSuffix(text, `}]`)
	if !begins || !ends {
		return nil
	}
	for line := range strings.SplitSeq(text, `},{"sku":"`) {
		sku, quantity, _ := strings.Cut(line, `","quantity":`)
		unescaped := !strings.ContainsAny(sku, `"\`) && IsPlain(sku, 0, len(sku))
		wholeNumber := OnlyDigits(quantity) && quantity[0] != '0'
		if !unescaped || !wholeNumber {
			return nil
		}
		all = append(all, Article{sku, json.Number(quantity)})
	}
	return all
}

// Same reports whether two lines have the same article and quantity.
func (a Article) Same(b Article) bool {
	if a == b {
		return true
	}
	quantity := ExactSumOf(a.Quantity.String()) // 1.25 is 1.250
	readable := quantity != ExactSum{}
	return a.SKU == b.SKU && readable && quantity == ExactSumOf(b.Quantity.String())
}

// SoldLine is an Article with what it was sold as. Each further field is "" if the order did not say.
type SoldLine struct {
	Article
	Name  string `json:"name,omitempty"`
	Price string `json:"price,omitempty"`
	Total string `json:"total,omitempty"`
	Tax   string `json:"tax,omitempty"`
}

// Worth is the line's total, or else its price times its quantity, with so many decimals.
func (l SoldLine) Worth(places int) (total money.Amount, known bool) {
	const mostDigits = 15 // so that the sum of an order's lines fits an amount
	if wholeDigits(l.Total) <= mostDigits {
		if total, err := money.Parse(l.Total); err == nil {
			return total, true
		}
	}
	if wholeDigits(l.Price)+wholeDigits(string(l.Quantity)) > mostDigits {
		return total, false
	}
	price, err := money.Parse(l.Price)
	if err != nil {
		return total, false
	}
	quantity, err := money.Parse(string(l.Quantity))
	if err != nil {
		return total, false
	}
	return price.Of(quantity, money.Whole(1), places), true
}

func wholeDigits(decimal string) int { return strings.Index(decimal+".", ".") }

// SoldLines lists an order's lines as it keeps them; none if they can't be read.
func (o Order) SoldLines() (all []SoldLine) {
	for _, a := range plainArticles(string(o.LineItems)) {
		all = append(all, SoldLine{Article: a})
	}
	if all == nil {
		_ = json.Unmarshal(o.LineItems, &all)
	}
	return all
}
