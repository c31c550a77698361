package sales

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"comanda/handlers/shop/report"
	"comanda/handlers/shop/triage"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// testShop has a clock of its own, which begins on Monday, 2 March 2026, at 20:00 in Mexico City. In UTC that is Tuesday.
type testShop struct {
	testing.TB
	db   *store.DB
	zone *time.Location
	now  atomic.Int64
	acts int
	who  string
}

func newShop(t testing.TB) *testShop {
	s := &testShop{TB: t, who: "eva"}
	var err error
	s.zone, err = time.LoadLocation("America/Mexico_City")
	s.check(err)
	s.now.Store(time.Date(2026, time.March, 2, 20, 0, 0, 0, s.zone).UnixMilli())
	s.db = storetest.New(t, db.Options{Synchronous: "OFF", Now: s.clock})
	s.update(func(tx *outbox.Tx) error {
		return errors.Join(shop.In(tx).SetCredit(shop.Credit{CustomerID: "lupe", Currency: "MXN", Limit: "100000.00"}, "test"), shop.In(tx).SetCustomerMode("lupe", shop.ModeAccount, "test"))
	})
	s.article("A", "17.40", "10", "16")
	return s
}

func (s *testShop) clock() time.Time { return time.UnixMilli(s.now.Load()).In(s.zone) }

func (s *testShop) pass(days int) { s.now.Add(int64(days) * 24 * time.Hour.Milliseconds()) }

func (s *testShop) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *testShop) update(fn func(*outbox.Tx) error) {
	s.Helper()
	s.check(s.db.Update(s.Context(), fn))
}

func (s *testShop) view(fn func(*outbox.Tx) error) {
	s.Helper()
	s.check(s.db.View(s.Context(), fn))
}

func (s *testShop) sum() {
	s.Helper()
	s.check(s.db.Views.Index(s.Context(), 1, nil))
}

func (s *testShop) put(f till.ArticleForm) {
	s.Helper()
	f.Currency = "MXN"
	s.update(func(tx *outbox.Tx) error { _, _, err := stock.In(tx).PutArticle(f, "test"); return err })
}

func (s *testShop) article(sku string, price, cost, tax till.Typed) {
	s.Helper()
	s.put(till.ArticleForm{SKU: sku, Name: "Article " + sku, Price: price, Cost: cost, TaxRate: tax})
}

func (s *testShop) request() till.Request {
	s.acts++
	return till.Request{ID: fmt.Sprint(s.acts), Who: s.who}
}

// sell takes the JSON of a cart's lines.
func (s *testShop) sell(way till.Way, lines string) till.Entry {
	s.Helper()
	cart := till.Cart{Request: s.request(), Payments: []till.Offer{{Way: way}}}
	if way == till.Account {
		cart.CustomerID = "lupe"
	}
	s.check(json.Unmarshal([]byte("["+lines+"]"), &cart.Lines))
	out, err := (&triage.Director{DB: s.db}).Sell(s.Context(), cart, "")
	s.check(err)
	return out.Entry
}

// takeBack returns one piece of a sale's first line.
func (s *testShop) takeBack(sale till.Entry, restock bool) {
	s.Helper()
	back := till.Back{Request: s.request(), Sale: sale.OrderID, Lines: []till.BackLine{{Line: 1, Quantity: "1"}}, Restock: restock}
	s.update(func(tx *outbox.Tx) error { _, err := journal.In(tx).BookReturn(back, false); return err })
}

func (s *testShop) cash(kind till.Kind, amount till.Typed, note string) {
	s.Helper()
	act := till.CashAction{Request: s.request(), Kind: kind, Amount: amount, Note: note}
	s.update(func(tx *outbox.Tx) error { _, err := journal.In(tx).MoveCash(act, false); return err })
}

func (s *testShop) pay(amount till.Typed) (number string) {
	s.Helper()
	payment := till.DebtPayment{Request: s.request(), CustomerID: "lupe", Amount: amount}
	s.update(func(tx *outbox.Tx) error {
		out, err := journal.In(tx).BookPayment(payment, false)
		number = out.Number.String()
		return err
	})
	return number
}

// order is a paid web order with the JSON of its lines.
func (s *testShop) order(id, amount, lines string) {
	s.Helper()
	body := fmt.Sprintf(`{"event_id":%q,"order_id":%[1]q,"customer_id":"web","amount":%s,"currency":"MXN","line_items":[%s]}`, id, amount, lines)
	_, err := (&triage.Director{DB: s.db}).Triage(s.Context(), triage.Arrival{PaidAtOnce: true}, []byte(body))
	s.check(err)
}

func (s *testShop) giveBack(part shop.NewPart) {
	s.Helper()
	part.ID, part.Who = s.request().ID, "test"
	s.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).GiveBack(part); return err })
}

// carryOut does the waiting tickets of goods.
func (s *testShop) carryOut() {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		claim, err := tx.Claim(outbox.ClaimRequest{Holder: "test", Lease: time.Minute, Limit: 100})
		if err != nil {
			return err
		}
		for _, t := range claim.Tickets {
			if t.EffectType != outbox.TicketInventorySync {
				continue
			}
			if _, err := tx.SettleLocal(claim.Token, []outbox.Ticket{t}, outbox.LedgerInventory); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *testShop) period(span, date string) report.Period {
	s.Helper()
	p, err := report.ReceiptsPeriod(span, date, s.clock())
	s.check(err)
	return p
}

func (s *testShop) read(q Query) (r Report) {
	s.Helper()
	s.view(func(tx *outbox.Tx) (err error) { r, err = Read(tx, q); return err })
	return r
}

// report reads a period before and after the backlog is summed, and checks that both agree.
func (s *testShop) report(span, date string) InCurrency {
	s.Helper()
	q := Query{Period: s.period(span, date), Costs: true, Goods: true}
	before := s.read(q)
	s.sum()
	after := s.read(q)
	if text(before) != text(after) || len(after.Sales) != 1 {
		s.Fatalf("with the backlog:\n%s\nand summed:\n%s", text(before), text(after))
	}
	return after.Sales[0]
}

func text(v any) string {
	all, _ := json.Marshal(v)
	return string(all)
}

// reads checks figures as "total net without_cost profit".
func (s *testShop) reads(f Figures, want string) {
	s.Helper()
	if got := fmt.Sprint(f.Total, " ", f.Net, " ", f.WithoutCost, " ", f.Profit); got != want {
		s.Errorf("total, net, without a cost and profit are %s, want %s", got, want)
	}
}

func (s *testShop) same(got any, want string) {
	s.Helper()
	if fmt.Sprint(got) != want {
		s.Errorf("got %v, want %s", got, want)
	}
}
