// Package server is comanda's HTTP server. It has the webhooks that take orders and the health checks, and mounts the routes
// of package api and of the console.
//
// It never carries a ticket out: under handlers, only package app imports relay and effects. An order becomes tickets in
// Director.Triage of package triage.
//
// A request's walk: observe (request id, log line) → guard (panics) → limit → host check → cross-origin check →
// echo's router → a handler, which is a thin shell over a plain function → the store. A handler
// returns its error, and problem.Write alone turns errors into answers.
//
// The director's rules are tested here too, through the webhook.
//
// # Invariants, and the tests that hold them
//
//   - One event is decided once, however many copies arrive at once: TestParallelCopies.
//   - An order is decided once, never both ways: TestAlreadyDecided.
//   - An event id that comes back with another order is refused, also while the first is in flight:
//     TestEventIDReused, TestEventIDReusedInFlight.
//   - Of a deciding transaction that runs more than once only the last run counts:
//     TestLastRunOfTheTransactionCounts.
//   - An event that was not answered 200 reserves neither its id nor its order: TestRefusedReservesNothing,
//     TestCreditFaultKeepsNothing.
//   - Credit that is not known is never taken for granted nor denied: TestCreditFaultKeepsNothing.
//   - Every error is application/problem+json and names nothing of the program: TestProblems, FuzzPostOrder.
//   - Refused bodies are kept, at a bounded pace, and keeping them never holds up an answer:
//     TestRefusedBodiesAreKept, TestKeeperNeverWaits.
//
// The manual's page reference-limits has the limits under load. They are set in server.go, bodies.go, linger.go and turns.go.
//
// # Senders
//
// admit.go decides who may send an order, and whose real refunds wait: TestWhoMaySendAnOrder.
//
// A sender's prefix counts towards the 100 characters of an id, and /webhooks/orders refuses ids that begin with one. Two
// orders are compared only by payment ids that a source or a real gateway could use, so "payment":"cash" holds nothing up.
//
// The time of a signature is not checked while the box's clock can't be trusted, and the order's story says so. If a file of
// secrets can't be read, the old secrets stay and /readyz warns.
package server
