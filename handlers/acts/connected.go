package acts

import "comanda/store"

// Connected says which effects go out for real. The others are only noted in the file.
type Connected struct{ Gateway, Warehouse bool }

// ReadConnected reads the modes of the targets for refunds and for returns to stock.
func ReadConnected(tx *store.Tx) (Connected, error) {
	both, err := store.Map(tx, []string{store.LedgerRefund, store.LedgerRelease}, tx.Target)
	return Connected{both[0].Real(), both[1].Real()}, err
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
	skus := make([]string, len(lines))
	for i, l := range lines {
		skus[i] = l.SKU
	}
	return tx.KeepsStockOf(orderID, skus)
}
