package shop

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
)

// wholeOrder is the payload of a ticket that hands an order on, without the buyer.
type wholeOrder map[string]any

// handedFields are the fields whose change is worth a ticket.
var handedFields = []string{"cancelled", "on_hold", "line_items", "amount", "given_back", "disputed", "unpaid", "collect", "shipping", "buyer"}

// wholeOrder is an order as it stands: its shop's newest word, less what has been given back since.
func (tx *Tx) wholeOrder(b *OrderBook, h handover) (wholeOrder, error) {
	o, _, err := tx.Order(b.OrderID)
	if err != nil {
		return nil, err
	}
	sale, _, err := tx.Sale(b.OrderID)
	if err != nil {
		return nil, err
	}
	whole := objectOf(cmp.Or(h.sale, string(sale.Sale)))
	if whole == nil { // an order in comanda's own format
		whole = objectOf(`{"line_items":` + string(o.LineItems) + `}`)
		if whole == nil {
			return nil, fmt.Errorf("%w: its lines", ErrUnreadable)
		}
		whole["amount"], whole["unpaid"] = o.Amount, o.Unpaid
	}
	whole["line_items"] = wantedLines(whole["line_items"], b.Wanted(), whole["line_items_net"] == true || b.Edition() != 0)
	whole["order_id"], whole["customer_id"], whole["currency"] = o.OrderID, o.CustomerID, o.Currency
	whole["given_back"] = b.Back().String()
	whole["cancelled"] = b.Ended() != ""
	if !b.Disputed().IsZero() {
		whole["disputed"] = true
	}
	delete(whole, "on_hold")
	if b.OnHold {
		whole["on_hold"] = true
	}
	if sale.Source != "" {
		whole["source"] = sale.Source
	}
	if b.Ended() != "" {
		whole["reason"] = b.Ended()
	}
	delete(whole, "event_id")
	delete(whole, "no_street") // the address joins a request as it is when that leaves
	delete(whole, "line_items_net")
	return whole, nil
}

// objectOf reads a JSON object with its numbers to the last digit; nil if the text is none.
func objectOf(text string) (object map[string]any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if d.Decode(&object) != nil {
		return nil
	}
	return object
}

// wantedLines takes the articles that were given back out of an order's lines. Net and edited lines may lack some of them
// already, so the book says what is left.
func wantedLines(lines any, articles []book.Article, net bool) []map[string]any {
	bySKU := make(map[any]book.Article, len(articles))
	for _, a := range articles {
		bySKU[a.SKU] = a
	}
	all, _ := lines.([]any)
	wanted := make([]map[string]any, 0, len(all))
	for _, l := range all {
		line, _ := l.(map[string]any)
		sold, err := money.Parse(fmt.Sprint(line["quantity"]))
		if err != nil {
			continue
		}
		a := bySKU[fmt.Sprint(line["sku"])]
		quantity := sold
		if !net {
			quantity = sold.Less(a.Back)
		} else if !sold.Above(a.Quantity) {
			quantity = money.Min(sold, a.Left)
		}
		if !quantity.Equal(sold) { // the sums were those of all its pieces
			line["quantity"] = json.Number(quantity.Short().String())
			delete(line, "total")
			delete(line, "tax")
		}
		if !quantity.IsZero() {
			wanted = append(wanted, line)
		}
	}
	return wanted
}

// digests has a digest for each of handedFields. Of the lines only articles and quantities count, since a shop's echo of a
// return of ours may word the rest otherwise.
func (whole wholeOrder) digests(buyer string) map[string]string {
	all := map[string]string{}
	for _, field := range handedFields {
		all[field] = digestOf(whole[field])
	}
	if whole["on_hold"] == nil { // as in the digests of earlier releases, which keys are made of
		delete(all, "on_hold")
	}
	var lines []string
	for _, l := range whole["line_items"].([]map[string]any) {
		lines = append(lines, fmt.Sprint(l["sku"], " ", l["quantity"]))
	}
	slices.Sort(lines)
	all["line_items"], all["buyer"] = digestOf(lines), buyer
	return all
}

func digestOf(v any) string {
	text, _ := json.Marshal(v) // it was read from JSON
	sum := sha256.Sum256(text)
	return fmt.Sprintf("%x", sum[:6])
}
