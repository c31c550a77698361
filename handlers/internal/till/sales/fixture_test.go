package sales

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"comanda/handlers/report"
	"comanda/handlers/triage"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/storetest"
)

// shop has a clock of its own, which begins on Monday, 2 March 2026, at 20:00 in Mexico City. In UTC that is Tuesday.
type shop struct {
	testing.TB
	db   *store.DB
	zone *time.Location
	now  atomic.Int64
	acts int
	who  string
}

func newShop(t testing.TB) *shop {
	s := &shop{TB: t, who: "eva"}
	var err error
	s.zone, err = time.LoadLocation("America/Mexico_City")
	s.check(err)
	s.now.Store(time.Date(2026, time.March, 2, 20, 0, 0, 0, s.zone).UnixMilli())
	s.db = storetest.New(t, store.Options{Synchronous: "OFF", Now: s.clock})
	s.update(func(tx *store.Tx) error {
		return errors.Join(tx.SetCredit(store.Credit{CustomerID: "lupe", Currency: "MXN", Limit: "100000.00"}, "test"), tx.SetCustomerMode("lupe", store.ModeAccount, "test"))
	})
	s.article("A", "17.40", "10", "16")
	return s
}

func (s *shop) clock() time.Time { return time.UnixMilli(s.now.Load()).In(s.zone) }

func (s *shop) pass(days int) { s.now.Add(int64(days) * 24 * time.Hour.Milliseconds()) }

func (s *shop) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *shop) update(fn func(*store.Tx) error) {
	s.Helper()
	s.check(s.db.Update(s.Context(), fn))
}

func (s *shop) view(fn func(*store.Tx) error) {
	s.Helper()
	s.check(s.db.View(s.Context(), fn))
}

func (s *shop) sum() {
	s.Helper()
	s.check(s.db.Index(s.Context(), 1, nil))
}

func (s *shop) put(f till.ArticleForm) {
	s.Helper()
	f.Currency = "MXN"
	s.update(func(tx *store.Tx) error { _, _, err := tx.PutArticle(f, "test"); return err })
}

func (s *shop) article(sku string, price, cost, tax till.Typed) {
	s.Helper()
	s.put(till.ArticleForm{SKU: sku, Name: "Article " + sku, Price: price, Cost: cost, TaxRate: tax})
}

func (s *shop) request() till.Request {
	s.acts++
	return till.Request{ID: fmt.Sprint(s.acts), Who: s.who}
}

// sell takes the JSON of a cart's lines.
func (s *shop) sell(way till.Way, lines string) till.Entry {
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
func (s *shop) takeBack(sale till.Entry, restock bool) {
	s.Helper()
	back := till.Back{Request: s.request(), Sale: sale.OrderID, Lines: []till.BackLine{{Line: 1, Quantity: "1"}}, Restock: restock}
	s.update(func(tx *store.Tx) error { _, err := tx.BookReturn(back, false); return err })
}

func (s *shop) cash(kind till.Kind, amount till.Typed, note string) {
	s.Helper()
	act := till.CashAct{Request: s.request(), Kind: kind, Amount: amount, Note: note}
	s.update(func(tx *store.Tx) error { _, err := tx.MoveCash(act, false); return err })
}

func (s *shop) pay(amount till.Typed) (number string) {
	s.Helper()
	payment := till.DebtPayment{Request: s.request(), CustomerID: "lupe", Amount: amount}
	s.update(func(tx *store.Tx) error {
		out, err := tx.BookPayment(payment, false)
		number = out.Number.String()
		return err
	})
	return number
}

// order is a paid web order with the JSON of its lines.
func (s *shop) order(id, amount, lines string) {
	s.Helper()
	body := fmt.Sprintf(`{"event_id":%q,"order_id":%[1]q,"customer_id":"web","amount":%s,"currency":"MXN","line_items":[%s]}`, id, amount, lines)
	_, err := (&triage.Director{DB: s.db}).Triage(s.Context(), triage.Arrival{PaidAtOnce: true}, []byte(body))
	s.check(err)
}

func (s *shop) giveBack(part store.NewPart) {
	s.Helper()
	part.ID, part.Who = s.request().ID, "test"
	s.update(func(tx *store.Tx) error { _, err := tx.GiveBack(part); return err })
}

// carryOut does the waiting tickets of goods.
func (s *shop) carryOut() {
	s.Helper()
	s.update(func(tx *store.Tx) error {
		claim, err := tx.Claim(store.ClaimRequest{Holder: "test", Lease: time.Minute, Limit: 100})
		if err != nil {
			return err
		}
		for _, t := range claim.Tickets {
			if t.EffectType != store.TicketInventorySync {
				continue
			}
			if _, err := tx.SettleLocal(claim.Token, []store.Ticket{t}, store.LedgerInventory); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *shop) period(span, date string) report.Period {
	s.Helper()
	p, err := report.ReceiptsPeriod(span, date, s.clock())
	s.check(err)
	return p
}

func (s *shop) read(q Query) (r Report) {
	s.Helper()
	s.view(func(tx *store.Tx) (err error) { r, err = Read(tx, q); return err })
	return r
}

// report reads a period before and after the backlog is summed, and checks that both agree.
func (s *shop) report(span, date string) InCurrency {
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
func (s *shop) reads(f Figures, want string) {
	s.Helper()
	if got := fmt.Sprint(f.Total, " ", f.Net, " ", f.WithoutCost, " ", f.Profit); got != want {
		s.Errorf("total, net, without a cost and profit are %s, want %s", got, want)
	}
}

func (s *shop) same(got any, want string) {
	s.Helper()
	if fmt.Sprint(got) != want {
		s.Errorf("got %v, want %s", got, want)
	}
}
