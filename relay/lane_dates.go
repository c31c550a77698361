package relay

import (
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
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

// datesOf returns the dates in a target's response about a refund. By them the book tells a later refund from a double payment.
func (l *lane) datesOf(j *job, dates outbox.ResponseDates, receipt string, arrived arrival) []book.VendorDate {
	if !j.reads.hasOrder {
		return nil
	}
	clock := book.Gateway
	if l.remote.IsShop {
		clock = book.Shop
	}
	header := book.VendorDate{Return: j.ticket.Key, Kind: book.DateOfResponse, Clock: clock, Date: dates.Header, Latency: arrived.latency.Milliseconds()}
	refund := book.VendorDate{Return: j.ticket.Key, Kind: book.DateOfRefund, Clock: clock, Date: dates.Made, Receipt: receipt}
	var given []book.VendorDate
	for _, d := range []book.VendorDate{header, refund} {
		if d.Date <= 0 {
			continue
		}
		d.Known = arrived.at
		given = append(given, d)
	}
	return given
}

// noteDates gives the book the dates in one response.
func (l *lane) noteDates(tx *outbox.Tx, j *job, dates outbox.ResponseDates, receipt string, arrived arrival) error {
	return shop.In(tx).NoteVendorDates(map[string][]book.VendorDate{j.ticket.AggregateID: l.datesOf(j, dates, receipt, arrived)})
}

// noteResultDates is noteDates for the replies to a set of sends.
func (l *lane) noteResultDates(tx *outbox.Tx, jobs []*job) error {
	byOrder := map[string][]book.VendorDate{}
	for _, j := range jobs {
		dates := l.datesOf(j, j.result.reply.Dates, j.result.reply.Receipt, j.result.arrived)
		if len(dates) > 0 {
			byOrder[j.ticket.AggregateID] = append(byOrder[j.ticket.AggregateID], dates...)
		}
	}
	return shop.In(tx).NoteVendorDates(byOrder)
}
