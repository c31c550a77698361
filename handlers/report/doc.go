// Package report sums up a period in the shop's time zone, for the console and for `comanda report`: of
// one shop, or of a centre's boxes. It also lists the till's receipts of a period for the accountant.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
//
// # Where net and sales less returns differ
//
//   - Each case says first what the page Day does, and then what "Sales less returns" does.
//   - Shipping, fees, and lines without a price or an article of yours: Counts them. Leaves them out. A refund that names no
//     article comes off shipping and fees first.
//   - An order that arrived before you imported or added its articles: Counts it. Leaves those lines out, also after the
//     import.
//   - A refund or dispute that is not finished: Takes it off when the money has gone back. Takes it off at once.
//   - An edit or an exchange at the web shop: Counts the difference when it is paid back, or when the web shop reports it as
//     paid. WooCommerce reports no second payment. Counts the new lines on the day of the order.
//   - An order in the trash that nobody has cancelled: Counts it as cancelled. Counts it as sold, because its goods are still
//     out.
//   - A refused order, or more given back than was paid: Counts all the money. Counts nothing for it.
package report
