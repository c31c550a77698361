package inbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/vendor"
	"comanda/schema/book"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// Before each send of a refund, a relay wishes that the order's own records be read at its shop. This file reads them,
// and keeps what is new as deliveries.

// wishAfter is how soon after a commit of another process the inbox looks for that relay's wishes.
const wishAfter = 200 * time.Millisecond

// recordsAPI is an API that can be asked for one order, as vendor.Client.Records says.
type recordsAPI interface {
	Records(ctx context.Context, refs map[string]string, take func(item []byte, headers map[string]string) error) error
}

// records is what this server can learn of one order.
func (s *Source) records() shop.Records {
	_, can := s.API.(recordsAPI)
	switch {
	case !can || s.Records == nil:
		return shop.NoRecords
	case s.Records.Whole:
		return shop.WholeRecords
	}
	return shop.RefundRecords
}

// mostWishes are taken of one source at a time. Each keeps a relay's worker waiting, so there are rarely more than a few.
const mostWishes = 64

// serveRecords grants the relays' wishes until ctx ends. No commit of this process wakes it, so orders cost it nothing.
func (b *Inbox) serveRecords(ctx context.Context) {
	sources := slices.DeleteFunc(b.Names(), func(name string) bool { return b.sources[name].records() == shop.NoRecords })
	if len(sources) == 0 {
		return
	}
	var reads sync.WaitGroup
	defer reads.Wait()
	db := b.director.DB
	db.Jobs().Run(ctx, wake.Job{Others: wishAfter, Bell: db.Shop.RecordWishes(), Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		next := wake.Asleep()
		for _, name := range sources {
			taken, err := b.takeWishes(ctx, name)
			if err != nil { // the lanes warn of a file that can't be used
				next = wake.Pause(passAfter)
				continue
			}
			for _, w := range taken {
				reads.Go(func() { b.grant(ctx, w) })
			}
			if len(taken) == mostWishes {
				next = wake.In(wishAfter)
			}
		}
		return next
	}})
}

// takeWishes returns the wishes for a source that this server is to grant. It writes only if there are some.
func (b *Inbox) takeWishes(ctx context.Context, source string) (taken []shop.RecordWish, err error) {
	var wanted []shop.RecordWish
	err = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		wanted, err = shop.In(tx).WantedRecords(source, mostWishes)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(wanted) == 0 {
		return nil, nil
	}
	err = b.director.DB.Update(ctx, func(tx *outbox.Tx) error {
		taken = nil
		for _, w := range wanted {
			ours, err := shop.In(tx).TakeWish(w)
			if err != nil {
				return err
			}
			if ours {
				taken = append(taken, w)
			}
		}
		return nil
	})
	return taken, err
}

// grant reads an order's records. Its deliveries are kept in the transaction that ends the wish, so the refund finds
// them unread. Those of a read that has failed halfway count too.
func (b *Inbox) grant(ctx context.Context, w shop.RecordWish) {
	began := time.Now()
	answer, failure := b.readRecords(ctx, b.sources[w.Source], w.OrderID)
	if ctx.Err() != nil { // the next start takes the wish over
		return
	}
	cause := shop.ReadFailed
	if time.Since(began) > shop.SlowRecords {
		cause = shop.ReadLate
	}
	kind := book.DateOfRecords
	if failure != nil {
		kind = book.DateOfEarlier
	}
	err := b.director.DB.Update(ctx, func(tx *outbox.Tx) error {
		for _, d := range answer.news {
			if err := shop.In(tx).KeepAnswered(d); err != nil {
				return err
			}
		}
		if err := noteShopsTime(tx, b.sources[w.Source], w, kind, began, answer.changedAt); err != nil {
			return err
		}
		switch {
		case failure == nil:
			return shop.In(tx).EndWish(w, "", "")
		case errors.Is(failure, vendor.ErrNoRecords):
			return shop.In(tx).DropWish(w)
		}
		return shop.In(tx).EndWish(w, cause, translate.Text(failure))
	})
	if err != nil { // the relay's wait has an end of its own
		b.log.Warn("an order's records were read, and can't be written down", "source", w.Source, "order_id", w.OrderID, "error", err)
		return
	}
	if len(answer.news) > 0 {
		b.Wake()
	}
}

