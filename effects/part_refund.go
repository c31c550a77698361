package effects

import "comanda/store"

// PartRefund gives back some of a delivered order's money, by the target and with the payload of IssueRefund.
type PartRefund struct{ IssueRefund }

// Kind implements relay.Effect.
func (p PartRefund) Kind() store.Kind {
	k := p.IssueRefund.Kind()
	k.Name = "part-refund"
	k.TicketType = store.TicketPartRefund
	k.LedgerType = store.LedgerPartRefund
	return k
}
