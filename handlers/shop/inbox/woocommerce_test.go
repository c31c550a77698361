package inbox

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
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
	w := &wooShop{at: time.Now().UTC().Add(time.Minute), site: "https://shop.example/"}
	w.rig = newRig(t, w.source(t, preset, change...))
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
	body := []byte(w.version(members))
	if _, err := w.inbox.Keep(w.t.Context(), w.inbox.sources["shop"], http.Header{"X-Wc-Webhook-Source": {w.site}}, body); err != nil {
		w.t.Fatal(err)
	}
	w.settle()
}

func (w *wooShop) statement() (s book.Statement) {
	w.t.Helper()
	w.update(func(tx *outbox.Tx) (err error) { s, err = shop.In(tx).Statement("shop/1"); return err })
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

func (w *wooShop) giveBack(amount string, lines ...shop.PartLine) {
	w.t.Helper()
	w.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "shop/1", ID: "r" + amount, Amount: amount, Lines: lines, Who: "ana"})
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
	w.change(onDelivery + `, "status": "processing", "total": "90.00"`) // no later message takes the payment back
	w.stands("paid 80.00, left 50.00 dearer, refund pending")
}

// The statement is the same whether or not a message came between the collection and the end.
func TestAnOrderThatEndsJustAfterItIsCollected(t *testing.T) {
	for _, end := range []string{`"status": "cancelled"`, `"status": "refunded", "refunds": [{"id": 5, "total": "-80.00"}]`} {
		for _, trial := range []bool{false, true} {
			var told [2]string
			for i := range told {
				w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Trial = trial })
				w.change(onDelivery)
				paid := `"total": "80.00", "transaction_id": "ch_2", "date_paid_gmt": "` + w.now() + `", `
				if i == 0 {
					w.change(paid + `"status": "completed"`)
				}
				w.change(paid + end)
				s := w.statement()
				told[i] = fmt.Sprint("paid ", s.Paid, ", to collect ", s.ToCollect, ", in doubt ", s.InDoubt, ", back ", s.GivenBack, ", reported ", s.Reported)
				if strings.Contains(end, "refunded") && w.count(`SELECT count(*) FROM sales WHERE payment_id = 'ch_2' AND sale LIKE '%"payment":"ch_2"%'`) != 1 {
					t.Errorf("on trial %t, the sale lacks its payment", trial)
				}
			}
			if told[0] != told[1] {
				t.Errorf("%s, on trial %t:\ngot  %s\nwant %s", end, trial, told[1], told[0])
			}
		}
	}
}

// The end of an order may come before the message that placed it, when it was still to be collected.
func TestALateMessageLeavesAnOrderCollected(t *testing.T) {
	for _, end := range []string{`"status": "cancelled"`, `"status": "refunded", "refunds": [{"id": 5, "total": "-80.00"}]`} {
		w := newWooShop(t, "woocommerce")
		placed := []byte(w.version(onDelivery))
		w.change(`"total": "80.00", "transaction_id": "ch_2", "date_paid_gmt": "` + w.now() + `", ` + end)
		if _, err := w.inbox.Keep(t.Context(), w.inbox.sources["shop"], http.Header{"X-Wc-Webhook-Source": {w.site}}, placed); err != nil {
			t.Fatal(err)
		}
		w.settle()
		w.wasCollected("80.00", "ch_2")
	}
}

func TestAnOrderKnownOnlyByItsEndComesBackCollected(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery + `, "total": "80.00", "transaction_id": "ch_2", "date_paid_gmt": "` + w.now() + `", "status": "cancelled"`)
	w.change(onDelivery + `, "status": "processing"`)
	w.wants("gone shop/1 cancelled; held shop/1 " + CauseCameBack + " | ")
	w.wasCollected("80.00", "ch_2")
}

// wasCollected checks that the book has the money, and that the sale names the payment, which a refund needs.
func (w *wooShop) wasCollected(amount, payment string) {
	w.t.Helper()
	if s := w.statement(); s.Paid.String() != amount || !s.ToCollect.IsZero() {
		w.t.Errorf("%s is paid and %s is to be collected, want %s and nothing\n%s", s.Paid, s.ToCollect, amount, w.outcome())
	}
	if sale := w.value(`SELECT sale FROM sales`).(string); !strings.Contains(sale, `"payment":"`+payment+`"`) {
		w.t.Errorf("the sale lacks the payment %s: %s\n%s", payment, sale, w.outcome())
	}
}

