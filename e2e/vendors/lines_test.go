package vendors

import (
	"fmt"
	"strings"
	"testing"
)

const (
	wooSold = `{"id":812,"currency":"USD","payment_method":"stripe","refunds":[],"total":"649.60",
	"line_items":[{"id":1,"sku":"MUG","product_id":11,"variation_id":0,"quantity":3,"total":"100.00","taxes":[{"id":1,"total":"16.00"}]},
		{"id":2,"sku":"CAP","product_id":13,"variation_id":14,"quantity":1,"total":"200.00","taxes":[{"id":1,"total":"32.00"}]},
		{"id":3,"sku":"CAP","product_id":13,"variation_id":15,"quantity":1,"total":"220.00","taxes":[{"id":1,"total":"35.20"}]}],
	"shipping_lines":[{"id":4,"total":"50.00","taxes":[{"id":1,"total":"8.00"}]}],"fee_lines":[{"id":5,"total":"-10.00","taxes":[{"id":1,"total":"-1.60"}]}]}`
	twoMugsBack = `[{"amount":"77.32","line_items":[{"quantity":-2,"total":"-66.66","taxes":[{"id":1,"total":"-10.66"}],"meta_data":[{"key":"_refunded_item_id","value":"1"}]}]}]`

	shopifySold = `{"data":{"location":{"id":"gid://shopify/Location/9"},"order":{"taxesIncluded":false,"fulfillments":[],
	"transactions":[{"id":"gid://shopify/OrderTransaction/5","gateway":"shopify_payments","kind":"SALE","status":"SUCCESS"}],
	"lineItems":{"pageInfo":{"hasNextPage":false},"nodes":[
		{"id":"gid://shopify/LineItem/1","sku":"MUG","variant":{"id":"gid://shopify/ProductVariant/11"},"refundableQuantity":3,"unfulfilledQuantity":1,"restockable":true},
		{"id":"gid://shopify/LineItem/2","sku":null,"variant":{"id":"gid://shopify/ProductVariant/12"},"refundableQuantity":1,"unfulfilledQuantity":0,"restockable":false}]},
	"suggestedRefund":{"maximumRefundableSet":{"presentmentMoney":{"amount":"408.0"}},"shipping":{"maximumRefundableSet":{"presentmentMoney":{"amount":"50.0"}}},
		"refundLineItems":[{"lineItem":{"id":"gid://shopify/LineItem/1"},"quantity":3,"subtotalSet":{"presentmentMoney":{"amount":"300.0"}},"totalTaxSet":{"presentmentMoney":{"amount":"48.0"}}}]}}}}`
)

func article(sku string, quantity int, refs string) string {
	return fmt.Sprintf(`{"sku":%q,"quantity":%d,"refs":{%s}}`, sku, quantity, refs)
}

func (r *rig) giveBack(amount, more string, articles ...string) {
	r.ticket.Payload = `{"currency":"USD","amount":` + amount + `}`
	r.ticket.Goods = `{"restock":true,"line_items":[` + strings.Join(articles, ",") + `]` + more + `}`
}

