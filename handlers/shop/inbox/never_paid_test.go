package inbox

import (
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func (w *wooShop) cancelHere() {
	w.t.Helper()
	w.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "shop/1", ID: "c1", Do: book.ActCancel, Who: "ana"})
		return err
	})
}

func (w *wooShop) cancelAtShop() { w.t.Helper(); w.change(`"status": "cancelled"`) }

// owesNothingBack checks the statement, what other systems are told, and that no refund waits for anything.
func (w *wooShop) owesNothingBack() {
	w.t.Helper()
	s := w.statement()
	if !s.NeverPaid() || !s.Owed.IsZero() || !s.Back().IsZero() || !s.ToCollect.IsZero() || len(s.Questions) > 0 || s.Voided.String() != "100.00" {
		w.t.Errorf("owed %s, told as given back %s, to collect %s, cancelled %s, questions %+v", s.Owed, s.Back(), s.ToCollect, s.Voided, s.Questions)
	}
	if w.count(`SELECT count(*) FROM outbox WHERE effect_type LIKE '%refund' AND status <> 'discarded'`)+w.count(`SELECT count(*) FROM questions`) > 0 {
		w.t.Errorf("a refund or a question waits: %s", w.outcome())
	}
}

func TestAnUncollectedOrderOwesNothingBack(t *testing.T) {
	here, atShop := (*wooShop).cancelHere, (*wooShop).cancelAtShop
	part := func(w *wooShop) { w.giveBack("30") }
	for name, acts := range map[string][]func(*wooShop){
		"here":                     {here},
		"at the shop":              {atShop},
		"here, then at the shop":   {here, atShop},
		"at the shop, then here":   {atShop, here},
		"a part, then here":        {part, here},
		"a part, then at the shop": {part, atShop},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWooShop(t, "woocommerce")
			w.change(onDelivery)
			for _, act := range acts {
				act(w)
			}
			w.owesNothingBack()
		})
	}
}

func TestARefusedOrderThatIsCancelledUncollectedOwesNothingBack(t *testing.T) {
	w := newWooShop(t, "woocommerce", func(c *source.Config) { c.Credit, c.Unknown = nil, UnknownRefund })
	w.change(onDelivery)
	w.cancelAtShop()
	w.owesNothingBack()
}

func TestACancelledOrderThatIsCollectedAfterAll(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.cancelHere()
	w.change(w.completed())
	w.stands("paid 100.00, left 100.00 rest")
}

func TestAPromiseOutlastsACancellationThatIsTakenBack(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.giveBack("30")
	w.cancelAtShop()
	w.change(w.completed())
	w.stands("paid 100.00, left 70.00 rest, refund discarded")
}

// WooCommerce records a refund of the total when staff choose the status Refunded.
func TestAnUncollectedOrderThatTheShopCallsRefunded(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.change(`"status": "refunded", "refunds": [{"id": 5, "total": "-100.00"}]`)
	if s := w.statement(); !s.Back().IsZero() || s.Ended() == "" {
		t.Errorf("others are told that %s went back, and that it has ended as %q", s.Back(), s.Ended())
	}
}

// An older release has left a question about the refund of such an order.
func TestAnUpgradeDropsTheRefundOfAnOrderThatWasNeverPaid(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(onDelivery)
	w.giveBack("30")
	w.exec(`INSERT INTO remarks (seq, order_id, says, effect_key, refund, other, word, names, amount, carried, at)
		SELECT seq + 1000, order_id, 'withdrawn', effect_key, refund, other, word, names, amount, carried, at FROM remarks`)
	w.exec(`INSERT INTO book_cursor (id, pass, last) VALUES (1, 6, '')`)
	upgraded, err := store.Open(t.Context(), pgtest.Address(t, w.db.Path()), db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := upgraded.Close(); err != nil {
		t.Fatal(err)
	}
	w.owesNothingBack()
}

// The new total has the edit already. A courier that took it off once more would ask for 100 in place of 200.
func TestAnEditOfAnOrderOnCreditGivesNothingBack(t *testing.T) {
	w := newWooShop(t, "woocommerce", chequesOnCredit)
	tells := func(want string) {
		t.Helper()
		s := w.statement()
		got := strings.TrimSpace(s.Back().String() + " " + s.Ended())
		if got != want {
			t.Errorf("others are told %q, want %q", got, want)
		}
	}
	w.change(byCheque + ", " + mugs(3))
	w.change(mugs(2))
	tells("0.00")
	w.giveBack("30")
	tells("30.00")
	w.cancelHere()
	tells("0.00 cancelled")

	w = newWooShop(t, "woocommerce", chequesOnCredit)
	w.change(byCheque + ", " + mugs(3))
	w.change(mugs(2))
	w.giveBack("200")
	tells("200.00 refunded")
}

func TestTheDaysNetHasWhatIsCollectedOfAnEditedOrder(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	netIs := func(want string) {
		t.Helper()
		var totals views.Totals
		w.update(func(tx *outbox.Tx) (err error) {
			totals, err = views.In(tx).Totals(0, tx.Now()+time.Hour.Milliseconds())
			return err
		})
		if totals.ByCurrency[0].Net != want {
			t.Errorf("the sums are %+v, want a net of %s", totals.ByCurrency, want)
		}
	}
	w.change(onDelivery + ", " + mugs(3))
	w.change(mugs(2))
	netIs("200.00")
	w.cancelAtShop()
	netIs("0.00")
	w.change(w.completed())
	netIs("200.00")

	w = newWooShop(t, "woocommerce") // the shop has this money until it refunds it
	w.change(mugs(3))
	w.change(mugs(2))
	netIs("300.00")
}
