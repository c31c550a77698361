// Package shop knows what tickets are for: orders and their decisions, the deliveries of a shop's own system, customers
// and credit, the book of money, rules, and an operator's acts.
//
// Start at decisions.go for a new order, and at hooks.go for all that follows when the outbox changes a ticket. The files
// book_*.go keep the book; the statement itself is the pure function in schema/book.
//
// It calls the outbox for every move of a ticket; ticket_causes.go has the sentences that it writes into them. It
// tells package stock of goods that have moved. Of package backup it uses the list of a restore's refunds and a slice of
// orders. It marks orders as stale for the order index and counts payments in its totals. Of that index it reads only
// how far it has come.
//
// # A rule
//
// The statements that add a ticket, make it done or record its failure reach rules_tickets.go through the hooks, in the same
// transaction. The table rules is read once a commit, so every process follows the last start. If a done refund fails later,
// its unsent refund.done tickets are discarded, and are made again when it succeeds. A stopped refund or delivery stops its
// decided ticket too. A refund that another program inserts triggers no refund.decided.
//
// # The book of money
//
// The statement's gate asks by names and people's words alone, and only the sums join reports by their amounts
// (schema/book/doc.go). Such joins are stored only by an upgrade, and questions never; the table questions only finds the
// orders that have some. A refund ticket without a row counts as a return of its amount, so the director writes nothing to the
// book.
//
// Following a book (book_follow.go) also plans the checks of refunds that can still fail (rechecks.go). A sale that had ended
// when it first arrived has only an outline (sales_outline.go). That gives it a book once money has gone back, and a failed
// refund of it raises a question.
//
// Orders that are followed or gated together share their reads (preload.go). An order that is touched meanwhile is read again,
// and so is every order once a movement is stored (TestPreloadedBookFollowsChanges).
//
// A payment with the source (till) marks an order of the till: nothing stops its lines, and its returns are rows of the book
// without a refund ticket (book_till.go, TestSaleGetsNoRefundTicket).
//
// # Money paid by hand
//
// A note of cash for a web order gets a name as its key, if the table shop_books has the order's source. Following the book
// then adds a ticket that records it at the shop, or asks a person (book_by_hand.go). The shop's record carries that name, so
// both are one refund. The ticket goes to the refund target and is no refund: it has its own gate, no limit and no return. It
// stands in for the return's refund when the goods go back (TestCashAtTheTillIsRecordedAtTheShop, TestARecordIsMadeOnce).
//
// # An account
//
// addEntry in credit_entries.go is the only writer of balances, and an entry's key makes it count once. An unpaid order's share
// follows its statement (credit_shares.go). Payments are added to index_totals when they are noted, and a recount keeps them,
// since forgetting a customer erases the entries.
//
// # Stock after a change at the shop
//
// The remark out has the shop's own count of an order's pieces. From it, the newest lines and the returns, stock_out.go works
// out how many pieces should be out. stock_follow.go adds a ticket for the difference to what has moved, and a remark moved
// that counts it. Where the shop keeps the stock, only pieces that it has put back or taken twice get a ticket
// (TestStockFollowsAnyOrderOfActs). A change waits in stock_waits until its decided line is done, and an order whose stock has
// followed is not taken back for a rejected line.
//
// # Refused requests
//
// refused_bodies keeps 4 KiB of each of the newest 1,000. So that a flood can't wear the disk out, it takes one a second, up to
// 100 different orders at once, and far fewer unsigned ones.
//
// # Rare limits
//
//   - A refund by hand in the moment of comanda's own can pass for a later one, and raise no warning, if the web shop reports
//     it late, a proxy dates the shop's responses minutes too early, and the shop's clock is over a minute from the gateway's.
//   - If a gateway or web shop gives no usable date, comanda may warn of a double payment that did not happen. If your web
//     shop's clock is over 15 minutes slow, its copy of a refund can count as a second one, unless comanda has read both
//     vendors' clocks for a refund of that order. "Home" warns you when a source's list shows a clock that is five minutes or
//     more from the box's.
//   - To tell a later refund from a double payment, comanda compares the dates that one gateway or web shop gives the two
//     refunds.
//   - If a refund is pending again, as when the buyer's bank has sent it back, comanda asks until it ends. It tells you if that
//     takes too long, and also if it gives up after five weeks without a usable response.
//   - If your staff record the cash of an Openpay order in WooCommerce, "Attention" warns that the customer may have been paid
//     twice. Articles that you restock in comanda need no record: they return to comanda's stock, or to the web shop's if
//     comanda moves that one.
//   - A refund that the web shop has made itself has its record already, so a second record is never taken for its copy.
//   - comanda warns you when an article is refunded more often than it was sold, and for more than it cost.
//   - When an order on account is returned, what the customer had already paid by payments of debt stays on the account in
//     their favour, unless you enter the return as one that you pay in cash.
//
// # Keys of an application
//
// If your ticket has a key that an order needs later, the order's ticket gets that key with the suffix %comanda. Such a refund
// waits in review, since your ticket may have paid the customer. If the order came first, your INSERT counts as a repeat.
package shop
