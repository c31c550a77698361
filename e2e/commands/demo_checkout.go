package commands

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"comanda/handlers/app"
	"comanda/handlers/ticket"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/wake"
)

// sampleCheckout is the workflow that the page /demo/checkout starts. The card in its input is "good", "declined" or "later".
func sampleCheckout() app.Workflow {
	return app.Workflow{Name: "checkout", Steps: []app.Step{
		{Name: "reserve", Effect: "stock.reserve", Payload: `{ sku: "CF-ARA-500", quantity: 2 }`,
			Undo: "stock.free", UndoPayload: `{ reservation: .result.id }`},
		{Name: "paid", Signal: "payment", After: []string{"reserve"}, When: `.input.card == "later"`, Timeout: "1m", FailWhen: `.result.approved | not`},
		{Name: "charge", Effect: "card.charge", After: []string{"paid"}, Payload: `{ card: .input.card, amount: "360.00", reservation: .steps.reserve.id }`,
			Undo: "card.void", UndoPayload: `{ charge: .result.id }`},
		{Name: "ship", Effect: "parcel.ship", After: []string{"charge"}, Payload: `{ reservation: .steps.reserve.id }`, Pivot: true},
		{Name: "receipt", Effect: "receipt.send", After: []string{"charge"}, Payload: `{ charge: .steps.charge.id }`, Optional: true},
	}}
}

// checkoutEffects are the steps and undos of sampleCheckout. They touch neither the sample shop's stock nor its money.
func checkoutEffects() []app.Func {
	return []app.Func{
		{Type: "stock.reserve", Call: sampleService("reservation")},
		{Type: "stock.free", Call: sampleService("release")},
		{Type: "card.charge", Call: chargeSampleCard, RemembersRefusals: true}, // a key has one card, so it always gets the same response
		{Type: "card.void", Call: sampleService("void")},
		{Type: "parcel.ship", Call: sampleService("parcel")},
		{Type: "receipt.send", Call: sampleService("mail")},
	}
}

// sampleLatency lets a visitor watch a run go from step to step.
const sampleLatency = time.Second

// sampleService returns an id that follows from the ticket's key, so a repeat gets the first result.
func sampleService(kind string) func(context.Context, ticket.Ticket) (any, error) {
	return func(ctx context.Context, t ticket.Ticket) (any, error) {
		if err := wake.Sleep(ctx, sampleLatency); err != nil {
			return nil, err
		}
		return map[string]string{"id": fmt.Sprintf("%s-%08x", kind, crc32.ChecksumIEEE([]byte(t.Key)))}, nil
	}
}

func chargeSampleCard(ctx context.Context, t ticket.Ticket) (any, error) {
	charge, err := sampleService("charge")(ctx, t)
	if err != nil {
		return nil, err
	}
	var payment struct{ Card string }
	if err := json.Unmarshal(t.Payload, &payment); err != nil {
		return nil, fmt.Errorf("%w: %w", ticket.ErrPermanent, err)
	}
	if payment.Card == "declined" {
		return nil, fmt.Errorf("%w: the card was declined", ticket.ErrPermanent)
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
