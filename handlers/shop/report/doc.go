// Package report sums up a period in the shop's time zone, for the console and for `comanda report`: of
// one shop, or of a centre's boxes. It also lists the till's receipts of a period for the accountant.
//
// # Where net and sales less returns differ
//
//   - Only net counts shipping, fees, and lines without a price or a known article. A refund that names no article comes off shipping
//     and fees first.
//   - Only net counts the lines of an order that arrived before their articles were imported or added.
//   - An unfinished refund or dispute comes off sales at once, and off net when the money has gone back.
//   - After an edit or an exchange at the web shop, sales count the new lines on the day of the order. Net counts the difference when
//     it is paid back or reported as paid. WooCommerce reports no second payment.
//   - An order in the trash that nobody has cancelled counts as cancelled in net. It stays in sales, because its goods are out.
//   - Only net counts a refused order, or money given back beyond what was paid.
package report
