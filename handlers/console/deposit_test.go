package console

import (
	"testing"

	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestARefusedOrderShowsTheRefundOfItsDeposit(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "O", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "O", EventID: "E", CustomerID: "Lupe", Amount: "2000.00", Deposit: "500.00", Currency: "MXN", Decision: "refund",
				LineItems: shop.JSON(`[]`), Unpaid: true},
			Tickets: []outbox.NewTicket{{AggregateID: "O", EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload("500.00", "MXN"), Key: "refund:O"}}})
		return err
	})
	s.gatewayConfirms(1, outbox.LedgerRefund, "re_1")
	s.get("/orders/O").wants(200, "Refunded: MXN 500.00", "the deposit goes back")
}
