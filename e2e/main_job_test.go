package e2e

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/lab/testrun"
)

// bodiesVar names a folder with webhook bodies as the vendors publish them. Without it the tree's own are taken.
const bodiesVar = "COMANDA_TEST_BODIES"

// seller is a vendor whose webhook becomes an order, and whose API gives the money back.
type seller struct {
	preset    string
	published string // the pattern of its body's name in the folder
	invented  string // in handlers/shop/source/testdata
	asks      bool   // the source asks its API for the lines
	// paid makes a body that of the nth order, paid just now. It changes ids, statuses, the payment and times alone.
	paid func(body map[string]any, n int, now time.Time) (order, currency string)
}

func within(body map[string]any, path ...string) map[string]any {
	for _, name := range path {
		body = body[name].(map[string]any)
	}
	return body
}

var sellers = []seller{
	{"shopify", "*shopify-orders-create.json", "online/shopify.json", false, func(b map[string]any, n int, now time.Time) (string, string) {
		id := fmt.Sprint(b["id"])
		id = fmt.Sprint(id[:len(id)-1], n)
		b["id"], b["test"], b["financial_status"], b["cancelled_at"], b["refunds"] = json.Number(id), false, "paid", nil, []any{}
		b["processed_at"], b["created_at"], b["updated_at"] = now, now, now
		return id, within(b, "total_price_set", "presentment_money")["currency_code"].(string)
	}},
	{"woocommerce", "*woocommerce-order-created.json", "online/woocommerce.json", false, func(b map[string]any, n int, now time.Time) (string, string) {
		id, at := fmt.Sprintf("%s%d", b["id"], n), now.Format("2006-01-02T15:04:05")
		b["id"], b["payment_method"], b["transaction_id"] = json.Number(id), "woocommerce_payments", "pi_"+id
		b["date_paid_gmt"], b["date_created_gmt"], b["date_modified_gmt"] = at, at, at
		return id, b["currency"].(string)
	}},
	{"stripe", "*stripe-checkout-session-completed.json", "online/stripe.json", true, func(b map[string]any, n int, now time.Time) (string, string) {
		s := within(b, "data", "object")
		b["id"], b["livemode"], b["created"], s["created"] = fmt.Sprint(b["id"], n), true, now.Unix(), now.Unix()
		s["id"], s["payment_intent"] = fmt.Sprint(s["id"], n), fmt.Sprint(s["payment_intent"], n)
		return s["id"].(string), strings.ToUpper(s["currency"].(string))
	}},
	{"square", "*square-payment-created.json", "tills/square.json", true, func(b map[string]any, n int, now time.Time) (string, string) {
		p := within(b, "data", "object", "payment")
		b["event_id"], p["id"], p["order_id"] = fmt.Sprint(b["event_id"], n), fmt.Sprint(p["id"], n), fmt.Sprint(p["order_id"], n)
		p["created_at"], p["updated_at"] = now, now
		if card, is := p["card_details"].(map[string]any); is {
			delete(card, "card_payment_timeline")
		}
		return p["order_id"].(string), within(p, "total_money")["currency"].(string)
	}},
}

func (v seller) body(t *testing.T) (body map[string]any) {
	path := filepath.Join("..", "handlers", "shop", "source", "testdata", v.invented)
	if dir := os.Getenv(bodiesVar); dir != "" {
		found := must(filepath.Glob(filepath.Join(dir, v.published)))(t)
		if len(found) != 1 {
			t.Fatalf("%s has %d files named %s, want one", dir, len(found), v.published)
		}
		path = found[0]
	}
	d := json.NewDecoder(bytes.NewReader(must(os.ReadFile(path))(t)))
	d.UseNumber()
	if d.Decode(&body) != nil {
		t.Fatalf("%s is no JSON object", path)
	}
	if inner, is := body["body"].(map[string]any); is { // a till's sample has its look-up beside it
		return inner
	}
	return body
}

// vendorAPI stands before a stand-in or stripe-mock, and notes the amount of each request for a refund that it took.
type vendorAPI struct {
	url     string
	mu      sync.Mutex
	refunds []string
}

func newVendorAPI(t *testing.T, behind string) *vendorAPI {
	api, proxy := &vendorAPI{}, httputil.NewSingleHostReverseProxy(must(url.Parse(behind))(t))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a cut one is refused behind
		r.Body = io.NopCloser(bytes.NewReader(body))
		answer := httptest.NewRecorder()
		proxy.ServeHTTP(answer, r)
		if amount := refundAmount(r, body); amount != "" && answer.Code/100 == 2 {
			api.mu.Lock()
			api.refunds = append(api.refunds, amount)
			api.mu.Unlock()
		}
		w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w) // the client may be gone
	}))
	t.Cleanup(server.Close)
	api.url = server.URL
	return api
}

