package store

import (
	"context"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// AcceptFailoverWithoutShop accepts the commits that an asynchronous standby has lost, if the database is only an outbox, and
// reports whether it has. The failover's epoch guards an application's tickets. A shop waits for a person, who must first have
// the lost orders repeated. It reads the database only while commits are known to be lost.
func AcceptFailoverWithoutShop(ctx context.Context, db *DB) (accepted bool, err error) {
	if !outbox.FailedOver(db.DB) {
		return false, nil
	}
	check := func(tx *outbox.Tx) error {
		accepted = false
		hasShop, err := shop.Exists(shop.In(tx))
		if err != nil {
			return err
		}
		if hasShop {
			return nil
		}
		accepted, err = outbox.LostOnlyTickets(tx)
		return err
	}
	if err := db.View(ctx, check); err != nil {
		return false, err
	}
	if !accepted {
		return false, nil
	}
	err = db.Update(ctx, func(tx *outbox.Tx) error {
		if err := check(tx); err != nil { // again: another process may have added its losses, or accepted them
			return err
		}
		if !accepted {
			return nil
		}
		return outbox.AcceptFailover(tx, "failover")
	})
	if err != nil {
		return false, err
	}
	return accepted, nil
}
