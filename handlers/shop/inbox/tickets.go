package inbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/acts/ticketform"
	"comanda/handlers/shop/mapping"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/shop"
)

// MapTickets maps a delivery of a source with tickets, and checks each ticket as the API does. It returns at least one, or else the
// reason why the delivery is skipped. verbatim is Options.Verbatim.
func (s *Source) MapTickets(ctx context.Context, d mapping.Delivery, verbatim func(string) bool) ([]outbox.NewTicket, string, error) {
	mapped, skipped, err := s.Mapping.Tickets(ctx, d)
	if err != nil {
		return nil, "", err
	}
	var tickets []outbox.NewTicket
	for _, m := range mapped {
		if !slices.Contains(s.Tickets, m.EffectType) {
			return nil, "", fmt.Errorf("map gave a ticket of the type %.50q, and this source may add only %s",
				m.EffectType, strings.Join(s.Tickets, ", "))
		}
		t := outbox.NewTicket{AggregateID: m.AggregateID, EffectType: m.EffectType, Key: m.Key, Payload: m.Payload}
		if m.NotBefore != "" {
			t.NotBefore, err = ticketform.ParseNotBefore(m.NotBefore)
			if err != nil {
				return nil, "", fmt.Errorf("map gave a ticket that is refused: %w", err)
			}
		}
		effect := ticketform.Effect{LedgerType: t.EffectType, Verbatim: verbatim != nil && verbatim(t.EffectType)}
		if err := ticketform.Check(t, effect); err != nil {
			return nil, "", fmt.Errorf("map gave a ticket that is refused: %w", err)
		}
		tickets = append(tickets, t)
	}
	return tickets, skipped, nil
}

// ticketReading is a delivery of a source with tickets, after its mapping.
type ticketReading struct {
	delivery shop.Delivery // without tickets it has its final State and Reason
	tickets  []outbox.NewTicket
	parts    []ticketReading // of a batch
}

// readTickets maps a delivery, and each part of a batch. event is the batch that d is a part of, or nil. A delivery that can't be
// mapped is set aside, so the only error is that of ctx.
func (b *Inbox) readTickets(ctx context.Context, s *Source, d shop.Delivery, event []byte) (ticketReading, error) {
	defer b.deaths.release(d)
	r := reading{delivery: d, source: s, event: event}
	read := ticketReading{delivery: d}
	var skipped string
	var failure error
	isSplit := s.Each != "" && event == nil
	if isSplit {
		failure = b.runWithRetries(r, func() (err error) {
			r.parts, err = s.Mapping.Split(ctx, d.Body)
			return err
		})
	}
	if failure == nil {
		if isSplit && len(r.parts) != 1 {
			return b.readParts(ctx, r)
		}
		failure = b.runWithRetries(r, func() (err error) {
			read.tickets, skipped, err = s.MapTickets(ctx, r.mapped(), b.verbatim)
			return err
		})
	}
	switch {
	case ctx.Err() != nil:
		return ticketReading{}, ctx.Err()
	case failure != nil:
		read.delivery.State, read.delivery.Reason = shop.DeliveryAside, failure.Error()
	case len(read.tickets) == 0:
		read.delivery.State, read.delivery.Reason = shop.DeliverySkipped, skipped
	}
	return read, nil
}

// runWithRetries is runExpressions with no pause between its tries. Timers don't wait for a postponed delivery, so none is postponed.
func (b *Inbox) runWithRetries(r reading, run func() error) error {
	for r.delivery.Tries = 0; ; r.delivery.Tries++ {
		err := b.runExpressions(r, run)
		if !errors.As(err, new(errNotYet)) {
			return err
		}
	}
}

// readParts makes deliveries of their own of the parts of a batch, so that a bad one is set aside alone.
func (b *Inbox) readParts(ctx context.Context, batch reading) (ticketReading, error) {
	d := batch.delivery
	d.State, d.Reason = shop.DeliverySplit, fmt.Sprintf("%d in it", len(batch.parts))
	read := ticketReading{delivery: d}
	for _, body := range batch.parts {
		digest := digestOf(d.Digest, body) // the mapping may read the batch, so an equal part of another is no repeat
		part := shop.Delivery{Source: d.Source, CameBy: d.CameBy, Headers: d.Headers, Body: body, Digest: digest}
		readPart, err := b.readTickets(ctx, batch.source, part, d.Body)
		if err != nil {
			return ticketReading{}, err
		}
		read.parts = append(read.parts, readPart)
	}
	return read, nil
}

// keepWithTickets commits a new webhook together with its tickets, and reports whether it is new.
func (b *Inbox) keepWithTickets(ctx context.Context, s *Source, d shop.Delivery) (fresh bool, err error) {
	r, err := b.readTickets(ctx, s, d, nil)
	if err != nil {
		return false, err
	}
	keep := func(tx *outbox.Tx) (err error) {
		fresh, err = r.write(tx, shop.In(tx).KeepSettledDelivery)
		return err
	}
	database := b.director.DB
	if len(r.parts) > 0 { // they need the id of their batch, which an optimistic transaction can't read
		err = database.Accept(ctx, keep)
	} else {
		err = database.AcceptOptimistic(ctx, r.keys(), keep)
	}
	if db.AgainstRules(err) {
		r = b.refusedByDatabase(r, err)
		err = database.Accept(ctx, keep)
	}
	return fresh, err
}