// refundAmount is the amount, in cents, that a request to any of the four vendors gives back, or "".
func refundAmount(r *http.Request, body []byte) string {
	var asked struct {
		Amount      string
		AmountMoney struct{ Amount json.Number } `json:"amount_money"`
		Variables   struct {
			Input struct{ Transactions []struct{ Amount string } }
		}
	}
	if r.Method != http.MethodPost {
		return ""
	}
	if json.Unmarshal(body, &asked) != nil {
		form, _ := url.ParseQuery(string(body)) // any other body has no amount
		return form.Get("amount")
	}
	for _, one := range asked.Variables.Input.Transactions {
		asked.Amount = one.Amount
	}
	return strings.TrimLeft(strings.Replace(asked.Amount, ".", "", 1), "0") + asked.AmountMoney.Amount.String()
}

// stripeMock starts the stripe-mock that e2e/vendors/install has built, or returns "".
func stripeMock(t *testing.T) string {
	cmd := exec.CommandContext(t.Context(), filepath.Join(must(os.UserCacheDir())(t), "comanda-vendors", "stripe-mock"), "-http-addr", "127.0.0.1:0", "-https-addr", "127.0.0.1:0")
	out := must(cmd.StdoutPipe())(t)
	if cmd.Start() != nil {
		return ""
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "Listening for HTTP at address: "); ok {
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return "http://" + address
		}
	}
	t.Fatal("stripe-mock ended before it listened")
	return ""
}

// mainJob is a shop that sells and refunds through one vendor. Its source "strict" asks for credit, which no customer has.
type mainJob struct {
	*prove.MoneyProof
	t      *testing.T
	seller seller
	api    *vendorAPI
	cents  []string // of the refunds that must have gone out so far
}

const squareAddress = "https://shop.example/webhooks"

func openMainJob(t *testing.T, v seller) *mainJob {
	j := &mainJob{MoneyProof: &prove.MoneyProof{Proof: prove.NewProof(prove.Config{Exe: e2etest.BuiltProgram(t)}, prove.Entry{Name: v.preset}, t.TempDir())}, t: t, seller: v}
	t.Cleanup(func() { j.End(t.Context()) })
	var behind string
	if v.preset == "stripe" {
		if behind = stripeMock(t); behind == "" {
			t.Log("stripe-mock is not installed, so Stripe's stand-in takes its place: run e2e/vendors/install")
		}
	}
	if behind == "" {
		_, currency := v.paid(v.body(t), 0, time.Now())
		j.Gateway = must(j.World("24h", "--as", v.preset, "--currency", currency, "--settle-after", "10ms"))(t)
		behind = j.Gateway.URL
	}
	j.api = newVendorAPI(t, behind)
	key := fmt.Sprintf("url = %q\ntoken-file = 'token'\n", j.api.url)
	settings := fmt.Sprintf("[refund]\npreset = %q\n%s", v.preset, key)
	for name, credit := range map[string]string{"strict": "unknown = 'refund'", "shop": "credit = false"} {
		settings += fmt.Sprintf("[[source]]\nname = %q\npreset = %q\nsecret-file = 'secret'\nown-sales = true\n%s\n", name, v.preset, credit)
		if v.asks {
			settings += key
		}
		if v.preset == "square" {
			settings += fmt.Sprintf("webhook-url = '%s/%s/orders'\n", squareAddress, name)
		}
	}
	token := map[bool]string{false: "sk_test_123", true: harness.LabSecrets["lab.token"]}[v.preset == "woocommerce"]
	j.ok(harness.WriteFiles(j.Dir, map[string]string{"money-settings.toml": settings, "secret": e2etest.OldSecret, "token": token}))
	j.ok(j.StartServer())
	return j
}

func (j *mainJob) ok(err error) {
	j.t.Helper()
	if err != nil {
		tickets, _ := j.Query(j.t.Context(), `SELECT idempotency_key, status, detail FROM outbox UNION ALL SELECT source, state, reason FROM deliveries`)
		j.t.Fatalf("%v\n%s", err, tickets)
	}
}

