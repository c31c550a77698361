package store

import "strings"

// The effect types of tickets, and the ledger's names for them.
const (
	TicketIssueRefund   = "issue_refund"
	TicketInventorySync = "inventory_sync"
	LedgerRefund        = "refund"
	LedgerInventory     = "inventory"

	// The effect with which a compensation takes back a line that went out.
	TicketInventoryRelease = "inventory_release"
	LedgerRelease          = "release"

	// A refund of a part of a delivered order. An order may have several.
	TicketPartRefund = "part_refund"
	LedgerPartRefund = "part_refund"
)

// IsRefund reports whether tickets of a type give money back.
func IsRefund(ticketType string) bool {
	return ticketType == TicketIssueRefund || ticketType == TicketPartRefund
}

// isRefundType is IsRefund for a row of outbox. The concatenation keeps the planner from the indexes by type.
const isRefundType = `effect_type || '' IN ` + refundTypeList

const refundTypeList = `('` + TicketIssueRefund + `', '` + TicketPartRefund + `')`

// TargetOf is the target of a built-in or configured effect, by its name in the ledger.
func TargetOf(ledgerType string) string {
	if ledgerType == LedgerPartRefund {
		return LedgerRefund
	}
	return ledgerType
}

// Key builds an idempotency key: the prefix and its parts joined by colons, "inventory:ORD-1:SKU-9".
// '%' and ':' inside a part are percent-encoded, so that two lists of parts never share a key
// (TestKeyIsInjective).
func Key(prefix string, parts ...string) string {
	var b strings.Builder
	b.WriteString(prefix)
	for _, p := range parts {
		b.WriteByte(':')
		keyEscaper.WriteString(&b, p)
	}
	return b.String()
}

var keyEscaper = strings.NewReplacer("%", "%25", ":", "%3A")
