package shop

import (
	"encoding/json"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// ByShop is the ledger's word for a movement of stock that the order's own shop has made: at its checkout, or with a refund.
const ByShop = "shop"

// ShopStock is a source whose shop takes the stock of its own orders. Each address is that of a target which is the same
// shop, or "". Refund names only a target whose refunds put stock back.
// Vendor is the name of its preset, or "".
type ShopStock struct{ Source, Inventory, Release, Refund, Vendor string }

const sqlSetShopStock = `INSERT INTO shop_stocks (source, inventory_url, release_url, refund_url, vendor) VALUES ($1, $2, $3, $4, $5)
	ON CONFLICT (source) DO UPDATE SET inventory_url = excluded.inventory_url, release_url = excluded.release_url, refund_url = excluded.refund_url,
	vendor = excluded.vendor`

// SetShopStocks records these sources for all processes of the file. It keeps the others, whose orders may still come back.
func (tx *Tx) SetShopStocks(all []ShopStock) error {
	for _, s := range all {
		inventory := outbox.Address(outbox.LedgerInventory, s.Inventory)
		release := outbox.Address(outbox.LedgerRelease, s.Release)
		refund := outbox.Address(outbox.LedgerRefund, s.Refund)
		if _, err := tx.sql.Exec(sqlSetShopStock, s.Source, inventory, release, refund, s.Vendor); err != nil {
			return err
		}
	}
	return nil
}

// stockPlaces says where an order's stock moves, by the present targets.
type stockPlaces struct {
	lines        bool // the inventory target is the order's own shop, which has taken the stock at its checkout
	releases     bool // the release target is that shop
	refunds      bool // a refund target is that shop, and its refunds put stock back
	otherLines   bool // the inventory target is another warehouse
	otherRelease bool // the release target is another warehouse
}

// sqlShopStockOf finds the source by the order's id, since a decision adds its tickets before its sale.
const (
	sqlShopStockOf = `SELECT inventory_url, release_url, refund_url FROM shop_stocks WHERE source = $1 AND length(inventory_url || release_url || refund_url) > 0`
	sqlSoldBy      = `SELECT 1 FROM sales WHERE order_id = $1 AND source = $2`
)

func (tx *Tx) shopStockOf(orderID string) (s ShopStock, found bool, err error) {
	source, _, hasSource := strings.Cut(orderID, "/")
	if !hasSource {
		return s, false, nil
	}
	s.Source = source
	found, err = tx.sql.Find(sqlShopStockOf, []any{source}, &s.Inventory, &s.Release, &s.Refund)
	return s, found, err
}

// placesOf is the zero value for an order whose shop is no target.
func (tx *Tx) placesOf(orderID string) (at stockPlaces, err error) {
	s, found, err := tx.shopStockOf(orderID)
	if err != nil {
		return at, err
	}
	if !found {
		return at, nil
	}
	sold, err := tx.sql.Find(sqlSoldBy, []any{orderID, s.Source}, new(int64))
	if err != nil {
		return at, err
	}
	if !sold { // its id only looks like one of that source
		return at, nil
	}
	targets, err := tx.Targets()
	if err != nil {
		return at, err
	}
	for _, t := range targets {
		if !t.Real() || t.Address == "" {
			continue
		}
		switch {
		case t.Name == outbox.LedgerInventory:
			at.lines = t.IsAt(s.Inventory)
			at.otherLines = !at.lines
		case t.Name == outbox.LedgerRelease:
			at.releases = t.IsAt(s.Release)
			at.otherRelease = !at.releases
		case outbox.Family(t.Name) == outbox.LedgerRefund && t.IsAt(s.Refund):
			at.refunds = true
		}
	}
	return at, nil
}

// LeftToShop reports whether a ticket is a line whose stock the inventory target has taken by itself, at its checkout.
func (tx *Tx) LeftToShop(t outbox.Ticket) (bool, error) {
	if !isOwnLine(t) {
		return false, nil
	}
	at, err := tx.placesOf(t.AggregateID)
	return at.lines, err
}

// isOwnLine tells the lines of a decision from the movements that other programs add.
func isOwnLine(t outbox.Ticket) bool {
	if t.EffectType != outbox.TicketInventorySync {
		return false
	}
	var line struct{ SKU string }
	if json.Unmarshal([]byte(t.Payload), &line) != nil {
		return false
	}
	return outbox.UsualKey(t.Key) == outbox.Key(outbox.LedgerInventory, t.AggregateID, line.SKU)
}

// touchShopLines has the new lines of a shop that keeps the stock settled before their transaction ends.
func (tx *Tx) touchShopLines(tickets []outbox.NewTicket) error {
	for i, t := range tickets {
		likeTheLast := i > 0 && t.AggregateID == tickets[i-1].AggregateID && t.EffectType == tickets[i-1].EffectType
		if t.EffectType != outbox.TicketInventorySync || likeTheLast {
			continue
		}
		s, _, err := tx.shopStockOf(t.AggregateID)
		if err != nil {
			return err
		}
		if s.Inventory != "" {
			tx.touch(t.AggregateID)
		}
	}
	return nil
}

// By outbox_order_id.
const sqlUnbegunLines = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND +` + outbox.IsUnbegun + ` ORDER BY +id`

// leaveLines settles the waiting lines that are left to the shop.
func (tx *Tx) leaveLines(b *OrderBook) error {
	at, err := tx.placesOf(b.OrderID)
	if err != nil {
		return err
	}
	if !at.lines {
		return nil
	}
	waiting, err := db.Collect(tx.sql, sqlUnbegunLines, []any{b.OrderID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, t := range waiting {
		if !isOwnLine(t) {
			continue
		}
		if _, err := tx.Remember(t.ID, outbox.LedgerInventory, ByShop); err != nil {
			return err
		}
	}
	return nil
}
