package inbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"comanda/handlers/source"
	"comanda/schema/book"
	"comanda/store"
)

// wooShop has one order at WooCommerce, shop/1, of 100.00 MXN. Each change of it is a minute after the last.
type wooShop struct {
	*rig
	order  map[string]any
	at     time.Time
	site   string // as its webhooks name it
	answer string // to a look-up
}

func newWooShop(t *testing.T, preset string, change ...func(*source.Config)) *wooShop {
	w := &wooShop{at: time.Now().UTC().Add(time.Second), site: "https://shop.example/"}
	w.rig = newShop(t, w.source(t, preset, change...))
	w.order = map[string]any{"id": 1, "status": "processing", "total": "100.00", "currency": "MXN", "customer_id": 0, "payment_method": "stripe", "transaction_id": "ch_1",
		"date_created_gmt": w.now(), "date_paid_gmt": w.now(), "refunds": []any{}, "line_items": []any{map[string]any{"sku": "A", "quantity": 2}}}
	return w
}

func (w *wooShop) now() string { return w.at.Format("2006-01-02T15:04:05") }

func (w *wooShop) source(t *testing.T, preset string, change ...func(*source.Config)) *Source {
	c := source.Config{Name: "shop", Preset: preset, Signature: "none", Credit: new(false), URL: "https://shop.example"}
	for _, do := range change {
		do(&c)
	}
	c, err := c.Merged()
	if err != nil {
		t.Fatal(err)
	}
	s, err := OpenSource(c, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.API = &orderList{answer: func(string) ([]byte, error) { return []byte(cmp.Or(w.answer, "[]")), nil }}
	return s
}

func (w *wooShop) restart(s *Source) {
	w.inbox = w.another(s)
	if err := w.inbox.Start(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// change sets members of the order, and delivers it.
func (w *wooShop) change(members string) {
	w.t.Helper()
	w.at = w.at.Add(time.Minute)
	w.order["date_modified_gmt"] = w.now()
	if err := json.Unmarshal([]byte("{"+members+"}"), &w.order); err != nil {
		w.t.Fatal(err)
	}
	body, _ := json.Marshal(w.order)
	if _, err := w.inbox.Keep(w.t.Context(), w.inbox.sources["shop"], http.Header{"X-Wc-Webhook-Source": {w.site}}, body); err != nil {
		w.t.Fatal(err)
	}
	w.settle()
}

func (w *wooShop) statement() (s book.Statement) {
	w.t.Helper()
	w.update(func(tx *store.Tx) (err error) { s, err = tx.Statement("shop/1"); return err })
	return s
}

// stands compares what was paid, what is left, the open questions and the state of the refund's ticket.
func (w *wooShop) stands(want string) {
	w.t.Helper()
	got := fmt.Sprint("paid ", w.statement().Paid, ", left ", w.moneyOf("shop/1"), w.value(`SELECT coalesce(max(', refund ' || status), '') FROM outbox WHERE effect_type LIKE '%refund'`))
	if got != want {
		w.t.Errorf("got  %s\nwant %s\n%s", got, want, w.outcome())
	}
}

func (w *wooShop) giveBack(amount string, lines ...store.PartLine) {
	w.t.Helper()
	w.update(func(tx *store.Tx) error {
		_, err := tx.GiveBack(store.NewPart{OrderID: "shop/1", ID: "r" + amount, Amount: amount, Lines: lines, Who: "ana"})
		return err
	})
}

const onDelivery = `"payment_method": "cod", "transaction_id": "", "date_paid_gmt": null`

func (w *wooShop) completed() string {
	return `"status": "completed", "date_paid_gmt": "` + w.now() + `"`
}

func TestNoMoneyGoesBackBeforeItIsCollected(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.wants("decided shop/1 | inventory:shop/1:A")
	w.giveBack("30")
	w.stands("paid 0.00, left 70.00 uncollected, refund review")
	if s := w.statement(); s.Covers(s.Returns[0].Key) || s.ToCollect.String() != "100.00" || w.count(`SELECT count(*) FROM credit_entries`) > 0 {
		t.Errorf("a person's confirmation would send it, or it is a debt: %+v", s)
	}
	w.change(`"total": "80.00"`)
	w.change(w.completed())
	w.stands("paid 80.00, left 50.00, refund pending")
	w.change(onDelivery + `, "status": "processing", "total": "90.00"`) // an old message
	w.stands("paid 80.00, left 50.00, refund pending")
}

func TestARefusedOrderThatIsNeverCollected(t *testing.T) {
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Credit, c.Unknown = nil, UnknownRefund })
	w.change(onDelivery)
	w.update(func(tx *store.Tx) error {
		ticket, err := tx.Ticket(1)
		if why, _ := tx.Gate(ticket); why == "" {
			t.Error("the gate lets its refund go")
		}
		return err
	})
	w.change(`"status": "cancelled"`)
	if s := w.statement(); !s.InDoubt.IsZero() || !s.Room("").IsZero() {
		t.Errorf("%s in doubt, and room for %s", s.InDoubt, s.Room(""))
	}
}

func TestAnOrderThatAnOlderMappingSkippedWaits(t *testing.T) {
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Map = `skip("not paid")` })
	w.exec(`UPDATE sources SET live_at = 1, mapped_at = 0`)
	w.change(onDelivery + `, "date_created_gmt": "2020-01-01T00:00:00"`)
	w.restart(w.source(t, "woocommerce"))
	w.change(`"note": "again"`)
	w.change(`"id": 2, "date_created_gmt": "` + w.now() + `"`)
	w.wants("skipped not paid; held shop/1 skipped before; decided shop/2 | inventory:shop/2:A")
}

func TestAChequeThatTheShopMarksAsPaid(t *testing.T) {
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.With, c.Unknown = map[string]string{"unpaid": "cheque"}, UnknownAccept })
	w.change(`"payment_method": "cheque", "status": "on-hold", "customer_id": 7, "date_paid_gmt": null`)
	w.stands("paid 0.00, left 100.00")
	w.change(`"status": "processing", "date_paid_gmt": "` + w.now() + `"`)
	w.stands("paid 100.00, left 100.00")
}
