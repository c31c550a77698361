package commands

import (
	"context"
	"errors"
	"fmt"

	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// sampleTypes are the effects of a program that uses the demo as its outbox. The page /demo links to the tickets of the first.
var sampleTypes = []string{"user.created", "invoice.send"}

func sampleEffects() (all []queue.Task) {
	for _, name := range sampleTypes {
		all = append(all, queue.NewEffect(name, func(context.Context, queue.Ticket[struct{}]) error { return nil }, nil))
	}
	return all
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
			for _, effect := range sampleTypes {
				_, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: user, EffectType: effect, Payload: payload, Key: effect + ":" + user}, "demo")
				if err != nil {
					return fmt.Errorf("write a sample ticket: %w", err)
				}
			}
		}
		return nil
	})
}
