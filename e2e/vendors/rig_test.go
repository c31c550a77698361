// Package vendors tests the presets of targets: their requests, against the vendors' own specifications, and the
// outcome of each vendor's answers. No vendor's API is called.
package vendors

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/effects"
	"comanda/handlers/cli"
	"comanda/handlers/settings"
	"comanda/store/outbox"
)

// rig is a preset as a start reads it, with a client whose requests end in RoundTrip.
type rig struct {
	*effects.Target
	config settings.TargetConfig
	ticket outbox.Outgoing
	asked  string // the answer to the preset's question
	also   string // and to its second one

	status int
	answer string
	seen   []request

	isOwn    bool // it is an effect for steps
	isReplay bool
}

type request struct {
	Name, Method, Path, Body string
	Header                   http.Header
}

const (
	shopifyPaid    = `{"data":{"order":{"transactions":[{"id":"gid://shopify/OrderTransaction/4","gateway":"paypal","kind":"SALE","status":"FAILURE"},{"id":"gid://shopify/OrderTransaction/5","gateway":"shopify_payments","kind":"SALE","status":"SUCCESS","manualPaymentGateway":false}]}}}`
	shopifyArticle = `{"data":{"productVariants":{"nodes":[{"id":"gid://shopify/ProductVariant/5","sku":"TEA-2","inventoryItem":{"id":"gid://shopify/InventoryItem/8"}},{"id":"gid://shopify/ProductVariant/6","sku":"TEA","inventoryItem":{"id":"gid://shopify/InventoryItem/9"}}]}}}`
	squareArticle  = `{"objects":[{"id":"V2","item_variation_data":{"sku":"TEA-2"}},{"id":"V1","item_variation_data":{"sku":"TEA"}}]}`
	mpOrder        = `{"id":"ORD1","transactions":{"payments":[{"id":"PAY0","status":"failed","amount":"20.00"},{"id":"PAY1","status":"processed","amount":"20.00"}]}}`
	wooOrder       = `{"id":812,"status":"processing","currency":"USD","payment_method":"stripe","refunds":[]}`
	wooArticle     = `[{"id":61,"parent_id":6,"type":"variation","sku":"TEA","manage_stock":true}]`
)

var usualAsked = map[string]string{
	"refund/shopify": shopifySold, "refund/woocommerce": wooSold, "effect/woocommerce-cancel": wooOrder,
	"inventory/shopify": shopifyArticle, "inventory/square": squareArticle, "inventory/woocommerce": wooArticle,
	"release/shopify": shopifyArticle, "release/square": squareArticle, "release/woocommerce": wooArticle,
}

// newRig reads a preset such as "refund/stripe", and gives it a ticket with a key.
func newRig(t *testing.T, preset string) *rig {
	t.Helper()
	kind, name, _ := strings.Cut(preset, "/")
	c := readPreset(t, kind, name)
	r := &rig{config: c, asked: usualAsked[preset], also: "[]"}
	settings := effects.TargetConfig{URL: c.URL, Timeout: c.Timeout, Token: c.Token, LookupURL: c.LookupURL,
		KeyHeader: c.KeyHeader, UUIDKey: c.UUIDKey, Auth: c.Dialect.Config.Auth, Dialect: c.Dialect}
	r.isOwn = stepPayloads[preset] != ""
	if r.isOwn {
		settings.Name = c.Name // only an effect of the user's own can be already done
	}
	r.Target = effects.NewTarget(settings, r)
	r.ticket = outbox.Outgoing{LedgerType: kind, Shop: "centro", CreatedAt: 1793636100000, SaleRefs: `{"order":"812","payment":"P1"}`,
		Work: outbox.Work{AggregateID: "shop/812", EffectKey: kind + ":shop/812", Payload: `{"amount":19.90,"currency":"USD"}`}}
	if kind == "refund" && (name == "shopify" || name == "woocommerce") {
		r.giveBack("282.00", "", article("MUG", 2, ""))
	}
	if kind == "inventory" || kind == "release" {
		r.ticket.Payload = `{"sku":"TEA","quantity":3,"refs":{"product":"777","variant":"778"}}` // ids of another system
	}
	payload := stepPayloads[preset]
	if payload != "" {
		r.ticket.Payload = payload
	}
	l, err := r.letter(t)
	check(t, err)
	r.ticket.Key, r.seen = l.Key, nil
	return r
}

