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
