package vendors

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/world"
	"comanda/effects"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// rowsOf is a listing in one line: each row's teller, state, amount, names and payment, and then its trouble.
func rowsOf(l shop.Listing, key string) string {
	var all []string
	for _, row := range l.Rows {
		m := row.Movements[0]
		words := []string{string(m.Teller), string(m.State), m.Amount, m.Currency, m.OwnID, m.GatewayID, strings.Replace(m.Key, key, "ours", 1),
			map[bool]string{true: "keyless"}[m.Keyless], strings.Join(row.Payments, "+")}
		for _, line := range m.Lines {
			words = append(words, line.SKU+"×"+line.Quantity.String())
		}
		all = append(all, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	switch {
	case l.Outage != nil:
		all = append(all, string(l.Outage.Evidence))
	case l.Refused != "":
		all = append(all, string(l.Refused))
	case l.Unusable != "":
		all = append(all, "unusable")
	}
	return strings.Join(all, "; ")
}

// standIn is a gateway's stand-in behind a transport, with a preset's client.
type standIn struct {
	requests int
	*effects.Target
	t       *testing.T
	handler http.Handler
	ticket  outbox.Outgoing
}

func newStandIn(t *testing.T, name, payment string) *standIn {
	w, err := world.Open(t.Context(), world.Options{DB: filepath.Join(t.TempDir(), "world.db"), As: world.As{Name: name, OwnKeyTTL: true, Currency: "USD"}})
	check(t, err)
	t.Cleanup(func() { _ = w.Close() })
	r := newRig(t, "refund/"+name)
	s, c := &standIn{t: t, handler: w.Handler(), ticket: r.ticket}, r.config
	s.ticket.SaleRefs = `{"order":"812","payment":"` + payment + `"}`
	if name == "paypal" {
		c.Token = "lab-until-99999999999999"
	}
	s.Target = effects.NewTarget(effects.TargetConfig{URL: c.URL, Timeout: time.Minute, Token: c.Token, KeyHeader: c.KeyHeader, UUIDKey: true,
		Auth: c.Dialect.Config.Auth, Dialect: c.Dialect}, s)
	s.ticket.Key = s.Key(s.ticket)
	return s
}

func (s *standIn) RoundTrip(r *http.Request) (*http.Response, error) {
	s.requests++
	out := httptest.NewRecorder()
	if r.Body == nil {
		r.Body = http.NoBody
	}
	s.handler.ServeHTTP(out, r)
	return out.Result(), nil
}

func (s *standIn) ask(method, path, body string) string {
	s.t.Helper()
	res, _ := s.RoundTrip(httptest.NewRequest(method, path, strings.NewReader(body)))
	text, _ := io.ReadAll(res.Body)
	if res.StatusCode >= 300 {
		s.t.Fatalf("%s: %s", path, text)
	}
	return string(text)
}

func (s *standIn) wants(want string) {
	s.t.Helper()
	l := s.List(s.t.Context(), s.ticket)
	if got := rowsOf(l, s.ticket.Key); got != want {
		s.t.Errorf("got  %s\nwant %s\n%s", got, want, l.Unusable)
	}
}

// A stored request to PayPal may have the key in custom_id, where the preset no longer writes it.
func TestPayPalsListKnowsTheKeyOfAStoredRequest(t *testing.T) {
	s := newStandIn(t, "paypal", "7")
	l, err := s.Request(t.Context(), s.ticket)
	check(t, err)
	l.Body = []byte(`{"amount":{"currency_code":"USD","value":"19.90"},"custom_id":"` + s.ticket.Key + `"}`)
	s.Send(t.Context(), l)
	s.ask("POST", "/settle", "")
	s.wants("gateway done 19.90 USD LAB00000000000001 ours keyless 7")
}

// Each preset reads its own refund and one made by hand from its gateway's stand-in, and tells an outage from a refusal.
func TestListsOfTheStandIns(t *testing.T) {
	for _, c := range []struct{ name, payment, want string }{
		{"stripe", "pi_7", "gateway done 3.00 USD re_lab00000002 pi_7+ch_7; gateway done 19.90 USD re_lab00000001 ours pi_7+ch_7"},
		{"square", "7", "gateway done 19.90 USD 7_lab00000001 ours 7; gateway done 3.00 USD 7_lab00000002 7"},
		{"mercadopago", "7", "gateway done 19.90 USD 1000000001 keyless 7; gateway done 3.00 USD 1000000002 keyless 7"},
		{"paypal", "7", "gateway done 19.90 USD LAB00000000000001 keyless 7; gateway done 3.00 USD LAB00000000000002 keyless 7"},
		{"shopify", "812", "shop done 282.00 USD gid://shopify/Refund/1 ours; shop done 3.00 USD gid://shopify/Refund/2"},
		{"woocommerce", "812", "shop reported 3.00 USD 2; shop done 282.00 USD 1 ours"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStandIn(t, c.name, c.payment)
			s.wants("")
			l, err := s.Request(t.Context(), s.ticket)
			check(t, err)
			s.Send(t.Context(), l)
			s.ask("POST", "/by-hand", `{"payment":"`+c.payment+`","amount":"3.00","record_only":true}`)
			s.ask("POST", "/by-hand", `{"payment":"99","amount":"4.00"}`)
			s.ask("POST", "/settle", "")
			s.wants(c.want)
			for fault, want := range map[string]string{"500": "not sent", "429": "not yet", "403": "denied", "404": "no list", "captive": "unusable"} {
				s.ask("PUT", "/faults", `{"faults":["lookup:`+fault+`"]}`)
				s.wants(want)
			}
		})
	}
}

func TestEveryPageIsRead(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, payment := range map[string]string{"stripe": "ch_7", "woocommerce": "812"} {
		s := newStandIn(t, name, payment)
		for i := range 101 {
			s.ask("POST", "/by-hand", fmt.Sprintf(`{"payment":%q,"amount":"%d.00"}`, payment, i+1))
		}
		l := s.List(t.Context(), s.ticket)
		rows := strings.Split(rowsOf(l, "none"), "; ")
		slices.Sort(rows)
		if len(slices.Compact(rows)) != 101 || len(l.Rows) != 101 {
			t.Errorf("%s: %d rows; %s", name, len(l.Rows), l.Unusable)
		}
	}
}

// The rows that no stand-in makes, as the vendors' documents have them.
func TestListedRows(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	money := `"amountSet":{"presentmentMoney":{"amount":"2.0","currencyCode":"USD"}}`
	for _, c := range []struct{ preset, answer, want string }{
		{"stripe", `{"data":[{"id":"re_1","amount":100,"currency":"usd","status":"requires_action","charge":"ch_1","payment_intent":null,"metadata":{"reason":"comanda $KEY"}},
			{"id":"re_2","amount":"much","currency":"usd","status":"canceled","charge":"ch_1","metadata":{"reason":"broken"}}]}`,
			"gateway pending 1.00 USD re_1 ours ch_1; gateway failed USD re_2 ch_1"},
		{"stripe", `{"data":[{"id":"re_1","amount":100,"currency":"usd","status":"succeeded"}],"has_more":true}`, // it ignores starting_after
			"gateway done 1.00 USD re_1; gateway done 1.00 USD re_1; unusable"},
		{"stripe", `{"data":[{"amount":100,"currency":"usd"}]}`, "unusable"},
		{"stripe", `{"data":[]}` + strings.Repeat(" ", 100<<10), ""},
		{"stripe", `{"data":[]}` + strings.Repeat(" ", 2<<20), "unusable"},
		{"stripe", `{"data":["re_1"]}`, "unusable"},
		{"stripe", `{"data":[],"has_more":0}`, "unusable"},
		{"square", `{"payment":{"id":"$PAYMENT"}}`, ""},
		{"square", `{"payment":{"id":"$PAYMENT","refund_ids":"R1"}}`, "unusable"},
		{"square", `{"payment":{"id":"$PAYMENT","refunded_money":{"amount":100}}}`, "unusable"},
		{"square", `{"payment":{"id":"$PAYMENT","refund_ids":["R1"]}}`, "unusable"}, // the payment again, in place of its refund
		{"mercadopago", `{"transactions":{}}`, "unusable"},
		{"shopify", `{"data":{"order":null}}`, "no list"},
		{"shopify", `{"data":{"order":{"refunds":[{"id":"gid://shopify/Refund/4"}]}}}`, "unusable"},
		{"shopify", `{"data":{"order":{"refunds":[{"id":"gid://shopify/Refund/4","transactions":{"nodes":[{}]}}]}}}`, "unusable"},
		{"woocommerce", `[null]`, "unusable"},
		{"paypal", `{"supplementary_data":{"related_ids":{"order_id":"O1"}},"purchase_units":[]}`, "unusable"},
		{"paypal", `{"supplementary_data":{"related_ids":{"order_id":"O1"}},"purchase_units":[{"payments":{"refunds":"none"}}]}`, "unusable"},
		{"paypal", `{"id":"another","status":"COMPLETED"}`, "unusable"},
		{"paypal", `{"supplementary_data":{"related_ids":{"order_id":"O1"}},"purchase_units":[{"payments":{"refunds":[
			{"id":"R1","status":"PENDING","custom_id":"812","amount":{"value":"1.00","currency_code":"USD"},"links":[{"rel":"up","href":"https://paypal.example/v2/payments/captures/P2"}]}]}}]}`,
			"gateway pending 1.00 USD R1 keyless P2"},
		{"shopify", `{"data":{"order":{"refunds":[{"id":"gid://shopify/Refund/4","note":"comanda $KEY","transactions":{"nodes":[
			{"id":"gid://shopify/OrderTransaction/5","kind":"REFUND","status":"FAILURE",` + money + `},
			{"id":"gid://shopify/OrderTransaction/6","kind":"REFUND","status":"SUCCESS","gateway":"cash",` + money + `}]}},{"id":"gid://shopify/Refund/7","transactions":{"nodes":[]}}]}}}`,
			"shop failed 2.00 USD gid://shopify/Refund/4 ours; shop reported 2.00 USD gid://shopify/Refund/4#6"},
		{"shopify", `{"errors":[{"message":"Access denied","extensions":{"code":"ACCESS_DENIED"}}]}`, "denied"},
		{"woocommerce", `[{"id":51,"amount":"3.00","reason":"chipped","refunded_payment":true,"meta_data":[{"key":"_stripe_refund_id","value":"re_9"}],
			"line_items":[{"sku":"","product_id":6,"variation_id":0,"quantity":-2}]},{"id":52,"amount":"0.00"}]`, "shop done 3.00 USD 51 re_9 product-6×2"},
	} {
		r := newRig(t, "refund/"+c.preset)
		r.status, r.answer = http.StatusOK, strings.ReplaceAll(c.answer, "$PAYMENT", r.ticket.Refs()["payment"])
		l := r.List(t.Context(), r.ticket)
		if got := rowsOf(l, r.ticket.Key); got != c.want {
			t.Errorf("%s: %.200s\ngot  %s\nwant %s\n%s", c.preset, c.answer, got, c.want, l.Unusable)
		}
	}
}

// A 200 that is not in the vendor's words is never an empty list.
func TestStrangeLists(t *testing.T) {
	for _, name := range []string{"stripe", "square", "mercadopago", "paypal", "shopify", "woocommerce"} {
		r := newRig(t, "refund/"+name)
		for _, body := range []string{``, `null`, `"ok"`, `<html>`, `{"ok":true}`, `{"data":null}`, `{"errors":"Not Found"}`} {
			r.status, r.answer = http.StatusOK, body
			if got := rowsOf(r.List(t.Context(), r.ticket), "none"); got != "unusable" {
				t.Errorf("%s: %s is %q", name, body, got)
			}
		}
	}
}

// Only the gateway's own refusal of the list as a whole lets a refund go without it.
func TestRefusedLists(t *testing.T) {
	const more = `200 {"data":[{"id":"re_1","amount":100,"currency":"usd","status":"succeeded"}],"has_more":true}`
	const capture = `200 {"supplementary_data":{"related_ids":{"order_id":"O1"}}}`
	for _, c := range []struct {
		preset  string
		answers []string
		want    string
	}{
		{"stripe", []string{`403 {"error":{}}`}, "denied"},
		{"stripe", []string{`403 <html>Checking your browser</html>`}, "unusable"},
		{"stripe", []string{`404 <html>nginx</html>`}, "unusable"},
		{"stripe", []string{`400 {"error":{"code":"resource_missing"}}`}, "no list"},
		{"stripe", []string{`400 {"error":{}}`}, "unusable"},
		{"stripe", []string{`404 {}`}, "unusable"},
		{"stripe", []string{`200 {"data":[],"error":{}}`}, "unusable"},
		{"square", []string{`200 {"payment":{"id":"another"}}`}, "unusable"},
		{"square", []string{`200 {"payment":{"id":"$PAYMENT","refund_ids":[]}}`}, ""},
		{"square", []string{`200 {"payment":{"id":"$PAYMENT","refund_ids":[],"refunded_money":{"amount":100}}}`}, "unusable"},
		{"stripe", []string{more, `404 {"error":{}}`}, "gateway done 1.00 USD re_1; unusable"},
		{"stripe", []string{more, `200 {"data":[{"id":"re_`}, "gateway done 1.00 USD re_1; unusable"},
		{"square", []string{`200 {"payment":{"id":"$PAYMENT","refund_ids":["R1"]}}`, `404 {"errors":[]}`}, "unusable"},
		{"paypal", []string{capture, `404 {"name":"RESOURCE_NOT_FOUND"}`}, "no list"},
	} {
		r := newRig(t, "refund/"+c.preset)
		c.answers[0] = strings.ReplaceAll(c.answers[0], "$PAYMENT", r.ticket.Refs()["payment"])
		target := effects.NewTarget(effects.TargetConfig{URL: r.config.URL, Timeout: time.Minute, Dialect: r.config.Dialect}, &inTurn{c.answers})
		if got := rowsOf(target.List(t.Context(), r.ticket), "none"); got != c.want {
			t.Errorf("%s: %v is %q, want %q", c.preset, c.answers, got, c.want)
		}
	}
}

// inTurn gives its answers, each a status and a body, one after the other.
type inTurn struct{ answers []string }

func (a *inTurn) RoundTrip(*http.Request) (*http.Response, error) {
	var status int
	_, err := fmt.Sscan(a.answers[0], &status)
	body := io.NopCloser(strings.NewReader(a.answers[0][4:]))
	a.answers = a.answers[1:]
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: body}, err
}

