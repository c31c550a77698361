package app_test

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// shopify is a shop by its list, with one order of 100.00 that has no credit and is refunded through Shopify.
type shopify struct {
	*rig
	began time.Time
	stop  func()

	lock     sync.Mutex
	state    string // of the order's payment; "" lists no order
	disputes string // "" answers 403
	trouble  func(w http.ResponseWriter, body string) (answered bool)
	sends    []string // the path of each refundCreate
}

func inShopify(t *testing.T, test func(*shopify)) {
	testrun.Slow(t, "runs a server for many minutes of its clock")
	pgtest.FileOnly(t, "the rig's file")
	file := storetest.File(t, "shop.db")
	synctest.Test(t, func(t *testing.T) {
		s := &shopify{rig: newRig(t)}
		s.began = s.env.Now()
		l, err := s.listen("127.0.0.1:9000")
		if err = cmp.Or(err, os.Rename(file, s.db)); err != nil {
			t.Fatal(err)
		}
		go func() { _ = http.Serve(l, s) }()
		t.Cleanup(func() { _ = l.Close() })
		s.write("token", "shpat_0123456789")
		test(s)
	})
}

// serve starts the server anew, with further settings of the source and of the target.
func (s *shopify) serve(source, target string) {
	if s.stop != nil {
		s.stop()
	}
	const both = "preset = 'shopify'\nurl = 'http://127.0.0.1:9000'\ntoken-file = 'token'\n"
	s.write("shop.toml", "[[source]]\nname = 'shop'\nunknown = 'refund'\n"+both+source+"\n[refund]\n"+both+target)
	s.stop = s.start("serve", "--retry-budget", "8")
}

// after changes the shop, and lets time pass.
func (s *shopify) after(wait time.Duration, change func()) {
	s.lock.Lock()
	change()
	s.lock.Unlock()
	time.Sleep(wait)
}

func (s *shopify) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.lock.Lock()
	defer s.lock.Unlock()
	text, _ := io.ReadAll(r.Body)
	body, answer := string(text), `{"orders":[]}`
	s.mu.Lock()
	s.heard = append(s.heard, r.URL.Path)
	s.mu.Unlock()
	if strings.Contains(body, "refundCreate") {
		s.sends = append(s.sends, r.URL.Path)
	}
	w.Header().Set("Date", s.env.Now().Format(http.TimeFormat))
	switch {
	case s.trouble != nil && s.trouble(w, body):
		return
	case strings.Contains(body, "refundCreate"):
		answer = `{"data":{"refundCreate":{"refund":{"id":"R1","transactions":{"nodes":[{"status":"SUCCESS"}]}}}}}`
	case body != "":
		answer = `{"data":{"order":{"refunds":[],"transactions":[{"id":"T1","gateway":"shopify_payments","kind":"SALE","status":"SUCCESS"}]}}}`
	case strings.HasSuffix(r.URL.Path, "disputes.json") && s.disputes == "":
		w.WriteHeader(http.StatusForbidden)
	case strings.HasSuffix(r.URL.Path, "disputes.json"):
		answer = `{"disputes":[` + s.disputes + `]}`
	case s.state != "":
		answer = fmt.Sprintf(`{"orders":[{"id":7,"financial_status":%q,"processed_at":%q,"customer":{"id":1},"payment_gateway_names":["shopify_payments"],
			"total_price_set":{"presentment_money":{"amount":"100.00","currency_code":"MXN"}},"refunds":[],"line_items":[]}]}`,
			s.state, s.began.Add(time.Minute).Format(time.RFC3339))
	}
	_, _ = io.WriteString(w, answer)
}

func (s *shopify) says(want string, command ...string) {
	s.Helper()
	if got := s.command(command...); !strings.Contains(got, want) {
		s.Errorf("%q does not say %q:\n%s", command, want, got)
	}
}

func (s *shopify) refundIs(status string, sends int) {
	s.Helper()
	s.says("refund "+status, "sql", `SELECT 'refund ' || status FROM outbox WHERE effect_type = 'issue_refund'`)
	s.after(0, func() {
		if sends >= 0 && len(s.sends) != sends {
			s.Errorf("it was sent to %q, want %d sends", s.sends, sends)
		}
	})
}

// fails answers the requests whose body has a part.
func fails(part string, status int, answer string) func(http.ResponseWriter, string) bool {
	return func(w http.ResponseWriter, body string) bool {
		if strings.Contains(body, part) {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, answer)
		}
		return strings.Contains(body, part)
	}
}

const internalError = `{"errors":[{"message":"Internal error","extensions":{"code":"INTERNAL_SERVER_ERROR"}}]}`

func TestRefundOutlastsAnOutageOfShopify(t *testing.T) {
	for name, trouble := range map[string]func(http.ResponseWriter, string) bool{
		"an error inside a 200": fails("query", 200, internalError),
		"frozen":                fails("query", 402, `{"errors":"Unavailable Shop"}`),
		"locked at the send":    fails("refundCreate", 423, `{"errors":"This shop is unavailable"}`),
	} {
		t.Run(name, func(t *testing.T) {
			inShopify(t, func(s *shopify) {
				s.serve("", "")
				s.after(10*time.Minute, func() { s.state, s.trouble = "paid", trouble })
				s.refundIs("pending", -1)
				s.says("offline", "targets", "list")
				s.after(3*time.Minute, func() { s.trouble, s.sends = nil, nil })
				s.refundIs("done", 1)
			})
		})
	}
}

