package acts

import (
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Connected says which effects go out for real. The others are only noted in the file.
type Connected struct {
	Gateway, Warehouse bool
	HoldsRefunds       bool // there is no gateway, and a refund waits for a person instead of being simulated
}

// SimulatesRefunds reports whether a new refund would be done without any money moving.
func (c Connected) SimulatesRefunds() bool { return !c.Gateway && !c.HoldsRefunds }

// ReadConnected reads the modes of the targets for refunds and for returns to stock.
func ReadConnected(tx *outbox.Tx) (Connected, error) {
	var both []outbox.Target
	var simulates bool
	readTargets := func() (err error) {
		both, err = outbox.Map(tx, []string{outbox.LedgerRefund, outbox.LedgerRelease}, tx.Target)
		return err
	}
	if err := tx.Together(readTargets, db.Into(&simulates, shop.In(tx).SimulatesRefunds)); err != nil {
		return Connected{}, err
	}
	return Connected{Gateway: both[0].Real(), Warehouse: both[1].Real(), HoldsRefunds: !both[0].Real() && !simulates}, nil
}

// Restocks reports whether a return to stock of an order's lines is real: the shop's refund makes it, a warehouse hears of
// it, or this file keeps all their levels.
func Restocks(tx *outbox.Tx, orderID string, lines []shop.PartLine) (bool, error) {
	if byRefund, err := shop.In(tx).RefundRestocks(orderID); err != nil || byRefund {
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
	return shop.In(tx).KeepsStockOf(orderID, skus)
}
