package apiversion

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestWarningBeginsAQuarterBeforeTheEnd(t *testing.T) {
	for _, v := range []Version{{WrittenFor: "2026-10", Ends: "12 months"}, {WrittenFor: "v7", Ends: "2027-10-01"}, {WrittenFor: "2020-01", Chosen: "2026-10", Ends: "12 months"}} {
		for day, want := range map[string]string{"2027-07-02": "", "2027-07-03": "its support ends on 2027-10-01", "2027-10-01": "its support ended on 2027-10-01"} {
			now, _ := time.Parse(time.DateOnly, day)
			if got, _, _ := strings.Cut(v.judge(now, nil).Warning, "."); got != want {
				t.Errorf("%+v on %s: %q, want %q", v, day, got, want)
			}
		}
	}
}

func TestWrongSettings(t *testing.T) {
	for v, want := range map[Version]string{
		{WrittenFor: "2026-10", Chosen: "../x"}:                      "api-version",
		{WrittenFor: "2026-10", Chosen: "latest", Ends: "12 months"}: "api-version",
		{WrittenFor: "2025-01", Chosen: "2027-01"}:                   "api-version", // the path names another
		{WrittenFor: "2026-10", Ends: "soon"}:                        "api-ends",
		{WrittenFor: "2025-01", Ends: "12 months"}:                   "",
		{WrittenFor: "v71", Chosen: "v72"}:                           "",
	} {
		if key, err := v.NamedIn(map[string]string{"Version": "v71"}, "/api/2026-10/x").Check(); (err != nil) != (want != "") || (err != nil && key != want) {
			t.Errorf("%+v: %s, %v", v, key, err)
		}
	}
}

func TestNotices(t *testing.T) {
	for header, want := range map[string]string{
		"X-Shopify-API-Version: 2026-10":                   "map[]",
		"X-Shopify-API-Version: 2027-01":                   "answers in 2027-01",
		"X-Shopify-API-Deprecated-Reason: https://a\u202e": "deprecated (https://a)",
		"Deprecation: @1688169599":                         "deprecated (2023-06-30)",
		"Deprecation: false":                               "map[]",
		"Sunset: Sat, 31 Dec 2033 23:59:59 GMT":            "end for 2033-12-31",
	} {
		name, value, _ := strings.Cut(header, ": ")
		h := http.Header{}
		h.Set(name, value)
		if got := fmt.Sprint(notices(httptest.NewRequest("GET", "/admin/api/2026-10/orders.json", nil), h)); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", header, got, want)
		}
	}
}

// recorder answers with the request's own headers.
type recorder struct{}

func (recorder) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{Header: r.Header}, nil
}

func TestVersionInAHeader(t *testing.T) {
	v, req := Version{WrittenFor: "2025-08-20", Chosen: "2026-01-22"}, httptest.NewRequest("GET", "/v2/orders", nil)
	req.Header.Set("Square-Version", v.WrittenFor)
	_, _ = v.Transport(recorder{}, func(sent *http.Request, h http.Header) {
		if h.Get("Square-Version") != v.Chosen || v.isLeftBehind(sent) || !v.isLeftBehind(req) {
			t.Errorf("%v was sent for %v", h, req.Header)
		}
	}).RoundTrip(req)
}