func readPreset(t *testing.T, kind, name string) (c settings.TargetConfig) {
	t.Helper()
	dir, token := t.TempDir(), "sk_test_123"
	if strings.HasPrefix(name, "woocommerce") {
		token = "ck_test:cs_test"
	}
	table := fmt.Sprintf("[%s]\npreset = %q\nurl = 'http://127.0.0.1:1'\ntoken-file = 'token'\nwith = { merchant = 'Centro', location = '31', record = 'own_pay, Other_Pay,openpay_cards, wc_openpay_gateway,' }\n",
		strings.Replace(kind, "effect", "effect.mark", 1), name)
	if kind == "release" {
		table += strings.ReplaceAll(table, "release", "inventory")
	}
	file := filepath.Join(dir, "comanda.toml")
	check(t, os.WriteFile(file, []byte(table), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "token"), []byte(token), 0o600))
	var said strings.Builder
	program := cli.Program{Stdout: &said, Stderr: &said, TargetNames: []string{"refund", "inventory", "release"},
		Relay: func(_ context.Context, given settings.RelayConfig) error {
			c = given.Remote.Targets[len(given.Remote.Targets)-1]
			return nil
		}}
	if cli.Run(t.Context(), []string{"relay", "--config", file, "--db", filepath.Join(dir, "comanda.db")}, program) != 0 {
		t.Fatalf("%s/%s: %s", kind, name, &said)
	}
	return c
}

func (r *rig) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	if req.Body != nil {
		body, _ = io.ReadAll(req.Body)
	}
	r.seen = append(r.seen, request{Method: req.Method, Path: req.URL.RequestURI(), Body: string(body), Header: req.Header})
	answer := r.answer
	if strings.Contains(req.URL.RawQuery, "shipping_lines") {
		answer = r.also
	}
	header := http.Header{"Content-Type": {"application/json"}}
	if r.isReplay {
		header.Set("Idempotent-Replayed", "true")
	}
	return &http.Response{StatusCode: r.status, Header: header,
		Body: io.NopCloser(strings.NewReader(strings.ReplaceAll(answer, "$KEY", r.ticket.Key)))}, nil
}

func (r *rig) letter(t *testing.T) (outbox.Request, error) {
	r.status, r.answer = http.StatusOK, r.asked
	return r.Request(t.Context(), r.ticket)
}

// requests are all that the preset can make for the ticket, each with the name of its step.
func (r *rig) requests(t *testing.T) (all []request) {
	t.Helper()
	note := func(step string) {
		for _, q := range r.seen {
			q.Name = step
			all = append(all, q)
		}
		r.seen = nil
	}
	l, err := r.letter(t)
	check(t, err)
	note("ask")
	r.Send(t.Context(), l)
	note("send")
	r.Lookup(t.Context(), r.ticket)
	note("lookup")
	if known := r.ticket; r.config.Dialect.At.Follow != "" {
		known.Receipt = "R1"
		r.Lookup(t.Context(), known)
		note("follow")
	}
	r.List(t.Context(), r.ticket)
	note("list")
	_, _ = r.Try(t.Context())
	note("test")
	return all
}

// outcome is what an answer to a send, a lookup or a follow of the receipt "71" means, with the receipt that it names.
func (r *rig) outcome(t *testing.T, step string, status int, answer string) (outcome, detail string) {
	t.Helper()
	l, err := r.letter(t)
	check(t, err)
	r.status, r.answer = status, answer
	r.isReplay = step == "replay"
	if step == "send" || r.isReplay {
		reply := r.Send(t.Context(), l)
		switch {
		case reply.MadeBefore:
			reply.Evidence = "ask"
		case reply.OwnPlace:
			reply.Evidence = "own 404"
		}
		return strings.TrimSpace(string(reply.Evidence) + " " + reply.Receipt), reply.Detail
	}
	o := r.ticket
	if step == "follow" {
		o.Receipt = "71"
	}
	if step == "undo" {
		o.EffectKey = "comanda.step:run:session:0:undo"
	}
	f := r.Lookup(t.Context(), o)
	return strings.TrimSpace(string(f.Lookup) + " " + f.Receipt), f.Detail
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
