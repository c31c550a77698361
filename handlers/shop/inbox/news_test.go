package inbox

import (
	"fmt"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/handlers/shop/vendor"
	"comanda/store/lab/testrun"
)

func withUnknown(choice string) func(*source.Config) {
	return func(c *source.Config) { c.Credit, c.Unknown = nil, choice }
}

const paidByP = `{"id":1,"payment":"p"}`

func refundOfP(id, state, amount string) string {
	return fmt.Sprintf(`{"news":{"payment":"p","refund":%q,"key":"the shop's own","state":%q,"amount":%q,"currency":"USD"}}`, id, state, amount)
}

// A person can refund only the rest of 5.00, however and whenever the shop reported its own refunds.
func TestRestAfterTheShopsRefunds(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for name, c := range map[string]struct {
		bodies []string
		rest   string // "" if the refund is refused
	}{
		"one refund, told twice": {[]string{paidByP, refundOfP("a", "pending", "2"), refundOfP("a", "succeeded", "2")}, "3.00"},
		"two, one before":        {[]string{refundOfP("a", "succeeded", "2"), paidByP, refundOfP("b", "succeeded", "0.5")}, "2.50"},
		"one that failed":        {[]string{refundOfP("a", "FAILED", "2"), refundOfP("a", "pending", "2"), paidByP}, "5.00"},
		"all of it":              {[]string{paidByP, refundOfP("a", "succeeded", "5")}, ""},
		"no amount":              {[]string{paidByP, `{"news":{"payment":"p","state":"succeeded"}}`}, ""},
		"paid comes late":        {[]string{`{"id":1,"gone":"refunded","payment":"p"}`, paidByP}, ""},
		"only cancelled":         {[]string{`{"id":1,"gone":"cancelled"}`, paidByP}, "5.00"},
		"under another id":       {[]string{`{"id":2,"payment":"p","given_back":"1.00"}`, paidByP}, "4.00"},
	} {
		r := newRig(t, shopSource(t, withUnknown(UnknownReview)))
		for _, body := range c.bodies {
			r.deliver(body)
		}
		choice := triage.Choice{Orders: []string{"shop/1"}, Do: triage.ChooseRefund}
		if shown, err := choice.Preview(t.Context(), r.db); err != nil || (c.rest != "" && (len(shown.Orders) != 1 || shown.Orders[0].Amount != c.rest)) {
			t.Errorf("%s: the rest is shown as %+v, want %s; %v", name, shown, c.rest, err)
		}
		_, err := choice.Carry(t.Context(), r.db)
		if got := r.value(`SELECT coalesce(max(substr(payload, 11, 4)), '') FROM outbox`); err != nil || got != c.rest {
			t.Errorf("%s: %q is refunded, want %q; %v", name, got, c.rest, err)
		}
	}
}

// No refund goes out by itself for a payment whose money the shop has touched, before or after the decision.
func TestNoRefundBesideTheShops(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	const other = `{"id":2,"gone":"refunded","payment":"p"}`
	news := refundOfP("a", "succeeded", "5")
	for _, bodies := range [][2]string{{paidByP, news}, {news, paidByP}, {paidByP, refundOfP("a", "pending", "1")},
		{paidByP, other}, {other, paidByP}} {
		r := newRig(t, shopSource(t, withUnknown(UnknownRefund)))
		r.deliver(bodies[0])
		r.deliver(bodies[1])
		told := r.count(`SELECT count(*) FROM sales_v WHERE order_id = 'shop/1' AND (state IN ('held', 'gone') OR notice <> '')`)
		if pending := r.count(`SELECT count(*) FROM outbox WHERE status = 'pending'`); pending != 0 || told != 1 {
			t.Errorf("%s: %d refunds pending, %d orders ended or told to a person\n%s", bodies, pending, told, r.outcome())
		}
	}
}

