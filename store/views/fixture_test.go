package views

import (
	"testing"

	"comanda/store/lab/filetest"
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop/shoptest"
)

var layer = shoptest.OnShop(On)

// The shared fixtures, for this package's Tx.
var (
	claim     = outboxtest.Claim
	idsOf     = outboxtest.IDs
	mustExec  = filetest.Exec
	noError   = outboxtest.NoError
	openNew   = layer.New
	put       = outboxtest.Put[*Tx]
	raw       = layer.Client
	settleAll = outboxtest.SettleAll[*Tx]
	update    = outboxtest.Update[*Tx]
)

func accept(tx *Tx, id string) error { return shoptest.Accept(tx.shop, id) }

// view reads one thing in a transaction of its own.
func view[T any](t testing.TB, db *DB, fn func(*Tx) (T, error)) T {
	t.Helper()
	return outboxtest.View(t, db, fn)
}
