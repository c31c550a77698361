package orders

import (
	"fmt"
	"maps"
	"net/url"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/receipt"
)

// This file has the small views that several pages share.

// orderLink names an order and leads to its page.
type orderLink struct {
	Href   string
	Number string // the shop's, or ""
	ID     string
}

func linkToOrder(number, id string) orderLink {
	return orderLink{Href: page.OrderPath(id), Number: number, ID: id}
}

// linkButton is a link that looks like a button.
type linkButton struct {
	ID        string // of the element, or ""
	Label     string
	Href      string
	IsPrimary bool
}

// option is an entry of a list or a radio button.
type option struct {
	Value    string
	Label    string
	IsChosen bool
}

// datedText is a sentence with the time that follows it.
type datedText struct {
	Text string
	At   int64 // Unix milliseconds; 0 without one
}

func verdictText(l *page.Language, v receipt.Verdict) datedText {
	return datedText{Text: l.SayOr("verdict."+v.Code, v.Text, "N", v.N), At: v.At}
}

// sumRow is a sum of money below an order's articles.
type sumRow struct {
	Label string
	Name  string // of the way of shipping, or ""
	Sum   string
}

type hiddenField struct{ Name, Value string }

// hiddenFields lists the first value of each field, ordered by name.
func hiddenFields(fields url.Values) (all []hiddenField) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		all = append(all, hiddenField{Name: name, Value: fields.Get(name)})
	}
	return all
}

// shownOrder is the value by which a form names an order as the visitor saw it. takeShown reads it.
func shownOrder(seq int64, orderID string) string {
	return fmt.Sprintf("%d %s", seq, orderID)
}

// pathWith adds pairs of name and value to a path, as page.QueryWith encodes them.
func pathWith(path string, pairs ...any) string {
	return path + "?" + string(page.QueryWith(pairs...))
}

// optionalAmount formats an amount, and leaves "" as it is.
func optionalAmount(l *page.Language, number, currency string) string {
	if number == "" {
		return ""
	}
	return l.Amount(number, currency)
}