func TestAnOddCollectedAmountIsNoMoney(t *testing.T) {
	for _, odd := range []string{`"total": "0.00"`, `"total": "-40.00"`, `"total": "abc"`, `"total": ["30.00", "x"]`, `"currency": "USD"`, `"currency": null`} {
		w := newWooShop(t, "woocommerce")
		w.change(onDelivery)
		w.change(odd + `, "status": "cancelled", "date_paid_gmt": "` + w.now() + `"`)
		if s := w.statement(); !s.Cancelled || !s.Paid.IsZero() || !s.Room("").IsZero() {
			t.Errorf("%s: cancelled %t, paid %s, and room for %s", odd, s.Cancelled, s.Paid, s.Room(""))
		}
	}
}

func TestALateMessageLeavesThePaymentsID(t *testing.T) {
	for _, trial := range []bool{true, false} {
		w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Trial = trial })
		w.change(`"number": "1"`)
		w.change(onDelivery + `, "number": "W-1"`)
		if sale := w.value(`SELECT sale FROM sales`).(string); !strings.Contains(sale, `"payment":"ch_1"`) || !strings.Contains(sale, `"number":"W-1"`) {
			t.Errorf("on trial %t, the sale is %s", trial, sale)
		}
	}
}

func TestALateMessageLeavesTheNewTotal(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.change(`"total": "85.00"`)
	w.change(`"total": "100.00", "date_modified_gmt": "2020-01-01T00:00:00"`)
	if due := w.statement().ToCollect.String(); due != "85.00" {
		t.Errorf("%s are to be collected", due)
	}
}

// The gateway's news find the order by that id.
func TestOrderThatIsCollectedAndCancelledHasItsPaymentsID(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.change(`"status": "cancelled", "transaction_id": "ch_1", "date_paid_gmt": "` + w.now() + `"`)
	w.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("", "stripe", book.Report{Payments: []string{"ch_1"}, Movements: []book.Movement{{State: book.Done, GatewayID: "re_1", Amount: "40"}}})
	})
	if back := w.statement().GivenBack.String(); back != "40.00" {
		t.Errorf("%s have gone back", back)
	}
}

func TestARefusedOrderThatIsNeverCollected(t *testing.T) {
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Credit, c.Unknown = nil, UnknownRefund })
	w.change(onDelivery)
	refund := w.value(`SELECT min(id) FROM outbox`).(int64)
	w.update(func(tx *outbox.Tx) error {
		ticket, err := tx.Ticket(refund)
		if why, _ := shop.In(tx).AskGate(ticket); why.Detail == "" {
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

func TestAStagingCopyDoesNothing(t *testing.T) {
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.With = map[string]string{"site": "x.example, https://shop.example/en"} })
	w.site = "http://www.Shop.example/"
	w.change(``)
	for _, w.site = range []string{"https://staging.shop.example/", "https://shop.example/staging/"} {
		w.change(`"id": 1, "status": "cancelled"`)
		w.change(`"id": 2, "status": "processing", "transaction_id": "ch_2"`)
	}
	w.site = "https://shop.example/en/"
	w.change(`"id": 3`)
	if n := w.count(`SELECT count(*) FROM deliveries WHERE state = 'aside' AND reason LIKE '%staging copy%'`); n != 4 || w.statement().Cancelled || w.count(`SELECT count(*) FROM orders`) != 2 {
		t.Error(w.outcome())
	}
}

const (
	smallCap = `{"id": 1, "sku": "CAP", "quantity": 1, "product_id": 22, "variation_id": 23}`
	twoCaps  = `"line_items": [` + smallCap + `, {"id": 2, "sku": "CAP", "quantity": 2, "product_id": 22, "variation_id": 24}]`
)

func TestVariationsAreArticlesOfTheirOwn(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(twoCaps)
	w.answer = `[{"id": 22, "sku": "CAP"}]`
	w.change(`"id": 2, "transaction_id": "ch_2", "line_items": [` + smallCap + `, {"sku": "CAP-L", "quantity": 1, "product_id": 22, "variation_id": 25}]`)
	w.answer = `[]` // the product is gone
	w.change(``)
	w.wants("decided shop/1; decided shop/2; known shop/2 | inventory:shop/1:variation-23; inventory:shop/1:variation-24; inventory:shop/2:variation-23; inventory:shop/2:CAP-L")
}

// A stored order may have been decided by a mapping that took variations for their product.
func TestOldOrdersKeepTheirArticles(t *testing.T) {
	today, _ := source.Preset("woocommerce")
	merged := strings.Replace(today.Map, "def apart($order): . as $line", "def apart($order): . as $line | {}", 1)
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Map = merged })
	w.change(twoCaps)
	w.restart(w.source(t, "woocommerce"))
	w.answer = `[{"id": 9, "line_items": [{"sku": "CAP", "quantity": -1, "product_id": 22, "variation_id": 24}]}]`
	w.change(`"refunds": [{"id": 9, "total": "-10.00"}]`)
	if n := w.count(`SELECT count(*) FROM events WHERE differs <> '[]'`); n > 0 || w.articles() != "CAP 2" {
		t.Errorf("%d differences, and %s left", n, w.articles())
	}
}

