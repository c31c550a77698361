// Package effects sends a ticket to its target over HTTP, and says what the answer proves. It also holds the shipped effects,
// one file each.
//
// A shipped effect only names itself (Kind) and validates a payload (Check). If its target has an address, Target sends
// the request once and classifies the answer; the relay decides what follows (TestEvilGateway). Without an address the
// effect is simulated by a row in external_effects_log.
//
// Begin with issue_refund.go, which says where an effect is made and why it happens once. README.md shows how to add
// an effect.
//
// # The way of a ticket
//
// target.go has a target's settings. prepare.go builds the ticket's request, with its key (key.go) and its body (body.go), after
// the questions of a vendor's dialect (dialect.go, question.go). send.go sends it: exchange.go adds the credential, and answer.go
// reads the response. weigh.go classifies that by its status, by the dialect's verdict, and by the state that its body names
// (state.go, plain.go). at_least_once.go has the rules of that delivery mode, and result.go takes a step's result from the body.
// lookup.go asks what has become of a send in doubt, and list.go reads a payment's refunds.
//
// # Connections
//
// A target with a key-ttl, or an at-least-once effect, gets a reused connection for each worker. A send on one that breaks is
// unknown, so the client closes it after a second of idleness, before a server would. After any answer but a plain success it closes
// all idle ones. At any other target each send has a connection of its own, and a lookup always has. If a target answers
// one request twice, the second answer may be taken for the next request's, unless answers name their Idempotency-Key.
package effects
