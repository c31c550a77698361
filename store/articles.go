package store

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// article is one of an order's line_items.
type article struct {
	SKU      string      `json:"sku"`
	Quantity json.Number `json:"quantity"`
}

// articles lists an order's lines by SKU; none if they can't be read.
func (o Order) articles() []article {
	all := plainArticles(string(o.LineItems))
	if all == nil {
		_ = json.Unmarshal(o.LineItems, &all)
	}
	slices.SortFunc(all, func(a, b article) int { return cmp.Compare(a.SKU, b.SKU) })
	return all
}

// plainArticles reads whole quantities of SKUs without escapes, as the director writes them, and is nil for any other
// text. encoding/json took a tenth of the order index's time.
func plainArticles(text string) (all []article) {
	text, begins := strings.CutPrefix(text, `[{"sku":"`)
	text, ends := strings.CutSuffix(text, `}]`)
	if !begins || !ends {
		return nil
	}
	for line := range strings.SplitSeq(text, `},{"sku":"`) {
		sku, quantity, _ := strings.Cut(line, `","quantity":`)
		if strings.ContainsAny(sku, `"\`) || !isPlain(sku, 0, len(sku)) || quantity == "" || quantity[0] == '0' || !onlyDigits(quantity) {
			return nil
		}
		all = append(all, article{sku, json.Number(quantity)})
	}
	return all
}
