// Package report sums up a day, a week or a month in the shop's time zone, for the console and for `comanda report`.
package report
