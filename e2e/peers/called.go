package main

import (
	"context"
	"errors"
	"fmt"

	"comanda/effects"
	"comanda/handlers/shop/triage"
	"comanda/relay"
	"comanda/relay/config"
	"comanda/schema/schedule"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// calledKinds are comanda as a library would be: with the whole of an order, and with what a queue alone is given.
func calledKinds(tickets int) []kind {
	const how = "store and relay with their standard settings, and no log"
	return []kind{{
		name: "comanda, called", job: anOrder, work: tickets,
		how: "its director, " + how, less: "as comanda, the decoding of the order included",
		open: func(ctx context.Context, path string) (peer, error) { return openCalled(ctx, path) },
	}, {
		name: "comanda, tickets", job: aQueue, work: tickets,
		how: "its " + how, less: "the tickets under a unique key; claim, lease, ledger and effect row of each; no event, no order",
		open: func(ctx context.Context, path string) (peer, error) {
			c, err := openCalled(ctx, path)
			return ticketsAlone{c}, err
		},
	}}
}

type called struct {
	db       *store.DB
	holder   *outbox.Holder
	director *triage.Director
}

func openCalled(ctx context.Context, path string) (*called, error) {
	db, err := store.Open(ctx, path, db.Options{})
	if err != nil {
		return nil, err
	}
	holder, err := db.NewHolder(ctx, 4)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	c := &called{db, holder, &triage.Director{DB: db}}
	err = db.Update(ctx, func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "CUS-7", Currency: "MXN", Limit: "1000000.00"}, "peers")
	})
	if err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (c *called) put(ctx context.Context, o order) error {
	a, err := c.director.Triage(ctx, triage.Arrival{}, o.body())
	if err == nil && len(a.Tickets) != perOrder {
		err = fmt.Errorf("order %s has the tickets %v", o.id, a.Tickets)
	}
	return err
}

type ticketsAlone struct{ *called }

func (c ticketsAlone) put(ctx context.Context, o order) error {
	tickets := make([]outbox.NewTicket, 0, perOrder)
	for _, t := range o.tickets() {
		tickets = append(tickets, outbox.NewTicket{AggregateID: t.Order, EffectType: outbox.TicketInventorySync, Payload: string(t.Payload), Key: t.Key})
	}
	return c.db.Update(ctx, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(tickets...)
		return err
	})
}

func (c *called) work(ctx context.Context, _ int) error {
	every10s, err := schedule.Parse("@every 10s")
	if err != nil {
		return err
	}
	ctx, end := context.WithCancel(ctx)
	ended := make(chan error, 1)
	settings := config.Settings{DB: c.db, Holder: c.holder, Effects: config.Effects{outbox.TicketInventorySync: effects.InventorySync{}}}
	loop := relay.NewLoop(relay.NewRunner(relay.Options{Settings: settings}), every10s)
	go func() { ended <- loop.Run(ctx) }()
	err = withDB(c.db.Path(), untilWorked(ctx))
	end()
	return errors.Join(err, <-ended)
}

func (c *called) rows(ctx context.Context) (rows, error) { return rowsIn(ctx, c.db.Path()) }

func (c *called) close() error { return errors.Join(c.holder.Close(), c.db.Close()) }
