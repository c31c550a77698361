package effects

import (
	"cmp"

	"comanda/store"
)

// Configured is an effect of the settings, [effect.NAME]. Its tickets, ledger rows and target all have its name.
type Configured struct {
	Name  string
	About string // what it does, for the graph
	Host  string // of its target
}

// Kind implements relay.Effect.
func (c Configured) Kind() store.Kind {
	return store.Kind{Name: c.Name, TicketType: c.Name, LedgerType: c.Name, KeyPrefix: c.Name,
		Mark: "E", Does: cmp.Or(c.About, "sends a request"), Resource: c.Host, SharedWith: "its other users"}
}

// Check implements relay.Checker. Any JSON object will do.
func (Configured) Check(payload string) error {
	_, err := Body(payload, "", "", "")
	return err
}
