package inbox

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

const fortyDays = 40 * 24 * time.Hour

// wasOffFor dates the last read of the list, and the go-live, back.
func (r *rig) wasOffFor(d time.Duration) {
	r.exec(fmt.Sprintf(`UPDATE sources SET pulled_at = %d, live_at = %[1]d`, time.Now().Add(-d).UnixMilli()))
}

// wantsGap compares how many days ago the gap begins and ends.
func (r *rig) wantsGap(want string) {
	r.t.Helper()
	got := "none"
	if from, to := r.count(`SELECT gap_from FROM sources`), r.count(`SELECT gap_to FROM sources`); to != 0 {
		got = fmt.Sprintf("%.0f to %.0f", time.Since(time.UnixMilli(from)).Hours()/24, time.Since(time.UnixMilli(to)).Hours()/24)
	}
	if got != want {
		r.t.Errorf("the gap is %s, want %s", got, want)
	}
}

// loyverse has a receipt of today. Its free plan refuses a list that may hold one of more than 31 days.
func loyverse(free, oldReceiptChanged bool) *vendorAPI {
	return &vendorAPI{answer: func(w http.ResponseWriter, r *http.Request) {
		isOld := func(parameter string) bool {
			at, _ := time.Parse("2006-01-02T15:04:05.000Z", r.URL.Query().Get(parameter)) // without it there is no bound
			return time.Since(at) > 31*24*time.Hour
		}
		listsOld := isOld("created_at_min") && (isOld("updated_at_min") || oldReceiptChanged)
		if free && listsOld {
			http.Error(w, `{"errors":[{"code":"PAYMENT_REQUIRED","details":"Please subscribe."}]}`, http.StatusPaymentRequired)
			return
		}
		fmt.Fprintf(w, `{"receipts":[{"receipt_number":"1-1","receipt_type":"SALE","total_money":50,"receipt_date":%q,"line_items":[]}]}`, time.Now().Format(time.RFC3339))
	}}
}

func TestListThatDoesNotGoBackFarEnough(t *testing.T) {
	for name, c := range map[string]struct {
		preset   string
		api      *vendorAPI
		off      time.Duration
		gap      string
		receipts int64
	}{
		"refused":                {"loyverse", loyverse(true, false), fortyDays, "40 to 30", 1},
		"a plan with history":    {"loyverse", loyverse(false, false), fortyDays, "none", 1},
		"an old receipt changed": {"loyverse", loyverse(true, true), time.Hour, "none", 1},
		"cut short in silence":   {"stripe", &vendorAPI{}, fortyDays, "40 to 30", 0},
		"within the history":     {"shopify", &vendorAPI{}, fortyDays, "none", 0},
	} {
		story := func(t *testing.T) {
			s := c.api.source(t, c.preset)
			r := timedShop(t, s)
			r.wasOffFor(c.off)
			r.pull(s)
			r.wantsGap(c.gap)
			if n := r.count(`SELECT count(*) FROM sales`); n != c.receipts {
				t.Errorf("%d sales: %s", n, r.outcome())
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, story) })
	}
}

func TestGapStandsUntilAPersonHasSeenToIt(t *testing.T) {
	s := new(vendorAPI).source(t, "stripe")
	r := newRig(t, s)
	r.wasOffFor(fortyDays)
	r.pull(s)
	r.wantsTrouble("list of source shop has a gap")
	r.pull(s)
	r.wantsGap("40 to 30")
	to := r.count(`SELECT gap_to FROM sources`)
	r.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).CloseGap("ana", "shop", to-1); return err })
	r.wantsGap("40 to 30")
	r.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).CloseGap("ana", "shop", to); return err })
	r.pull(s)
	r.wantsGap("none")
}

func TestDeniedDisputesLeaveATrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		status := http.StatusForbidden
		api := &vendorAPI{answer: func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "disputes") {
				http.Error(w, `{"errors":"[API] This action requires merchant approval for read_shopify_payments_disputes scope."}`, status)
			}
		}}
		s := api.source(t, "shopify")
		r := timedShop(t, s)
		log := r.logged()
		r.pull(s)
		r.pull(s) // a quick one, which does not ask for disputes
		r.wantsTrouble("")
		checks, err := r.db.Doctor.Checks(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(fmt.Sprint(checks), "answered 403: the app may not read disputes") || strings.Count(log.String(), "level=WARN") != 1 {
			t.Errorf("the doctor says %v, and the log %s", checks, log)
		}
		status = http.StatusNotFound // a shop without Shopify Payments
		pass(thoroughEvery)
		r.pull(s)
		if denied := r.value(`SELECT list_denied FROM sources`); denied != "" {
			t.Errorf("it still says %q", denied)
		}
	})
}

func TestVendorsSayWhyTheyRefuse(t *testing.T) {
	for _, c := range []struct {
		preset     string
		status     int
		body, want string
	}{
		{"paddle", 403, `{"error":{"code":"invalid_token","detail":"Invalid or revoked API key."}}`, "answered 403: the API key has expired"},
		{"shopify", 400, `<title>400 - Oauth error shop_not_permitted</title>`, "answered 400: the app and the shop are in two organizations"},
		{"loyverse", 400, `{"errors":[{"code":"BAD_REQUEST","details":"The cursor is wrong."}]}`, "(The cursor is wrong.)"},
	} {
		api := &vendorAPI{answer: func(w http.ResponseWriter, _ *http.Request) { http.Error(w, c.body, c.status) }}
		_, err := api.source(t, c.preset).API.Ask(t.Context(), "/orders")
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v", c.preset, err)
		}
	}
}

// One page has a name in Latin-1, and two ids that differ only in such a byte.
func TestStrayBytesStopNoList(t *testing.T) {
	api := &vendorAPI{answer: func(w http.ResponseWriter, _ *http.Request) {
		receipt := `{"receipt_number":"%s","receipt_type":"SALE","total_money":50,"receipt_date":"` + time.Now().Add(time.Minute).Format(time.RFC3339) +
			`","line_items":[{"sku":"A","quantity":1,"item_name":"%s"}]}`
		fmt.Fprintf(w, `{"receipts":[`+receipt+`,`+receipt+`,`+receipt+`]}`, "1", "Caf\xe9", "2\xe9", "Tea", "2\xe8", "Tea")
	}}
	s := api.source(t, "loyverse")
	r := newRig(t, s)
	r.pull(s)
	aside := r.count(`SELECT count(*) FROM deliveries WHERE state = 'aside' AND reason LIKE '%not UTF-8%'`)
	decided := r.count(`SELECT count(*) FROM orders JOIN sales USING (order_id) WHERE sale LIKE '%Café%'`)
	if aside != 2 || decided != 1 {
		t.Error(r.outcome())
	}
}
