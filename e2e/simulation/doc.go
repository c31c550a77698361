// Package simulation holds tests alone: the whole appliance lives through a shop's days in simulated time, and a judge
// holds it against the books of the outside world. e2e/SIMULATION.md says what is simulated and how to run it.
//
// Only box_test.go knows the program, as a command line with an Env: TestJudgeSharesNoCode.
//
//   - The world keeps its own books: world, gateway, vendors, stripe, shop, warehouse, pager.
//   - The walk draws the steps of steps_test.go; the staff's promises are in model_test.go.
//   - The judge reads the program when it is at rest: rest, judge, warnings, calm, audit.
//
// # Seeds
//
// Each actor draws from a random stream of its own, and so does each round of the walk and each letter. Go's scheduler, select,
// timers and maps have one each too. So a seed keeps its settings, its rounds and their steps when the code changes, as far as
// each step is still possible.
//
// The hash covers every request and answer with its time. A file that the process inherits can change the history, and the
// cause of that is not known. A plain go test has no changes to Go's scheduler, so its history varies.
//
// These flags are seldom needed:
//
//   - --idle: Stretches the looks that comanda makes when nothing is due (6h). With 0 it has its shipped intervals, and a day
//     costs much more.
//   - --matching: The shop's staff often retry or discard a refund or a change of stock as all that match: with a filter, its
//     preview and the same confirmations. If the preview shows a second ticket, they name the one that they mean.
//   - --stir N: Gives the goroutines other turns in the same scenario, as a change of the code does.
//
// # Further rules of the judge
//
//   - Each article is as the owner left it. Compared: Its price, cost, taxes and department, and the taxes of each sold or
//     returned line. An import that was cut off leaves each article as it was or as the list has it.
//   - An import sets a stock only where nothing has ever moved, and once. Compared: Each level, beside the model's. The stock
//     counts from the import's start: a sale during the import comes off it, and a count during the import replaces it.
//   - A new tax rate keeps the cost as the shop types it. Compared: The cost without tax, beside what the owner pays, after
//     the article's form, a list, an edited download and the page for a selection. The API keeps the cost without tax.
//   - A web order keeps the cost of its moment. Compared: What a chosen order adds to the report when it is sold, when its
//     article's cost changes, and when a piece comes back. The share of the other web orders is not reckoned.
//   - A shop's cancellation puts an order's pieces back into stock, except those that were returned as damaged before the
//     program heard of it.
//   - The courier gets each accepted order once. Compared: The order of its versions, and the last one beside the order's
//     address, articles and money.
//   - A warehouse gets each line once, and a sale at the till gets no refund ticket.
//   - The evidence rules a "paid twice" warning out if the other refund is comanda's own, names other articles, or is over three
//     seconds later than the response to comanda's, by one vendor's dates or the shop's Date header. That header rules nothing
//     out if the record arrives late and another clock puts it near the send. No notice may say that comanda sent a refund
//     that it never made, and partial refunds within a line's price must raise no warning about that article.
//   - Sales and profit must be exact with --shelf. Otherwise they must lie within bounds, where the ground truth leaves open a
//     refund's share of the shipping, or an article's cost when its order was decided.
//   - The age of the newest USB backup is checked after each customer while a drive is plugged in. No backup is expected while
//     the box is down, but an overdue one must follow its start within a second. A run prints the median and the maximum.
//
// A nameless echo that comes while a refund or a line waits, and a courier's answer that can't be read, are only counted. A
// pardoned send must still be told, unless the other payment is cash that no system knows of, or whose record looks just like a
// copy.
//
// Every question and every stopped ticket is counted, also after a restore and under a wrong clock. It is needed if the world's
// books have a cause for it.
//
// A refund that the shop's admin makes by a line never fails, and its record is not deleted. The staff do not edit such an
// order's lines afterwards.
//
// A box whose clock is ahead of a vendor's takes the first orders after a restore for older ones, and stops their refunds. That
// is counted as needless, and is not red.
//
// Backups and lock files count as synced at once, and no cashier has the role cashier. Only with --shelf is a shop the gateway
// or the keeper of the stock.
//
// # One shelf
//
// Run it by .ci/simulate --seeds 1-20 --shelf --days 0.2 --orders 100 --storm 6. A WooCommerce and the counter sell the same
// six wares. The shop keeps the stock in half of the seeds, and comanda in the others. Refunds go through the shop by line,
// with the preset woocommerce. Some wares have no SKU, one has that of its parent, and the shop manages no stock of another.
// Where comanda keeps the stock, one was typed in by hand and needs a match.
//
// The judge keeps its own account of the shelf, from what people did. It takes stock whenever comanda has heard everything and
// no ticket waits, and at least every 25 rounds.
//
//   - The keeper's stock is the shelf's. Compared: Each ware. One that waits for a match may lack what web orders have taken
//     since its last count, and must then be listed. The goods of an order that was refunded before comanda accepted it count
//     as never sent.
//   - The other stock is right too. Compared: A shop that does not keep the stock has the figure of its own orders. If it does,
//     comanda shows none.
//   - Money goes back once, and cash reaches the shop's books. Compared: What the shop has paid out and recorded, beside the
//     staff's promises.
//   - The order is as it now stands. Compared: Its page, its debt and the courier's last version.
//   - Nobody clicks unless there is money to decide about. Compared: Each question and each stopped ticket. One without a cause
//     is red. A false warning is counted, and is red if the shop's dates or lines rule it out.
//   - A record moves no money. Compared: What the plug-ins of Openpay and Conekta pay to the card at a mere record. For those
//     and for an unknown payment method, a person must be asked to record cash.
//
// These runs have no restore, clock step, tax or shipping, and no other vendor or preset. Staff edit an order only while the
// shop shows all of its returns. TestStockFollowsAnyOrderOfActs in handlers/app has the other presets, and an edit that stands
// for a return.
//
// # Recovery
//
// The files recovery_test.go, repair*_test.go and anew_test.go have the steps of --recovery, and e2e/SIMULATION.md has their rules.
//
// An order that has really lost rows of movements, returns or remarks is exempt from the sums that follow from them: its
// statement, its receipt, its share of the reports, and the courier's figures. If it has lost returns, its earlier partial
// returns may be missing, and their goods may stay out of stock. If it came in comanda's own format and has lost movements, the
// gateway's webhooks about it may never arrive. Its sends and its account are still checked, and no sale at the till is exempt.
//
// # Workflows
//
// The files workflow_*_test.go have the scenario --workflows, and order_runs*_test.go have --order-runs. e2e/SIMULATION.md
// has their rules.
//
// # An application's outbox
//
// Run it by .ci/simulate --seeds 1-20 --outbox --days 0.1 --idle 1m. An application adds plain, ordered and scheduled tickets
// of three effects: two with or without keys and lookups, and one that is delivered at least once. Their services fail some tickets for ever, with 403, 404, 429, 500 or no
// answer, and have real outages. The box is killed or loses its power, and the staff retry, discard and give up tickets. They
// also resend done ones, repeat such a request, retry and discard all that match, and prune. The application then repeats
// pruned keys by the API and by INSERT. The calendar alone sets the steps, so two versions of comanda meet the same tickets and
// outages.
//
// The judge holds the longest gap between probes, that a ticket which arrives at a failing target gets one of the next two, and
// that a bad ticket goes to a person and a healthy one does not. It also holds rate, concurrency, Retry-After, the order of an
// aggregate and not_before, and that nothing is lost or done twice.
//
// All sends of an at-least-once ticket must have one key, any 2xx must end them, and a plain retry or discard must be all that
// its staff need. Its service moves to a new url, and the box goes back to a backup. Neither may bring such a ticket to a
// person, and nor may a restore stop a new ticket of a service that remembers keys.
//
// A resend must arrive once under a new key, however often it is asked for. A preview must have only tickets that match, and
// all of those that have stopped, and its act must take no other. Pruning must take the ended tickets and no stopped one.
// Nothing may be sent for a ticket that was discarded or pruned.
//
// A run prints two measures: how long the healthy tickets waited while their service would have taken them, and how many
// tickets an outage put in doubt. The waits leave out the tickets that needed a person.
package simulation
