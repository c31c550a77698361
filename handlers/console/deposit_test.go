package console

import (
	"testing"

	"comanda/store"
)

func TestARefusedOrderShowsTheRefundOfItsDeposit(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *store.Tx) error {
		_, err := tx.Record(store.Decision{Event: store.Event{EventID: "E", OrderID: "O", Body: store.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &store.Order{OrderID: "O", EventID: "E", CustomerID: "Lupe", Amount: "2000.00", Deposit: "500.00", Currency: "MXN", Decision: "refund",
				LineItems: store.JSON(`[]`), Unpaid: true},
			Tickets: []store.NewTicket{{OrderID: "O", EffectType: store.TicketIssueRefund, Payload: store.RefundPayload("500.00", "MXN"), Key: "refund:O"}}})
		return err
	})
	s.gatewayConfirms(1, store.LedgerRefund, "re_1")
	s.get("/orders/O").wants(200, "Refunded: MXN 500.00", "the deposit goes back")
}
