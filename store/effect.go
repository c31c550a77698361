package store

import (
	"errors"

	"comanda/store/outbox"
)

// These names join the effects and the relay, which don't import each other.

// Kind describes an effect: the names of its tickets, ledger rows and keys, and its entry in the graph.
type Kind struct {
	Name       string // "issue-refund"
	TicketType string // outbox.effect_type, "issue_refund"
	LedgerType string // ledger.effect_type, "refund"
	KeyPrefix  string // the name of its target, "refund", with which all keys but those of part refunds begin
	Mark       string // "E" acts on the world, "L" only reads
	Does       string // "moves money"
	Resource   string // the system that it shares with others: "payment gateway"
	SharedWith string // who else uses the resource: "the original charge"
	Rank       int    // position of its target in lists, from 1; targets without one follow by name
}

// Work is the part of a ticket that Carry is given.
type Work outbox.Work

// Act is the result of a successful Carry.
type Act struct{}

// InLab is the Act that Carry returns on success.
var InLab = Act{}

// ErrUndecodable is wrapped by an effect's error for a payload that it can't read. Such a ticket is not tried again.
var ErrUndecodable = errors.New("undecodable payload")
