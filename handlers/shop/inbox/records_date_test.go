package inbox

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestReadOfRecordsKeepsTheShopsTime(t *testing.T) {
	changed := time.Now().Add(time.Hour).UTC().Truncate(time.Second)
	order := fmt.Sprintf(`{"id":7,"status":"processing","customer_id":1,"total":"10.00","currency":"USD","date_created_gmt":%q,"date_paid_gmt":%[1]q,
		"date_modified_gmt":%[1]q,"payment_method":"stripe","transaction_id":"pi_7","line_items":[{"id":1,"sku":"A","quantity":1,"product_id":1}],"refunds":[]}`,
		changed.Format("2006-01-02T15:04:05"))
	api := answersByPath{"/wp-json/wc/v3/orders/7": order}
	r := shopWithKey(t, "woocommerce", api)
	r.deliver(order)
	kept := fmt.Sprintf(`SELECT count(*) FROM vendor_dates WHERE kind = 'records' AND clock = 'shop' AND vendor_at >= %d`, changed.UnixMilli())

	api["Date"] = changed.Add(-24 * time.Hour).Format(http.TimeFormat)
	r.readRecordsOf("shop/7", "first")
	if r.count(`SELECT count(*) FROM vendor_dates`) != 0 {
		t.Error("a header from before the order's last change is believed")
	}
	api["Date"] = changed.Format(http.TimeFormat)
	r.readRecordsOf("shop/7", "second")
	if r.count(kept) != 1 {
		t.Error("the shop's time is not kept")
	}
	delete(api, "/wp-json/wc/v3/orders/7")
	r.readRecordsOf("shop/7", "third")
	if r.count(strings.Replace(kept, "'records'", "'earlier'", 1)) != 1 {
		t.Error("the shop's time is not kept after a read that has failed")
	}
}
