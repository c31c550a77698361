package vendors

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/effects"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// Parts of an order of Mercado Pago's Orders API go out, and one that was made by hand is found first.
func TestPartsOfAMercadoPagoOrder(t *testing.T) {
	testrun.Slow(t, "a stand-in")
	gateway := newStandIn(t, "mercadopago", "ORD7")
	s := newPresetShop(t, "mercadopago", "ORD7", gateway)
	s.part("a")
	s.part("b")
	s.ends("600.00 done done")
	s.part("c")
	gateway.ask("POST", "/by-hand", `{"payment":"PAY7","amount":"300.00"}`)
	s.ends("900.00 done done review instead?")
}

func TestAPaymentThatIsTooOld(t *testing.T) {
	gateway := newStandIn(t, "mercadopago", "1999999999")
	l, err := gateway.Request(t.Context(), gateway.ticket)
	check(t, err)
	if r := gateway.Send(t.Context(), l); r.Evidence != outbox.Rejected || r.OwnPlace || !strings.Contains(r.Detail, "too old") {
		t.Errorf("%+v", r)
	}
}

// Without our key in custom_id, a refund whose answer was lost is made once, and a person says that it is ours.
func TestPayPalWithoutOurKey(t *testing.T) {
	testrun.Slow(t, "a stand-in")
	gateway, r := newStandIn(t, "paypal", "7"), newRig(t, "refund/paypal")
	gateway.Target = effects.NewTarget(effects.TargetConfig{URL: r.config.URL, Timeout: r.config.Timeout, Token: "lab-until-99999999999999",
		KeyHeader: r.config.KeyHeader, UUIDKey: true, Dialect: r.config.Dialect}, gateway)
	s := newPresetShop(t, "paypal", "7", gateway)
	s.part("a")
	s.ends("300.00 done")
	gateway.ask("PUT", "/faults", `{"faults":["refund:perform-then-500"]}`)
	s.part("b")
	s.ends("600.00 done review ours?")
}

// A lookup reads on where other movements or refunds fill the first page.
func TestALookupReadsEveryPage(t *testing.T) {
	testrun.Slow(t, "more than a page of effects")
	for _, preset := range []string{"inventory/square", "refund/square", "refund/stripe"} {
		gateway, r := newStandIn(t, preset[strings.Index(preset, "/")+1:], "pi_7"), newRig(t, preset)
		target := effects.NewTarget(effects.TargetConfig{URL: r.config.URL, Timeout: r.config.Timeout, Token: r.config.Token, LookupURL: r.config.LookupURL,
			KeyHeader: r.config.KeyHeader, UUIDKey: true, Dialect: r.config.Dialect}, gateway)
		numbered := func(n int) outbox.Outgoing {
			o := r.ticket
			o.EffectKey, o.CreatedAt, o.SaleRefs = fmt.Sprint(o.EffectKey, n), time.Now().UnixMilli(), gateway.ticket.SaleRefs
			o.Key = target.Key(o)
			return o
		}
		for n := range 101 {
			l, err := target.Request(t.Context(), numbered(n))
			check(t, err)
			target.Send(t.Context(), l)
		}
		for _, n := range []int{0, 100, 101} {
			if f := target.Lookup(t.Context(), numbered(n)); f.Lookup == outbox.Unclear || (f.Lookup == outbox.Absent) != (n == 101) || (f.Receipt == "") != (n == 101) {
				t.Errorf("%s, number %d: %+v", preset, n, f)
			}
		}
	}
}
