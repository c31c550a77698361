package retain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// A webhook often has a buyer's name and address, and the customer's id stands only in the run that it signals. The reverse
// happens too. The keys of its tickets link a webhook to that run.

const (
	// A shop's deliveries are found by their orders.
	sqlWebhooksAmong = `SELECT ` + shop.ListedColumns + ` FROM deliveries WHERE id > $1 AND id <= $2 AND has_body = 1 AND order_id = ''`
	sqlOneWebhook    = `SELECT ` + shop.ListedColumns + ` FROM deliveries WHERE id = CAST($1 AS BIGINT)`
)

// traceFromWebhooks adds the tickets of the deliveries that name the customer.
func (d *DB) traceFromWebhooks(ctx context.Context, t *traces) error {
	return d.viewEach(ctx, t.deliveries, func(tx *Tx, id string) error {
		delivery, _, err := db.First(tx.sql, sqlOneWebhook, []any{id}, shop.ScanDelivery)
		if err != nil {
			return err
		}
		if delivery.State != shop.DeliveryDecided && delivery.State != shop.DeliveryKnown { // its keys may be those of other tickets
			return nil
		}
		tickets, err := tx.ticketsOfOneRun(delivery.TicketKeys)
		t.tickets = append(t.tickets, tickets...)
		return err
	})
}

// ticketsOfOneRun returns nothing unless all keys concern one run or chain. Otherwise some may be another customer's.
func (tx *Tx) ticketsOfOneRun(keys []string) (tickets []string, err error) {
	chains := map[string]bool{}
	for _, key := range keys {
		ticket, found, err := outbox.TicketByKey(tx.outboxTx, key)
		if err != nil {
			return nil, err
		}
		if !found {
			return nil, nil
		}
		run, err := runs.In(tx.outboxTx).RunOfTicket(ticket.ID)
		if errors.Is(err, outbox.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		chains[cmp.Or(run.FirstKey, run.Key)] = true
		tickets = append(tickets, strconv.FormatInt(ticket.ID, 10))
	}
	if len(chains) > 1 {
		return nil, nil
	}
	return tickets, nil
}

// traceToWebhooks finds the deliveries that have brought any of the customer's tickets, and the batches that those came in.
func (d *DB) traceToWebhooks(ctx context.Context, t *traces, keys map[string]bool) error {
	if len(keys) == 0 {
		return nil
	}
	found := map[string]bool{}
	read := func(tx *Tx, after, last int64) error {
		slice, err := db.Collect(tx.sql, sqlWebhooksAmong, []any{after, last}, shop.ScanDelivery)
		for _, delivery := range slice {
			if !slices.ContainsFunc(delivery.TicketKeys, func(key string) bool { return keys[key] }) {
				continue
			}
			found[strconv.FormatInt(delivery.ID, 10)] = true
			if delivery.Batch != 0 {
				found[strconv.FormatInt(delivery.Batch, 10)] = true
			}
		}
		return err
	}
	err := d.byBodySlice(ctx, read)
	if err != nil {
		return fmt.Errorf("search the webhooks: %w", err)
	}
	for _, id := range t.deliveries {
		delete(found, id)
	}
	t.webhooks = slices.Sorted(maps.Keys(found))
	return nil
}

// byBodySlice reads the deliveries that have a body in short transactions.
func (d *DB) byBodySlice(ctx context.Context, read func(tx *Tx, after, last int64) error) error {
	const rows = 200
	for after := int64(0); ctx.Err() == nil; {
		var last *int64
		err := d.View(ctx, func(tx *Tx) error {
			_, err := tx.sql.Find(sqlBodySlice, []any{after, rows}, &last)
			if err != nil {
				return err
			}
			if last == nil {
				return nil
			}
			return read(tx, after, *last)
		})
		if err != nil {
			return err
		}
		if last == nil {
			return nil
		}
		after = *last
	}
	return ctx.Err()
}

// viewEach keeps each transaction short.
func (d *DB) viewEach(ctx context.Context, ids []string, read func(tx *Tx, id string) error) error {
	for some := range slices.Chunk(ids, 50) {
		err := d.View(ctx, func(tx *Tx) error {
			for _, id := range some {
				err := read(tx, id)
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
