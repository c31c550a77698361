package local

import (
	"context"
	"fmt"
	"testing"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/outbox"
)

// noShop is the shop of a database without orders.
type noShop struct{}

func (noShop) MayGo(_ context.Context, claim outbox.Claim) []outbox.Ticket { return claim.Tickets }

func (noShop) HoldRefunds(*outbox.Tx, string, []int64) (map[int64]bool, error) { return nil, nil }

// newRunner returns a runner whose effects of the type "test" do what carry says.
func newRunner(t *testing.T, db *store.DB, carry func(context.Context, outbox.Work) error, change ...func(*config.Settings)) *Runner {
	t.Helper()
	opt := relaytest.Settings(t, db)
	opt.Effects["test"] = relaytest.Carrier{Name: "test", Do: carry}
	for _, c := range change {
		c(&opt)
	}
	opt = opt.WithDefaults()
	return New(claims.New(&opt), noShop{}, func([]string) {})
}

func runOnce(t *testing.T, r *Runner) claims.Tally {
	t.Helper()
	tally, err := r.Run(t.Context(), OneBatch)
	if err != nil {
		t.Fatal(err)
	}
	return tally
}

func TestCrashPointOnceATicket(t *testing.T) {
	db := relaytest.OpenFile(t)
	relaytest.Put(t, db, 2)
	passed := map[string]int{}
	r := newRunner(t, db, nil, func(o *config.Settings) { o.Crash = func(point string) { passed[point]++ } })
	claim, err := db.Claim(t.Context(), outbox.ClaimRequest{Limit: 2, Lease: time.Minute, Holder: "h"})
	if err != nil {
		t.Fatal(err)
	}
	b := newBatch(claim)
	r.carryAll(t.Context(), b)
	again := fmt.Errorf("another member of the group failed")
	for _, end := range []error{again, nil} { // rolled back and run again
		if err := db.Update(t.Context(), func(tx *outbox.Tx) error {
			if _, err := r.write(tx, b, b.results); err != nil {
				return err
			}
			return end
		}); err != end {
			t.Fatal(err)
		}
	}
	if passed["effect.before_commit"] != 2 {
		t.Errorf("crash points passed: %v", passed)
	}
}
