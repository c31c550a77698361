package inbox

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// answersByPath is a vendor's API. It answers 503 where it has nothing. Under "Date" it has that header.
type answersByPath map[string]string

func (all answersByPath) RoundTrip(r *http.Request) (*http.Response, error) {
	body, has := all[r.URL.Path]
	status := http.StatusOK
	if !has {
		status = http.StatusServiceUnavailable
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Date": {all["Date"]}}, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// shopWithKey has a source of a preset that can ask its vendor.
func shopWithKey(t *testing.T, preset string, api answersByPath) *rig {
	key := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(key, []byte("ck_made:cs_up"), 0o600); err != nil {
		t.Fatal(err)
	}
	config, err := source.Config{Name: "shop", Preset: preset, Signature: "none", URL: "https://shop.example", TokenFile: key, Credit: new(false)}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	s, err := OpenSource(config, api)
	if err != nil {
		t.Fatal(err)
	}
	return newRig(t, s)
}

// readRecordsOf grants a relay's wish for an order's records, and reads what that brings.
func (r *rig) readRecordsOf(order, claim string) {
	r.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).WishRecords(shop.RecordWish{Ticket: 1, Token: claim, Source: "shop", OrderID: order}, 0)
		return err
	})
	taken, err := r.inbox.takeWishes(r.t.Context(), "shop")
	if err != nil || len(taken) != 1 {
		r.t.Fatal(taken, err)
	}
	r.inbox.grant(r.t.Context(), taken[0])
	r.settle()
}

func TestCashAtShopifyIsFoundByTheRead(t *testing.T) {
	order := func(refunds string) string {
		return fmt.Sprintf(`{"id":7,"financial_status":"paid","processed_at":%q,"line_items":[{"sku":"A","quantity":1}],"refunds":[%s],
			"total_price_set":{"presentment_money":{"amount":"10.00","currency_code":"USD"}}}`, time.Now().Add(time.Minute).Format(time.RFC3339), refunds)
	}
	cash := `{"id":51,"transactions":[{"kind":"refund","gateway":"cash","status":"success","amount":"3.00","currency":"USD"}]}`
	r := shopWithKey(t, "shopify", answersByPath{"/admin/api/2026-10/orders/7.json": `{"order":` + order(cash) + `}`})
	r.deliver(order(""))
	r.readRecordsOf("shop/7", "claim")
	got := fmt.Sprintf("%s, %s", r.value(`SELECT state FROM record_reads`), r.value(`SELECT coalesce(max(own_id || ' ' || amount), '') FROM movements WHERE kind = 'refund'`))
	if want := "read, gid://shopify/Refund/51 3.00"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRecordsOfAnOrderAreBooked(t *testing.T) {
	const at, cash = "/wp-json/wc/v3/orders/7", `{"id":51,"total":"-3.00"}`
	paid := time.Now().Add(time.Minute).UTC().Format("2006-01-02T15:04:05")
	order := func(refunds string) string {
		return fmt.Sprintf(`{"id":7,"status":"processing","customer_id":1,"total":"10.00","currency":"USD","date_created_gmt":%q,"date_paid_gmt":%[1]q,
			"payment_method":"stripe","transaction_id":"pi_7","line_items":[{"id":1,"sku":"A","quantity":1,"product_id":1}],"refunds":[%s]}`, paid, refunds)
	}
	api := answersByPath{}
	r := shopWithKey(t, "woocommerce", api)
	r.deliver(order(""))
	for i, c := range []struct{ name, order, refunds, want string }{
		{"nothing new is no delivery", order(""), "", "read, 0 troubles, 1 deliveries, ids "},
		{"an outage", "", "", "failed, 1 troubles, 1 deliveries, ids "},
		{"JSON of another shape", `{"ok":true}`, "", "failed, 1 troubles, 1 deliveries, ids "},
		{"another order", strings.Replace(order(""), `"id":7`, `"id":8`, 1), "", "failed, 1 troubles, 1 deliveries, ids "},
		{"a record counts although its list is away", order(cash), "", "failed, 1 troubles, 2 deliveries, ids 51/"},
		{"the list brings the gateway's id of an unchanged order", order(cash), `[{"id":51,"meta_data":[{"key":"_stripe_refund_id","value":"re_9"}]}]`,
			"read, 0 troubles, 3 deliveries, ids 51/re_9"},
	} {
		clear(api)
		for path, body := range map[string]string{at: c.order, at + "/refunds": c.refunds} {
			if body != "" {
				api[path] = body
			}
		}
		r.readRecordsOf("shop/7", fmt.Sprint(i))
		got := fmt.Sprintf("%s, %d troubles, %d deliveries, ids %s", r.value(`SELECT state FROM record_reads`), r.count(`SELECT count(*) FROM read_troubles`),
			r.count(`SELECT count(*) FROM deliveries`), r.value(`SELECT coalesce(max(own_id || '/' || gateway_id), '') FROM movements WHERE kind = 'refund'`))
		if got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestMessageThatIsSetAsideKeepsItsOrder(t *testing.T) {
	w := newWooShop(t, "woocommerce")
	w.change(``)
	w.change(`"refunds": [{"id": "5\u001b", "total": "-10.00"}]`)
	if got := w.value(`SELECT coalesce(max(order_id), 'none') FROM deliveries WHERE state = 'aside'`); got != "shop/1" {
		t.Errorf("the message that was set aside is of the order %q", got)
	}
}
