package receipt

import (
	"testing"

	"comanda/store/operator"
	"comanda/store/outbox"
)

func TestApplicationsLedgerRowIsNoRefund(t *testing.T) {
	s := newShopAtNoon(t)
	s.put("ORD-1", "mail", "refund:ORD-1")
	s.local("mail")
	s.refund("ORD-1")
	s.wantReceipt(NeedsPerson, "")

	s.byOperator(s.story("ORD-1").Tickets[1].ID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
	s.local(outbox.LedgerRefund)
	s.wantReceipt(RefundedOnce, "")
}
