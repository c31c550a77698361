package commands

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// sampleCheckout is the workflow that the page /demo/checkout starts. The card in its input is "good", "declined" or "later".
// Its steps touch neither the sample shop's stock nor its money.
func sampleCheckout() queue.Task {
	service := func(name, kind string) queue.Task { return queue.NewEffectWithResult(name, sampleService(kind), nil) }
	// A key has one card, so it always gets the same response.
	charge := queue.NewEffectWithResult("card.charge", chargeSampleCard, &queue.EffectOptions{RemembersRejections: true})
	return &queue.Workflow[any, any]{Name: "checkout", Steps: []queue.Step{
		{Name: "reserve", Do: service("stock.reserve", "reservation"), Payload: `{ sku: "CF-ARA-500", quantity: 2 }`,
			Undo: service("stock.free", "release"), UndoPayload: `{ reservation: .result.id }`},
		{Name: "paid", Signal: queue.Signal[any]("payment"), After: []string{"reserve"}, When: `.input.card == "later"`,
			Timeout: time.Minute, FailWhen: `.result.approved | not`},
		{Name: "charge", Do: charge, After: []string{"paid"}, Payload: `{ card: .input.card, amount: "360.00", reservation: .steps.reserve.id }`,
			Undo: service("card.void", "void"), UndoPayload: `{ charge: .result.id }`},
		{Name: "ship", Do: service("parcel.ship", "parcel"), After: []string{"charge"}, Payload: `{ reservation: .steps.reserve.id }`, Pivot: true},
		{Name: "receipt", Do: service("receipt.send", "mail"), After: []string{"charge"}, Payload: `{ charge: .steps.charge.id }`, Optional: true},
	}}
}

// sampleLatency lets a visitor watch a run go from step to step.
const sampleLatency = time.Second

// sampleTicket is that of any step of sampleCheckout.
type sampleTicket = queue.Ticket[map[string]any]

// sampleService returns an id that follows from the ticket's key, so a repeat gets the first result.
func sampleService(kind string) func(context.Context, sampleTicket) (any, error) {
	return func(ctx context.Context, t sampleTicket) (any, error) {
		if err := wake.Sleep(ctx, sampleLatency); err != nil {
			return nil, err
		}
		return map[string]string{"id": fmt.Sprintf("%s-%08x", kind, crc32.ChecksumIEEE([]byte(t.Key)))}, nil
	}
}

func chargeSampleCard(ctx context.Context, t sampleTicket) (any, error) {
	charge, err := sampleService("charge")(ctx, t)
	if err != nil {
		return nil, err
	}
	if t.Payload["card"] == "declined" {
		return nil, fmt.Errorf("%w: the card was declined", queue.ErrPermanent)
	}
	return charge, nil
}

// addSampleCheckouts adds the tickets of one run that completes, and one that is rolled back.
func addSampleCheckouts(ctx context.Context, file string) (err error) {
	db, err := store.Open(ctx, file, db.Options{Readers: 1, Synchronous: "OFF"})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.Update(ctx, func(tx *outbox.Tx) error {
		for i, card := range []string{"good", "declined"} {
			cart := fmt.Sprint("cart-", i+1)
			start := outbox.NewTicket{AggregateID: cart, EffectType: "checkout", Payload: fmt.Sprintf(`{"card":%q}`, card), Key: "checkout:" + cart}
			if _, _, err := shop.Operator(tx).AddTicket(start, "demo"); err != nil {
				return fmt.Errorf("write a sample checkout: %w", err)
			}
		}
		return nil
	})
}