// sell sends the nth order's webhook twice, and returns the order's address and amount.
func (j *mainJob) sell(source string, n int, decision string) (address string, amount money.Amount) {
	j.t.Helper()
	body := j.seller.body(j.t)
	id, _ := j.seller.paid(body, n, time.Now().UTC().Add(time.Second)) // in whole seconds, now may lie before the source went live
	for range 2 {
		r := e2etest.SignedHook(j.t, j.Server.URL+"/webhooks/"+source+"/orders", body)
		mac := hmac.New(sha256.New, []byte(e2etest.OldSecret))
		fmt.Fprintf(mac, "%s/%s/orders%s", squareAddress, source, must(json.Marshal(body))(j.t))
		r.Header.Set("X-Square-Hmacsha256-Signature", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
		if res := must(j.Client.HTTP.Do(r))(j.t); res.Body.Close() != nil || res.StatusCode != http.StatusOK {
			j.t.Fatalf("the webhook was answered %s", res.Status)
		}
	}
	j.ok(j.Until(j.t.Context(), fmt.Sprintf(`SELECT decision FROM orders WHERE order_id = '%s/%s'`, source, id), decision))
	address = j.Server.URL + "/api/orders/" + url.PathEscape(source+"/"+id)
	return address, j.statementAt(address).Amount
}

func (j *mainJob) statementAt(address string) (s book.Statement) {
	j.t.Helper()
	j.ok(j.Client.Call(j.t.Context(), http.MethodGet, address+"/statement", "", &s))
	return s
}

// post makes a request twice, as a client does whose answer was lost.
func (j *mainJob) post(to, body string, args ...any) {
	j.t.Helper()
	for range 2 {
		j.ok(j.Client.Call(j.t.Context(), http.MethodPost, to, fmt.Sprintf(body, args...), nil))
	}
}

// wentOut checks that one more refund has reached the vendor, how much of its order is back now, and what a person is asked.
func (j *mainJob) wentOut(kind, address string, amount, back money.Amount, wantAsked ...book.Topic) {
	j.t.Helper()
	j.ok(j.UntilDrained(j.t.Context()))
	j.cents = append(j.cents, strings.TrimLeft(strings.Replace(amount.String(), ".", "", 1), "0"))
	j.api.mu.Lock()
	got := fmt.Sprint(j.api.refunds)
	j.api.mu.Unlock()
	s := j.statementAt(address)
	var asked []book.Topic
	for _, q := range s.Questions {
		asked = append(asked, q.Topic)
	}
	if got != fmt.Sprint(j.cents) || !s.GivenBack.Equal(back) || !s.Owed.Add(s.Simulated).IsZero() || !slices.Equal(asked, wantAsked) {
		j.ok(fmt.Errorf("%s: the vendor took refunds of %s cents, want %v; %s are back, want %s; %s are owed; questions %v", kind, got, j.cents, s.GivenBack, back, s.Owed, s.Questions))
	}
	j.t.Logf("%-14s %s %s of %s went out once", kind+":", amount, s.Currency, s.OrderID)
}

// The vendors' bodies become orders, and a refund of each kind reaches the vendor once, with the right amount.
func TestMainJobOnVendorsBodies(t *testing.T) {
	testrun.Long(t, "starts a server and a stand-in for each vendor")
	t.Parallel()
	for _, v := range sellers {
		t.Run(v.preset, func(t *testing.T) {
			j := openMainJob(t, v)
			part, cash := must(money.Parse("0.50"))(t), must(money.Parse("0.20"))(t)

			refused, total := j.sell("strict", 1, "refund")
			j.wentOut("refused order", refused, total, total)

			kept, total := j.sell("shop", 2, "inventory")
			j.post(kept+"/refunds", `{"id":"R-1","amount":%s}`, part)
			j.wentOut("part", kept, part, part)

			j.post(j.Server.URL+"/api/targets/refund/pause", `{}`)
			j.post(kept+"/refunds", `{"id":"R-2","amount":%s}`, total.Less(part))
			j.post(kept+"/acts", `{"id":"A-1","do":"paid","return":"R-2","way":"cash","amount":%s}`, cash)
			j.post(kept+"/acts", `{"id":"A-2","do":"rest","return":"R-2"}`)
			j.post(j.Server.URL+"/api/targets/refund/resume", `{}`)
			var asked []book.Topic
			if v.preset == "shopify" || v.preset == "woocommerce" { // these shops keep books, and their released presets record no cash
				asked = append(asked, book.AskRecord)
			}
			j.wentOut("the rest", kept, total.Less(part).Less(cash), total, asked...)

			cancelled, total := j.sell("shop", 3, "inventory")
			j.post(cancelled+"/acts", `{"id":"A-1","do":"cancel"}`)
			j.wentOut("cancellation", cancelled, total, total)

			if j.Gateway != nil {
				if made := must(prove.AskOnce(j.WorldFile(), `SELECT count(*) FROM external_effects_log`))(t); made != "4" {
					t.Errorf("the stand-in has made %s refunds, want 4", made)
				}
			}
		})
	}
}
