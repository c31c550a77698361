package inbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// reading is a delivery with the result of its mapping.
type reading struct {
	delivery shop.Delivery
	source   *Source
	result   mapping.Result
	event    []byte   // the batch that it is a part of, or nil
	parts    [][]byte // of a batch
	asked    []byte   // the shop's answer to its look-up, or nil
	err      error    // why it can't be used, or not yet
}

// readAll maps deliveries, with their look-ups.
func (b *Inbox) readAll(ctx context.Context, page []shop.Delivery) []reading {
	batches := b.batches(ctx, page)
	return readEach(page, func(d shop.Delivery) reading { return b.read(ctx, d, batches[d.Batch]) })
}

// readEach calls read for several deliveries at a time, and keeps their order.
func readEach(page []shop.Delivery, read func(shop.Delivery) reading) []reading {
	readings := make([]reading, len(page))
	var all errgroup.Group
	all.SetLimit(readWorkers)
	for i, d := range page {
		all.Go(func() error {
			readings[i] = read(d)
			return nil
		})
	}
	_ = all.Wait() // none of them returns an error
	return readings
}

// batches are the bodies of which some of the deliveries are parts, by id.
func (b *Inbox) batches(ctx context.Context, page []shop.Delivery) map[int64][]byte {
	bodies := map[int64][]byte{}
	for _, d := range page {
		if _, have := bodies[d.Batch]; have || d.Batch == 0 {
			continue
		}
		_ = b.director.DB.View(ctx, func(tx *outbox.Tx) error { // without it the mapping says what it misses
			whole, err := shop.In(tx).Delivery(d.Batch)
			bodies[d.Batch] = whole.Body
			return err
		})
	}
	return bodies
}

// ids are those of the source's events, orders and customers: they begin with its name.
func (s *Source) ids() order.Sender { return order.Sender{Prefix: triage.IDPrefix(s.Name)} }

// mapped is the delivery as its mapping sees it.
func (r reading) mapped() mapping.Delivery {
	headers := map[string]string{}
	_ = json.Unmarshal(r.delivery.Headers, &headers) // comanda wrote them
	d := mapping.Delivery{Body: r.delivery.Body, Event: r.event, Headers: headers, Asked: r.asked}
	if len(r.parts) == 1 {
		d.Body, d.Event = r.parts[0], r.delivery.Body
	}
	return d
}

// errNotYet wraps a failure that may pass, after which the delivery is tried again.
type errNotYet struct{ error }

func (e errNotYet) Unwrap() error { return e.error }

// read makes an order of a delivery, or finds out why it is none. A batch of several is left to settle, which makes
// deliveries of its parts.
func (b *Inbox) read(ctx context.Context, d shop.Delivery, event []byte) reading {
	r := reading{delivery: d, source: b.sources[d.Source], event: event, asked: d.Asked}
	if b.single(ctx, &r) {
		r.result, r.err = b.askAndMap(ctx, &r)
	}
	if !errors.Is(r.err, errDeadly) {
		b.deaths.release(d)
	}
	return r
}

// The pauses after which a delivery is tried again: 5 s, twice as long each time, an hour at most, for some three days.
const (
	firstPause = 5 * time.Second
	mostPause  = time.Hour
	mostTries  = 80

	mostTriesToFind = 7 // some ten minutes
)

func pauseAfter(tries int) time.Duration {
	return min(firstPause<<min(tries, 10), mostPause)
}

// takesBack reports whether the shop says that an order was cancelled or disputed, or that money of it went back.
func (r reading) takesBack() bool {
	if r.err != nil {
		return false
	}
	switch r.result.Kind {
	case mapping.Gone, mapping.News:
		return true
	case mapping.Order:
		return len(r.result.Report.Movements) > 0 || r.disputed()
	}
	return false
}

// isOrder reports whether the mapping has made an order of the delivery, if only as a version of one that is decided.
func (r reading) isOrder() bool {
	if r.err != nil {
		return false
	}
	return r.result.Kind == mapping.Order || r.isOnlyVersion()
}

