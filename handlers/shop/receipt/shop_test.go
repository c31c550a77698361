package receipt

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// noon is when everything of these tests begins.
var noon = time.Date(2026, 12, 2, 12, 0, 0, 0, time.UTC)

// testShop is a file whose clock goes on a second with each step.
type testShop struct {
	t    *testing.T
	db   *store.DB
	path string
	now  time.Time

	keySuffix string // of the next key that is frozen
}

func newShopAtNoon(t *testing.T) *testShop {
	t.Helper()
	s := &testShop{t: t, path: storetest.Path(t), now: noon}
	s.open()
	return s
}

func (s *testShop) open() {
	s.t.Helper()
	db, err := store.Open(s.t.Context(), s.path, db.Options{
		Readers: 1, Synchronous: "OFF", Now: func() time.Time { return s.now },
		Boot: func() (string, int64) { return "boot 1", s.now.Sub(noon).Milliseconds() }, // both clocks go on together
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.db = db
	s.t.Cleanup(func() { _ = db.Close() })
}

// restart is another process, a year later.
func (s *testShop) restart() {
	s.t.Helper()
	if err := s.db.Close(); err != nil {
		s.t.Fatal(err)
	}
	s.now = s.now.AddDate(1, 0, 0)
	s.open()
}

func (s *testShop) do(fn func(tx *outbox.Tx) error) {
	s.t.Helper()
	s.now = s.now.Add(time.Second)
	if err := s.db.Update(s.t.Context(), fn); err != nil {
		s.t.Fatal(err)
	}
}

// by is a statement of another client.
func (s *testShop) by(text string, args ...any) {
	s.t.Helper()
	storetest.Exec(s.t, s.path, text, args...)
}

func (s *testShop) story(order string) (story views.Story) {
	s.t.Helper()
	if err := s.db.View(s.t.Context(), func(tx *outbox.Tx) (err error) { story, err = views.In(tx).Story(order); return err }); err != nil {
		s.t.Fatal(err)
	}
	return story
}

// refund records an order without credit.
func (s *testShop) refund(order string) {
	s.t.Helper()
	s.record(shop.Order{OrderID: order, Decision: outbox.LedgerRefund, LineItems: shop.JSON(`[{"sku":"CF-ARA-500","quantity":12}]`)},
		outbox.NewTicket{AggregateID: order, EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload("2154.00", "MXN"), Key: outbox.Key(outbox.LedgerRefund, order)})
}

// lines records an order with credit, of three lines.
func (s *testShop) lines(order string) {
	s.t.Helper()
	var tickets []outbox.NewTicket
	for _, sku := range []string{"A", "B", "C:%"} {
		tickets = append(tickets, outbox.NewTicket{AggregateID: order, EffectType: outbox.TicketInventorySync, Payload: fmt.Sprintf(`{"sku":%q,"quantity":2}`, sku), Key: outbox.Key(outbox.LedgerInventory, order, sku)})
	}
	s.record(shop.Order{OrderID: order, Decision: outbox.LedgerInventory, CreditOK: true,
		LineItems: shop.JSON(`[{"sku":"A","quantity":2},{"sku":"B","quantity":2},{"sku":"C:%","quantity":2}]`)}, tickets...)
}

func (s *testShop) record(o shop.Order, tickets ...outbox.NewTicket) {
	s.t.Helper()
	o.EventID, o.CustomerID, o.Amount, o.Currency = "EVT-"+o.OrderID, "CUS-7", "2154.00", "MXN"
	o.Category, o.Priority, o.CreditSource = "coffee", "normal", "book"
	s.do(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: o.EventID, OrderID: o.OrderID, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &o, Tickets: tickets})
		return err
	})
}

// put is a ticket put on the rail by hand.
func (s *testShop) put(order, effect, key string) {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: effect, Payload: "{}", Key: key})
		return err
	})
}

var targetOf = map[string]string{outbox.TicketIssueRefund: "refund", outbox.TicketPartRefund: "refund", outbox.TicketInventorySync: "inventory", outbox.TicketInventoryRelease: "release"}

const warehouse = "https://w.example/x"

// real makes every target real.
func (s *testShop) real() {
	s.t.Helper()
	s.do(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: warehouse}, {Name: "inventory", URL: warehouse}, {Name: "release", URL: warehouse}}, "test")
		return err
	})
}

// claim claims one ticket of a target; "" is one that is carried out here.
func (s *testShop) claim(target string) (outbox.Ticket, string) {
	s.t.Helper()
	s.now = s.now.Add(time.Second)
	c, err := s.db.Claim(s.t.Context(), outbox.ClaimRequest{Limit: 1, Lease: time.Minute, Holder: "0000000000000001", Scope: scopeOf(target), TargetOf: targetOf})
	if err != nil || len(c.Tickets) != 1 {
		s.t.Fatalf("claim for %q: %d tickets, %v", target, len(c.Tickets), err)
	}
	return c.Tickets[0], c.Token
}

func scopeOf(target string) outbox.Scope {
	if target == "" {
		return outbox.LocalEffects()
	}
	return outbox.RealTarget(target, warehouse)
}

// local carries one ticket out here.
func (s *testShop) local(ledgerType string) {
	s.t.Helper()
	t, token := s.claim("")
	s.do(func(tx *outbox.Tx) error {
		did, err := tx.SettleLocal(token, []outbox.Ticket{t}, ledgerType)
		if err == nil && did[t.ID] == outbox.Lost {
			err = errors.New("lost")
		}
		return err
	})
}

// send sends one ticket of a target and settles it by the outcome; "" means that the process died before it knew.
func (s *testShop) send(target string, outcome outbox.Evidence, receipt string) outbox.Ticket {
	s.t.Helper()
	t, token := s.claim(target)
	var b outbox.Begun
	s.do(func(tx *outbox.Tx) (err error) {
		b, err = tx.BeginAttempt(outbox.Begin{Ticket: t.ID, Token: token, Kind: "send", Target: target, Address: warehouse, Request: outbox.Request{Key: t.Key + s.keySuffix, Body: []byte("{}")}})
		if err == nil && (b.Lost || b.Halted) {
			err = fmt.Errorf("not begun: %+v", b)
		}
		return err
	})
	if outcome == "" {
		s.do(func(tx *outbox.Tx) error { _, err := tx.Requeue(token, t.ID, outbox.Requeue{}); return err })
		return t
	}
	status := map[outbox.Evidence]int{outbox.Happened: 201, outbox.Rejected: 409}[outcome]
	s.do(func(tx *outbox.Tx) (err error) {
		if err = tx.EndAttempt(outbox.Ended{ID: b.ID, Outcome: string(outcome), Status: status, Receipt: receipt, Detail: "answered"}); err != nil {
			return err
		}
		switch outcome {
		case outbox.Happened:
			_, err = tx.Remember(t.ID, ledgerOf[t.EffectType], "remote")
		case outbox.Accepted:
			_, err = tx.Requeue(token, t.ID, outbox.Requeue{})
			err = errors.Join(err, tx.Accepted(t.ID))
		case outbox.Rejected:
			_, err = shop.In(tx).MarkLineDeadFor(token, t.ID, outbox.Plainly("no such SKU"))
		default:
			_, err = tx.ParkFor(token, t.ID, outbox.Plainly("ask the target"))
		}
		return err
	})
	return t
}

// byOperator is an operator's act.
func (s *testShop) byOperator(id int64, a operator.TicketAction) {
	s.t.Helper()
	a.Who, a.LedgerType = "ana", outbox.LedgerRefund
	s.do(func(tx *outbox.Tx) error { _, err := shop.Operator(tx).Act(id, a); return err })
}
