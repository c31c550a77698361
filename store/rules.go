package store

// Rule puts a ticket on the rail in the transaction that brings a moment about.
type Rule struct {
	On     string `toml:"on" json:"on"`         // one of Moments
	Ticket string `toml:"ticket" json:"ticket"` // the name of an [effect.NAME]
}

// Moments are the values of Rule.On: an effect's name in the ledger, and a stage of one of its tickets.
func Moments() []string {
	return []string{"refund.decided", "refund.done", "refund.failed", "inventory.decided", "inventory.done", "inventory.failed"}
}
