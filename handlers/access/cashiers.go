package access

import (
	"context"
	"time"

	"comanda/store"
)

// cashierWait bounds the read of LoginRequired.
const cashierWait = 2 * time.Second

// LoginRequired reports whether this machine needs a login or a token too. It does by Options.RequireLogin, and while the
// shop has a cashier, who would otherwise become the owner by logging out. The database is asked each time, since another
// process may have made the cashier. While it can't be read its last answer holds, so that the owner still sees the fault.
func (g *Gate) LoginRequired() bool {
	if g.requireLogin {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), cashierWait) // not the request's: a visitor can cancel that
	defer cancel()
	var has bool
	err := g.db.View(ctx, func(tx *store.Tx) (err error) {
		has, err = tx.HasCashier()
		return err
	})
	if err != nil {
		return !g.noCashier.Load()
	}
	g.noCashier.Store(!has)
	return has
}
