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
package shop
