package server

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
	"comanda/store/login"
	"comanda/store/outbox"
)

func insecure(o *Options) { o.Insecure = true }

// orderRequest is one way to send an order. Unless it says otherwise, it comes from localhost to the main listener.
type orderRequest struct {
	peer, host    string
	headers       []string
	atWebhookAddr bool
	signs         bool
}

func (q orderRequest) send(r *rig, path, text string) *httptest.ResponseRecorder {
	req := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:8080"+path, strings.NewReader(text))
	req.RemoteAddr = "127.0.0.1:4000"
	if q.peer != "" {
		req.RemoteAddr = q.peer
	}
	if q.host != "" {
		req.Host = q.host
	}
	headers := append([]string{"Content-Type", "application/json"}, q.headers...)
	if q.signs {
		headers = append(headers, headersOf(r.t.(*testing.T), shopSecret, "m", time.Now(), text)...)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	var listener http.Handler = r.srv
	if q.atWebhookAddr {
		listener = r.srv.WebhookServer().Handler
	}
	w := httptest.NewRecorder()
	listener.ServeHTTP(w, req)
	return w
}

// Every order here is above its customer's credit, in a shop with real refunds.
func TestWhoMaySendAnOrder(t *testing.T) {
	const holdingToken, far = "comanda_HOLDS", "192.0.2.7:4000"
	const no, sent, token, unsigned = "refused", "", "token", "unsigned" // or why its refund waits
	closed := func(o *Options) { o.LocalLogin.Required = true }
	withSecret := asks(senderWith(t, "", shopSecret))
	setUp := func(o *Options) { o.NoUnsigned = true }
	openSource := func(o *Options) {
		o.Sources = []*inbox.Source{shopSource(t, func(c *source.Config) { c.Credit, c.Unknown = nil, inbox.UnknownRefund })}
	}
	servers := []struct {
		name    string
		options []func(*Options)
	}{
		{"open", nil},
		{"closed", []func(*Options){closed}},
		{"insecure", []func(*Options){closed, insecure}},
		{"secret", []func(*Options){withSecret, insecure}},
		{"set up", []func(*Options){setUp, insecure}},
		{"source, open", []func(*Options){openSource}},
		{"source, closed", []func(*Options){openSource, closed, insecure}},
	}
	inAddress := func(password string) []string {
		return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte("send:"+password))}
	}
	needsLogin := [7]string{no, no, unsigned, no, no, no, no}
	always := func(outcome string) [7]string {
		return [7]string{outcome, outcome, outcome, outcome, outcome, outcome, outcome}
	}
	requests := []struct {
		name    string
		request orderRequest
		want    [7]string // for each server
	}{
		{"localhost", orderRequest{}, [7]string{sent, no, unsigned, no, no, sent, no}},
		{"another machine", orderRequest{peer: far}, needsLogin},
		{"a proxy", orderRequest{headers: byProxy}, needsLogin},
		{"another host name", orderRequest{host: "shop.example"}, needsLogin},
		{"a proxy's password", orderRequest{headers: inAddress("secret")}, needsLogin},
		{"the webhook listener", orderRequest{atWebhookAddr: true}, needsLogin},
		{"a revoked token", orderRequest{headers: bearer("comanda_GONE")}, needsLogin},
		{"a token of another role", orderRequest{peer: far, headers: bearer(operateToken)}, needsLogin},
		{"a token", orderRequest{peer: far, headers: bearer(holdingToken)}, always(token)},
		{"a token at localhost", orderRequest{headers: bearer(holdingToken)}, always(token)},
		{"a token in the address", orderRequest{atWebhookAddr: true, headers: inAddress(holdingToken)}, always(token)},
		{"a token that holds nothing", orderRequest{atWebhookAddr: true, headers: bearer(sendToken)}, always(sent)},
		{"a signature", orderRequest{peer: far, signs: true}, [7]string{no, no, unsigned, sent, no, no, no}},
		{"a signature and a revoked token", orderRequest{signs: true, headers: bearer("comanda_GONE")}, [7]string{no, no, unsigned, token, no, no, no}},
	}
	for column, server := range servers {
		t.Run(server.name, func(t *testing.T) {
			r := newDoors(t, append(server.options, func(o *Options) { o.Hosts = []string{"shop.example"} })...)
			r.tokens()
			r.update(func(tx *outbox.Tx) error {
				_, err := login.In(tx).PutToken(login.Token{Name: "till", Role: login.RoleSend, HoldRefunds: true}, sha256.Sum256([]byte(holdingToken)), "test")
				return err
			})
			for i, c := range requests {
				id := fmt.Sprint("order-", i)
				path, text := "/webhooks/orders", body(id, id, "5", oneLine)
				if len(r.srv.opt.Sources) > 0 {
					path, text, id = "/webhooks/shop/orders", `{"id":"`+id+`","customer":"C",`+line+`}`, "shop/"+id
				}
				answer := c.request.send(r, path, text)
				must(t, r.srv.Inbox().RunOnce(t.Context()))
				tickets := r.count(`SELECT count(*) FROM outbox WHERE aggregate_id = '` + id + `'`)
				wantStatus, wantTickets := 200, int64(1)
				if c.want[column] == no {
					wantStatus, wantTickets = 401, 0
				}
				if answer.Code != wantStatus || tickets != wantTickets {
					t.Errorf("%s: %d with %d tickets, want %d: %s", c.name, answer.Code, tickets, wantStatus, answer.Body)
				} else if wantStatus == 200 {
					r.holding(id, c.want[column])
				}
			}
		})
	}
}