func TestWooCommerceRefundsByLine(t *testing.T) {
	line := func(id, quantity int, net, tax string) string {
		return fmt.Sprintf(`{"id":%d,"quantity":%d,"refund_tax":[{"id":1,"refund_total":%q}],"refund_total":%q}`, id, quantity, tax, net)
	}
	mug, extras := article("MUG", 1, ""), line(4, 0, "50.00", "8.00")+","+line(5, 0, "-10.00", "-1.60")
	for name, c := range map[string]struct {
		amount, more, earlier string
		articles              []string
		restocks              bool
		want                  string
	}{
		"one of three":     {"38.66", "", "[]", []string{mug}, true, line(1, 1, "33.33", "5.33")},
		"the last one":     {"38.68", "", twoMugsBack, []string{mug}, true, line(1, 1, "33.34", "5.34")},
		"for less":         {"11.60", "", "[]", []string{mug}, true, line(1, 1, "10.20", "1.63") + "," + line(5, 0, "-0.20", "-0.03")},
		"with shipping":    {"96.66", "", "[]", []string{mug}, true, line(1, 1, "33.33", "5.33") + "," + line(4, 0, "50.00", "8.00")},
		"less a discount":  {"37.92", "", "[]", []string{mug}, true, line(1, 1, "33.33", "5.33") + "," + line(5, 0, "-0.64", "-0.10")},
		"released already": {"38.66", `,"restock":false,"released":true`, "[]", []string{mug}, false, line(1, 0, "33.33", "5.33")},
		"a bare amount":    {"10", `,"restock":false`, "[]", nil, false, ""},
		"a variation":      {"255.20", "", "[]", []string{article("variation-15", 1, `"variant":"15","product":"13"`)}, true, line(3, 1, "220.00", "35.20")},
		"which variation?": {"232.00", "", "[]", []string{article("CAP", 1, `"variant":"14"`)}, false, line(2, 0, "200.00", "32.00")},
		"no such article":  {"10", "", "[]", []string{article("TEA", 1, "")}, false, ""},
		"all that is left": {"572.28", "", twoMugsBack, []string{mug, article("CAP", 2, "")}, true,
			line(1, 1, "33.34", "5.34") + "," + line(2, 1, "200.00", "32.00") + "," + line(3, 1, "220.00", "35.20") + "," + extras},
	} {
		r := newRig(t, "refund/woocommerce")
		r.asked, r.also = wooSold, c.earlier
		r.giveBack(c.amount, c.more, c.articles...)
		l, err := r.letter(t)
		if body := string(l.Body); err != nil || l.Restocks != c.restocks || !strings.Contains(body, `"line_items":[`+c.want+`],`) || strings.Contains(body, "reason") {
			t.Errorf("%s: %v, restocks %t\n got %s\nwant %s", name, err, l.Restocks, body, c.want)
		}
	}
}

// An order of many lines may be longer than other answers.
func TestWooCommerceRefundsALongOrder(t *testing.T) {
	var lines, articles []string
	for i := range 100 {
		lines = append(lines, fmt.Sprintf(`{"id":%d,"sku":"S%[1]d","quantity":1,"total":"1.00","taxes":[{"id":1,"total":"0.16"}]}`, i))
		articles = append(articles, article(fmt.Sprint("S", i), 1, ""))
	}
	r := newRig(t, "refund/woocommerce")
	r.asked = `{"currency":"USD","total":"116.00","line_items":[` + strings.Join(lines, ",") + `]}` + strings.Repeat(" ", 64<<10)
	r.giveBack("116.00", "", articles...)
	if l, err := r.letter(t); err != nil || strings.Count(string(l.Body), `"quantity":1`) != 100 {
		t.Errorf("%v: %.300s", err, l.Body)
	}
}

func TestShopifyRefundsByLine(t *testing.T) {
	line := func(id, quantity int, how string) string {
		return fmt.Sprintf(`{"lineItemId":"gid://shopify/LineItem/%d",%s"quantity":%d,"restockType":%q}`, id,
			map[bool]string{true: `"locationId":"gid://shopify/Location/31",`}[how != "NO_RESTOCK"], quantity, how)
	}
	mugs := article("MUG", 2, "")
	for name, c := range map[string]struct {
		amount, more       string
		articles           []string
		restocks, shipping bool
		want               string
	}{
		"packed and not":   {"232", "", []string{mugs}, true, false, line(1, 1, "CANCEL") + "," + line(1, 1, "RETURN")},
		"with shipping":    {"282", `,"restock":false`, []string{mugs}, false, true, line(1, 2, "NO_RESTOCK")},
		"without a SKU":    {"10", "", []string{article("variant-12", 1, `"variant":"12"`)}, false, false, line(2, 1, "NO_RESTOCK")},
		"a bare amount":    {"60", "", nil, false, false, ""},
		"after a failure":  {"232", `,"recorded":true`, []string{mugs}, false, false, ""},
		"all that is left": {"408", `,"all":true`, []string{article("MUG", 3, "")}, true, true, line(1, 1, "CANCEL") + "," + line(1, 2, "RETURN") + "," + line(2, 1, "NO_RESTOCK")},
	} {
		r := newRig(t, "refund/shopify")
		r.giveBack(c.amount, c.more, c.articles...)
		l, err := r.letter(t)
		if body := string(l.Body); err != nil || l.Restocks != c.restocks || !strings.Contains(body, `"refundLineItems":[`+c.want+`]`) || strings.Contains(body, "fullRefund") != c.shipping {
			t.Errorf("%s: %v, restocks %t\n got %s\nwant %s", name, err, l.Restocks, body, c.want)
		}
	}
}
