// Package recheck asks the gateways again about refunds that count, since those can still fail.
//
// Whenever an order's book gains a refund that counts, or one is finished, the same transaction begins a round of checks in the
// table rechecks (store/shop/rechecks.go). No ticket is needed, so outside refunds and pruned ones are checked too.
//
// One job of each relay makes the checks. It reads the payment's list, or else looks our own refunds up, and books the rows as a
// read before a send does. It gives way to sends: it takes no worker and no turn of a target's rate, and begins only while the lane
// is idle and its target is up. A failed check never makes a target offline or paused. A token that may not read refunds is a
// standing problem, as before a send.
//
// Taking a check counts it as missed and moves its due time. So no other relay makes it meanwhile, and a crash only delays it.
// A round's age is the sum of its waits. A check that is more than a year late, or further ahead than any wait, was dated by a
// wrong clock and does not advance its round.
package recheck