// articles lists what is left of each.
func (w *wooShop) articles() string {
	var all []string
	for _, a := range w.statement().Articles {
		all = append(all, a.SKU+" "+a.Left.String())
	}
	return strings.Join(all, ", ")
}

func TestAnArticleThatWasAddedCanBeReturned(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(``)
	w.change(`"line_items": [{"sku": "A", "quantity": 3}, {"sku": "B b", "quantity": 1}]`)
	w.giveBack("10", shop.PartLine{SKU: "B b", Quantity: "1"})
	if s := w.statement(); w.articles() != "A 3, B b 0" || !s.Articles[1].PutBack.IsZero() {
		t.Errorf("%+v", s.Articles)
	}
}

func TestOurReleaseIsNoSecondReturn(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(``)
	w.giveBack("50", shop.PartLine{SKU: "A", Quantity: "1"})
	const one = `"line_items": [{"sku": "A", "quantity": -1}]`
	w.answer = `[{"id": 8, ` + one + `}, {"id": 9, ` + one + `, "meta_data": [{"key": "comanda_release", "value": "1"}]}]`
	for _, c := range [][2]string{{`{"id": 9, "total": "-0.00"}`, "A 1"}, {`{"id": 9, "total": "-0.00"}, {"id": 8, "total": "-0.00"}`, "A 0"}} {
		w.change(`"refunds": [` + c[0] + `]`)
		if w.articles() != c[1] {
			t.Errorf("after %s: %s left, want %s", c[0], w.articles(), c[1])
		}
	}
}

func TestACorrectedPaymentIsTheSameOrder(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(``)
	w.change(`"transaction_id": "ch_2"`)
	w.change(`"status": "completed"`)
	w.wants("decided shop/1; known shop/1; known shop/1 | inventory:shop/1:A")
	w.update(func(tx *outbox.Tx) error { return shop.In(tx).SeeNotices("shop/1") })
	w.giveBack("30")
	w.stands("paid 100.00, left 70.00 corrected, refund review")
	w.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "shop/1", ID: "go", Do: book.ActNo})
		return err
	})
	w.stands("paid 100.00, left 70.00, refund pending")
	w.change(`"transaction_id": "ch_3", "date_created_gmt": "` + w.now() + `"`)
	if w.count(`SELECT count(*) FROM sales WHERE cause = 'other payment'`) != 1 {
		t.Errorf("another order with the same id does not wait: %s", w.outcome())
	}
}

func TestCancelledAndReopened(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(``)
	w.change(`"status": "cancelled"`)
	w.stands("paid 100.00, left 100.00 stopped")
	w.change(`"status": "processing"`)
	w.stands("paid 100.00, left 100.00")
}

const disputeNote = `[{"note": "<a href=\"?page=wc-admin\">Zahlung angefochten</a>", "date_created_gmt": "2199-01-01T00:00:00"}]`

