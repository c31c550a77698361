package cli

import (
	"cmp"
	"fmt"
	"strings"

	"comanda/schema/book"
)

// money shows what a delivery says of a payment and its refunds.
func (t *trial) money(r *book.Report) {
	if len(r.Payments) > 0 {
		t.line("payment", strings.Join(r.Payments, ", also known as "))
	}
	for _, m := range r.Movements {
		t.movement(m)
	}
	switch {
	case r.AllBack:
		t.line("money", "all that is left of the payment counts as given back")
	case r.Ends == book.Released:
		t.line("money", "the payment was never taken, so nothing is left to give back")
	case r.Ends == book.Cancelled:
		t.line("money", "a refund of what is left waits for a person")
	}
}

func (t *trial) movement(m book.Movement) {
	amount := strings.TrimSpace(cmp.Or(m.Amount, "an unreadable amount of") + " " + m.Currency)
	if m.Kind == book.Sum {
		t.line("refunds", amount+" in all, without ids")
		return
	}
	says := []string{amount, fmt.Sprintf("%s, says the %s", m.State, m.Teller)}
	for _, name := range [][2]string{{"the shop's id", m.OwnID}, {"the gateway's id", m.GatewayID}, {"comanda's key", m.Key}} {
		if name[1] != "" {
			says = append(says, name[0]+" "+name[1])
		}
	}
	for _, l := range m.Lines {
		says = append(says, l.Quantity.String()+" × "+l.SKU)
	}
	t.line(string(m.Kind), strings.Join(says, "  "))
}
