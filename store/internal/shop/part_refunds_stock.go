package shop

import (
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// CanRestock reports whether a release would be carried out. A real warehouse needs an address for that.
func (tx *Tx) CanRestock() (bool, error) {
	t, err := tx.Target(outbox.LedgerRelease)
	return !t.Real() || t.Address != "", err
}

// CanRestockOrder is CanRestock for an order, whose refund may do without a release.
func (tx *Tx) CanRestockOrder(orderID string) (bool, error) {
	if can, err := tx.CanRestock(); err != nil || can {
		return can, err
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
// out yet always do, and no more than went out. At the till they are out before their ticket is done.
func (tx *Tx) planLines(b *OrderBook, typed []PartLine, restock bool) ([]book.Line, error) {
	can, err := tx.CanRestockOrder(b.OrderID)
	var all []book.Line
	for _, l := range typed {
		i := slices.IndexFunc(b.Articles, func(a book.Article) bool { return a.SKU == l.SKU })
		quantity, unread := money.Parse(string(l.Quantity))
		switch quantity = quantity.Short(); {
		case err != nil:
			return nil, err
		case i < 0 || slices.ContainsFunc(all, func(named book.Line) bool { return named.SKU == l.SKU }):
			return nil, &PartRefusal{Code: "article", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("%.100q is no article of this order, or is named twice", l.SKU)}
		case unread != nil || quantity.Sign() <= 0 || quantity.Places() > quantityPlaces:
			return nil, &PartRefusal{Code: "quantity", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("the quantity of %q must be a plain number above 0, with five decimals at most", l.SKU)}
		case quantity.Above(b.Articles[i].Left):
			left := b.Articles[i].Left.String()
			return nil, &PartRefusal{Code: "too_many", SKU: l.SKU, Left: left, Why: fmt.Sprintf("only %s of %q are left to give back", left, l.SKU)}
		}
		line, out := book.Line{SKU: l.SKU, Quantity: quantity}, false
		if out, err = tx.inLedger(outbox.Key(outbox.LedgerInventory, b.OrderID, l.SKU)); restock || (can && !out && !b.AtTill) {
			line.PutBack = money.Min(quantity, b.Articles[i].Quantity.Less(b.Articles[i].Added).Less(b.Articles[i].PutBack))
		}
		all = append(all, line)
	}
	if err == nil && restock && !can {
		err = &PartRefusal{Code: "no_warehouse", Why: "the warehouse has no address for putting stock back: start comanda with --release-url, or leave restock out and put it back by hand"}
	}
	return all, err
}

func (tx *Tx) inLedger(key string) (bool, error) {
	return tx.sql.Find(sqlInLedger, []any{key}, new(bool))
}

const sqlAwaitStock = `UPDATE returns SET awaits_stock = $3 WHERE order_id = $1 AND effect_key = $2 AND awaits_stock <> $3`

// restock puts a return's releases on the rail. That of a line which has not gone out waits for it: the line may be rejected.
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
		key, added := outbox.Key(outbox.LedgerRelease, orderID, l.SKU, r.ID), 0
		out, err := tx.inLedger(outbox.Key(outbox.LedgerInventory, orderID, l.SKU))
		if out && !way.waits {
			added, err = tx.InsertTickets(outbox.NewTicket{OrderID: orderID, EffectType: outbox.TicketInventoryRelease, Payload: sale.releasePayload(l), Key: key})
		} else {
			awaits = 1
		}
		if err == nil && added > 0 {
			err = tx.sendBack(key, way)
		}
		if err != nil {
			return err
		}
	}
	_, err = tx.sql.Exec(sqlAwaitStock, orderID, r.Key, awaits)
	return err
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
	orders, err := engine.Collect(tx.sql, sqlAwaitingStock, []any{engine.IDList(ids)}, engine.ScanText)
	for _, orderID := range orders {
		b, err := ReadBook(tx, orderID)
		if err == nil {
			err = tx.restockAwaited(b)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// restockAwaited makes the releases that have waited for their line or their refund.
func (tx *Tx) restockAwaited(b *OrderBook) (err error) {
	for _, r := range b.Rows.Returns {
		if err == nil && b.awaiting[r.Key] {
			err = tx.restock(b.OrderID, r)
		}
	}
	return err
}

// stockStillOut is a line's payload less the stock that returns put back, or "" if they put back all of it.
func (tx *Tx) stockStillOut(line outbox.Ticket) (string, error) {
	b, err := ReadBook(tx, line.AggregateID)
	var l book.Line
	if NoBook(err) || json.Unmarshal([]byte(line.Payload), &l) != nil { // no return names a line that can't be read
		return line.Payload, nil
	} else if err != nil {
		return "", err
	}
	i := slices.IndexFunc(b.Articles, func(a book.Article) bool { return a.SKU == l.SKU && !a.PutBack.IsZero() })
	if i < 0 {
		return line.Payload, nil
	}
	rest := l.Quantity.Less(b.Articles[i].PutBack)
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(line.Payload), &fields); err != nil || rest.IsZero() {
		return "", err
	}
	fields["quantity"] = json.RawMessage(quantityOf(rest))
	text, err := json.Marshal(fields)
	return string(text), err
}