// A shop's list and its webhook give one refund the same id, so the book counts it once.
func TestShopsListMeetsItsSource(t *testing.T) {
	for name, body := range map[string]string{
		"shopify": `{"id":812,"financial_status":"refunded","total_price_set":{"presentment_money":{"amount":"3.00","currency_code":"USD"}},
			"refunds":[{"id":1,"transactions":[{"id":9000000001,"kind":"refund","status":"success","amount":"3.00","currency":"USD"}]}]}`,
		"woocommerce": `{"id":812,"status":"refunded","currency":"USD","line_items":[],"refunds":[{"id":1,"reason":"","total":"-3.00"}]}`,
	} {
		config, _ := source.Config{Name: "shop", Preset: name}.Merged()
		rules, err := mapping.Compile(config.Rules())
		check(t, err)
		told, err := rules.Map(t.Context(), mapping.Delivery{Body: []byte(body)}, order.Sender{Prefix: "shop/"})
		check(t, err)
		s := newStandIn(t, name, "812")
		s.ask("POST", "/by-hand", `{"payment":"812","amount":"3.00"}`)
		listed, hooked := s.List(t.Context(), s.ticket).Rows[0].Movements[0], told.Report.Movements[0]
		if listed.OwnID == "" || listed.OwnID != hooked.OwnID || listed.Teller != hooked.Teller || listed.Amount != hooked.Amount {
			t.Errorf("%s lists %+v\nand its webhook has %+v", name, listed, hooked)
		}
	}
}

func TestListIsBounded(t *testing.T) {
	r := newRig(t, "refund/woocommerce")
	endless := effects.NewTarget(effects.TargetConfig{URL: r.config.URL, Timeout: time.Minute, Dialect: r.config.Dialect}, endlessList{r})
	r.status, r.answer = http.StatusOK, `[{"id":1,"amount":"1.00"}]`
	if l := endless.List(t.Context(), r.ticket); len(r.seen) != 50 || len(l.Rows) != 50 || !strings.Contains(l.Unusable, "more than 50 pages") {
		t.Errorf("%d requests, %d rows: %s", len(r.seen), len(l.Rows), l.Unusable)
	}
}

type endlessList struct{ *rig }

func (e endlessList) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := e.rig.RoundTrip(r)
	res.Header.Set("X-WP-TotalPages", "1000")
	return res, err
}
