package cli

import (
	"testing"

	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestCommandsTakeAnOrdersNumber(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path, update := soldOrder(t)
	run := commandsOn(t, path)
	number := func(id, number, state string) {
		update(func(tx *outbox.Tx) error {
			return shop.In(tx).PutSale(shop.Sale{OrderID: id, Source: "shop", CameBy: shop.ByWebhook, State: state, Cause: "trial", OrderName: shop.OrderName{Number: number}})
		})
	}
	number("O", "#W-7", shop.SaleDecided)
	number("shop/2", "O", shop.SaleHeld)
	run(0, "O (#W-7)", "order", "find", "w-7")
	run(0, "order O: inventory", "order", "show", "w-7")
	run(0, "order O: inventory", "order", "show", "O") // an id comes before a number
	run(0, "700.00 is left", "order", "refund", "#W-7", "300", "--id", "R-1", "--yes")
	run(2, "give the amount", "order", "refund", "#W-7", "--article", "MUG=1", "--id", "R-2", "--yes")
	number("shop/2", "w-7", shop.SaleHeld)
	run(2, "O, shop/2", "order", "refund", "#W-7", "300", "--id", "R-2", "--yes")
	run(2, "O, shop/2", "order", "decide", "W-7", "refund")
}
