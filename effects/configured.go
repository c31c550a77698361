package effects

import (
	"cmp"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"comanda/store"
)

// Configured is an effect of the settings, [effect.NAME]. Its tickets, ledger rows and target all have its name.
type Configured struct {
	Name  string
	About string // what it does, for the graph
	Host  string // of its target

	Verbatim bool // its payloads are sent byte for byte
}

// Kind implements config.Effect.
func (c Configured) Kind() store.Kind {
	return store.Kind{Name: c.Name, TicketType: c.Name, LedgerType: c.Name, KeyPrefix: c.Name,
		Mark: "E", Does: cmp.Or(c.About, "sends a request"), Resource: c.Host, SharedWith: "its other users"}
}

// Check implements config.Checker. Any JSON object will do, and with Verbatim any JSON value.
func (c Configured) Check(payload string) error {
	switch {
	case !utf8.ValidString(payload) || !json.Valid([]byte(payload)):
		return undecodable("it is not JSON in UTF-8")
	case !c.Verbatim && strings.TrimSpace(payload)[0] != '{':
		return undecodable("it is not a JSON object; other values need verbatim = true in the effect's table")
	}
	return nil
}
