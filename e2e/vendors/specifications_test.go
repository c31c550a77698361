package vendors

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// installed is the path of something that the script install has fetched.
func installed(t *testing.T, name string) string {
	testrun.Long(t, "a vendor's specification")
	cache, _ := os.UserCacheDir()
	path := filepath.Join(cache, "comanda-vendors", name)
	if _, err := os.Stat(path); err != nil {
		t.Skipf("%s is missing: run e2e/vendors/install", name)
	}
	return path
}

// spoiled is a request with a mistake, as a control that the check can fail.
func (q request) spoiled(right, wrong string) request {
	q.Path, q.Body = strings.Replace(q.Path, right, wrong, 1), strings.Replace(q.Body, right, wrong, 1)
	return q
}

// stripe-mock, which holds Stripe's OpenAPI document, takes every request of the preset, and its refund is read as done.
func TestStripeMock(t *testing.T) {
	base, r := startStripeMock(t), newRig(t, "refund/stripe")
	for _, payment := range []string{"pi_1", "ch_1"} {
		r.ticket.SaleRefs, r.seen = `{"payment":"`+payment+`"}`, nil
		all := r.requests(t)
		for _, q := range all {
			status, body := q.sendTo(t, base)
			if status != http.StatusOK {
				t.Errorf("%v: %d %s", q, status, body)
			}
			if q.Name == "list" {
				r.status, r.answer = status, body
				if l := r.List(t.Context(), r.ticket); l.Unusable != "" || len(l.Rows) != 1 || slices.Contains(l.Rows[0].Payments, payment) {
					t.Errorf("its list is %s, want a fixture of another payment: %s", rowsOf(l, r.ticket.Key), l.Unusable)
				}
				continue
			}
			want := map[string]string{"send": "done re_", "lookup": "absent"}[q.Name]
			if got, detail := r.outcome(t, q.Name, status, body); !strings.HasPrefix(got, want) {
				t.Errorf("%s is %s, want %s: %s", q.Name, got, want, detail)
			}
		}
		for _, q := range []request{all[0].spoiled("=1990", "=19.90"), all[0].spoiled("amount", "sum"), all[1].spoiled("limit", "most")} {
			if status, _ := q.sendTo(t, base); status != http.StatusBadRequest {
				t.Errorf("the control %v is answered %d", q, status)
			}
		}
	}
}

func startStripeMock(t *testing.T) (base string) {
	cmd := exec.CommandContext(t.Context(), installed(t, "stripe-mock"), "-http-addr", "127.0.0.1:0", "-https-addr", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "Listening for HTTP at address: "); ok {
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return "http://" + address
		}
	}
	t.Fatal("stripe-mock ended before it listened")
	return ""
}

func (q request) sendTo(t *testing.T, base string) (status int, body string) {
	req, err := http.NewRequestWithContext(t.Context(), q.Method, base+q.Path, strings.NewReader(q.Body))
	check(t, err)
	req.Header = q.Header
	res, err := http.DefaultClient.Do(req)
	check(t, err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	check(t, err)
	return res.StatusCode, string(text)
}

// controls are mistakes in a preset's send that the vendor's SDK or schema must notice.
var controls = map[string][][2]string{
	"refund/square":         {{"payment_id", "payment"}, {"1990", `"19.90"`}},
	"inventory/square":      {{"location_id", "to_location_id"}, {"SOLD", "GONE"}},
	"refund/paypal":         {{"currency_code", "currency"}, {`"19.90"`, "19.90"}, {"/refund", "/refunds"}},
	"refund/adyen":          {{"merchantAccount", "merchant"}, {"v71", "v17"}},
	"refund/mercadopago":    {{"amount", "sum"}, {"19.90", `"19.90"`}, {"/refunds", "/refund"}},
	"refund/shopify":        {{"field message", "code message"}, {"parentId", "parent"}, {"RETURN", "BACK"}, {"fullRefund", "full"}, {"locationId", "location"}},
	"inventory/shopify":     {{`"delta":-3`, `"delta":-0.5`}},
	"effect/shopify-tag":    {{"tagsAdd", "tagAdd"}},
	"effect/shopify-cancel": {{"restock: true, ", ""}},
	"effect/paypal-order":   {{"purchase_units", "units"}},
	"effect/paypal-capture": {{"/capture", "/captures"}},
	"effect/paypal-refund":  {{"currency_code", "currency"}},
}

// The SDKs of Square, PayPal, Adyen and Mercado Pago make the same requests from our values, and Shopify's schema takes ours.
func TestSDKs(t *testing.T) {
	modules := installed(t, "node_modules")
	var right, wrong []request
	for _, preset := range vendorPresets() {
		hasOwnMock := strings.Contains(preset, "stripe")
		hasNoModel := strings.Contains(preset, "woocommerce") || preset == "effect/graphql" // WooCommerce's SDK knows no fields
		if hasOwnMock || hasNoModel {
			continue
		}
		for _, q := range newRig(t, preset).requests(t) {
			q.Name = preset + " " + q.Name
			if q.Path != "/v1/notifications/webhooks" { // PayPal's SDK lacks the Webhooks API
				right = append(right, q)
			}
			for _, c := range controls[strings.TrimSuffix(q.Name, " send")] {
				wrong = append(wrong, q.spoiled(c[0], c[1]))
			}
		}
	}
	for _, c := range [][2]string{{"refund/mercadopago", `{"order":"ORD1","payment":"PAY1"}`}, {"refund/adyen", `{"payment":"P1","authorised":"1990 USD"}`}} { // their other paths
		r := newRig(t, c[0])
		r.ticket.SaleRefs, r.asked = c[1], mpOrder
		for _, q := range r.requests(t) {
			q.Name = c[0] + " " + q.Name
			right = append(right, q)
		}
	}
	all := slices.Concat(right, wrong)
	in, _ := json.Marshal(all)
	cmd := exec.CommandContext(t.Context(), "node", "testdata/sdks.js")
	cmd.Env, cmd.Stdin, cmd.Stderr = append(os.Environ(), "NODE_PATH="+modules), bytes.NewReader(in), t.Output()
	out, err := cmd.Output()
	check(t, err)
	var faults []string
	check(t, json.Unmarshal(out, &faults))
	for i, q := range all {
		if isControl := i >= len(right); isControl != (faults[i] != "") {
			t.Errorf("control %t: %v\n%s", isControl, q, faults[i])
		}
	}
	t.Logf("%d requests, %d controls", len(right), len(wrong))
}
