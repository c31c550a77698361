// Package ticket has the tickets and errors of a Go program that runs comanda by package app. Importing it registers
// comanda's driver "sqlite" with database/sql.
//
// A program that only adds tickets imports package enqueue, which has the same types and errors and links far less.
package ticket

import (
	"comanda/schema/effect"
	_ "comanda/store" // registers the driver
	"comanda/store/enqueue"
)

type (
	// Ticket is one effect that is to happen.
	Ticket = enqueue.Ticket
	// Outbox is comanda's table of tickets, in the database of the caller's transaction. The zero value is usable.
	Outbox = enqueue.Outbox
	// Signal is an outside event for which a step of a run waits. Add its Ticket.
	Signal = enqueue.Signal
	// Cancellation cancels a run. Add its Ticket.
	Cancellation = enqueue.Cancellation
)

var (
	// ErrInvalid is Add's answer to a ticket that can't be carried out. The transaction is as it was.
	ErrInvalid = enqueue.ErrInvalid
	// ErrKeyTaken is Add's answer if the key belongs to a ticket with other content. The transaction is as it was.
	ErrKeyTaken = enqueue.ErrKeyTaken
	// ErrPermanent is wrapped by an effect's error if no other try can succeed. The ticket is then dead.
	ErrPermanent = effect.ErrPermanent
	// ErrUnavailable is wrapped by an effect's error if the service behind it is down. The ticket is tried again without
	// using up its retry budget. After five such errors in a row the circuit breaker opens, and single tickets probe it.
	ErrUnavailable = effect.ErrUnavailable
)

// SQLiteDSN is the name by which sql.Open("sqlite", …) shares the file at path with comanda: see [enqueue.SQLiteDSN].
func SQLiteDSN(path string) string { return enqueue.SQLiteDSN(path) }
