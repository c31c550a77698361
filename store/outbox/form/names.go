// Package form has what a ticket must look like: the names that are comanda's own, and the rules for keys, times and
// repeats. Applications link it through package enqueue, so it imports only the standard library.
package form

import (
	"fmt"
	"slices"
	"strings"
)

// The built-in types of tickets, and the ledger's names for them. Package outbox explains them.
const (
	TicketIssueRefund      = "issue_refund"
	TicketPartRefund       = "part_refund"
	TicketInventorySync    = "inventory_sync"
	TicketInventoryRelease = "inventory_release"

	LedgerRefund     = "refund"
	LedgerPartRefund = "part_refund"
	LedgerInventory  = "inventory"
	LedgerRelease    = "release"

	// Record has a name that CheckEffectName has always refused to applications.
	Record = "part_refund.record"

	Centre = "centre"
)

// IsBuiltIn reports whether a name is that of a target that comes with comanda, or of a type of its tickets.
func IsBuiltIn(name string) bool { return slices.Contains(builtIn, name) }

var builtIn = []string{LedgerRefund, LedgerInventory, LedgerRelease, Centre, TicketIssueRefund, TicketPartRefund, TicketInventorySync, TicketInventoryRelease, Record}

// Family is the target whose tickets a target takes: refund for refund.stripe, and any other name itself.
func Family(target string) string {
	if strings.HasPrefix(target, LedgerRefund+".") {
		return LedgerRefund
	}
	return target
}

// IsOwnEffect reports whether a target's name or a ticket's type is that of an effect that an application has added.
func IsOwnEffect(effect string) bool { return !IsBuiltIn(Family(effect)) }

// CheckEffectName refuses the name of an own effect that begins with a built-in one and a dot, as a gateway's name does.
func CheckEffectName(name string) error {
	prefix, _, dotted := strings.Cut(name, ".")
	if dotted && IsBuiltIn(prefix) {
		return fmt.Errorf("an effect can't be called %.50q: names that begin with %q are comanda's own, so put a word in front, such as app.%s", name, prefix+".", prefix)
	}
	return nil
}

// Key joins a prefix and its parts by colons, and percent-encodes '%' and ':' inside a part.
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
