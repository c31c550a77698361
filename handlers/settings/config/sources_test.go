package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestSourceWithTickets(t *testing.T) {
	const file = `
[[source]]
name = "stripe"
%s
[effect.mail]
verbatim = true
[[workflow.checkout.step]]
name = "paid"
signal = "payment"
`
	const signed = "signature = 'stripe'\nsecret-file = 's'\n"
	const mapped = signed + "map = 'ticket(.)'\n"
	const good = mapped + `tickets = ["mail", "checkout", "comanda.signal", "comanda.cancel"]`
	f, err := Parse("/etc/comanda.toml", fmt.Appendf(nil, file, good), nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Sources) != 0 || len(f.TicketSources) != 1 {
		t.Errorf("%d shops and %d sources with tickets", len(f.Sources), len(f.TicketSources))
	}
	for keys, want := range map[string]string{
		mapped + `tickets = []`:                                 "name the types",
		mapped + `tickets = ["issue_refund"]`:                   "a shop's effect",
		mapped + `tickets = ["inventory_sync"]`:                 "a shop's effect",
		mapped + `tickets = ["chekout"]`:                        `no effect or workflow "chekout"`,
		mapped + "tickets = ['mail']\ncredit = false":           "leave credit out",
		mapped + "tickets = ['mail']\npreset = 'shopify'":       "leave preset out",
		mapped + "tickets = ['mail']\nask = '.id'":              "leave ask out",
		"tickets = ['mail']\nmap = '.'\nsignature = 'none'":     "needs a signature",
		"tickets = ['mail']\nmap = '.'\nsignature = 'stripe'":   "give secret-file",
		signed + `tickets = ["mail"]`:                           "give map",
		signed + "tickets = ['mail']\nmap = 'gone(.id; \"x\")'": "not defined: gone/2",
		mapped: "a source with tickets",
	} {
		_, err := Parse("/etc/comanda.toml", fmt.Appendf(nil, file, keys), nil)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s\ngives %v, want %q", keys, err, want)
		}
	}
}