// A later delivery whose look-up fails may be the refund of an earlier order. Orders after it go on.
func TestRefundWaitsForAnUnreadDelivery(t *testing.T) {
	r, _, l := pullingShop(t, withUnknown(UnknownRefund), func(c *source.Config) { c.Ask, c.Map = `.ask`, `$asked // . | `+c.Map })
	l.answer = func(string) ([]byte, error) { return nil, &vendor.Refused{Status: 500, Says: "down"} }
	r.deliver(`{"id":1}`, `{"id":2}`, `{"ask":"x"}`, `{"id":3}`)
	const waits = " its refund waits until message 3 can be read; "
	r.wants("waiting shop/1" + waits + "waiting shop/2" + waits + "waiting the shop's API answered 500: down; decided shop/3 | refund:shop/3")
	l.answer = func(string) ([]byte, error) { return []byte(`{"id":1,"gone":"refunded"}`), nil }
	r.exec(`UPDATE deliveries SET due_at = 0`)
	r.settle()
	r.wants("gone shop/1 cancelled before it was decided; decided shop/2; gone shop/1 refunded; decided shop/3 | refund:shop/3; refund:shop/2")
}

// Refunds that add up to the whole cancel the order: its waiting ends, or its goods stay.
func TestRefundedInFullByNews(t *testing.T) {
	for unknown, want := range map[string]string{
		UnknownReview: "gone shop/1 cancelled before it was decided; news shop/1 succeeded; news shop/1 succeeded | ",
		UnknownAccept: "decided shop/1; news shop/1 succeeded; news shop/1 succeeded | inventory:shop/1:A dead",
	} {
		r := newRig(t, shopSource(t, withUnknown(unknown)))
		r.deliver(`{"id":1,"payment":"p",` + line + `}`)
		r.deliver(refundOfP("a", "succeeded", "2"), refundOfP("b", "succeeded", "3"))
		r.wants(want)
	}
}

// The shop takes an article out of a paid order. No money has moved, so all that was paid goes back.
func TestLowerTotalIsNoRefund(t *testing.T) {
	for _, unknown := range []string{UnknownRefund, UnknownReview} {
		r := newRig(t, shopSource(t, withUnknown(unknown)))
		r.deliver(paidByP)
		r.deliver(`{"id":1,"payment":"p","amount":"1.00"}`)
		if _, err := (triage.Choice{Orders: []string{"shop/1"}, Do: triage.ChooseRefund}).Carry(t.Context(), r.db); err != nil {
			t.Fatal(err)
		}
		if got := r.value(`SELECT status || ' ' || substr(payload, 11, 4) FROM outbox`); got != "pending 5.00" {
			t.Errorf("%s: the refund is %s", unknown, got)
		}
	}
}

// A waiting order that a refund has ended waits again when that refund fails.
func TestFailedRefundReopensTheSale(t *testing.T) {
	r := newRig(t, shopSource(t, withUnknown(UnknownReview)))
	for _, step := range [][2]string{{paidByP, "held"}, {refundOfP("a", "pending", "5"), "gone"}, {refundOfP("a", "failed", "5"), "held"}, {refundOfP("a", "succeeded", "5"), "held"}} {
		r.deliver(step[0])
		if r.value(`SELECT state FROM sales`) != step[1] {
			t.Errorf("after %s the sale is not %s: %s", step[0], step[1], r.outcome())
		}
	}
}

// The second payment of an order goes back. The first, and its goods, stand.
func TestNewsOfOnePaymentTouchesItAlone(t *testing.T) {
	for _, second := range [][]string{{`{"id":1,"payment":"q",` + line + `}`}, nil} {
		r := newRig(t, shopSource(t))
		r.deliver(`{"id":1,"payment":"p",` + line + `}`)
		r.deliver(second...)
		r.deliver(`{"id":1,"gone":"refunded","payment":"q"}`)
		if r.count(`SELECT count(*) FROM outbox WHERE status = 'pending'`) != 1 || r.count(`SELECT count(*) FROM sales_v WHERE state = 'held' OR notice <> ''`) != 0 {
			t.Error(r.outcome())
		}
	}
}
