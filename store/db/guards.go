package db

import "strings"

// The guards are constants that no setting takes out. The build with the seeded bugs of e2e/internal/bugs makes variables
// of them, so that the proofs show what each one is for.

// WithDedupe stands for the look-ups of event and order before a decision.
const WithDedupe = true

// WithUniqueKey stands for UNIQUE on outbox.idempotency_key, and for ON CONFLICT DO NOTHING.
const WithUniqueKey = true

// WithFence says that a settlement names its claim's token.
const WithFence = true

// WithLedgerCheck says that an effect is made only if its ledger row was new.
const WithLedgerCheck = true

// WithGate says that a refund leaves only if its return is still owed.
const WithGate = true

// withFullSync stands for synchronous=FULL.
const withFullSync = true

func mutateSchema(text string) string {
	if WithUniqueKey {
		return text
	}
	return strings.Replace(text, "CONSTRAINT outbox_key_once UNIQUE ", "", 1)
}

// SplitDecision does nothing: event, decision and tickets are one transaction. A seeded bug commits here.
func (tx *Tx) SplitDecision() error { return nil }
