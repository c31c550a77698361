package source_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/vendor"
)

// TestListsOfOrders lets three presets read a list of two pages as their vendors give it.
func TestListsOfOrders(t *testing.T) {
	const events = "&types[]=checkout.session.completed&types[]=checkout.session.async_payment_succeeded" +
		"&types[]=refund.created&types[]=refund.updated&types[]=refund.failed" +
		"&types[]=charge.dispute.created&types[]=charge.dispute.updated&types[]=charge.dispute.closed"
	for _, c := range []struct {
		preset, token string
		asked         []string // addresses, in their order
		pages         []string // bodies; where a Link header leads on, it stands before the body
		want          []string
	}{
		{"shopify", "X-Shopify-Access-Token: name:key",
			[]string{"/admin/api/2026-10/shopify_payments/disputes.json?limit=250",
				"/admin/api/2026-10/orders.json?status=any&limit=250&updated_at_min=2026-11-02T16:15:00Z", "/admin/api/2026-10/orders.json?limit=250&page_info=abc"},
			[]string{`{"disputes": [{"id": 5}, {"id": 6, "finalized_on": "2026-09-01T10:00:00-06:00"}]}`,
				`</admin/api/2026-10/orders.json?limit=250&page_info=abc>; rel="next" {"orders": [{"id": 900719925474099301}]}`, `{"orders": [{"id": 2}]}`},
			[]string{`{"id":5}`, `{"id":900719925474099301}`, `{"id":2}`}},
		{"woocommerce", "Authorization: Basic bmFtZTprZXk=",
			[]string{"/wp-json/wc/v3/orders?status=trash&per_page=100&orderby=id&order=asc&dates_are_gmt=true&modified_after=2026-11-02T16:15:00",
				"/wp-json/wc/v3/orders?per_page=100&orderby=id&order=asc&dates_are_gmt=true&modified_after=2026-11-02T16:15:00", "/wp-json/wc/v3/orders?page=2"},
			[]string{`[{"id": 3}]`, `</wp-json/wc/v3/orders?page=2>; rel="next" [{"id": 1}]`, `[{"id": 2}]`},
			[]string{`{"id":3}`, `{"id":1}`, `{"id":2}`}},
		{"stripe", "Authorization: Bearer name:key",
			[]string{"/v1/events?limit=100&created[gte]=1793636100" + events, "/v1/events?limit=100&created[gte]=1793636100&starting_after=evt_3" + events},
			[]string{`{"has_more": true, "data": [{"id": "evt_4"}, {"id": "evt_3"}]}`, `{"has_more": false, "data": [{"id": "evt_2"}, {"id": "evt_1"}]}`},
			[]string{`{"id":"evt_3"}`, `{"id":"evt_4"}`, `{"id":"evt_1"}`, `{"id":"evt_2"}`}},
	} {
		t.Run(c.preset, func(t *testing.T) {
			var asked []string
			shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if name, value, _ := strings.Cut(c.token, ": "); r.Header.Get(name) != value {
					t.Errorf("%s is %q, want %q", name, r.Header.Get(name), value)
				}
				if asked = append(asked, r.RequestURI); len(asked) > len(c.pages) {
					http.Error(w, "there is no such page", http.StatusGone)
					return
				}
				link, body, ok := strings.Cut(c.pages[len(asked)-1], `rel="next" `)
				if !ok {
					link, body = "", link
				} else {
					link += `rel="next"`
				}
				w.Header().Set("Link", link)
				io.WriteString(w, body)
			}))
			defer shop.Close()
			if got := pulled(t, c.preset, shop.URL); !slices.Equal(got, c.want) {
				t.Errorf("found %q, want %q", got, c.want)
			}
			if !slices.Equal(asked, c.asked) {
				t.Errorf("asked for\n%s\nwant\n%s", strings.Join(asked, "\n"), strings.Join(c.asked, "\n"))
			}
		})
	}
}

// pulled lists what a preset finds at a shop since 2026-11-02T16:15:00Z.
func pulled(t *testing.T, preset, url string) (found []string) {
	t.Helper()
	client := clientOf(t, preset, url)
	take := func(item []byte, _ map[string]string) error {
		found = append(found, string(item))
		return nil
	}
	if _, err := client.Pull(context.Background(), time.Unix(1793636100, 0), take); err != nil {
		t.Fatal(err)
	}
	return found
}

func clientOf(t *testing.T, preset, url string) *vendor.Client {
	t.Helper()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("name:key\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	config, err := source.Config{Name: "s", Preset: preset, URL: url, TokenFile: token}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	client, err := vendor.Open(vendor.Options{Source: config, Transport: http.DefaultTransport})
	if err != nil {
		t.Fatal(err)
	}
	return client
}
