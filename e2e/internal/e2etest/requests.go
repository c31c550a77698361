package e2etest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
)

// Ask is a request with headers, name and value in turn. Nothing is followed.
func Ask(t *testing.T, method, url, body string, headers ...string) (*http.Response, string) {
	t.Helper()
	r := Must(http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body)))(t)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res := Must(client.Do(r))(t)
	defer res.Body.Close()
	return res, string(Must(io.ReadAll(res.Body))(t))
}

// Fetched is the body of an address of a server, which has to answer 200.
func Fetched(t *testing.T, server *harness.Child, path string) []byte {
	t.Helper()
	res := Must(http.Get(server.URL + path))(t)
	defer res.Body.Close()
	body := Must(io.ReadAll(res.Body))(t)
	if res.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: %d %s", path, res.StatusCode, body)
	}
	return body
}

// OldSecret is the secret that SignedHook signs with.
const OldSecret = "whsec_0123456789abcdef0123456789abcdef"

// SignedHook is a webhook that Stripe, WooCommerce and Shopify would each have signed so.
func SignedHook(t testing.TB, to string, doc map[string]any) *http.Request {
	t.Helper()
	body, now := string(Must(json.Marshal(doc))(t)), time.Now().Unix()
	sign := func(text string) []byte {
		mac := hmac.New(sha256.New, []byte(OldSecret))
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	r := Must(http.NewRequestWithContext(t.Context(), http.MethodPost, to, strings.NewReader(body)))(t)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Stripe-Signature", fmt.Sprintf("t=%d,v1=%x", now, sign(fmt.Sprint(now, ".", body))))
	r.Header.Set("X-Shopify-Hmac-SHA256", base64.StdEncoding.EncodeToString(sign(body)))
	r.Header.Set("X-WC-Webhook-Signature", base64.StdEncoding.EncodeToString(sign(body)))
	r.Header.Set("X-WC-Webhook-Topic", "order.updated")
	return r
}
