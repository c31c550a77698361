// Package upgrade does the part of an upgrade that a schema step can't, since it takes arithmetic and JSON. It makes the rows
// of the book of money for orders that are older than the book, and keeps the sums that an older release has shown. For
// `upgrade --check` it lists the orders whose sums will change.
//
// Start at FillBook in fill.go, which lists the passes. Each row that a pass makes is called carried. CompareSums and
// CompareReadings only read, and do so in a database that still has an older schema.
//
// It reads the tables of the shop and the outbox as older releases left them, with the sentences in which those kept an
// order's money. Its own SQL writes only book_cursor. All else it writes through package shop, mostly by the functions in
// for_upgrade.go there. It gives store.DB and store.Tx no method.
//
// # The upgrade to the book
//
// Step 0033 makes the tables, takes the parts over and leaves a row in book_cursor. Open then carries the other rows of older
// orders in batches (store/internal/upgrade/fill.go), and returns only when that row is gone
// (TestReleasedUpgradeSurvivesKills). A carried row keeps the sequence number of its origin, and changes no ticket and no past
// day. store/internal/upgrade/sums_before.go reckons as older programs did, for upgrade --check alone (TestReleasedMoney).
//
// # The upgrade of the reading
//
// Step 0052 leaves the cursor again. Its pass (store/internal/upgrade/readings.go) reads each order that others have reported
// on by today's rules and by the frozen ones of store/internal/upgrade/oldbook. Where the results differ, it stores the old
// joins as kept remarks, which count in the likely reading only. upgrade --check lists the orders whose sums change all the
// same. Waiting tickets are put before the gate, and new notices about finished orders are closed (TestReleasedBook,
// TestSumsAreKept). A further pass reads each order that has a question by today's book, and drops the questions that it no longer
// asks (questions_anew.go). The last one revises the warnings of double payments (warnings.go).
//
// # Smaller changes
//
//   - The backup of an upgrade replaces that of the one before, and its .manifest.json names the former schema.
//   - From schema 71 or lower: "Attention" may show old orders of which an article was paid back twice. A WooCommerce order
//     with cash on delivery is held while it is "On hold", also if you sell it on account. If comanda still asks you to collect
//     for an earlier exchange at Shopify, go by the balance that Shopify shows. A stop can take up to 70 seconds longer,
//     because it backs up unsaved changes. The Debian package adds comanda-mounter, which runs as root and mounts the USB stick
//     that you choose. After a PostgreSQL promotion, the alert's cause is "database failed over", and no longer "file restored". A
//     database without a shop goes on by itself after an asynchronous standby has lost commits.
//   - From exactly 71: woocommerce@3 records cash only for payment methods that are known to pay nothing on a record. For
//     others, such as WooPayments, "Attention" asks you until you list them. Past profit and sales in "Reports" are corrected,
//     above all for returns that your web shop restocked and for exchanges. The figures of "Day" stay. Cash that was missing or
//     over at a closing now counts for those who worked the drawer, also for past closings. The downloads of sales, cashiers,
//     exceptions and closings have more columns at their ends. So has that of articles, if you type costs with tax. A
//     difference that several cashiers share has a row for each. In the API, a customer's history can have entries of the new
//     kind correction.
//   - From 47 or lower: The menu and "Home" show only what you use, and every page keeps its address. Look for the day's totals
//     under "Reports", and for the other pages under "More" or its entry "Technical". Some names have changed. "Counter" is
//     "Home", "Rail" is "Tickets", and "Manual" is "Help". In Spanish, a ticket is a "tarea", the report "Corte" is "Día", and
//     "corte" means the closing of a drawer. After you give back cash for a web order, comanda asks you to record that at
//     WooCommerce or Shopify. With preset = "woocommerce@3" in [refund], it does so itself for some payment methods. A
//     WooCommerce order on account stays a debt until it has a transaction id or you note its payment. An order in the trash
//     counts as cancelled. Without a webhook, a Stripe order can take 5 minutes to arrive. A dispute that Stripe or Shopify has
//     prevented by paying the buyer counts as lost. Compare a statement to find earlier ones, which stay as won. A restore over
//     the same shop keeps the present users, tokens and settings. To get those of the backup, move the file and the settings
//     away first. A scan of an EAN-8 such as 00010016 does not find the article with the code 10016. Add the barcode to that
//     article if they are the same.
//   - From 32 or lower: A refund that you made elsewhere holds comanda's own until you answer. An order that names another
//     order's payment waits too, and so does the real refund of an unsigned order from outside. WooCommerce's orders with cash
//     on delivery are decided from "Processing" on. Those from before the upgrade wait for you. Once the shop has a user, the
//     forms for sources, targets, users and tokens ask for a password, at the box too, and refuse tokens. A payload's own
//     order_id, effect_type and effect_key reach your service in place of comanda's. The secret path of an address is hidden.
//     This changes the audit trail, and its SHA-256, of each order that was sent there. The table part_refunds is a view,
//     without the column at_shop. A day's returned includes refunds that were made elsewhere, and its net leaves out what was
//     cancelled.
package upgrade
