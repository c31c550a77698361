package effects

import (
	"comanda/store"
	"comanda/store/outbox"
)

// PartRefund gives back some of a delivered order's money, by the target and with the payload of IssueRefund.
type PartRefund struct{ IssueRefund }

// Kind implements config.Effect.
func (p PartRefund) Kind() store.Kind {
	k := p.IssueRefund.Kind()
	k.Name = "part-refund"
	k.TicketType = outbox.TicketPartRefund
	k.LedgerType = outbox.LedgerPartRefund
	return k
}
