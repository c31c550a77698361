//go:build integration

package simulation

import (
	"fmt"
	"strings"

	"comanda/e2e/world/standin"
)

// vendor is what the simulation must know of a gateway beside its stand-in.
type vendor struct {
	name     string
	settings string // of its table, beside preset and url
	payment  string // the format of a payment's id
	refundID func(e standin.Effect) string
	amount   []string // the path of a refund's amount in its request
	minor    bool     // that amount is in cents
	source   string   // its webhooks come there; byMouth if it sends none
	dates    bool     // its response to a send dates the refund
	lists    bool     // it lists a payment's refunds
	echoes   bool     // the key of each
	finds    bool     // a lost answer can be looked up
}

var vendors = []*vendor{
	{name: "stripe", settings: `token-file = "token"`, payment: "pi_%d", amount: []string{"amount"}, minor: true, source: "stripe", dates: true, lists: true, echoes: true, finds: true,
		refundID: func(e standin.Effect) string { return fmt.Sprintf("re_lab%08d", e.ID) }},
	{name: "square", settings: `token-file = "token"`, payment: "SQ%d", amount: []string{"amount_money", "amount"}, minor: true, source: byMouth, dates: true, lists: true, echoes: true, finds: true,
		refundID: func(e standin.Effect) string { return fmt.Sprintf("%s_lab%08d", e.Subject, e.ID) }},
	{name: "paypal", settings: `client-file = "client"`, payment: "CAP%d", amount: []string{"amount", "value"}, source: byMouth, dates: true, lists: true, echoes: true,
		refundID: func(e standin.Effect) string { return fmt.Sprintf("LAB%014d", e.ID) }},
	{name: "mercadopago", settings: `token-file = "token"`, payment: "7%08d", amount: []string{"amount"}, source: byMouth, dates: true, lists: true,
		refundID: func(e standin.Effect) string { return fmt.Sprint(1_000_000_000 + e.ID) }},
	{name: "adyen", settings: "token-file = \"token\"\nwith = { merchant = \"Lab\", prefix = \"lab\" }", payment: "PSP%013d", amount: []string{"amount", "value"}, minor: true, source: "adyen",
		refundID: func(e standin.Effect) string { return fmt.Sprintf("LAB%013d", e.ID) }},
}

// pesosOf is the amount of a refund.
func (v *vendor) pesosOf(e standin.Effect) int {
	var member any = e.Fields
	for _, name := range v.amount {
		member = member.(object)[name]
	}
	var amount pesos
	if err := amount.UnmarshalJSON([]byte(fmt.Sprint(member))); err != nil {
		panic(fmt.Sprintf("%s was sent the amount %v", v.name, member))
	}
	if v.minor {
		return int(amount) / 100
	}
	return int(amount)
}

func (v *vendor) standIn() standin.Gateway {
	for _, g := range standin.All() {
		if g.Rules().Name == v.name {
			return g
		}
	}
	panic("no stand-in for " + v.name)
}

// otherName is the charge of a Stripe intent.
func otherName(intent string) string { return strings.Replace(intent, "pi_", "ch_", 1) }
