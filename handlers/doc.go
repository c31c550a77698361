// Package handlers is the head of comanda's deciding half. The packages under it take in all that comes from outside:
// orders (triage, and inbox for shops' own systems), a person's acts (acts, console, cli) and the settings (config,
// settings). Package app wires them to the relay. It is the only one of them that imports the acting half, so no other can
// carry a ticket out.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
//
// This package itself is the HTTP server: the webhooks that take orders, and the health checks. It mounts the routes of
// internal/web/api and of the console. An order becomes tickets in Director.Triage of package triage.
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
// # Limits under load
//
//   - Requests under way: 1,024, with 16 MiB of large bodies. Further requests get 503.
//   - Orders being decided: 512 KiB of large bodies and 1 MiB of small ones. Further orders wait up to 30 seconds, and then get
//     503.
//   - Connections: 2,048, or half of the spare file descriptors. New clients wait. With very few descriptors, slow clients can
//     block every answer for a minute.
//   - A page of orders in the API: 2 MiB of articles. The page is shorter, so follow next.
//   - Log lines that are not read: 4,096. Lines are dropped and counted. Orders go on.
//   - Questions to a credit system: 64 at once. Further orders get 503.
//
// Long lists of tickets or limits are printed as they are read, so they are not a snapshot of one moment. If another program
// changes a row without changing its state, the console may take 30 seconds to show that. /readyz answers within about three
// seconds.
//
// # Senders
//
// A sender's prefix counts towards the 100 characters of an id, and /webhooks/orders refuses ids that begin with one. Two
// orders are compared only by payment ids that a source or a real gateway could use, so "payment":"cash" holds nothing up.
//
// The time of a signature is not checked while the box's clock can't be trusted, and the order's story says so. If a file of
// secrets can't be read, the old secrets stay and /readyz warns.
package handlers
