// Package effects holds the effects of tickets, one file each, and the HTTP client that sends them.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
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
// A target that honours keys gets up to --refund-concurrency reused connections. A send on a connection that breaks is unknown,
// so the client closes one after a second of idleness, before a server would. After any answer but a plain success it closes
// all idle ones. With --refund-key-ttl 0 each send has a connection of its own, and a lookup always has. If a target answers
// one request twice, the second answer may be taken for the next request's, unless answers name their Idempotency-Key.
//
// # Rare responses to an own effect
//
//   - 401, 403, 404 or 405: comanda pauses the effect and probes it. If other tickets get through, this one goes to review.
//     Once the URL has worked, a 404 or 405 without a JSON object counts as a 5xx. Respond to an unknown user with 422.
//   - 404 to an at-least-once effect whose URL has a placeholder for the ticket: It is retried within its retry budget, and the
//     effect is not paused.
//   - 400 to a signed at-least-once effect: It counts as a 403, since receivers report a wrong secret that way.
//   - In the default mode the body of a 2xx is read. Fields that only echo the request are ignored, so a mock that returns
//     "status": "declined" from the payload may get its ticket done. A 201 may have any unknown state, unless the effect has
//     success-words or accept = "json".
//   - For an effect of your own, refunded, refund_status and refund_state are not read, except that they can leave an undo in
//     doubt.
//   - Only status, state, result_code and transaction_status prove a failure, and only at the top level. Another sign such as
//     "approved": false, or a contradiction, leaves the send in doubt.
package effects
