package receipt

import (
	"testing"

	"comanda/store"
)

func TestApplicationsLedgerRowIsNoRefund(t *testing.T) {
	s := newShopAtNoon(t)
	s.put("ORD-1", "mail", "refund:ORD-1")
	s.local("mail")
	s.refund("ORD-1")
	s.wantReceipt(NeedsPerson, "")

	s.byOperator(s.story("ORD-1").Tickets[1].ID, store.TicketAct{Do: store.ActRetry, SendAgain: true})
	s.local(store.LedgerRefund)
	s.wantReceipt(RefundedOnce, "")
}