// replayTickets is the pass of a source with tickets. Only deliveries that a person has retried wait for it, and they keep their order.
func (l *lane) replayTickets(ctx context.Context) (more bool, err error) {
	page, err := l.waiting(ctx, 0)
	if err != nil {
		return false, err
	}
	batches := l.batches(ctx, page)
	for _, d := range page {
		r, err := l.readRetried(ctx, d, batches[d.Batch])
		if err != nil {
			return false, err
		}
		settle := func(tx *outbox.Tx) error {
			_, err := r.write(tx, shop.In(tx).SettleDelivery)
			return err
		}
		err = l.director.DB.Update(ctx, settle)
		if db.AgainstRules(err) {
			r = l.refusedByDatabase(r, err)
			err = l.director.DB.Update(ctx, settle)
		}
		if err != nil {
			return false, err
		}
	}
	return len(page) > 0, nil
}

// readRetried keeps a part from being split again after its batch has lost its body.
func (l *lane) readRetried(ctx context.Context, d shop.Delivery, batch []byte) (ticketReading, error) {
	if d.Batch != 0 && batch == nil {
		batch = []byte("null")
	}
	return l.readTickets(ctx, l.source, d, batch)
}

// refusedByDatabase sets a delivery aside whose tickets break a constraint, since every further try would fail too.
func (b *Inbox) refusedByDatabase(r ticketReading, err error) ticketReading {
	d := r.delivery
	b.log.Error("a message was set aside whose tickets the database refuses", "source", d.Source, "error", err)
	d.State, d.Reason = shop.DeliveryAside, "the database refuses its tickets: "+err.Error()
	return ticketReading{delivery: d}
}

// keys name what write reads and then changes.
func (r ticketReading) keys() []string {
	return append([]string{string(r.delivery.Digest)}, r.ticketKeys()...)
}

func (r ticketReading) ticketKeys() (keys []string) {
	for _, t := range r.tickets {
		keys = append(keys, t.Key)
	}
	return keys
}

// write stores the delivery by settle, and then adds its tickets or its parts. If settle reports false, the delivery was settled before
// and nothing is added: a person may have closed it.
func (r ticketReading) write(tx *outbox.Tx, settle func(shop.Delivery) (bool, error)) (first bool, err error) {
	d, newTickets, err := r.outcome(tx)
	if err != nil {
		return false, err
	}
	first, err = settle(d)
	if err != nil {
		return false, err
	}
	switch {
	case !first:
		return false, nil
	case len(r.parts) > 0:
		return true, r.writeParts(tx)
	case len(newTickets) > 0:
		err = addTickets(tx, d.Source, newTickets)
	}
	return true, err
}

// addTickets logs the source of each signal, since a run shows who has sent it.
func addTickets(tx *outbox.Tx, source string, tickets []outbox.NewTicket) error {
	if _, err := tx.InsertTickets(tickets...); err != nil {
		return err
	}
	for _, t := range tickets {
		if !form.GoesToRun(t.EffectType) {
			continue
		}
		if err := shop.Operator(tx).LogSender(t.Key, "webhook "+source); err != nil {
			return err
		}
	}
	return nil
}

func (r ticketReading) writeParts(tx *outbox.Tx) error {
	batch, err := shop.In(tx).DeliveryID(r.delivery.Source, r.delivery.Digest)
	if err != nil {
		return err
	}
	for _, part := range r.parts {
		part.delivery.Batch = batch
		if _, err := part.write(tx, shop.In(tx).KeepSettledDelivery); err != nil {
			return err
		}
	}
	return nil
}

// outcome returns the delivery in its final state, and the tickets whose keys are new. If a key belongs to a ticket with other content,
// the delivery is set aside and none is added.
func (r ticketReading) outcome(tx *outbox.Tx) (d shop.Delivery, newTickets []outbox.NewTicket, err error) {
	d = r.delivery
	if len(r.tickets) == 0 {
		return d, nil, nil
	}
	d.TicketKeys = r.ticketKeys()
	for _, t := range r.tickets {
		holder, isTaken, err := shop.Operator(tx).KeyHolder(t.Key)
		if err != nil {
			return d, nil, err
		}
		if !isTaken {
			newTickets = append(newTickets, t)
			continue
		}
		hasOnlyKey := holder.EffectType == "" // it was discarded and pruned, so nothing is left to compare
		if !hasOnlyKey && !outbox.SameTicket(t, holder, time.UnixMilli(tx.Now())) {
			d.State = shop.DeliveryAside
			d.Reason = fmt.Sprintf("ticket %d has the key %q and other content: a new ticket needs a key of its own", holder.ID, t.Key)
			return d, nil, nil
		}
	}
	if len(newTickets) == 0 {
		d.State, d.Reason = shop.DeliveryKnown, keyList(r.tickets)
	} else {
		d.State, d.Reason = shop.DeliveryDecided, keyList(newTickets)
	}
	return d, newTickets, nil
}

// keyList lets a person find the tickets of a delivery.
func keyList(tickets []outbox.NewTicket) string {
	const most = 5
	var keys []string
	for _, t := range tickets[:min(len(tickets), most)] {
		keys = append(keys, t.Key)
	}
	if len(tickets) > most {
		keys = append(keys, "…")
	}
	return strings.Join(keys, ", ")
}
