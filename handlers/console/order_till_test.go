package console

import (
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store/journal"
	"comanda/store/lab/testrun"
	"comanda/store/login"
)

func TestStoryOfASaleReadsAsASale(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	sale := s.sell(mixedCart)
	books(s, `{"id":"a","sale":"`+sale.String()+`","way":"cash","line_items":[{"line":2,"quantity":"1"}]}`, (*journal.Tx).BookReturn)
	path := page.OrderPath(sale.OrderID())
	s.get(path).wants(200, "The sale is booked", "taken from stock").lacks("so inventory", ">delivery<", "return to the warehouse")
	s.lang = "es"
	s.get(path).wants(200, "La venta queda registrada", "salida de existencias").lacks("se surte", ">entrega<", "reingreso al almacén")
}

func TestViewerIsOfferedNoReturnOfASale(t *testing.T) {
	testrun.Slow(t, "hashes a password")
	t.Parallel()
	s := newPaperShop(t)
	path := page.OrderPath(s.sell(mixedCart).OrderID())
	s.get(path).wants(200, `id="till-return"`)
	s.account("eve", login.RoleView)
	s.do("GET", path, nil, keyed(s.login("eve"))).wants(200).never(`id="till-return"`)
}
