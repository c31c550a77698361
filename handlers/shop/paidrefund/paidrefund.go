// Package paidrefund says where a shop's settings refund a paid order for its customer's credit limit. That is the lesson's
// rule, and few shops want it, so `comanda config check` and the console's first page tell of it.
package paidrefund

import (
	"cmp"

	"comanda/handlers/shop/source"
)

// Rule is how one way in refunds paid orders. Those above a limit always are.
type Rule struct {
	Source  string // "" for the orders in comanda's own format that come without a [[source]]
	Unknown string // what happens to a paid order whose customer has no limit: accept, review or refund
	Real    bool   // the refunds go to a gateway
	Holds   bool   // the real refund of a customer without a limit waits for a person
}

// OfSource returns the rule of a source, unless that accepts every paid order.
func OfSource(c source.Config, realRefunds bool) (Rule, bool) {
	if c.Credit != nil && !*c.Credit {
		return Rule{}, false
	}
	return Rule{Source: c.Name, Unknown: cmp.Or(c.Unknown, "refund"), Real: realRefunds}, true
}

// OfWebhook is the rule of /webhooks/orders and of the senders that flags name, which no setting changes. The refunds of
// those senders, and those that a credit source outside causes, are not held.
func OfWebhook(realRefunds, holds bool) Rule {
	return Rule{Unknown: "refund", Real: realRefunds, Holds: realRefunds && holds}
}

// Key is what an owner confirms. It changes with all that the rule says but Holds, which only refunds less.
func (r Rule) Key() string {
	mode := "simulated"
	if r.Real {
		mode = "real"
	}
	return cmp.Or(r.Source, "/webhooks/orders") + " " + r.Unknown + " " + mode
}

// Keys are those of the rules.
func Keys(rules []Rule) (keys []string) {
	for _, r := range rules {
		keys = append(keys, r.Key())
	}
	return keys
}

// String says in English which orders are refunded.
func (r Rule) String() string {
	says := "PAID orders above the customer's credit limit are refunded"
	if r.Holds {
		return says + "; the refund of a customer without a limit needs attention"
	}
	if r.Unknown == "refund" {
		says = "PAID orders above the customer's credit limit, or of a customer without a limit, are refunded"
	}
	if !r.Real {
		return says + " (no gateway is connected, so comanda moves no money)"
	}
	return says
}