func TestAuthorizedOrderIsRefundedOnlyOnceCaptured(t *testing.T) {
	inShopify(t, func(s *shopify) {
		s.serve(`with = { authorized = "take" }`, "")
		s.after(3*time.Minute, func() { s.state = "authorized" })
		s.refundIs("review", 0)
		s.after(3*time.Minute, func() { s.state = "paid" })
		s.refundIs("done", 1)
		if log := s.log.String(); strings.Count(log, "answered 403") != 1 {
			s.Errorf("disputes that may not be read are told of once, and are no lasting trouble:\n%s", log)
		}
	})
}

func TestDisputeInShopifysListHoldsTheRefund(t *testing.T) {
	const dispute = `{"id":%d,"order_id":7,"type":%q,"status":%q,"amount":"%d.00","currency":"MXN","finalized_on":%s}`
	inShopify(t, func(s *shopify) {
		others := fmt.Sprintf(dispute+","+dispute+",", 2, "inquiry", "needs_response", 2, "null", 3, "chargeback", "lost", 3, `"2020-01-01T00:00:00-06:00"`)
		s.serve("", "")
		s.after(2*time.Minute, func() { s.state, s.trouble = "paid", fails("query", 402, "{}") })
		s.refundIs("pending", 0)
		s.after(0, func() { s.disputes = others + fmt.Sprintf(dispute, 1, "chargeback", "needs_response", 40, "null") })
		s.serve("", "") // a start reads every list
		s.after(2*time.Minute, func() { s.trouble = nil })
		s.refundIs("review", 0)
		const booked = `SELECT '[' || group_concat(amount || ' ' || state, ', ') || ']' FROM movements WHERE kind = 'chargeback'`
		s.says("[40.00 pending]", "sql", booked)
		s.after(0, func() {
			s.disputes = others + fmt.Sprintf(dispute, 1, "chargeback", "lost", 40, s.began.Format(`"`+time.RFC3339+`"`))
		})
		s.serve("", "")
		s.says("40.00 done]", "sql", booked)
		s.refundIs("review", 0)
	})
}

// The rig's day is 2091-03-04.
func TestAPIVersionIsNamedBeforeItEnds(t *testing.T) {
	inShopify(t, func(s *shopify) {
		s.env.Disk.Synchronous = "FULL" // as the doctor wants it
		s.serve(`api-version = "2090-04"`, `api-version = "2090-07"`)
		s.says("warning  API version of source shop: 2090-04, supported until 2091-04-01", "doctor")
		s.says("ok       API version of target refund: 2090-07, supported until 2091-07-01", "doctor")
		s.says("source shop (2090-04) needs attention: its support ends on 2091-04-01", "config", "check")
		if ready := s.ask("GET", here+"/readyz", ""); !strings.Contains(ready, "ends on 2091-04-01") {
			s.Errorf("the server does not warn: %s", ready)
		}
		s.after(2*time.Minute, func() {
			s.state, s.trouble = "paid", func(w http.ResponseWriter, _ string) bool {
				w.Header().Set("X-Shopify-API-Version", "2090-07")
				w.Header().Set("Sunset", "Sun, 01 Jul 2091 00:00:00 GMT")
				return false
			}
		})
		s.refundIs("done", 1)
		s.says("no longer serves it, and answers in 2090-07", "doctor")
		s.says("target refund (2090-07) needs attention: the vendor announces its end for 2091-07-01. ", "config", "check")
		s.says("[3]", "sql", `SELECT '[' || count(*) || ']' FROM operator_log WHERE action LIKE 'api version%'`)
		if strings.Contains(s.requests(), "2026-10") {
			s.Errorf("the preset's version was asked for:\n%s", s.requests())
		}
		s.after(0, func() { s.trouble = nil })
		s.serve(`api-version = "2091-01"`, `api-version = "2091-01"`)
		s.says("ok       API version of source shop: 2091-01", "doctor")
	})
}

func TestRequestInDoubtKeepsItsAPIVersion(t *testing.T) {
	inShopify(t, func(s *shopify) {
		s.serve("", "")
		s.after(5*time.Minute, func() { s.state, s.trouble = "paid", fails("refundCreate", 502, "") })
		s.refundIs("pending", -1)
		s.serve("", `api-version = "2091-01"`)
		s.after(3*time.Minute, func() { s.trouble, s.sends = nil, nil })
		s.refundIs("done", 1)
		if sent := fmt.Sprint(s.sends); !strings.Contains(sent, "/2026-10/") || !strings.Contains(s.requests(), "/2091-01/graphql.json") {
			s.Errorf("it was repeated at %s, among\n%s", sent, s.requests())
		}
	})
}
