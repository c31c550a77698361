package server

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/access"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/shop/inbox"
	"comanda/store/login"
	"comanda/store/outbox"
)

const (
	tillPage  = "https://till.example"
	sendToken = "comanda_SEND"
)

// tillRig takes orders from a till's page; a token of each role is known, and named as its role.
func tillRig(t *testing.T, senders ...Sender) *rig {
	t.Helper()
	r := newRig(t, asks(senders...), func(o *Options) { o.AllowOrigins = []string{"http://127.0.0.1:5173", tillPage} })
	r.tokens()
	return r
}

func (r *rig) tokens() {
	r.t.Helper()
	for role, token := range map[string]string{login.RoleView: viewToken, login.RoleOperate: operateToken, login.RoleSend: sendToken} {
		r.update(func(tx *outbox.Tx) error {
			_, err := login.In(tx).PutToken(login.Token{Name: role, Role: role}, sha256.Sum256([]byte(token)), "test")
			return err
		})
	}
}

// fromPage posts an order as a browser does for a page; more headers are name, value, name, value.
func (r *rig) fromPage(origin, path, body string, headers ...string) reply {
	r.t.Helper()
	return r.do("POST", path, body, append([]string{"Origin", origin, "Sec-Fetch-Site", "cross-site", "Content-Type", "application/json"}, headers...)...)
}

func bearer(token string) []string { return []string{"Authorization", "Bearer " + token} }

// readable checks that a page of an origin, "" for none, may read the answer.
func (a reply) readable(origin string) reply {
	a.t.Helper()
	exposed := strings.Contains(a.header.Get("Access-Control-Expose-Headers"), "Retry-After")
	if got := a.header.Get("Access-Control-Allow-Origin"); got != origin || exposed != (origin != "") || a.header.Get("Access-Control-Allow-Credentials") != "" {
		a.t.Errorf("%d is readable to %q, want %q: %v", a.status, got, origin, a.header)
	}
	return a
}

// A till's page sends an order by its token, and reads the answer.
func TestTillSendsAnOrder(t *testing.T) {
	r := tillRig(t, senderWith(t, "", shopSecret), senderWith(t, "shop2", otherSecret))
	r.fromPage(tillPage, "/webhooks/orders", contractBody, bearer(sendToken)...).wants(200, `"accepted"`).readable(tillPage)
	r.fromPage(tillPage, "/webhooks/orders", contractBody, bearer(sendToken)...).wants(200, `"duplicate"`)
	r.fromPage(tillPage, "/webhooks/shop2/orders", contractBody, bearer(sendToken)...).wants(200, `"shop2/EVT-1"`).readable(tillPage)
	r.holds(2, 2, 2)
	if !strings.Contains(r.log.String(), `"who":"token send from 127.0.0.1"`) {
		t.Error("the log doesn't name the token")
	}
	r.update(func(tx *outbox.Tx) error { _, err := login.In(tx).RevokeToken("send", "test"); return err })
	r.fromPage(tillPage, "/webhooks/orders", contractBody, bearer(sendToken)...).problem(401, "unsigned")
}

// Where orders are signed, a page needs a token of the role send. Whatever else it shows, the answer is the same.
func TestTillWithoutItsToken(t *testing.T) {
	r := tillRig(t, senderWith(t, "", shopSecret))
	signed := headersOf(t, shopSecret, "msg_1", r.srv.opt.Now(), contractBody)
	for name, headers := range map[string][]string{
		"none": nil, "an empty one": {"Authorization", ""}, "no token": bearer(""), "one that is unknown": bearer("comanda_nobody"), "a password": {"Authorization", "Basic YWRtaW46YWRtaW4="},
		"one that may look": bearer(viewToken), "one that may act": bearer(operateToken), "a cookie": {"Cookie", "comanda_session=operate-session"},
	} {
		a := r.fromPage(tillPage, "/webhooks/orders", contractBody, headers...).readable(tillPage)
		if m := a.problem(401, "unsigned"); !strings.Contains(m["detail"].(string), "--role send") {
			t.Errorf("%s: %s", name, a.body)
		}
	}
	r.holds(0, 0, 0)
	r.do("POST", "/webhooks/orders", contractBody, signed...).wants(200).readable("") // other senders sign as ever
	r.do("POST", "/webhooks/orders", contractBody, append(bearer("of-a-proxy"), signed...)...).wants(200)
}

// Where orders need no signature a page needs no token, but a wrong one is refused.
func TestTillOfAnUnsignedShop(t *testing.T) {
	r := tillRig(t)
	r.fromPage(tillPage, "/webhooks/orders", contractBody).wants(200, `"accepted"`).readable(tillPage)
	r.fromPage(tillPage, "/webhooks/orders", contractBody, bearer("undefined")...).problem(401, "unsigned")
	r.post(contractBody).wants(200, `"duplicate"`)
	r.do("POST", "/webhooks/orders", contractBody, "Content-Type", "application/json", "Authorization", "Bearer comanda_nobody").problem(401, "unsigned")
}

