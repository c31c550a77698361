package inbox

import (
	"errors"
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// noteShopsTime keeps what the shop's clock shows by its last Date header, after a read of an order's records has ended or
// failed. It places the send that follows on the clock that dates the shop's records. changedAt is the order's last change
// by that clock.
func noteShopsTime(tx *outbox.Tx, s *Source, w shop.RecordWish, kind book.DateKind, began time.Time, changedAt int64) error {
	clock, has := s.API.(datedAPI)
	if !has {
		return nil
	}
	now, known := clock.Now()
	if !known {
		return nil
	}
	latency := time.Since(began)
	latest := now.Add(latency + time.Second) // a header has whole seconds
	if latest.UnixMilli() < changedAt {      // a proxy with a slow clock has written it
		return nil
	}
	ticket, err := tx.Ticket(w.Ticket)
	if errors.Is(err, outbox.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	date := book.VendorDate{Return: ticket.Key, Kind: kind, Clock: book.Shop, Date: now.UnixMilli(), Latency: latency.Milliseconds()}
	return shop.In(tx).NoteVendorDates(map[string][]book.VendorDate{w.OrderID: {date}})
}
