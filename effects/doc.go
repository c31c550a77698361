// Package effects holds the effects of tickets, one file each, and the HTTP client that sends them.
//
// A shipped effect only names itself (Kind) and validates a payload (Check). If its target has an address, Target sends
// the request once and classifies the answer; the relay decides what follows (TestEvilGateway). Without an address the
// effect is simulated by a row in external_effects_log.
//
// Begin with issue_refund.go, which says where an effect is made and why it happens once. README.md shows how to add
// an effect.
package effects
