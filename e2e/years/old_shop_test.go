package years

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/inbox/shoptest"
	"comanda/handlers/shop/receipt"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

const (
	oneDay     = 24 * time.Hour
	oldGateway = "https://gateway.example/refunds" // never dialled
)

// oldShop is a file in this process whose days pass at once. The test plays its relay.
type oldShop struct {
	t     *testing.T
	db    *store.DB
	clock atomic.Int64 // Unix milliseconds
}

func newOldShop(t *testing.T) *oldShop {
	s := &oldShop{t: t}
	s.clock.Store(time.Now().UnixMilli())
	var err error
	s.db, err = store.Open(t.Context(), storetest.Path(t), db.Options{Readers: 1, Synchronous: "OFF", Now: s.now})
	s.must(err)
	t.Cleanup(func() { _ = s.db.Close() })
	s.setUp()
	return s
}

// setUp makes refunds real, gives the customer "rich" credit, and "poor" a limit of 0.
func (s *oldShop) setUp() {
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: oldGateway}}, "test")
		return err
	})
	s.limit("rich", "100.00")
	s.limit("poor", "0.00")
}

func (s *oldShop) now() time.Time { return time.UnixMilli(s.clock.Load()) }

func (s *oldShop) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *oldShop) update(fn func(*outbox.Tx) error) {
	s.t.Helper()
	s.must(s.db.Update(s.t.Context(), fn))
}

func (s *oldShop) limit(customer, amount string) {
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: customer, Currency: "USD", Limit: amount}, "test")
	})
}

// pass lets days go by, with the nightly care on every fifth.
func (s *oldShop) pass(days int) {
	for ; days > 0; days -= 5 {
		s.clock.Add(int64(min(days, 5)) * oneDay.Milliseconds())
		s.update(func(tx *outbox.Tx) error { return prune.In(tx).NoteNight() })
	}
}

func oldOrder(event, id, customer string) []byte {
	return fmt.Appendf(nil, `{"event_id":%q,"order_id":%q,"customer_id":%q,"amount":21.50,"currency":"USD","note":%q,
		"line_items":[{"sku":"A","quantity":1},{"sku":"B","quantity":2}],"refs":{"payment":"pay-%[2]s","mail":%[3]q}}`, event, id, customer, strings.Repeat("street of "+customer+" ", 60))
}

func (s *oldShop) send(body []byte) triage.Answer {
	s.t.Helper()
	a, err := (&triage.Director{DB: s.db}).Triage(s.t.Context(), triage.Arrival{}, body)
	s.must(err)
	return a
}

func (s *oldShop) order(id, customer string) triage.Answer {
	s.t.Helper()
	return s.send(oldOrder("e-"+id, id, customer))
}

// deliver takes webhooks of a connected shop.
func (s *oldShop) deliver(c source.Config, bodies ...string) *inbox.Inbox {
	from, err := inbox.OpenSource(c, nil)
	s.must(err)
	box := inbox.New(inbox.Options{Director: &triage.Director{DB: s.db}, Sources: []*inbox.Source{from}, Now: s.now})
	s.must(box.Start(s.t.Context()))
	for _, body := range bodies {
		_, err := box.Keep(s.t.Context(), from, nil, []byte(body))
		s.must(err)
		s.must(box.RunOnce(s.t.Context()))
	}
	return box
}

func onCredit(unknown string) source.Config {
	return shoptest.Config(func(c *source.Config) { c.Credit, c.Unknown = nil, unknown })
}

func (s *oldShop) claim(scope outbox.Scope) outbox.Claim {
	c, err := s.db.Claim(s.t.Context(), outbox.ClaimRequest{Limit: 1000, Lease: time.Hour, Holder: "test", Scope: scope,
		TargetOf: map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund}})
	s.must(err)
	return c
}

// carry carries every ticket out. A refund goes under the key k-ORDER and gets the receipt re-ORDER.
func (s *oldShop) carry() {
	refunds := s.claim(outbox.RealTarget(outbox.LedgerRefund, oldGateway))
	for _, t := range refunds.Tickets {
		s.update(func(tx *outbox.Tx) error {
			b, err := tx.BeginAttempt(outbox.Begin{Ticket: t.ID, Token: refunds.Token, Kind: "send", Target: outbox.LedgerRefund, Address: oldGateway,
				Request: outbox.Request{Key: "k-" + t.AggregateID, Body: []byte("letter " + t.Payload)}})
			if err == nil {
				err = tx.EndAttempt(outbox.Ended{ID: b.ID, Outcome: "done", Receipt: "re-" + t.AggregateID})
			}
			if err == nil {
				_, err = tx.Remember(t.ID, outbox.LedgerRefund, "remote")
			}
			return err
		})
	}
	local := s.claim(outbox.LocalEffects())
	for _, t := range local.Tickets {
		s.settle(local.Token, t)
	}
}

func (s *oldShop) settle(token string, t outbox.Ticket) {
	s.update(func(tx *outbox.Tx) error {
		kind, _, _ := strings.Cut(t.Key, ":")
		_, err := tx.SettleLocal(token, []outbox.Ticket{t}, kind)
		return err
	})
}

func (s *oldShop) prune() {
	s.t.Helper()
	_, err := s.db.Retention.PruneNightly(s.t.Context(), receipt.Seal)
	s.must(err)
}

func (s *oldShop) receipt(order string) (r receipt.Receipt) {
	s.must(s.db.View(s.t.Context(), func(tx *outbox.Tx) error {
		story, err := views.In(tx).Story(order)
		r = receipt.Of(story)
		return err
	}))
	return r
}

func (s *oldShop) wants(query, want string) {
	s.t.Helper()
	a, err := s.db.Query(s.t.Context(), query)
	s.must(err)
	if got := strings.NewReplacer("[", "", "]", "").Replace(fmt.Sprint(a.Rows)); got != want {
		s.t.Errorf("%s: %q, want %q", query, got, want)
	}
}

// sound asks the check after a crash and the doctor's invariants.
func (s *oldShop) sound() {
	s.t.Helper()
	if v, err := s.db.Backups.Verify(s.t.Context()); err != nil || v != (backup.Verified{}) {
		s.t.Errorf("%+v, %v", v, err)
	}
	for _, query := range doctor.Invariants() {
		s.wants(query, "")
	}
	if !s.db.OnServer() {
		s.wants(`PRAGMA foreign_key_check`, "")
		s.wants(`PRAGMA integrity_check`, "ok")
	}
}

func (s *oldShop) onDisk() string { return storetest.Contents(s.t, s.db.Path()) }
