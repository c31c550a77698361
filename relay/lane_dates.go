package relay

import (
	"time"

	"comanda/schema/book"
	"comanda/store"
)

// noteDates gives the book the dates in a target's response about a refund, by which it tells a later refund from a double
// payment. began is the uptime before the request.
func (l *lane) noteDates(tx *store.Tx, j *job, dates store.ResponseDates, receipt string, began time.Duration) error {
	if !j.reads.hasOrder {
		return nil
	}
	clock := book.Gateway
	if l.remote.IsShop {
		clock = book.Shop
	}
	latency := l.uptime() - began
	header := book.VendorDate{Return: j.ticket.Key, Kind: book.DateOfResponse, Clock: clock, Date: dates.Header, Latency: latency.Milliseconds()}
	refund := book.VendorDate{Return: j.ticket.Key, Kind: book.DateOfRefund, Clock: clock, Date: dates.Made, Receipt: receipt}
	for _, d := range []book.VendorDate{header, refund} {
		if d.Date <= 0 {
			continue
		}
		if err := shopOf(tx).NoteVendorDate(j.ticket.AggregateID, d); err != nil {
			return err
		}
	}
	return nil
}
