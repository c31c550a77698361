// Package inbox decides the orders of shops' own systems. Their webhooks are committed as deliveries and answered at once,
// because vendors wait only seconds and switch a subscription off after a few refusals.
//
// A delivery's walk: Keep, or a pull of the shop's list (pull.go) → the lane of its source (lane.go) → look-up and mapping
// (read.go) → one transaction with the delivery's new state and either a decision (sale.go, by package triage), a cause to
// wait for a person (sale_cause.go), or a cancellation (cancel.go). Whatever it says of money goes into the
// store's book, which draws the consequences.
//
// # Invariants, and the tests that hold them
//
//   - Two servers decide a delivery once: TestTwoInboxes.
//   - A payment is decided once in the whole file: TestInbox, TestPaymentNamedLater.
//   - An order paid before the go-live, or during a long stop, waits for a person: TestInbox, TestAfterALongStop.
//   - A mapping that would give a decided order another id is refused: TestChangedMapping.
//   - A delivery whose mapping ends the process twice is set aside, and no other with it: TestDeadlyDeliveries.
//   - Only a pull that ended whole moves the start of the next: TestPullsOverlap.
package inbox
