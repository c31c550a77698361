//go:build !comanda_mutants

package engine

// A build with the tag comanda_mutants can run without one of its guards, so that the proofs show
// what each of them is for. In every other build the guards are constants that can't be taken out.
const (
	WithDedupe      = true // look-ups of event and order before a decision
	WithUniqueKey   = true // outbox.idempotency_key UNIQUE and ON CONFLICT DO NOTHING
	WithFence       = true // settling names the claim's token
	WithLedgerCheck = true // an effect only if its ledger row was new
	WithGate        = true // a refund leaves only if its return is still owed
	withFullSync    = true // synchronous=FULL
	withOneDecision = true // event, decision and tickets in one transaction
)

func mutateSchema(text string) string { return text }

// SplitDecision does nothing: event, decision and tickets are one transaction.
func (tx *Tx) SplitDecision() error { return nil }
