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
//   - A lane pauses briefly while requests keep coming, and never for an isolated webhook: TestLaneYieldsOnlyToRequests.
//
// # Sources with tickets
//
// Such a source is no shop, so it has no row in the table sources. Its webhook is mapped before the response, outside any
// transaction, and is committed in its final state together with its tickets (tickets.go). So an acknowledged signal or
// cancellation is a committed ticket, and the runs need not know of the inbox: TestWebhookAddsItsTickets in package server.
// Only a delivery that a person retries ever waits, and it holds no timer until its lane has added its tickets.
//
// # Lists and webhooks
//
// A lookup at the vendor is tried for three days, and then the message is set aside. The setting catch-up is two hours at
// least.
//
// A source with a key, a list and no secret-file has no webhook route. Its list is read every minute, or as often as the
// vendor's allowance lets it be. Beside a webhook that works, it is read every 15 minutes. A webhook counts as missed if the
// list has brought an order and no webhook of that source has come ten minutes later. Orders that were paid during a stop or an
// outage don't count. One miss makes the pace fast, two are reported, and any webhook ends both.
//
// # Orders that wait
//
// Besides the reasons in the manual, an order waits for a person if it has no time of payment, or if its customer's name fits
// several customers. It also waits if its number belongs to an earlier order with another payment, if it was partly refunded
// before comanda saw it, if it was cancelled and then paid, or if it is still to be collected and older than the source's
// mapping. A new credit limit does not decide waiting orders.
//
// An order whose customer's name fits several customers keeps the spelling that it came with, and comanda forget needs that
// spelling.
//
// A skipped message that names its order says that the order was still unpaid after the go-live, or after a long stop
// (inbox/seen_unpaid.go). The first read of a list after the go-live is followed by one of the 14 days before, which keeps only
// such messages. An order on credit from before the go-live still waits once it is paid, since its goods did not wait for the
// payment.
//
// An order that may only seem older than the go-live, because a fast clock has dated that, waits with the cause "clock in doubt"
// and raises an alert. Without a Date header from the shop, only a go-live in our own future shows such a clock. Once a
// go-live has been seen in the future, every order before it is in doubt, until a new trial ends in a new go-live.
//
// An owner's confirmation that paid orders are refunded for a limit is a line of the operator log. A start with other settings
// ends it, on PostgreSQL also that of one server among several. Simulated refunds of /webhooks/orders are the lesson, and need
// no confirmation.
//
// # Versions of an order
//
// Each message about a decided order is a version of it. The newest counts, by the shop's updated_at and else by arrival
// (inbox/sale_version.go), and an older one only adds its refunds. The sale's row holds that version, and the book has its
// lines, total, hold and end as remarks (schema/book/version.go). A version that came before its order was decided, such as a
// hold, is read again after the decision. If the source's mapping has changed since the order came, a message that differs is
// compared with the stored one as today's mapping reads that (inbox/sale_remapped.go). Of two versions of one second, the one
// in the shop's list counts. Without a key for that list, such webhooks that arrive in reverse can't be told apart.
//
// # A mapping that ends the process
//
// A mapping can take all memory, so the lock file names each message while it is mapped, without a sync; on PostgreSQL an
// unlogged table does. After a death, the next server maps each of these messages with no other beside it, and sets one aside
// if it dies of it again (inbox/deadly.go). A message that a kill met by chance is simply decided. The expressions that take a
// page of a list apart are not watched in this way.
//
// # Rare limits
//
//   - If you connect a source while the box's clock is hours fast, the orders of those first hours wait for you. They can be
//     missed if its list has no right Date header, or if the clock is corrected before that list was first read. Set the clock
//     first. Behind a proxy whose clock is slow, orders from before you connected wait for you too.
//   - If you connect a source while the box's clock is slow, the last orders from before look new. They wait for you if its
//     list brings them within ten minutes and has a right Date header. Otherwise they are decided, and may be refunded.
//   - A message whose mapping needs more than a second or 128 MiB is set aside.
//   - Without a webhook, comanda misses the sales of Square's other locations, and a WooCommerce order that is deleted for good
//     between two reads of the list.
//   - Shopify, Loyverse and n8n send no payment ids, so comanda can't tell that a second source reports the same orders.
package inbox
