package commands

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"comanda/handlers/shop/triage"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// sampleTill is the demo's counter, under a clock that can be set back.
type sampleTill struct {
	db  *store.DB
	ago atomic.Int64 // a time.Duration
}

// sellSampleDays books today's sales and those of the seven days before, so that today can stand beside the same weekday.
func sellSampleDays(ctx context.Context, file string) (err error) {
	var s sampleTill
	now := time.Now()
	clock := func() time.Time { return now.Add(-time.Duration(s.ago.Load())) }
	s.db, err = store.Open(ctx, file, db.Options{Readers: 1, Synchronous: "OFF", Now: clock})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.db.Close()) }()
	for daysAgo := 7; daysAgo >= 0; daysAgo-- {
		if err := s.trade(ctx, daysAgo); err != nil {
			return fmt.Errorf("write a sample day at the till: %w", err)
		}
	}
	return nil
}

// trade books one day's sales, and closes the drawer unless the day is today.
func (s *sampleTill) trade(ctx context.Context, daysAgo int) error {
	// Their prices are whole pesos, so no cash is rounded.
	besideCoffee := []string{"CF-ARA-500", "TE-CHM-100", "AG-MIN-600", "CF-ARA-500", "CF-DEC-250"}
	end := time.Duration(daysAgo) * 24 * time.Hour
	var cash money.Amount
	for left := 11 - daysAgo%4; left > 0; left-- {
		s.ago.Store(int64(end + time.Duration(left)*13*time.Minute))
		way := till.Cash
		if left%3 == 0 {
			way = till.Card
		}
		total, err := s.sell(ctx, till.Cart{
			Request:  till.Request{ID: fmt.Sprintf("sample-%d-%d", daysAgo, left), Who: "demo"},
			Lines:    []till.CartLine{{SKU: "4", Quantity: till.Typed(fmt.Sprint(1 + left%2))}, {SKU: besideCoffee[(daysAgo+left)%len(besideCoffee)]}},
			Payments: []till.Offer{{Way: way}},
		})
		if err != nil {
			return err
		}
		if way == till.Cash {
			cash = cash.Add(total)
		}
	}
	if daysAgo == 0 {
		return nil
	}
	s.ago.Store(int64(end))
	closing := till.CashAction{Request: till.Request{ID: fmt.Sprint("sample-", daysAgo), Who: "demo"}, Kind: till.Closing, Amount: till.Typed(cash.String())}
	return s.db.AtTill(ctx, func(tx *outbox.Tx) error {
		_, err := journal.In(tx).MoveCash(closing, false)
		return err
	})
}

// sell books a sale, and plays the relay for its tickets. Otherwise the demo would begin with tickets that have waited for days.
func (s *sampleTill) sell(ctx context.Context, cart till.Cart) (total money.Amount, err error) {
	director := triage.Director{DB: s.db}
	sale, err := director.Sell(ctx, cart, "")
	if err != nil {
		return total, err
	}
	return sale.Total, s.db.Update(ctx, func(tx *outbox.Tx) error {
		claim, err := tx.Claim(outbox.ClaimRequest{Holder: "demo", Limit: len(cart.Lines), Lease: time.Minute})
		if err != nil {
			return err
		}
		_, err = tx.SettleLocal(claim.Token, claim.Tickets, outbox.LedgerInventory)
		return err
	})
}
