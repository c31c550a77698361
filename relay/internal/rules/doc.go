// Package rules decides what is done with a ticket: Plan before a send, by its earlier sends, and Judge after it, by the reply.
// Both are pure functions. The package opens no transaction, takes no context and reads no clock.
//
// TestWhichRejectionEndsADoubt holds the rules of rejection.go. Retrying a dead ticket confirms that nothing was refunded, and so
// allows a new key. If the very first send gets a stored success (Idempotent-Replayed), a person must check whose refund that is.
//
// A Go function (relay/node/func.go) is a real target at the address outbox.InCode, so it has a lane, attempts and presumed
// sends. Its error is an unknown send. It is called again whatever the key's age, until RetryBudget calls have failed or
// never ended, and its refusal closes them; that of a step only with RemembersRefusals. A call that asks for a later one,
// or reports an outage, is not counted. A transactional function is looked up first.
package rules
