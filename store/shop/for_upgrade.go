package shop

import (
	"slices"
	"strings"
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// What package upgrade needs of the book. These are functions, since a method of Tx would become one of outbox.Tx.

// StoreReturns writes returns that have their sequence numbers.
func StoreReturns(tx *Tx, all []OfOrder[book.Return]) error { return tx.insertReturns(all...) }

// StoreMovements writes movements that have their sequence numbers.
func StoreMovements(tx *Tx, all []book.Movement) error { return tx.storeMovements(all) }

// StoreRemark writes a remark that has its sequence number.
func StoreRemark(tx *Tx, orderID string, r book.Remark) error { return tx.storeRemark(orderID, r) }

// PlaceMovement fills in the order or the payment that a movement lacks, and the return that its key pays.
func PlaceMovement(tx *Tx, m *book.Movement) (err error) {
	if m.OrderID == "" {
		_, m.OrderID, err = tx.ordersPaidBy(m.Payment)
	} else if m.Payment == "" {
		m.Payment, err = PaymentOf(tx, m.OrderID)
	}
	if err != nil {
		return err
	}
	return tx.findTicketOf(m)
}

// olderBook lacks the columns that have come since schema 47.
var olderBook = bookQueries{
	orders:    strings.Replace(sqlBookOrders, "s.outline", "''", 1),
	movements: strings.Replace(sqlBookMovements, movementColumns, OlderMovementColumns, 1),
}

// ReadOlderBook is ReadBook in a database that may still have schema 47.
func ReadOlderBook(tx *Tx, orderID string) (*OrderBook, error) {
	return readBookBy(tx, olderBook, orderID)
}

// WasAsked reports whether the index has an open question of a topic for the order.
func WasAsked(b *OrderBook, t book.Topic) bool {
	return slices.ContainsFunc(strings.Fields(b.askedIDs), func(id string) bool { return strings.HasPrefix(id, string(t)+":") })
}

// WasAskedAs reports whether the index has the question with an id.
func WasAskedAs(b *OrderBook, id string) bool { return strings.Contains(" "+b.askedIDs, " "+id+"=") }

// IndexBook brings the index of questions in line with a book, and marks the order as stale for the order index.
func IndexBook(tx *Tx, b *OrderBook) error {
	if err := tx.indexQuestions(b); err != nil {
		return err
	}
	return tx.orderChanged(b.OrderID)
}

// GateWaiting is the part of follow that parks and stops tickets. The rest of it would write to a customer's history. It
// returns the book as it stands afterwards.
func GateWaiting(tx *Tx, orderID string) (*OrderBook, error) {
	b, err := OpenBook(tx, orderID)
	if err != nil {
		return nil, err
	}
	parks := slices.ContainsFunc(b.Returns, func(r book.Promised) bool { return r.Status == outbox.StatusPending && b.Gate(r.Key) != nil })
	if parks {
		if err := outbox.PresumeSentOf(tx.outboxTx, orderID); err != nil { // before any ticket is taken for unsent
			return nil, err
		}
		b, err = ReadBook(tx, orderID)
		if err != nil {
			return nil, err
		}
	}
	if b, err = tx.dropNeverPaid(b); err != nil {
		return nil, err
	}
	if err := tx.parkRefunds(b); err != nil {
		return nil, err
	}
	if err := tx.stopGoods(b); err != nil {
		return nil, err
	}
	return ReadBook(tx, orderID)
}

// BeginRechecksLate begins an order's round of checks at the age that its newest refund has, up to a bound.
func BeginRechecksLate(tx *Tx, b *OrderBook, oldest time.Duration) error {
	newest, some := b.newestStanding()
	if !some {
		return nil
	}
	ageMS := min(max(0, tx.Now()-newest.KnownAt), oldest.Milliseconds())
	return tx.beginRechecks(map[string]int64{b.OrderID: newest.Seq}, time.Duration(ageMS)*time.Millisecond+firstRecheck)
}
