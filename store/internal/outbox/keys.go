package outbox

import (
	"fmt"
	"slices"
	"strings"
)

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

// builtIn are the targets that come with comanda, and the types of their tickets.
var builtIn = []string{LedgerRefund, LedgerInventory, LedgerRelease, Centre, TicketIssueRefund, TicketPartRefund, TicketInventorySync, TicketInventoryRelease}

// IsOwnEffect reports whether a target's name or a ticket's type is that of an effect that an application has added.
func IsOwnEffect(effect string) bool { return !slices.Contains(builtIn, Family(effect)) }

// MovesOrder reports whether a ticket's type or a name in the ledger is that of a refund or of stock. Only then is the
// aggregate sure to be an order.
func MovesOrder(effect string) bool { return effect != Centre && slices.Contains(builtIn, effect) }

// CheckEffectName refuses the name of an own effect that begins with a built-in one and a dot, as a gateway's name does.
func CheckEffectName(name string) error {
	if prefix, _, dotted := strings.Cut(name, "."); dotted && slices.Contains(builtIn, prefix) {
		return fmt.Errorf("an effect can't be called %.50q: names that begin with %q are comanda's own, so put a word in front, such as app.%s", name, prefix+".", prefix)
	}
	return nil
}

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

// Centre is the name of the target to which a box reports, and the type of those tickets.
const Centre = "centre"

// SQLShop is the query of Tx.Shop.
const SQLShop = `SELECT name FROM shop WHERE id = 1`

// Shop is the shop's own part of its keys on the wire, by which two files on one gateway account differ. A new file has
// a random one. It is "" in a file from before shops had names.
func (tx *Tx) Shop() (name string, err error) {
	_, err = tx.sql.Find(SQLShop, nil, &name)
	return name, err
}
