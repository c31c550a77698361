package server

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// wantsRefused waits until so many bodies are kept, and checks how many orders need a person.
func (r *rig) wantsRefused(t *testing.T, kept, open int) {
	t.Helper()
	testrun.Await(t, "the refused bodies", func() bool { return r.count(`SELECT count(*) FROM refused_bodies`) == int64(kept) })
	err := r.db.View(t.Context(), func(tx *outbox.Tx) error {
		if n, err := shop.In(tx).RefusedCount(); err != nil || n != int64(open) {
			return fmt.Errorf("%d refused orders count, want %d (%v)", n, open, err)
		}
		all, err := views.In(tx).Conditions()
		if slices.ContainsFunc(all, func(c views.Condition) bool { return c.Cause == "orders refused" }) != (open > 0) {
			t.Errorf("with %d refused orders the alerts are %v", open, all)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Each order of a batch that is refused within one second counts, until it comes again correctly.
func TestRefusedOrderCountsUntilItArrives(t *testing.T) {
	c := &clock{time.Unix(1_800_000_000, 0)}
	r := newRig(t, func(o *Options) { o.Now = c.now })
	good := func(event, order string) string { return body(event, order, "1", oneLine) }
	r.post(good("E0", "O0")).wants(200)
	cases := [][2]string{
		{body("E1", "O1", "-1", oneLine), good("E1", "O1")},
		{body("E2", "O2", "-1", oneLine), good("another event", "O2")},
		{good("E3", ""), good("E3", "O3")},
		{`{"amount":1,,"order_id":"O4"`, good("E4", "O4")},
		{`{"orderId":5}`, good("E5", "5")},
		{`{"was":{"order_id":"O0"},"note":"` + strings.Repeat("x", 5000) + `","order_id":"O6"}`, good("E6", "O6")},
		{good("E0", "O7"), good("E7", "O7")},
		{body("E0", "O0", "2", oneLine), body("E8", "O0", "2", oneLine)},
	}
	for _, c := range cases {
		r.post(c[0])
	}
	for i, c := range cases {
		r.wantsRefused(t, len(cases), len(cases)-i)
		r.post(c[1]).wants(200)
	}
	r.wantsRefused(t, len(cases), 0)
}

func TestUnsignedOrderCountsAndJunkDoesNot(t *testing.T) {
	r := newRig(t, asks(senderWith(t, "", shopSecret)))
	r.post(`junk`).wants(401)
	r.post(contractBody).wants(401)
	r.wantsRefused(t, 2, 1)
	r.send("/webhooks/orders", shopSecret, "m", time.Now(), contractBody).wants(200)
	r.wantsRefused(t, 2, 0)
}

func TestRefusedDeliveryCountsUntilItArrives(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.do("POST", "/webhooks/shop/orders", `{"id":2}`, "X-Forwarded-For", "203.0.113.7").wants(401)
	r.do("POST", "/webhooks/shop/orders", `{"id":1}`).wants(200)
	r.wantsRefused(t, 1, 1)
	r.do("POST", "/webhooks/shop/orders", `{"id":2}`).wants(200)
	r.wantsRefused(t, 1, 0)
}

func TestRefusalPaceIsBounded(t *testing.T) {
	var p refusalPace
	for _, now := range []time.Time{time.Unix(1000, 0), time.Unix(1000+refusedBurst, 0)} {
		taken := 0
		for i := range 10 * refusedBurst {
			if p.admits(fmt.Sprint(i/2), now, time.Second) {
				taken++
			}
		}
		if taken != refusedBurst {
			t.Errorf("%d taken at once, want %d", taken, refusedBurst)
		}
	}
}

func TestAlertNamesTheSourceOfALargeBody(t *testing.T) {
	r := newRigWithSources(t, shopSource(t))
	r.do("POST", "/webhooks/shop/orders", strings.Repeat(" ", 1500<<10), "Content-Length", fmt.Sprint(1500<<10)).wants(413)
	r.wantsRefused(t, 1, 1)
	err := r.db.View(t.Context(), func(tx *outbox.Tx) error {
		all, err := views.In(tx).Conditions()
		if !strings.Contains(fmt.Sprint(all), "the source shop sent a body of 1500 KiB") {
			t.Errorf("the alerts are %v", all)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// WooCommerce never repeats a webhook, so the order comes in another body.
func TestRefusedDeliveryCountsUntilItsOrderArrives(t *testing.T) {
	const key = "a-secret-of-the-shop"
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	r := newRigWithSources(t, shopSource(t, func(c *source.Config) { c.Preset, c.Signature, c.SecretFile = "woocommerce", "woocommerce", secret }))
	post := func(body, key string) reply {
		mac := hmac.New(sha256.New, []byte(key))
		mac.Write([]byte(body))
		return r.do("POST", "/webhooks/shop/orders", body, "X-WC-Webhook-Signature", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	post(`{"id":2,"note":"`+strings.Repeat("x", 5000)+`"}`, "another secret").wants(401)
	r.wantsRefused(t, 1, 1)
	time.Sleep(2 * time.Millisecond) // times are stored in milliseconds
	post(`{"id":1}`, key).wants(200)
	r.settle()
	r.wantsRefused(t, 1, 1)
	post(`{"id":2}`, key).wants(200)
	r.settle()
	r.wantsRefused(t, 1, 0)
}

func TestOrderIDOfAVendorsWebhook(t *testing.T) {
	for file, want := range map[string]string{"online/shopify": "900719925474099301", "online/stripe": "cs_live_1", "online/woocommerce": "812",
		"tills/paddle": "txn_01test", "tills/square": "ORDtest0001", "tills/adyen": ""} {
		body, err := os.ReadFile("../shop/source/testdata/" + file + ".json")
		if err != nil {
			t.Fatal(err)
		}
		var sample struct{ Body json.RawMessage } // those of tills stand beside their look-up's answer
		if json.Unmarshal(body, &sample) == nil && sample.Body != nil {
			body = sample.Body
		}
		if got := idAt(body, source.Config{Preset: filepath.Base(file)}.OrderIDPath()); got != want {
			t.Errorf("%s names the order %q, want %q", file, got, want)
		}
	}
}
