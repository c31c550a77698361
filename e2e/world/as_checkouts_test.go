package world

import (
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestStripeHasCheckoutsBesideItsRefunds(t *testing.T) {
	w, err := Open(t.Context(), Options{DB: filepath.Join(t.TempDir(), "world.db"), As: As{Name: "stripe", Currency: "MXN"}})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	handler := w.Handler()
	ask := func(method, path, form, want string) string {
		t.Helper()
		r, out := httptest.NewRequest(method, path, strings.NewReader(form)), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Authorization", "Bearer sk_test_1")
		handler.ServeHTTP(out, r)
		found := regexp.MustCompile(want).FindString(out.Body.String())
		if found == "" {
			t.Fatalf("%s %s lacks %s: %d %s", method, path, want, out.Code, out.Body)
		}
		return found
	}
	page := ask("POST", "/v1/checkout/sessions", "mode=payment&line_items[0][price]=price_1&line_items[0][quantity]=1", `/stripe/checkout/\w+`)
	ask("POST", page+"/pay", "", "next")
	payment := ask("GET", "/stripe/books", "", `pi_\w+`)
	ask("POST", "/v1/refunds", "payment_intent="+payment, `"amount":1000`)
	ask("POST", "/v1/refunds", "payment_intent="+payment, "charge_already_refunded")
	ask("POST", "/v1/refunds", "payment_intent=pi_7&amount=5", "re_lab")
}
