package shop

import (
	"comanda/schema/book"
	"comanda/store/internal/outbox"
)

// ListPage is one page of a target's list of refunds, as its settings read it.
type ListPage struct {
	Rows []book.Report   // one refund each, with the names of its payment if it has any
	Next []string        // further pages
	Miss outbox.Evidence // NotYet or NotSent if the page says that the target can't answer now
}

// Listing is the outcome of reading a target's list of a payment's refunds.
type Listing struct {
	Rows     []book.Report // as in ListPage
	Outage   *outbox.Reply // the target did not answer; its evidence is NotSent or NotYet
	Unusable string        // why rows may be missing although it did; without secrets
	Status   int           // of the last answer
}
