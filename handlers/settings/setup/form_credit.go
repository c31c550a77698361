package setup

import (
	"comanda/handlers/shop/source"
	"comanda/schema/jq"
)

// One choice of a source's form stands for its two keys credit and unknown. These two mean credit = false, so they are about
// unpaid orders alone. Any other choice is a value of unknown, and has paid orders refunded for a limit.
const (
	withinLimit = "paid"  // an unpaid order needs a limit
	onTrust     = "trust" // and unknown = "accept"
)

// RefundsPaid reports whether a choice for the field unknown has paid orders refunded for a credit limit.
func RefundsPaid(choice string) bool { return choice != withinLimit && choice != onTrust }

// What a source does with an unpaid order that has no credit.
const (
	unpaidWaits    = "waits"
	unpaidDeclined = "declined" // its sender is told the decision at once
	unpaidNever    = "never"    // its vendor tells of paid orders alone
)

// unpaidWays is the key that names the ways of paying which mean credit.
const unpaidWays = "with.unpaid"

// creditFields asks which orders are on credit, and what happens to them.
func (f *Form) creditFields(preset source.Config, mapped bool) {
	hasWays := jq.Uses(preset.Map, "$"+unpaidWays)
	choices := []string{withinLimit, onTrust, "accept", "review", "refund"}
	switch {
	case !mapped:
		f.Unpaid = unpaidDeclined
		choices = []string{withinLimit, onTrust, "accept", "refund"}
	case hasWays || f.Vendor == "":
		f.Unpaid = unpaidWaits
	default:
		f.Unpaid = unpaidNever
		choices = []string{withinLimit, "accept", "review", "refund"}
	}
	if hasWays {
		f.add(true, Field{Key: unpaidWays, Type: typeText})
	}
	f.add(true, Field{Key: "unknown", Type: typeChoice, Choices: choices, Required: !f.Exists})
}

// creditChoice is the choice that the table's keys amount to, or "" if it has neither.
func (f *Form) creditChoice() string {
	unknown := f.table.values["unknown"]
	if f.table.values["credit"] != "false" {
		return unknown
	}
	if unknown == "accept" && f.Unpaid != unpaidNever {
		return onTrust
	}
	return withinLimit
}

func (d *draft) takeCredit(choice string) {
	switch choice {
	case withinLimit:
		d.set("credit", false)
		d.set("unknown", nil)
	case onTrust:
		d.set("credit", false)
		d.set("unknown", "accept")
	default:
		d.set("credit", nil)
		d.set("unknown", choice)
	}
}
