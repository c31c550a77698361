package console

import (
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

func TestStoryOfASaleReadsAsASale(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	sale := s.sell(mixedCart)
	books(s, `{"id":"a","sale":"`+sale.String()+`","way":"cash","line_items":[{"line":2,"quantity":"1"}]}`, func(tx *outbox.Tx, a0 till.Back, a1 bool) (journal.Outcome, error) {
		return journal.In(tx).BookReturn(a0, a1)
	})
	path := page.OrderPath(sale.OrderID())
	s.get(path).wants(200, "The sale is booked", "taken from stock").lacks("so inventory", ">delivery<", "return to the warehouse")
	s.lang = "es"
	s.get(path).wants(200, "La venta queda registrada", "salida de existencias").lacks("se surte", ">entrega<", "reingreso al almacén")
}
