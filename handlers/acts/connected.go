package acts

import "comanda/store"

// Connected says which effects go out for real. The others are only noted in the file.
type Connected struct{ Gateway, Warehouse bool }

// ReadConnected reads the modes of the targets for refunds and for returns to stock.
func ReadConnected(tx *store.Tx) (Connected, error) {
	gateway, err := tx.Target(store.LedgerRefund)
	if err != nil {
		return Connected{}, err
	}
	warehouse, err := tx.Target(store.LedgerRelease)
	return Connected{gateway.Real(), warehouse.Real()}, err
}

// Restocks reports whether a return to stock of an order's lines is real: the shop's refund makes it, a warehouse hears of
// it, or this file keeps all their levels.
func Restocks(tx *store.Tx, orderID string, lines []store.PartLine) (bool, error) {
	if byRefund, err := tx.RefundRestocks(orderID); err != nil || byRefund {
		return byRefund, err
	}
	to, err := ReadConnected(tx)
	if err != nil || to.Warehouse || len(lines) == 0 {
		return to.Warehouse, err
	}
	for _, l := range lines {
		if a, _, err := tx.Article(l.SKU); err != nil || a.Stock == nil {
			return false, err
		}
	}
	return true, nil
}
