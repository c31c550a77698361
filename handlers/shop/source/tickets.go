package source

import (
	"reflect"
	"slices"
	"strings"
)

// AddsTickets reports whether the source has the key tickets. It is no shop then: its webhooks add tickets, and bring no orders.
func (c Config) AddsTickets() bool { return c.Tickets != nil }

// ticketSourceKeys are all that a source with tickets may have. So a key that is added for shops is refused by itself.
var ticketSourceKeys = []string{"name", "tickets", "map", "each", "headers", "with", "keep-bodies",
	"signature", "secret-file", "webhook-url", "max-age", "header", "hash", "encoding"}

// checkTicketSource is Check for a source with tickets. Only the whole file can tell whether their types exist.
func (c Config) checkTicketSource(all *problems) {
	for field, value := range reflect.ValueOf(c).Fields() {
		key := field.Tag.Get("toml")
		if !value.IsZero() && key != "-" && !slices.Contains(ticketSourceKeys, key) {
			all.add(key, "leave %s out: it is for a shop's orders, and a source with tickets takes only %s",
				key, strings.Join(ticketSourceKeys, ", "))
		}
	}
	if len(c.Tickets) == 0 {
		all.add("tickets", `name the types that map may add, such as tickets = ["comanda.signal"]`)
	}
	if c.Map == "" {
		all.add("name", `give map, a jq expression that makes ticket({…}) or skip("why") of a webhook`)
	}
	c.checkRules(all)
	c.checkSecrets(all)
	if c.Signature == "" || c.Signature == "none" {
		all.add("signature", `a source with tickets needs a signature, such as "hmac" or "token": `+
			`without one, anybody could start or signal a run`)
		return
	}
	c.checkSigner(all)
}
