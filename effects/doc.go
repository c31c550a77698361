// Package effects holds the effects of tickets, one file each, and the HTTP client that sends them.
//
// A shipped effect only names itself (Kind) and validates a payload (Check). If its target has an address, Target sends
// the request once and classifies the answer; the relay decides what follows (TestEvilGateway). Without an address the
// effect is simulated by a row in external_effects_log.
//
// Begin with issue_refund.go, which says where an effect is made and why it happens once. README.md shows how to add
// an effect.
//
// # Connections
//
// A target with a key-ttl, or an at-least-once effect, gets a reused connection for each worker. A send on one that breaks is
// unknown, so the client closes it after a second of idleness, before a server would. After any answer but a plain success it closes
// all idle ones. At any other target each send has a connection of its own, and a lookup always has. If a target answers
// one request twice, the second answer may be taken for the next request's, unless answers name their Idempotency-Key.
package effects
