package shop

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// seller is the source of an order, with its vendor. Both are "" for an order in comanda's own format.
type seller struct{ source, vendor string }

// sellerColumns are those of a seller, for a row t with the order's id in aggregate_id.
const (
	sourceOfOrder = `(SELECT source FROM sales WHERE order_id = t.aggregate_id)`
	sellerColumns = `coalesce(` + sourceOfOrder + `, ''), coalesce((SELECT vendor FROM shop_stocks WHERE source = ` + sourceOfOrder + `), '')`
	sqlSeller     = `SELECT ` + sellerColumns + ` FROM (SELECT CAST($1 AS TEXT) AS aggregate_id) AS t`
)

// orderLines tells what the lines of one order say of their articles. It reads the order once for all of them, or an order
// of unknown lines would cost the square of their number.
type orderLines struct {
	orderID string
	seller  func() (seller, error)
	refs    func() (map[string]map[string]string, error) // by SKU
	names   func() (map[string]string, error)            // likewise
}

// orderLines reads nothing before a line needs it.
func (tx *Tx) orderLines(orderID string) *orderLines {
	return &orderLines{
		orderID: orderID,
		seller: db.Once(tx.sql, func() (by seller, err error) {
			_, err = tx.sql.Find(sqlSeller, []any{orderID}, &by.source, &by.vendor)
			return by, err
		}),
		refs:  db.Once(tx.sql, func() (map[string]map[string]string, error) { return tx.refsOfLines(orderID) }),
		names: db.Once(tx.sql, func() (map[string]string, error) { return tx.namesOfLines(orderID) }),
	}
}

// line gathers what the line with a SKU says of its article.
func (o *orderLines) line(sku string) (stock.Line, error) {
	refs, err := o.refs()
	if err != nil {
		return stock.Line{}, err
	}
	return o.lineWithRefs(sku, refs[sku])
}

func (o *orderLines) soldAs(sku string) stock.SoldAs {
	names := func() (stock.Line, error) { return o.line(sku) }
	return stock.SoldAs{SKU: sku, Key: outbox.Key(outbox.LedgerInventory, o.orderID, sku), Names: names}
}

// ArticlesSold returns the articles that an order has sold under some codes, as they are now. See stock.ArticlesOfSold.
func ArticlesSold(tx *Tx, orderID string, skus []string) (map[string]till.Article, error) {
	told := tx.orderLines(orderID)
	lines := make([]stock.SoldAs, len(skus))
	for i, sku := range skus {
		lines[i] = told.soldAs(sku)
	}
	articles, err := stock.ArticlesOfSold(stock.In(tx.outboxTx), lines)
	if err != nil {
		return nil, err
	}
	bySKU := map[string]till.Article{}
	for i, a := range articles {
		bySKU[skus[i]] = a
	}
	return bySKU, nil
}

// lineWithRefs is line for a ticket, which has the line's own refs.
func (o *orderLines) lineWithRefs(sku string, refs map[string]string) (stock.Line, error) {
	by, err := o.seller()
	if err != nil {
		return stock.Line{}, err
	}
	return o.lineSoldBy(by, sku, refs)
}

// lineSoldBy is lineWithRefs for a caller that has read the seller.
func (o *orderLines) lineSoldBy(by seller, sku string, refs map[string]string) (stock.Line, error) {
	l := stock.Line{Source: by.source, SKU: sku}
	l.Name = func() (string, error) {
		names, err := o.names()
		return names[sku], err
	}
	if by.vendor == "" {
		return l, nil
	}
	id := refs["variant"]
	if by.vendor == till.WooCommerce { // a simple product has no variation
		id = cmp.Or(id, refs["product"])
	}
	if id == "0" { // WooCommerce calls every deleted product so, and only the name tells them apart
		name, err := l.Name()
		l.SKU, l.Apart = "product-0", cmp.Or(name, o.orderID) // its own SKU is that of one line, and a match is to serve all
		return l, err
	}
	if IsPlain(id, 1, 100) {
		l.VendorID = till.VendorID{Vendor: by.vendor, ID: id}
	}
	return l, nil
}

const sqlLinesOfOrder = `SELECT coalesce((SELECT CAST(sale AS TEXT) FROM sales WHERE order_id = $1), ''), coalesce((SELECT line_items FROM orders WHERE order_id = $1), '')`