func TestDisputesAtWooCommerce(t *testing.T) {
	const held = `"status": "on-hold", "meta_data": [{"key": "_stripe_status_before_hold", "value": "processing"}]`
	const final = `"meta_data": [{"key": "_stripe_status_before_hold", "value": "processing"}, {"key": "_stripe_status_final", "value": "1"}]`
	const wooPayments, open, none = `"payment_method": "woocommerce_payments", `, "0.00 dispute", "100.00"
	for name, story := range map[string][][2]string{
		"won":            {{held, open}, {`"status": "processing", ` + final, none}, {`"status": "on-hold"`, none}},
		"lost":           {{held, open}, {`"status": "failed", ` + final, open}},
		"held by staff":  {{`"status": "on-hold"`, none}},
		"twice":          {{wooPayments + `"status": "on-hold"`, open}, {`"status": "completed"`, none}, {`"status": "on-hold"`, open}},
		"an old message": {{held, open}, {`"status": "processing", "date_modified_gmt": "2020-01-01T00:00:00"`, open}},
		"lost, with a record": {{wooPayments + `"status": "on-hold"`, open},
			{`"status": "refunded", "refunds": [{"id": 5, "total": "-100.00", "reason": "Dispute lost."}]`, open}},
	} {
		w := newWooShop(t, "woocommerce")
		w.change(`"line_items": []`)
		w.answer = disputeNote
		for i, step := range story {
			w.change(step[0])
			if w.moneyOf("shop/1") != step[1] {
				t.Errorf("%s, step %d: %s, want %s", name, i+1, w.moneyOf("shop/1"), step[1])
			}
		}
	}
}

func TestADisputeThatShopAndGatewayTellOfCountsOnce(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"line_items": [], "payment_method": "woocommerce_payments"`)
	w.answer = `[{"note": "<a href=\"?page=wc-admin\">Bezahlt</a>", "date_created_gmt": "` + w.now() + `"}]`
	w.change(`"status": "on-hold"`) // by staff
	w.stands("paid 100.00, left 100.00")
	w.answer = disputeNote
	w.change(``)
	w.stands("paid 100.00, left 0.00 dispute")
	w.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("", "stripe", book.Report{Payments: []string{"ch_1"}, Movements: []book.Movement{{Kind: book.Chargeback, State: book.Pending, GatewayID: "du_1", Amount: "40"}}})
	})
	w.stands("paid 100.00, left 60.00 dispute")
}

func TestRecordsAreOriginalOnceTheirSourceCopiesNothing(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(`"refunds": [{"id": 5, "total": "-10.00"}]`)
	w.restart(w.source(t, "woocommerce", func(c *source.Config) { c.CopiesNothing = true }))
	w.change(`"refunds": [{"id": 5, "total": "-10.00"}, {"id": 6, "total": "-20.00"}]`)
	w.change(`"status": "refunded", "refunds": [{"id": 5, "total": "-10.00"}, {"id": 6, "total": "-20.00"}, {"id": 7, "total": "-70.00"}]`)
	w.wantsOriginals("10.00 false, 20.00 true, 70.00 true")
}

func TestSumsAreOriginalIfTheirSourceCopiesNothing(t *testing.T) {
	w := newWooShop(t, "", func(c *source.Config) {
		c.CopiesNothing = true
		c.Map = `if .status == "gone" then gone({order_id: "1", payment: "ch_1", is: "refunded"})
			else {order_id: "1", customer_id: "c", amount: .total, currency, line_items, given_back: .back, refs: {payment: "ch_1"}} end`
	})
	w.change(`"back": "10.00"`)
	w.change(`"status": "gone"`)
	w.wantsOriginals("10.00 true,  true")
}

// wantsOriginals compares the amount of each of the shop's records and sums, and whether it is Original.
func (w *wooShop) wantsOriginals(want string) {
	w.t.Helper()
	var all []string
	for _, m := range w.statement().Facts().Movements {
		if m.Kind != book.Payment {
			all = append(all, fmt.Sprintf("%s %t", m.Amount, m.Original))
		}
	}
	if got := strings.Join(all, ", "); got != want {
		w.t.Errorf("got  %s\nwant %s\n%s", got, want, w.outcome())
	}
}