// readRecords asks the shop for an order.
func (b *Inbox) readRecords(ctx context.Context, s *Source, orderID string) (answer recordsAnswer, err error) {
	var row shop.Sale
	err = b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		row, _, err = shop.In(tx).Sale(orderID)
		return err
	})
	if err != nil {
		return answer, err
	}
	sold, err := mapping.Read(row.Sale)
	if err != nil {
		return answer, vendor.ErrNoRecords
	}
	answer = recordsAnswer{source: s, orderID: orderID}
	err = s.API.(recordsAPI).Records(ctx, sold.Refs, func(item []byte, headers map[string]string) error {
		return b.takeRecord(ctx, &answer, item, headers)
	})
	if err != nil {
		return answer, err
	}
	return answer, answer.unusable
}

// recordsAnswer collects the items with which a shop answers for one order.
type recordsAnswer struct {
	source    *Source
	orderID   string
	news      []shop.Delivery // the items that say something new
	unusable  error           // the first reason for which an item was not read whole
	changedAt int64           // the order's last change by the shop's clock, or 0
}

// takeRecord adds one item to the answer. An odd item is no error, since it must not hide the others.
func (b *Inbox) takeRecord(ctx context.Context, answer *recordsAnswer, item []byte, headers map[string]string) error {
	kept, _ := json.Marshal(headers) // texts always marshal
	d := shop.Delivery{Source: answer.source.Name, CameBy: shop.ByPull, Headers: kept, Body: item, Digest: digestOf(kept, item)}
	r := reading{source: answer.source, delivery: d}
	fault := b.mapRecords(ctx, &r)
	answer.unusable = cmp.Or(answer.unusable, fault)
	if r.err != nil {
		return nil
	}
	named := r.orderID()
	if named != "" && named != answer.orderID { // as a cache may answer
		answer.unusable = cmp.Or(answer.unusable, errAnotherOrder)
		return nil
	}
	if r.result.Report != nil {
		answer.changedAt = max(answer.changedAt, r.result.Report.At)
	}
	known, err := b.changesNothing(ctx, r)
	if err != nil {
		return err
	}
	if !known {
		answer.news = append(answer.news, r.delivery)
	}
	return nil
}

var errAnotherOrder = errors.New("the shop has answered with another order")

// noAnswer stands for a look-up that has failed. The mapping sees what it sees without one, and the delivery waits for none.
var noAnswer = []byte("null")

// mapRecords maps an item with a look-up of its own, which may bring a gateway's ids although the order has not changed.
// It returns why the item was not read whole. Unless r.err is set too, the item counts without the look-up.
func (b *Inbox) mapRecords(ctx context.Context, r *reading) error {
	if !b.single(ctx, r) {
		return r.err // the lane reads the parts of a batch
	}
	lookup, _, err := b.lookup(ctx, *r)
	if err != nil {
		r.err = err
		return err
	}
	if lookup.Address == "" {
		r.result, r.err = b.mapOne(ctx, *r)
		return r.err
	}
	r.result, r.err = b.mapWithAnswer(ctx, r, lookup.Address)
	if r.err == nil {
		r.keepAnswer()
		return nil
	}
	failure := r.err
	if lookup.Optional {
		r.asked = noAnswer
		r.result, r.err = b.mapOne(ctx, *r)
		r.keepAnswer()
	}
	return failure
}

// keepAnswer makes the look-up's answer a part of the delivery, so that the same item with another answer is no repeat.
func (r *reading) keepAnswer() {
	if r.asked == nil {
		return
	}
	r.delivery.Asked = r.asked
	r.delivery.Digest = digestOf(r.delivery.Digest, r.asked)
}
