package prove

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store/wake"
)

// The secret that webhooks are signed with, and the token that the shop's API is asked with.
const (
	HookSecret = "the-secret-of-the-proof's-webhooks"
	apiToken   = "the-token-of-the-proof's-shop"
)

// shopSettings is the comanda.toml of the two systems: a web shop with a list of its orders, and a till whose webhooks name a
// payment that has to be looked up.
const shopSettings = `[[source]]
name        = "shop"
preset      = "shopify"
secret-file = "webhook-secret"
credit      = false
url         = "%[1]s"
token-file  = "api-token"
pull        = { every = "2s" }

[[source]]
name        = "till"
signature   = "hmac"
header      = "X-Till-Signature"
hash        = "sha256"
encoding    = "hex"
secret-file = "webhook-secret"
unknown     = "refund"
url         = "%[1]s"
token-file  = "api-token"
ask         = 'if .cancelled then null else "/payments/\(.id)" end'
map         = '''
if .cancelled then gone(.id; "cancelled") else
  { order_id: .id, customer_id: .customer, amount: .total, currency: "MXN", paid_at: $asked.paid_at,
    refs: { payment: $asked.id }, line_items: .lines }
end'''
`

// shopSystem plays a shop's two systems on 127.0.0.1.
type shopSystem struct {
	http   *http.Client
	server *http.Server
	url    string
	paidAt string // of every order

	takers atomic.Pointer[[]*harness.Child] // the servers that take webhooks
	tries  atomic.Int64                     // webhooks sent
	failed atomic.Int64                     // of these, without a 200

	lookups chan struct{} // closed once payments are looked up

	mu     sync.Mutex
	listed []json.RawMessage // the web shop's list of orders
}

// openShop writes comanda.toml and its files beside the proof's file, and answers at the address that stands in it.
func openShop(p *Proof) (*shopSystem, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen as the shop's system: %w", err)
	}
	s := &shopSystem{http: p.Client.HTTP, url: "http://" + listener.Addr().String(), lookups: make(chan struct{})}
	s.paidAt = time.Now().Add(time.Minute).UTC().Format(time.RFC3339) // after the go-live, however long the start takes
	mux := http.NewServeMux()
	mux.HandleFunc("GET /admin/api/{version}/orders.json", s.answerList)
	mux.HandleFunc("GET /payments/{order}", s.answerPayment)
	s.server = &http.Server{Handler: mux, ReadHeaderTimeout: harness.Patience}
	go func() { _ = s.server.Serve(listener) }()
	return s, errors.Join(
		os.WriteFile(p.Beside(".toml"), fmt.Appendf(nil, shopSettings, s.url), 0o600),
		os.WriteFile(filepath.Join(p.Dir, "webhook-secret"), []byte(HookSecret), 0o600),
		os.WriteFile(filepath.Join(p.Dir, "api-token"), []byte(apiToken), 0o600),
	)
}

func (s *shopSystem) close() { _ = s.server.Close() }

// sendTo names the servers that webhooks go to from now on.
func (s *shopSystem) sendTo(servers ...*harness.Child) { s.takers.Store(&servers) }

// listPage is how many orders stand on a page of the list.
const listPage = 50

// answerList is the web shop's list, as Shopify pages it.
func (s *shopSystem) answerList(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Shopify-Access-Token") != apiToken {
		http.Error(w, `{"errors":"wrong token"}`, http.StatusUnauthorized)
		return
	}
	s.mu.Lock()
	from, _ := strconv.Atoi(r.URL.Query().Get("page_info")) // the first page has none
	to := min(from+listPage, len(s.listed))
	page, more := s.listed[min(from, to):to], to < len(s.listed)
	s.mu.Unlock()
	if more {
		w.Header().Set("Link", fmt.Sprintf(`<%s%s?page_info=%d>; rel="next"`, s.url, r.URL.Path, to))
	}
	answerJSON(w, map[string]any{"orders": append([]json.RawMessage{}, page...)})
}

// answerPayment is the till's look-up. It hangs until lookups is closed.
func (s *shopSystem) answerPayment(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "Bearer "+apiToken {
		http.Error(w, `{"error":"wrong token"}`, http.StatusUnauthorized)
		return
	}
	select {
	case <-s.lookups:
		answerJSON(w, map[string]string{"id": "PAY-" + r.PathValue("order"), "paid_at": s.paidAt})
	case <-r.Context().Done():
	}
}

func answerJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v)
}

// webOrder is a paid order of the web shop, as Shopify tells it.
func (s *shopSystem) webOrder(id int) []byte {
	return fmt.Appendf(nil, `{"id":%d,"financial_status":"paid","test":false,"cancelled_at":null,"created_at":%q,"processed_at":%[2]q,"customer":{"id":7},`+
		`"total_price_set":{"presentment_money":{"amount":"1180.50","currency_code":"MXN"}},"payment_gateway_names":["cards"],"refunds":[],`+
		`"line_items":[{"sku":"CF-ARA-500","quantity":12,"current_quantity":12,"variant_id":1},{"sku":"TE-CHM-100","quantity":2,"current_quantity":2,"variant_id":2}]}`, id, s.paidAt)
}

// list puts an order into the web shop's list.
func (s *shopSystem) list(body []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listed = append(s.listed, body)
}

// Hook is one webhook; each try sends the same.
type Hook struct {
	source string
	topic  string // of the web shop only; with id it identifies the webhook
	id     int
	Body   []byte
}

// Request returns the signed request for the server at base.
func (h Hook) Request(ctx context.Context, base string) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, base+"/webhooks/"+url.PathEscape(h.source)+"/orders", strings.NewReader(string(h.Body)))
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, []byte(HookSecret))
	mac.Write(h.Body)
	sum := mac.Sum(nil)
	r.Header.Set("Content-Type", "application/json")
	if h.source == "till" {
		r.Header.Set("X-Till-Signature", hex.EncodeToString(sum))
		return r, nil
	}
	r.Header.Set("X-Shopify-Hmac-SHA256", base64.StdEncoding.EncodeToString(sum))
	r.Header.Set("X-Shopify-Topic", h.topic)
	r.Header.Set("X-Shopify-Webhook-Id", fmt.Sprintf("%s-%d", h.topic, h.id))
	return r, nil
}

// RetryPause is the wait before an unanswered webhook is sent again. A real vendor waits for minutes.
const RetryPause = 100 * time.Millisecond

// send sends a webhook until it is answered 200, to each server in turn.
func (s *shopSystem) send(ctx context.Context, h Hook) error {
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	for try := h.id; ; try++ {
		servers := *s.takers.Load()
		s.tries.Add(1)
		code, err := s.sendOnce(ctx, h, servers[try%len(servers)].Address())
		switch {
		case err == nil && code == http.StatusOK:
			return nil
		case err == nil && code != http.StatusServiceUnavailable:
			return fmt.Errorf("the webhook of order %d: expected 200 or 503, found %d", h.id, code)
		}
		s.failed.Add(1)
		if wake.Sleep(ctx, RetryPause) != nil {
			return fmt.Errorf("the webhook of order %d was never answered 200: %w", h.id, errors.Join(err, ctx.Err()))
		}
	}
}

func (s *shopSystem) sendOnce(ctx context.Context, h Hook, base string) (code int, err error) {
	r, err := h.Request(ctx, base)
	if err != nil {
		return 0, err
	}
	res, err := s.http.Do(r)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()
	_, err = io.Copy(io.Discard, res.Body)
	return res.StatusCode, err
}
