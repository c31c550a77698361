package relay

import "comanda/store"

// Workflow is the Effect of the tickets that start a workflow's runs. The store has the definition.
type Workflow struct{ Name string }

// Kind implements Effect.
func (w Workflow) Kind() store.Kind {
	return store.Kind{Name: w.Name, TicketType: w.Name, LedgerType: w.Name, KeyPrefix: w.Name, Mark: "W", Does: "starts a run"}
}
