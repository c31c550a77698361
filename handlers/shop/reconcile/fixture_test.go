package reconcile

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type refundingShop struct {
	testing.TB
	db  *store.DB
	now atomic.Int64
}

func newRefundingShop(t testing.TB) *refundingShop {
	s := &refundingShop{TB: t}
	s.on(14)
	s.db = storetest.New(t, db.Options{Synchronous: "OFF", Readers: 1, Now: func() time.Time { return time.UnixMilli(s.now.Load()) }})
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: address}}, "test")
		return err
	})
	return s
}

// address is only written to the file.
const address = "https://pay.example/refunds"

// on sets the clock to noon of a day of March 2026.
func (s *refundingShop) on(day int) {
	s.now.Store(time.Date(2026, 3, day, 12, 0, 0, 0, time.UTC).UnixMilli())
}

func (s *refundingShop) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *refundingShop) update(fn func(*outbox.Tx) error) {
	s.Helper()
	s.check(s.db.Update(s.Context(), fn))
}

// order decides the order shop/N, paid as pi_N. decision is "refund" or "inventory".
func (s *refundingShop) order(n, amount, decision, gateway string) {
	id := "shop/" + n
	d := shop.Decision{
		Event:   shop.Event{EventID: id, OrderID: id, Body: shop.Text(fmt.Sprintf(`{"refs":{"payment":"pi_%s","gateway":%q}}`, n, gateway)), Digest: make([]byte, 32), Outcome: "decided"},
		Payment: "pi_" + n,
		Order:   &shop.Order{OrderID: id, EventID: id, CustomerID: "Lupe", Amount: amount, Currency: "MXN", Decision: decision, CreditOK: decision != "refund", LineItems: shop.JSON("[]")},
	}
	if decision == "refund" {
		d.Tickets = []outbox.NewTicket{{AggregateID: id, EffectType: outbox.TicketIssueRefund, Payload: `{"amount":` + amount + `,"currency":"MXN"}`, Key: "refund:" + id}}
	}
	s.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(d); return err })
}

// refund has an order refunded as re_N.
func (s *refundingShop) refund(n, amount, gateway string) {
	s.order(n, amount, "refund", gateway)
	s.send(outbox.LedgerRefund, "re_"+n)
}

func (s *refundingShop) part(n, amount, receipt string) {
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/" + n, ID: "id" + receipt, Amount: amount, Who: "test"})
		return err
	})
	s.send(outbox.LedgerPartRefund, receipt)
}

// send makes the pending refund done: by hand if it has no receipt.
func (s *refundingShop) send(ledgerType, receipt string) {
	h, err := s.db.NewHolder(s.Context(), 1)
	s.check(err)
	defer h.Close()
	c, err := s.db.Claim(s.Context(), outbox.ClaimRequest{Holder: h.ID, Limit: 1, Lease: time.Minute, Token: outbox.NewToken()})
	s.check(err)
	id, how := c.Tickets[0].ID, "by hand"
	if receipt != "" {
		how = "remote"
		s.update(func(tx *outbox.Tx) error {
			a, err := tx.BeginAttempt(outbox.Begin{Ticket: id, Token: c.Token, Kind: "send", Target: "refund", Address: address, Request: outbox.Request{Key: "key-" + receipt, Body: []byte("{}")}})
			if err != nil {
				return err
			}
			return tx.EndAttempt(outbox.Ended{ID: a.ID, Outcome: "done", Status: 200, Receipt: receipt})
		})
	}
	s.update(func(tx *outbox.Tx) error { _, err := tx.Remember(id, ledgerType, how); return err })
}

// wants compares a statement. want is the number that agree and each finding, or the beginning of the first fault.
func (s *refundingShop) wants(file string, opt Options, want string) *Report {
	s.Helper()
	opt.Zone = time.UTC
	r, err := Run(s.Context(), s.db, []byte(file), opt)
	s.check(err)
	got := fmt.Sprint(r.Agreed)
	for _, f := range r.Findings {
		got += fmt.Sprintf(" %s:%s", f.Kind, strings.TrimPrefix(f.OrderID, "shop/"))
	}
	if len(r.Faults) > 0 {
		if got = r.Faults[0].In("en"); strings.HasPrefix(got, want) {
			return r
		}
	}
	if got != want {
		s.Errorf("got %q, want %q, for\n%.2000s", got, want, file)
	}
	return r
}

// number gives the order shop/N its number at the shop.
func (s *refundingShop) number(n, number string) {
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).PutSale(shop.Sale{OrderID: "shop/" + n, Source: "shop", CameBy: shop.ByWebhook, State: shop.SaleDecided, FirstAt: tx.Now(), SettledAt: new(tx.Now()), OrderName: shop.OrderName{Number: number}})
	})
}
