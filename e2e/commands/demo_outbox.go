package commands

import (
	"context"
	"errors"
	"fmt"

	"comanda/handlers/app"
	"comanda/handlers/ticket"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// sampleEffects are those of a program that uses the demo as its outbox. The page /demo links to the tickets of the first.
func sampleEffects() []app.Func {
	doNothing := func(context.Context, ticket.Ticket) error { return nil }
	return []app.Func{{Type: "user.created", Do: doNothing}, {Type: "invoice.send", Do: doNothing}}
}

// addSampleTickets adds tickets of sampleEffects, which the demo's relay carries out at its start.
func addSampleTickets(ctx context.Context, file string) (err error) {
	db, err := store.Open(ctx, file, db.Options{Readers: 1, Synchronous: "OFF"})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.Update(ctx, func(tx *outbox.Tx) error {
		for n := 1; n <= 6; n++ {
			user := fmt.Sprint("user-", n)
			payload := fmt.Sprintf(`{"user":%q,"email":"%s@example.com"}`, user, user)
			for _, effect := range sampleEffects() {
				_, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: user, EffectType: effect.Type, Payload: payload, Key: effect.Type + ":" + user}, "demo")
				if err != nil {
					return fmt.Errorf("write a sample ticket: %w", err)
				}
			}
		}
		return nil
	})
}
