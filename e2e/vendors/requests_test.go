package vendors

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/handlers/settings/target"
	"comanda/store/lab/testrun"
)

// vendorPresets are all presets but those that send comanda's own request.
func vendorPresets() (all []string) {
	for _, kind := range []string{"refund", "inventory", "release", "effect"} {
		for _, name := range target.Presets(kind) {
			if !slices.Contains(target.Presets("any"), name) {
				all = append(all, kind+"/"+name)
			}
		}
	}
	return all
}

// Every request of every preset is as in testdata/requests.txt, byte for byte.
func TestRequestsArePinned(t *testing.T) {
	var got strings.Builder
	for _, preset := range append(vendorPresets(), "refund/n8n", "refund/rest") {
		r := newRig(t, preset)
		fmt.Fprintf(&got, "== %s, key-ttl %s, pending-for %s\n", preset, r.config.KeyTTL, r.config.PendingFor)
		for _, q := range r.requests(t) {
			fmt.Fprintf(&got, "%s: %s %s\n", q.Name, q.Method, q.Path)
			for _, name := range slices.Sorted(maps.Keys(q.Header)) {
				if q.Name == "send" && name != "User-Agent" && name != "Accept" {
					fmt.Fprintf(&got, "\t%s: %s\n", name, q.Header.Get(name))
				}
			}
			if q.Body != "" {
				fmt.Fprintf(&got, "\t%s\n", q.Body)
			}
		}
	}
	if *e2etest.UpdatePages {
		check(t, os.WriteFile("testdata/requests.txt", []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile("testdata/requests.txt")
	check(t, err)
	if diff := gocmp.Diff(string(want), got.String()); diff != "" {
		t.Error(diff)
	}
}

// An amount goes out in the vendor's own units. One that these can't hold (-) is not sent.
func TestAmountsOnTheWire(t *testing.T) {
	vendors := [][2]string{{"stripe", `amount=%s&`}, {"square", `"amount":%s,`}, {"adyen", `"value":%s}`}, {"paypal", `"value":"%s"`},
		{"mercadopago", `{"amount":%s}`}, {"shopify", `"amount":"%s"`}, {"woocommerce", `"amount":"%s"`}}
	rows := []string{
		"USD 19.90   1990   1990   1990   19.90  19.90  19.90  19.90",
		"MXN 0.07    7      7      7      0.07   0.07   0.07   0.07",
		"EUR 5       500    500    500    5.00   5      5.00   5.00",
		"JPY 5900    5900   5900   5900   5900   5900   5900   5900",
		"CLP 5000    5000   5000   500000 5000   5000   5000   5000",
		"ISK 100     10000  100    10000  100    100    100    100",
		"UGX 100     10000  100    100    100    100    100    100",
		"MGA 100.00  100    10000  10000  100.00 100.00 100.00 100.00",
		"IDR 100.00  10000  10000  100    100.00 100.00 100.00 100.00",
		"CVE 100.50  10050  10050  -      100.50 100.50 100.50 100.50",
		"HUF 100.00  10000  10000  10000  100    100.00 100.00 100.00",
		"TWD 100.50  10050  10050  10050  -      100.50 100.50 100.50",
		"KWD 1.230   1230   1230   1230   1.230  1.230  1.230  1.230",
		"USD 1.005   -      -      -      -      -      -      -",
		"USD null    -      -      -      -      -      -      -",
	}
	for i, vendor := range vendors {
		r := newRig(t, "refund/"+vendor[0])
		usual := r.asked
		for _, row := range rows {
			cells := strings.Fields(row)
			r.ticket.Payload = fmt.Sprintf(`{"currency":%q,"amount":%s}`, cells[0], cells[1])
			r.asked = strings.Replace(usual, "USD", cells[0], 1)
			l, err := r.letter(t)
			if want := cells[2+i]; (want == "-") != (err != nil) || (err == nil && !strings.Contains(string(l.Body), fmt.Sprintf(vendor[1], want))) {
				t.Errorf("%s, %s: got %s (%v), want %s", vendor[0], r.ticket.Payload, l.Body, err, want)
			}
		}
	}
}

// A gateway's name goes to that gateway. A shop's own preset takes the rest, but no payment that was made by hand.
func TestServes(t *testing.T) {
	var family []target.Config
	for _, name := range []string{"stripe", "square", "mercadopago", "paypal", "adyen"} {
		family = append(family, readPreset(t, "refund", name).Dialect.Config)
	}
	for _, shop := range []string{"shopify", "woocommerce"} {
		all := append(slices.Clone(family), readPreset(t, "refund", shop).Dialect.Config)
		for want, gateways := range map[string][]string{
			"stripe": {"stripe", "Stripe", "stripe_sepa"}, "square": {"square", "square_credit_card"}, "adyen": {"adyen"},
			"mercadopago": {"mercadopago", "woo-mercado-pago-pix", "Checkout Mercado Pago"}, "paypal": {"paypal", "ppcp-gateway"},
			shop: {"shopify_payments", "woocommerce_payments", "klarna"}, "": {"cash", "manual", "cod", "bacs", "cheque"},
		} {
			for _, gateway := range gateways {
				if i := target.Route(all, gateway); (i < 0) != (want == "") || (i >= 0 && all[i].Vendor != want) {
					t.Errorf("beside %s, %q goes to table %d, want %q", shop, gateway, i, want)
				}
			}
		}
	}
	if i := target.Route(family, "stripe_sepa, gift_card"); i >= 0 {
		t.Errorf("two payments go to %s", family[i].Vendor)
	}
}

// A ticket and the vendor's answer to the question give the right letter, or a reason for a person.
func TestLetters(t *testing.T) {
	testrun.Slow(t, "a stand-in for each vendor")
	refund := func(refs string) string { return `{"amount":5,"currency":"USD","refs":{` + refs + `}}` }
	with := strings.ReplaceAll
	for _, c := range []struct{ preset, payload, asked, want string }{
		{"refund/stripe", refund(`"payment":"ch_1"`), "", "amount=500&charge=ch_1&"},
		{"refund/stripe", refund(`"payment":"py_1"`), "", "/v1/refunds?limit=100&charge=py_1 "},
		{"refund/stripe", refund(`"payment":"pi_1"`), "", "/v1/refunds?limit=100&payment_intent=pi_1 "},
		{"refund/stripe", refund(`"gateway":"shopify_payments"`), "", "give it back by hand"},
		{"refund/mercadopago", refund(`"payment":"PAY01JC1KVZ0WJY8Y4WA7MZG3A8F2"`), "", "Orders API"},
		{"refund/mercadopago", refund(`"payment":"PAY1","order":"ORD1"`), mpOrder, `/v1/orders/ORD1/refund {"transactions":[{"amount":"5.00","id":"PAY1"}]} `},
		{"refund/mercadopago", refund(`"payment":"ORD1"`), with(mpOrder, "20.00", "5"), `/v1/orders/ORD1/refund {} `},
		{"refund/mercadopago", refund(`"payment":"PAY1","order":"ORD1"`), with(with(mpOrder, "20.00", "5"), "failed", "processed"), `"amount":"5.00"`},
		{"refund/mercadopago", refund(`"payment":"PAY2","order":"ORD1"`), mpOrder, "no single payment"},
		{"refund/adyen", refund(`"authorised":"500 USD"`), "", `/P1/reversals {"merchantAccount":"Centro","reference"`},
		{"refund/adyen", refund(`"authorised":"900 USD"`), "", `/P1/refunds {"amount":{"currency":"USD","value":500}`},
		{"refund/shopify", "", with(shopifyPaid, "FAILURE", "SUCCESS"), "paid by 2 payments"},
		{"refund/shopify", "", with(shopifyPaid, "SALE", "AUTHORIZATION"), "paid by 0 payments"},
		{"refund/shopify", "", with(shopifyPaid, "false", "true"), "give it back by hand"},
		{"refund/shopify", "", `{"data":{"order":null}}`, "shows no order 812"},
		{"refund/shopify", "", `{"errors":[{"message":"Access denied"}]}`, "Shopify says: Access denied"},
		{"refund/woocommerce", refund(`"gateway":"stripe"`), "", `"api_refund":true`},
		{"refund/woocommerce", refund(`"gateway":"mercadopago"`), "", "another one"},
		{"refund/woocommerce", "", with(wooOrder, "USD", "MXN"), "another one"},
		{"refund/woocommerce", "", with(wooOrder, "[]", `[{"reason":"comanda $KEY"}]`), "with this key already"},
		{"refund/woocommerce", "", with(wooOrder, "processing", "trash"), "in WooCommerce's trash"},
		{"effect/woocommerce-cancel", "", with(wooOrder, "processing", "trash"), "in the trash"},
		{"inventory/shopify", `{"sku":"TEA","quantity":2.000}`, "", `"delta":-2,`},
		{"inventory/shopify", `{"sku":"TEA","quantity":0.250}`, "", "whole pieces"},
		{"inventory/shopify", `{"sku":"TE","quantity":1}`, "", "0 articles"},
		{"inventory/shopify", `{"sku":"variant-5","quantity":1,"refs":{"variant":"5"}}`, "", "InventoryItem/8"},
		{"inventory/shopify", "", with(shopifyArticle, "TEA-2", "TEA"), "2 articles"},
		{"inventory/square", `{"sku":"TEA","quantity":0.250}`, "", `"quantity":"0.250"`},
		{"inventory/square", `{"sku":"ABCDEFGHIJKLMNOPQRSTUVW2","quantity":1,"refs":{"variant":"ABCDEFGHIJKLMNOPQRSTUVW2"}}`, "", `"catalog_object_id":"ABCDEF`},
		{"inventory/square", `{"sku":"price_1","quantity":1,"refs":{"variant":"price_1"}}`, `{}`, "0 articles"},
		{"inventory/woocommerce", "", with(wooArticle, "variation", "simple"), "/products/61?"},
		{"inventory/woocommerce", "", with(wooArticle, "true", `"parent"`), "/products/6?"},
		{"inventory/woocommerce", "", with(wooArticle, "true", "false"), "keeps no stock"},
		{"inventory/woocommerce", "", `[]`, "0 articles"},
		{"effect/woocommerce-cancel", "", with(wooOrder, "processing", "refunded"), `{"status":"refunded"}`},
		{"effect/woocommerce-cancel", "", with(wooOrder, "processing", "completed"), "may have left"},
		{"effect/woocommerce-cancel", refund(`"gateway":"square"`), "", "another one"},
	} {
		r := newRig(t, c.preset)
		r.ticket.Payload, r.asked = cmp.Or(c.payload, r.ticket.Payload), cmp.Or(c.asked, r.asked)
		_, err := r.letter(t)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(r.requests(t))
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v\ngot %s", c, got)
		}
	}
}

func TestSquaresGoodsGoBackToTheLocationThatSoldThem(t *testing.T) {
	for goods, toNorth := range map[string]bool{`{"restock":true}`: true, `{"restock":false}`: false} {
		r := newRig(t, "release/square")
		r.ticket.Payload = `{"sku":"TEA","quantity":1}`
		r.ticket.SaleRefs = `{"location":"NORTH"}`
		r.ticket.Goods = goods
		sent := map[string]string{}
		for _, q := range r.requests(t) {
			sent[q.Name] = fmt.Sprint(q)
		}
		if strings.Contains(sent["send"], `"location_id":"NORTH"`) != toNorth {
			t.Errorf("with %s it sends %s", goods, sent["send"])
		}
		if !strings.Contains(sent["lookup"], "ADJUSTMENT") || strings.Contains(sent["lookup"], "location_ids") {
			t.Errorf("the lookup does not read all locations: %s", sent["lookup"])
		}
	}
}