// Without --allow-origin a token opens nothing to a page.
func TestNoPageWithoutATill(t *testing.T) {
	r := newRig(t)
	r.tokens()
	r.fromPage(tillPage, "/webhooks/orders", contractBody, bearer(sendToken)...).readable("").problem(403, "cross-origin")
}

// A page can read why its order was refused, and when to come again.
func TestTillReadsRefusals(t *testing.T) {
	r := tillRig(t)
	r.fromPage(tillPage, "/webhooks/orders", "{", bearer(sendToken)...).readable(tillPage).wants(400)
	r.fromPage(tillPage, "/webhooks/orders", "{}", bearer(sendToken)...).readable(tillPage).wants(422)
	r.fromPage(tillPage, "/webhooks/orders", strings.Repeat(" ", httpjson.MaxBody+1)).readable(tillPage).wants(413)
	r.fromPage(tillPage, "/webhooks/orders", "{}", "Host", "orders.shop.example").readable(tillPage).problem(421, "foreign-host")
	r.srv.inFlight.Add(maxInFlight)
	r.fromPage(tillPage, "/webhooks/orders", contractBody).readable(tillPage).problem(503, "not-now")
	r.srv.inFlight.Add(-maxInFlight)
	r.holds(0, 0, 0)
}

// A page that is not named is refused as ever, and is told nothing.
func TestOtherPagesStayOut(t *testing.T) {
	r := tillRig(t)
	for _, origin := range []string{"https://evil.example", "https://till.example:8443", "http://till.example", "https://till.example.evil.example", "https://a.till.example", "HTTPS://TILL.EXAMPLE", "null", "*", "http://127.0.0.1:5174"} {
		a := r.fromPage(origin, "/webhooks/orders", contractBody, bearer(sendToken)...).readable("")
		a.problem(403, "cross-origin")
		if a.header.Get("Vary") != "Origin" {
			t.Errorf("%s: Vary %q", origin, a.header.Get("Vary"))
		}
		if pre := r.preflight(origin, "/webhooks/orders"); pre.header.Get("Access-Control-Allow-Origin") != "" || pre.header.Get("Access-Control-Allow-Methods") != "" {
			t.Errorf("%s may ask: %v", origin, pre.header)
		}
	}
	r.holds(0, 0, 0)
}

func (r *rig) preflight(origin, path string) reply {
	r.t.Helper()
	return r.do("OPTIONS", path, "", "Origin", origin, "Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "authorization,content-type")
}

// The till's page and its token open the webhook addresses and no other, whichever way in: every route is tried.
func TestTillOpensWebhooksAlone(t *testing.T) {
	r := fullRig(t)
	r.srv.opt.AllowOrigins, r.srv.opt.Sources = []string{tillPage}, []*inbox.Source{shopSource(t)}
	s := New(r.srv.opt)
	t.Cleanup(func() { _ = s.Close() })
	r.srv, r.http.Config.Handler = s, s
	r.tokens()
	byToken := asking{"127.0.0.1:4000", "127.0.0.1:8080", bearer(sendToken)}
	var opened []string
	for _, route := range s.routes() {
		path := strings.ReplaceAll(route.Path, ":id", "1")
		pre := r.preflight(tillPage, path)
		if pre.header.Get("Access-Control-Allow-Origin") == tillPage {
			opened = append(opened, path)
			if h := pre.header; pre.status != 204 || h.Get("Access-Control-Allow-Methods") != "POST" || h.Get("Access-Control-Allow-Headers") != "Authorization, Content-Type" || h.Get("Access-Control-Max-Age") != "7200" || h.Get("Vary") != "Origin" {
				t.Errorf("%s: %d %v", path, pre.status, h)
			}
			continue
		}
		if route.Level < access.View {
			continue // open to anybody, or a source's with a key of its own
		}
		if w := byToken.send(s, route.Method, path); w.Code != 403 {
			t.Errorf("%s %s answers a send token %d", route.Method, path, w.Code)
		}
		if route.Method == "GET" {
			continue // by now no page could read it
		}
		if a := r.do(route.Method, path, "", "Origin", tillPage, "Sec-Fetch-Site", "cross-site").readable(""); a.status != 403 {
			t.Errorf("%s %s answers a till's page %d", route.Method, path, a.status)
		}
	}
	slices.Sort(opened)
	if want := []string{"/webhooks/orders", "/webhooks/shop2/orders"}; !slices.Equal(opened, want) {
		t.Errorf("a till's page may ask %q, want %q", opened, want)
	}
}
