package outbox

import "comanda/store/outbox/form"

// The effect types of tickets, and the ledger's names for them.
const (
	TicketIssueRefund   = form.TicketIssueRefund
	TicketInventorySync = form.TicketInventorySync
	LedgerRefund        = form.LedgerRefund
	LedgerInventory     = form.LedgerInventory

	// The effect with which a compensation takes back a line that went out.
	TicketInventoryRelease = form.TicketInventoryRelease
	LedgerRelease          = form.LedgerRelease

	// A refund of a part of a delivered order. An order may have several.
	TicketPartRefund = form.TicketPartRefund
	LedgerPartRefund = form.LedgerPartRefund

	// The record at a web shop of money that went back by hand. It is the type of its tickets, and their name in the ledger.
	Record = form.Record
)

// IsOwnEffect reports whether a target's name or a ticket's type is that of an effect that an application has added.
func IsOwnEffect(effect string) bool { return form.IsOwnEffect(effect) }

// MovesOrder reports whether a ticket's type or a name in the ledger is that of a refund or of stock. Only then is the
// aggregate sure to be an order.
func MovesOrder(effect string) bool { return effect != Centre && form.IsBuiltIn(effect) }

// CheckEffectName refuses the name of an own effect that begins with a built-in one and a dot, as a gateway's name does.
func CheckEffectName(name string) error { return form.CheckEffectName(name) }

// IsRefund reports whether tickets of a type give money back.
func IsRefund(ticketType string) bool {
	return ticketType == TicketIssueRefund || ticketType == TicketPartRefund
}

// IsRefundType is IsRefund for a row of outbox. The concatenation keeps the planner from the indexes by type.
const IsRefundType = `effect_type || '' IN ` + RefundTypeList

// RefundTypeList has the types of IsRefund, for SQL's IN.
const RefundTypeList = `('` + TicketIssueRefund + `', '` + TicketPartRefund + `')`

// TargetOf is the target of a built-in or configured effect, by its name in the ledger.
func TargetOf(ledgerType string) string {
	if ledgerType == LedgerPartRefund || ledgerType == Record {
		return LedgerRefund
	}
	return ledgerType
}

// Key builds an idempotency key: the prefix and its parts joined by colons, "inventory:ORD-1:SKU-9".
// '%' and ':' inside a part are percent-encoded, so that two lists of parts never share a key
// (TestKeyIsInjective).
func Key(prefix string, parts ...string) string { return form.Key(prefix, parts...) }

// Centre is the name of the target to which a box reports, and the type of those tickets.
const Centre = form.Centre

// SQLShop is the query of Tx.Shop.
const SQLShop = `SELECT name FROM shop WHERE id = 1`

// Shop is the shop's own part of its keys on the wire, by which two files on one gateway account differ. A new file has
// a random one. It is "" in a file from before shops had names.
func (tx *Tx) Shop() (name string, err error) {
	_, err = tx.sql.Find(SQLShop, nil, &name)
	return name, err
}
