package console

import (
	"testing"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestNotedRefundInTheGatewaysListRaisesNoQuestion(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.connect("refund")
	s.sell("A")
	s.get("/refund?order=A").open("Note a refund made elsewhere").fill("way", "gateway", "amount", "300").confirm()
	s.promise("A", "R-1", "200")
	listed := func(id string) {
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).Book("A", outbox.LedgerRefund, book.Report{Movements: []book.Movement{atGateway(id, "300.00")}})
		})
	}
	const question = "in place of ours"
	listed("re_1")
	s.get("/orders/A").wants(200, "Given backMXN 300.00", "re_1").lacks(question)
	listed("re_2")
	s.get("/orders/A").wants(200, question)
}
