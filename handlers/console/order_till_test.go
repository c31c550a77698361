package console

import (
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store/journal"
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
