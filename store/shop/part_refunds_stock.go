package shop

import (
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// CanRestock reports whether a release would be carried out. A real warehouse needs an address for that.
func (tx *Tx) CanRestock() (bool, error) {
	t, err := tx.Target(outbox.LedgerRelease)
	return !t.Real() || t.Address != "", err
}

// CanRestockOrder is CanRestock for an order, whose refund may do without a release.
func (tx *Tx) CanRestockOrder(orderID string) (bool, error) {
	can, err := tx.CanRestock()
	if err != nil {
		return can, err
	}
	if can {
		return true, nil
	}
	return tx.RefundRestocks(orderID)
}

// ReleaseKeys are the keys under which a part puts stock back: "release:ORD-1:SKU-9:ID".
func (p Part) ReleaseKeys(orderID string) (keys []string) {
	for _, l := range p.Lines {
		if l.PutBack != "" {
			keys = append(keys, outbox.Key(outbox.LedgerRelease, orderID, l.SKU, p.ID))
		}
	}
	return keys
}

// quantityPlaces is how many decimals a quantity may have.
const quantityPlaces = 5

// planLines checks the articles of a new return, and adds how much of each returns to the stock. Goods that have not gone
// out yet always do, and no more than are still out. At the till they are out before their ticket is done, and so they
// are where that ticket only moves comanda's own level.
func (tx *Tx) planLines(b *OrderBook, typed []PartLine, restock bool) ([]book.Line, error) {
	canRestock, err := tx.CanRestockOrder(b.OrderID)
	if err != nil {
		return nil, err
	}
	stock, err := tx.readStock(b)
	if err != nil {
		return nil, err
	}
	ownStock, err := tx.keepsOwnStock()
	if err != nil {
		return nil, err
	}
	var all []book.Line
	for _, l := range typed {
		i := slices.IndexFunc(b.Articles, func(a book.Article) bool { return a.SKU == l.SKU })
		namedTwice := slices.ContainsFunc(all, func(named book.Line) bool { return named.SKU == l.SKU })
		if i < 0 || namedTwice {
			return nil, &PartRefusal{Code: "article", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("%.100q is no article of this order, or is named twice", l.SKU)}
		}
		article := b.Articles[i]
		quantity, err := typedQuantity(l, article)
		if err != nil {
			return nil, err
		}
		wentOut, err := tx.wentOut(b.OrderID, l.SKU)
		if err != nil {
			return nil, err
		}
		line := book.Line{SKU: l.SKU, Quantity: quantity}
		stillHere := !wentOut && !b.AtTill && !ownStock
		if restock || (canRestock && stillHere) {
			line.PutBack = money.Min(quantity, stock.bySKU[l.SKU].notBack()).Short()
		}
		all = append(all, line)
	}
	if restock && !canRestock {
		return all, &PartRefusal{Code: "no_warehouse", Why: "the warehouse has no address for putting stock back: start comanda with --release-url, or leave restock out and put it back by hand"}
	}
	return all, nil
}

// typedQuantity reads how much of an article a person gives back.
func typedQuantity(l PartLine, article book.Article) (money.Amount, error) {
	quantity, _ := money.Parse(string(l.Quantity)) // an unreadable one is 0, and is refused as such
	quantity = quantity.Short()
	if quantity.Sign() <= 0 || quantity.Places() > quantityPlaces {
		return quantity, &PartRefusal{Code: "quantity", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("the quantity of %q must be a plain number above 0, with five decimals at most", l.SKU)}
	}
	if article.Left.IsZero() {
		return quantity, &PartRefusal{Code: "too_many", SKU: l.SKU, Left: "0", Why: fmt.Sprintf("all of %q is back already: to refund more money, give an amount without naming the article", l.SKU)}
	}
	if quantity.Above(article.Left) {
		left := article.Left.String()
		return quantity, &PartRefusal{Code: "too_many", SKU: l.SKU, Left: left, Why: fmt.Sprintf("only %s of %q are left to give back", left, l.SKU)}
	}
	return quantity, nil
}

// lineKey is the key of the ticket for a decided line.
func (tx *Tx) lineKey(orderID, sku string) (string, error) {
	return outbox.ShopKey(tx.outboxTx, outbox.TicketInventorySync, outbox.Key(outbox.LedgerInventory, orderID, sku))
}

func (tx *Tx) inLedger(key string) (bool, error) {
	return tx.sql.Find(outbox.SQLInLedger, []any{key}, new(bool))
}

const sqlAwaitStock = `UPDATE returns SET awaits_stock = $3 WHERE order_id = $1 AND effect_key = $2 AND awaits_stock <> $3`

// restock adds a return's releases to the outbox. That of a line which has not gone out waits for it: the line may be rejected.
// All wait for a refund that may restock by itself.
func (tx *Tx) restock(orderID string, r book.Return) error {
	back := slices.DeleteFunc(slices.Clone(r.Lines), func(l book.Line) bool { return l.PutBack.IsZero() })
	if len(back) == 0 {
		return nil
	}
	sale, err := tx.saleRefs(orderID)
	if err != nil {
		return err
	}
	way, err := tx.wayBackOf(orderID, r)
	if err != nil {
		return err
	}
	awaits := 0
	for _, l := range back {
		wentOut, err := tx.wentOut(orderID, l.SKU)
		if err != nil {
			return err
		}
		if wentOut && !way.waits {
			key := outbox.Key(outbox.LedgerRelease, orderID, l.SKU, r.ID)
			release := outbox.NewTicket{AggregateID: orderID, EffectType: outbox.TicketInventoryRelease, Payload: sale.releasePayload(l), Key: key}
			if err := tx.addRelease(release, way); err != nil {
				return err
			}
		} else {
			awaits = 1
		}
	}
	_, err = tx.sql.Exec(sqlAwaitStock, orderID, r.Key, awaits)
	return err
}

func (tx *Tx) addRelease(release outbox.NewTicket, way wayBack) error {
	key, added, err := outbox.InsertShopTicket(tx.outboxTx, release)
	if err != nil {
		return err
	}
	if !added { // it was made while another line of its return had to wait
		return nil
	}
	return tx.sendBack(key, way)
}

// vendorIDs are the members of sales.sale that tickets need.
type vendorIDs struct {
	Refs  map[string]string
	Lines []struct {
		SKU  string
		Refs map[string]string
	} `json:"line_items"`
}

func (tx *Tx) saleRefs(orderID string) (ids vendorIDs, err error) {
	sale, _, err := tx.Sale(orderID)
	_ = json.Unmarshal(sale.Sale, &ids) // an order in comanda's own format has no sale
	return ids, err
}

func (ids vendorIDs) ofLine(sku string) (refs map[string]string) {
	for _, sold := range ids.Lines {
		if sold.SKU == sku && len(sold.Refs) > 0 {
			refs = sold.Refs
		}
	}
	return refs
}

// releasePayload takes the vendor's ids from the sale, since the line's own ticket may have been pruned.
func (ids vendorIDs) releasePayload(l book.Line) string {
	refs := ids.ofLine(l.SKU)
	if refs == nil {
		refs = ids.Refs
	}
	text, _ := json.Marshal(goodsLine{PartLine{SKU: l.SKU, Quantity: quantityOf(l.PutBack)}, refs})
	return string(text)
}

// By returns_awaiting: the orders of these lines in which a release waits.
const sqlAwaitingStock = `SELECT DISTINCT aggregate_id || '' FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND effect_type || '' = '` + outbox.TicketInventorySync + `' AND EXISTS (SELECT 1 FROM returns AS r WHERE r.order_id = outbox.aggregate_id AND r.awaits_stock = 1)`

// restockAwaiting is told of tickets that have become done.
func (tx *Tx) restockAwaiting(ids []int64) error {
	orders, err := db.Collect(tx.sql, sqlAwaitingStock, []any{db.IDList(ids)}, db.ScanText)
	if err != nil {
		return err
	}
	for _, orderID := range orders {
		b, err := ReadBook(tx, orderID)
		if err != nil {
			return err
		}
		if err := tx.restockAwaited(b); err != nil {
			return err
		}
	}
	return nil
}

// restockAwaited makes the releases that have waited for their line or their refund.
func (tx *Tx) restockAwaited(b *OrderBook) error {
	for _, r := range b.Rows.Returns {
		if !b.awaiting[r.Key] {
			continue
		}
		if err := tx.restock(b.OrderID, r); err != nil {
			return err
		}
	}
	return nil
}

// stockStillOut is a line's payload less the stock that returns put back, or "" if they put back all of it.
func (tx *Tx) stockStillOut(line outbox.Ticket) (string, error) {
	b, err := ReadBook(tx, line.AggregateID)
	var l book.Line
	if json.Unmarshal([]byte(line.Payload), &l) != nil { // no return names a line that can't be read
		return line.Payload, nil
	}
	if NoBook(err) {
		return line.Payload, nil
	}
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(b.Articles, func(a book.Article) bool { return a.SKU == l.SKU && !a.PutBack.IsZero() })
	if i < 0 {
		return line.Payload, nil
	}
	rest := l.Quantity.Less(b.Articles[i].PutBack)
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(line.Payload), &fields); err != nil {
		return "", err
	}
	if rest.IsZero() {
		return "", nil
	}
	fields["quantity"] = json.RawMessage(quantityOf(rest))
	text, err := json.Marshal(fields)
	return string(text), err
}
