package server

import (
	"strings"
	"testing"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
)

// A source's credit settings count for orders in comanda's own format too. A customer with a limit is held to it.
func TestCreditOfOwnFormat(t *testing.T) {
	no := false
	for _, c := range []struct {
		config          source.Config
		unknown, beyond string
	}{
		{source.Config{Credit: &no}, `"inventory"`, `"inventory"`},
		{source.Config{Unknown: inbox.UnknownAccept}, `"inventory"`, `"refund"`},
		{source.Config{Unknown: inbox.UnknownRefund}, `"refund"`, `"refund"`},
	} {
		c.config.Name, c.config.Signature = "shop", "none"
		s, err := inbox.OpenSource(c.config, nil)
		if err != nil {
			t.Fatal(err)
		}
		r := newRigWithSources(t, s)
		r.do("PUT", "/api/customers/CUS-LOW/credit", `{"limit":"1.00","currency":"MXN"}`, "Content-Type", "application/json").wants(200)
		r.do("POST", "/webhooks/shop/orders", contractBody, "Content-Type", "application/json").wants(200, `"decision":`+c.unknown)
		low := strings.NewReplacer("EVT-1", "EVT-2", "ORD-2041", "ORD-2042", "CUS-7", "CUS-LOW").Replace(contractBody)
		r.do("POST", "/webhooks/shop/orders", low, "Content-Type", "application/json").wants(200, `"decision":`+c.beyond)
	}
}
