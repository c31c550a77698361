// Package report sums up a period in the shop's time zone, for the console and for `comanda report`: of
// one shop, or of a centre's boxes. It also lists the till's receipts of a period for the accountant.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
package report