// disputed reports whether the shop says that a dispute of the order is open or lost.
func (r reading) disputed() bool {
	d := r.result.Report.Dispute
	return d != nil && d.State != book.Failed
}

// settleFirst settles every delivery but those of fully paid orders, which it returns. So a cancellation or a part refund
// counts before an earlier delivery of the same order is decided.
func (b *Inbox) settleFirst(ctx context.Context, readings []reading) (paid []reading, err error) {
	var others, partly []reading
	for _, r := range readings {
		switch {
		case !r.isOrder():
			others = append(others, r)
		case r.takesBack():
			partly = append(partly, r)
		default:
			paid = append(paid, r)
		}
	}
	err = each(others, func(r reading) error { return b.settleOne(ctx, r) })
	if err != nil {
		return nil, err
	}
	return paid, b.decide(ctx, partly)
}

// settleOne commits the new state of a delivery that is no order.
func (b *Inbox) settleOne(ctx context.Context, r reading) error {
	err := b.director.DB.UpdateOptimistic(ctx, []string{r.result.OrderID}, r.settle)
	if err != nil {
		return b.orAside(ctx, r, err)
	}
	if errors.Is(r.err, errDeadly) {
		b.deaths.release(r.delivery)
		b.log.Error("a message that has ended the server twice is set aside", "source", r.source.Name, "delivery", r.delivery.ID)
	}
	return nil
}

// orderID names the order that a delivery is about, as far as that is known. Its refunds wait for the delivery.
func (r reading) orderID() string {
	if r.result.Sale != nil {
		return r.result.Sale.Order.OrderID
	}
	return cmp.Or(r.result.OrderID, r.delivery.OrderID)
}

// settle writes the new state of a delivery that is no paid order.
func (r reading) settle(tx *outbox.Tx) error {
	if r.err != nil {
		return r.settleFailed(tx)
	}
	switch r.result.Kind {
	case "": // a batch is not mapped, only its parts are
		return r.split(tx)
	case mapping.Gone:
		return r.cancel(tx)
	case mapping.News:
		return r.tellNews(tx)
	}
	orderID, err := r.skippedOrder(tx)
	if err != nil {
		return err
	}
	d := r.delivery
	d.State = shop.DeliverySkipped
	d.Reason = r.result.Why
	d.OrderID = orderID
	d.Asked = r.asked
	_, err = shop.In(tx).SettleDelivery(d)
	return err
}

// settleFailed has a delivery tried again after a pause if its failure may pass, and otherwise sets it aside for a person.
func (r reading) settleFailed(tx *outbox.Tx) error {
	d := r.delivery
	d.OrderID = r.orderID()
	d.Asked = r.asked
	var notYet errNotYet
	if errors.As(r.err, &notYet) {
		d.DueAt = tx.Now() + pauseAfter(d.Tries).Milliseconds()
		d.Reason = notYet.Error()
		return shop.In(tx).KeepWaiting(d)
	}
	d.State = shop.DeliveryAside
	d.Reason = translate.Text(r.err)
	_, err := shop.In(tx).SettleDelivery(d)
	return err
}

// split makes deliveries of their own of the parts of a batch, so that a bad one holds up no other.
func (r reading) split(tx *outbox.Tx) error {
	d := r.delivery
	d.State = shop.DeliverySplit
	d.Reason = fmt.Sprintf("%d in it", len(r.parts))
	first, err := shop.In(tx).SettleDelivery(d)
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	for _, part := range r.parts {
		child := shop.Delivery{Source: d.Source, CameBy: d.CameBy, Headers: d.Headers, Body: part, Batch: d.ID, Digest: digestOf(d.Headers, part)}
		if _, err := shop.In(tx).KeepDelivery(child); err != nil {
			return err
		}
	}
	return nil
}

// digestOf identifies a delivery: a repeat has the same digest.
func digestOf(headers, body []byte) []byte {
	h := sha256.New()
	h.Write(headers)
	h.Write([]byte{0})
	h.Write(body)
	return h.Sum(nil)
}
