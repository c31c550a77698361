// Package e2e is comanda seen from outside: the proofs, which start the built program as child processes, kill them for
// real and ask the file what is true; the crash points that they need; the drill; and the demo's sample orders and its
// game, "Break it".
//
// `comanda prove` and `go test ./e2e` run the same proofs.
//
// # On PostgreSQL
//
// The proofs sources, money and kills run as on a file, and power and disk don't apply. COMANDA_DB is not read, but PGPASSWORD
// and ~/.pgpass are. These proofs show more there:
//
//   - B: 10,000 events go to two servers at once. One accepts each, the other answers duplicate, and there are 10,000 effects.
//   - C: An outage at each crash point, and three under load. The same process goes on, and no acknowledged order is lost.
//   - relays: Six relays die on one claim, and no healthy ticket is charged. Then three outages strike two relays.
//   - world: Three outages strike while refunds go to a gateway that ignores keys. None is made twice.
//
// The tests whose names end in ActAsOneWriter take a call without an answer to have happened at any later time.
// COMANDA_TEST_SEED draws other calls and faults. They let these compete:
//
//   - orders on account and their repeats, payments, new limits and reads: An order is accepted exactly if it fits, and counts
//     once.
//   - refunds, parts, cancellations, payments by hand and a shop's reports: No send begins after a report that holds it, and a
//     gateway without keys pays each refund once at most.
//   - refunds under a daily limit: They never pass it, and none is held that would fit.
//   - all writes, with a follower: Sequence numbers are unique and below 2^53, and become visible in their order.
//
// A client can't see when a send begins, so the check of the refunds also reads the rows of attempts, and trusts their sequence
// numbers. TestPlantedFaultsAreFound and TestPostgresHistoriesShowAnOpenGate show that the checks can fail.
package e2e