// namesOfLines has the name under which an order has sold each SKU.
func (tx *Tx) namesOfLines(orderID string) (map[string]string, error) {
	var sale, decided string
	if _, err := tx.sql.Find(sqlLinesOfOrder, []any{orderID}, &sale, &decided); err != nil {
		return nil, err
	}
	var told struct {
		Lines []SoldLine `json:"line_items"`
	}
	_ = json.Unmarshal([]byte(sale), &told) // an order in comanda's own format has no sale
	names := map[string]string{}
	for _, l := range slices.Concat(told.Lines, Order{LineItems: []byte(decided)}.SoldLines()) {
		if names[l.SKU] == "" && IsPlain(l.Name, 1, len(l.Name)) {
			names[l.SKU] = l.Name
		}
	}
	return names, nil
}

// refsOfLines has the vendor's ids of each SKU of an order.
func (tx *Tx) refsOfLines(orderID string) (map[string]map[string]string, error) {
	sale, err := tx.saleRefs(orderID)
	refs := map[string]map[string]string{}
	for _, l := range sale.Lines {
		if len(l.Refs) > 0 {
			refs[l.SKU] = l.Refs
		}
	}
	return refs, err
}

// KeepsStockOf reports whether this database keeps the level of each of these SKUs of an order. A line that waits for its
// match counts, since the match books its return too.
func (tx *Tx) KeepsStockOf(orderID string, skus []string) (bool, error) {
	lines := tx.orderLines(orderID)
	kept, err := db.Map(tx.sql, skus, func(sku string) (bool, error) {
		l, err := lines.line(sku)
		if err != nil {
			return false, err
		}
		return stock.Kept(stock.In(tx.outboxTx), l)
	})
	if err != nil {
		return false, err
	}
	return !slices.Contains(kept, false), nil
}

// NameInCatalogue is the name of the article that an order has sold under a SKU, or "" if it names none.
func NameInCatalogue(tx *Tx, orderID, sku string) (string, error) {
	l, err := tx.orderLines(orderID).line(sku)
	if err != nil {
		return "", err
	}
	a, _, err := stock.Named(stock.In(tx.outboxTx), l)
	return a.Name, err
}

// vendorsArticle is $article in a target's formulas.
type vendorsArticle struct {
	SKU    string `json:"sku"`
	Name   string `json:"name"`
	ID     string `json:"id,omitempty"`     // at the target's vendor
	Sure   bool   `json:"sure"`             // the target's own shop has named that id, and not an export or another shop
	Handle string `json:"handle,omitempty"` // in Shopify's export
}

const sqlIsStockTarget = `SELECT 1 FROM shop_stocks WHERE source = $1 AND length(inventory_url || release_url) > 0`

// ArticleAt is Outgoing.Article for a ticket that goes to a vendor. It is "" if the ticket names no article.
func (tx *Tx) ArticleAt(t outbox.Ticket, vendor string) (string, error) {
	line, readable := lineOf(t)
	if !readable {
		return "", nil
	}
	names, err := tx.orderLines(t.AggregateID).lineWithRefs(line.SKU, ownRefs(t))
	if err != nil {
		return "", err
	}
	a, found, err := stock.Named(stock.In(tx.outboxTx), names)
	if err != nil {
		return "", err
	}
	if !found {
		return "", nil
	}
	ids, err := stock.In(tx.outboxTx).ArticleIDs(a.SKU)
	if err != nil {
		return "", err
	}
	at := vendorsArticle{SKU: a.SKU, Name: a.Name}
	for _, id := range ids {
		if id.Vendor == till.ShopifyHandle {
			at.Handle = id.ID
		}
		if id.Vendor != vendor || at.Sure {
			continue
		}
		at.Sure, err = tx.sql.Find(sqlIsStockTarget, []any{id.Source}, new(int64))
		if err != nil {
			return "", err
		}
		if at.Sure || at.ID == "" {
			at.ID = id.ID
		}
	}
	text, err := json.Marshal(at)
	return string(text), err
}

// ownRefs are the vendor's ids in a ticket's payload.
func ownRefs(t outbox.Ticket) map[string]string {
	return outbox.Outgoing{Work: outbox.Work{Payload: t.Payload}}.Refs()
}
