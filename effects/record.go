package effects

import (
	"comanda/store"
	"comanda/store/outbox"
)

// Record has a web shop record money that went back by hand, and pay nothing: payload {"amount":200.00,"currency":"MXN",…}.
// It goes to the refund target that is this shop. A program has this effect only while its settings have such a target,
// so a record is never simulated.
type Record struct{ IssueRefund }

// Kind implements config.Effect.
func (r Record) Kind() store.Kind {
	k := r.IssueRefund.Kind()
	k.Name = "record-refund"
	k.TicketType = outbox.Record
	k.LedgerType = outbox.Record
	k.Does, k.Resource, k.SharedWith = "records money that was paid by hand", "web shop", "the order's refunds"
	return k
}
