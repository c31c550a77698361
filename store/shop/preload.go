package shop

import (
	"errors"
	"slices"

	"comanda/store/outbox"
)

// The rules of the book are written for one order at a time. To spare a batch the N+1 queries, the first read of a kind
// is made for the whole batch, and the other orders take their rows from that result.

// preload is the state of one batch. A row is handed out once, so a caller that has changed it gets a fresh read.
type preload struct {
	orders  []string // whose preloaded rows are still valid
	tickets []int64

	books     preloaded[string, *OrderBook]
	origins   preloaded[string, origin]
	handovers preloaded[string, *handover]
	garbled   preloaded[int64, Garbled]
	news      preloaded[int64, newsHint]
}

// preloaded holds the rows of one kind by key. It is nil until they are first needed. It has no methods, since every package
// that uses a Tx would compile them for each kind.
type preloaded[K comparable, V any] map[K]V

// Preload runs fn, in which Goods, AskGate, RefundWait, WantLists, Garbled and ApplyNews share their statements among
// these tickets. fn must not begin an attempt or move a ticket before it asks about another ticket of the same order,
// since the answer would not show that change.
func (tx *Tx) Preload(tickets []outbox.Ticket, fn func() error) error {
	var batch preload
	for _, t := range tickets {
		batch.tickets = append(batch.tickets, t.ID)
		if !slices.Contains(batch.orders, t.AggregateID) {
			batch.orders = append(batch.orders, t.AggregateID)
		}
	}
	return tx.inBatch(batch, fn)
}

// inBatch also ends a batch that encloses it, since that one is not told of fn's changes.
func (tx *Tx) inBatch(batch preload, fn func() error) error {
	tx.batch = &batch
	defer func() { tx.batch = nil }()
	return fn()
}

// preloading returns the present batch, or an empty one.
func (tx *Tx) preloading() *preload {
	if tx.batch == nil {
		return &preload{}
	}
	return tx.batch
}

// invalidate has an order's rows read afresh from now on.
func (p *preload) invalidate(orderID string) {
	p.orders = slices.DeleteFunc(p.orders, func(id string) bool { return id == orderID })
}

// takeRow returns the row of a key, or the zero value if read finds none. batch has the keys whose rows may be preloaded.
func takeRow[K comparable, V any](p *preloaded[K, V], key K, batch []K, read func(keys []K) (map[K]V, error)) (row V, err error) {
	if len(batch) > 1 && *p == nil && slices.Contains(batch, key) {
		if err := preloadRows(p, batch, read); err != nil {
			return row, err
		}
	}
	row, isPreloaded := (*p)[key]
	if isPreloaded && slices.Contains(batch, key) {
		delete(*p, key)
		return row, nil
	}
	rows, err := read([]K{key})
	return rows[key], err
}

func preloadRows[K comparable, V any](p *preloaded[K, V], batch []K, read func(keys []K) (map[K]V, error)) error {
	*p = preloaded[K, V]{}
	rows, err := read(batch)
	if errors.Is(err, ErrUnreadable) { // only a read of its own tells whose amount that is
		return nil
	}
	if err != nil {
		return err
	}
	for _, key := range batch {
		(*p)[key] = rows[key]
	}
	return nil
}
