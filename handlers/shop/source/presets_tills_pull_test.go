package source_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/vendor"
)

// Three more lists of two pages, whose items are what a webhook brings.
func TestListsOfTills(t *testing.T) {
	for _, c := range []struct {
		preset        string
		first, second string // addresses
		page, last    string // their answers
		want          []string
	}{
		{"square", "/v2/payments?limit=100&sort_field=UPDATED_AT&sort_order=ASC&updated_at_begin_time=2026-11-02T16%3A15%3A00Z",
			"&cursor=abc%3D", `{"payments": [{"id": "P1"}], "cursor": "abc="}`, `{}`,
			[]string{`{"data":{"object":{"payment":{"id":"P1"}}},"type":"payment.updated"}`}},
		{"paddle", "/transactions?status=completed,canceled&updated_at[GTE]=2026-11-02T16%3A15%3A00Z&order_by=id[ASC]&per_page=30", "&after=txn_1",
			`{"data": [{"id": "txn_1", "status": "completed", "updated_at": "T"}], "meta": {"pagination": {"has_more": true}}}`,
			`{"data": [{"id": "txn_2", "status": "canceled", "updated_at": "T"}], "meta": {"pagination": {"has_more": false}}}`,
			[]string{`{"data":{"id":"txn_1","status":"completed","updated_at":"T"},"event_type":"transaction.completed","occurred_at":"T"}`,
				`{"data":{"id":"txn_2","status":"canceled","updated_at":"T"},"event_type":"transaction.canceled","occurred_at":"T"}`}},
		{"loyverse", "/v1.0/receipts?limit=250&updated_at_min=2026-11-02T16%3A15%3A00.000Z", "&cursor=abc%3D",
			`{"receipts": [{"receipt_number": "1-1"}], "cursor": "abc="}`, `{"receipts": [{"receipt_number": "1-2"}]}`,
			[]string{`{"receipts":[{"receipt_number":"1-1"}],"type":"receipts.update"}`, `{"receipts":[{"receipt_number":"1-2"}],"type":"receipts.update"}`}},
	} {
		t.Run(c.preset, func(t *testing.T) {
			var asked []string
			shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/v2/refunds" || r.URL.Path == "/v2/disputes" || r.URL.Path == "/adjustments" { // TestListsOfRefunds
					io.WriteString(w, `{"data": []}`)
					return
				}
				asked = append(asked, r.RequestURI)
				io.WriteString(w, []string{c.page, c.last}[min(len(asked), 2)-1])
			}))
			defer shop.Close()
			if got := pulled(t, c.preset, shop.URL); !slices.Equal(got, c.want) {
				t.Errorf("found\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
			if want := []string{c.first, c.first + c.second}; !slices.Equal(asked, want) {
				t.Errorf("asked for\n%s\nwant\n%s", strings.Join(asked, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

// Two vendors list refunds apart from sales. Paddle's list has no filter by time, and is left once it is old enough.
func TestListsOfRefunds(t *testing.T) {
	adjustments := func(id, created, updated string) string {
		return `{"data": [{"id": "` + id + `", "action": "refund", "created_at": "` + created + `", "updated_at": "` + updated + `"}], "meta": {"pagination": {"has_more": true}}}`
	}
	for _, c := range []struct {
		preset, path string
		pages        map[string]string // by cursor
		want         []string
	}{
		{"square", "/v2/refunds", map[string]string{"": `{"refunds": [{"id": "R1"}], "cursor": "abc="}`, "abc=": `{"refunds": [{"id": "R2"}]}`},
			[]string{`{"data":{"object":{"refund":{"id":"R1"}}},"type":"refund.updated"}`, `{"data":{"object":{"refund":{"id":"R2"}}},"type":"refund.updated"}`}},
		{"square", "/v2/disputes", map[string]string{"": `{"disputes": [{"id": "D1", "updated_at": "2026-11-02T16:14:59.9Z"}], "cursor": "abc="}`,
			"abc=": `{"disputes": [{"id": "D2", "updated_at": "2026-11-02T16:15:00.1Z"}]}`},
			[]string{`{"data":{"object":{"dispute":{"id":"D2","updated_at":"2026-11-02T16:15:00.1Z"}}},"type":"dispute.state.updated"}`}},
		{"paddle", "/adjustments", map[string]string{
			"":      adjustments("adj_3", "2026-11-01T00:00:00Z", "2026-11-02T16:14:59.9Z"),
			"adj_3": adjustments("adj_2", "2026-10-20T00:00:00Z", "2026-11-02T16:15:00.1Z"),
			"adj_2": adjustments("adj_1", "2026-07-01T00:00:00Z", "2026-07-01T00:00:00Z")},
			[]string{`{"data":{"action":"refund","created_at":"2026-10-20T00:00:00Z","id":"adj_2","updated_at":"2026-11-02T16:15:00.1Z"},"event_type":"adjustment.updated"}`}},
	} {
		t.Run(c.preset, func(t *testing.T) {
			shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				page := `{"data": []}`
				if r.URL.Path == c.path {
					page = c.pages[r.FormValue("cursor")+r.FormValue("after")]
				}
				io.WriteString(w, page)
			}))
			defer shop.Close()
			if got := pulled(t, c.preset, shop.URL); !slices.Equal(got, c.want) {
				t.Errorf("found\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

// Square's disputes can't be asked for by time, and are left to the reads with the long overlap.
func TestAGlanceLeavesSquaresDisputesOut(t *testing.T) {
	var asked []string
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.Path)
		io.WriteString(w, `{}`)
	}))
	defer shop.Close()
	_, err := clientOf(t, "square", shop.URL).Read(t.Context(), vendor.Query{Since: time.Now(), Glance: true}, nil)
	if want := []string{"/v2/refunds", "/v2/payments"}; err != nil || !slices.Equal(asked, want) {
		t.Errorf("asked for %s: %v", asked, err)
	}
}
