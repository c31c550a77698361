package relay

import (
	"time"

	"comanda/schema/book"
	"comanda/store"
)

// arrival is when a response came. It is measured before its transaction, which may run several times.
type arrival struct {
	at      book.Uptime
	latency time.Duration
}

// arrivedNow is the arrival of the response to a request that began at an uptime.
func (l *lane) arrivedNow(began time.Duration) arrival {
	boot, ms := l.r.opt.DB.AgeClock()
	return arrival{at: book.Uptime{Boot: boot, MS: ms}, latency: l.uptime() - began}
}

// noteDates gives the book the dates in a target's response about a refund, by which it tells a later refund from a double
// payment.
func (l *lane) noteDates(tx *store.Tx, j *job, dates store.ResponseDates, receipt string, arrived arrival) error {
	if !j.reads.hasOrder {
		return nil
	}
	clock := book.Gateway
	if l.remote.IsShop {
		clock = book.Shop
	}
	header := book.VendorDate{Return: j.ticket.Key, Kind: book.DateOfResponse, Clock: clock, Date: dates.Header, Latency: arrived.latency.Milliseconds()}
	refund := book.VendorDate{Return: j.ticket.Key, Kind: book.DateOfRefund, Clock: clock, Date: dates.Made, Receipt: receipt}
	for _, d := range []book.VendorDate{header, refund} {
		if d.Date <= 0 {
			continue
		}
		d.Known = arrived.at
		if err := shopOf(tx).NoteVendorDate(j.ticket.AggregateID, d); err != nil {
			return err
		}
	}
	return nil
}
