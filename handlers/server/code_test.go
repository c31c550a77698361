package server

import (
	"io"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/access"
	"comanda/handlers/console"
	"comanda/handlers/ops/metrics"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// newBox is a server that listens for its set-up.
type newBox struct {
	*rig
	code string
}

func unpack(t *testing.T) newBox {
	var shown *console.Console
	r := newClosedRig(t, func(o *Options) {
		shown = console.New(console.Options{DB: o.DB})
		o.Console, o.Metrics = shown, metrics.New(metrics.Options{}).Handler()
		o.Setup = access.Setup{File: filepath.Join(t.TempDir(), "shop.code")}
	})
	t.Cleanup(func() { _ = shown.Close() })
	code, err := r.srv.gate.Code(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return newBox{r, code}
}

// phone asks for the box by an address that the server does not have, as through a forwarded port.
func phone(n string) asking {
	return asking{peer: "192.168.1." + n + ":4000", host: "192.168.1.5:8080"}
}

const formType = "application/x-www-form-urlencoded"

func (b newBox) send(a asking, path, body string) *httptest.ResponseRecorder {
	return b.stream(a, path, map[bool]string{true: "application/json", false: formType}[body[0] == '{'], strings.NewReader(body))
}

func (b newBox) stream(a asking, path, kind string, body io.Reader) *httptest.ResponseRecorder {
	r := httptest.NewRequest("POST", path, body)
	r.RemoteAddr, r.Host = a.peer, a.host
	r.Header.Set("Content-Type", kind)
	for pair := range slices.Chunk(a.headers, 2) {
		r.Header.Add(pair[0], pair[1])
	}
	w := httptest.NewRecorder()
	b.srv.ServeHTTP(w, r)
	return w
}

// enter gives the code, and returns the phone with its cookie.
func (b newBox) enter(a asking, code string) asking {
	b.t.Helper()
	w := b.send(a, "/code", "code="+url.QueryEscape(code))
	b.wants(w, 303, "")
	a.headers = []string{"Cookie", strings.Split(w.Header().Get("Set-Cookie"), ";")[0]}
	return a
}

func (b newBox) wants(w *httptest.ResponseRecorder, status int, text string) {
	b.t.Helper()
	if w.Code != status || !strings.Contains(w.Header().Get("Location")+w.Body.String(), text) {
		b.t.Fatalf("want %d and %q, got %d %s %.2000s", status, text, w.Code, w.Header().Get("Location"), w.Body)
	}
}

func (b newBox) addOwner() {
	b.update(func(tx *outbox.Tx) error {
		return login.In(tx).SetAccount("ana", login.RoleOperate, "$argon2id$", "test")
	})
}

func addSource(tx *outbox.Tx) error { return shop.In(tx).PutSource(shop.Source{Name: "shop"}) }

func TestOnlyTheCodesPage(t *testing.T) {
	testrun.Slow(t, "tries every route")
	b := unpack(t)
	onlyTheCode := func() {
		t.Helper()
		for _, route := range b.srv.routes() {
			open := slices.Contains([]string{"/code", "/first-user", "/language", "/static/:id"}, route.Path)
			for _, who := range []string{"from the network", "from the network, as us", "forwarded (X)", "with a session of nobody"} {
				w := outside[who].send(b.srv, route.Method, strings.ReplaceAll(route.Path, ":id", "1"))
				if out := w.Header().Get("Location") == "/code" || (w.Code == 503 && strings.Contains(w.Body.String(), `"setup"`)); out == open {
					t.Errorf("%s %s %s: %d", who, route.Method, route.Path, w.Code)
				}
			}
		}
	}
	onlyTheCode()
	b.wants(asking{peer: "192.168.1.7:4000", host: "evil.example"}.send(b.srv, "GET", "/code"), 421, "foreign-host")

	b.wants(b.send(inside["this machine"], "/webhooks/orders", contractBody), 200, "accepted")
	onlyTheCode()
	must(t, b.db.Update(t.Context(), addSource))
	onlyTheCode()
	b.wants(b.send(phone("7"), "/code", "code="+b.code), 403, "comanda passwd")

	b.addOwner()
	b.wants(phone("7").send(b.srv, "GET", "/"), 303, "/login")
	b.wants(b.send(phone("7"), "/webhooks/orders", contractBody), 401, "unsigned")
	b.wants(b.send(inside["this machine"], "/webhooks/orders", contractBody), 200, "duplicate")
}

func TestTheCodeEndsWithTheFirstAccount(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	b := unpack(t)
	first, second := b.enter(phone("7"), b.code), b.enter(phone("8"), " "+strings.ReplaceAll(b.code, "-", " "))
	b.wants(b.send(first, "/webhooks/orders", contractBody), 503, "setup")
	b.wants(second.send(b.srv, "GET", "/settings"), 200, "")

	const form = "do=add&role=operate&password=a+long+password&again=a+long+password&name="
	body, rest := io.Pipe()
	done := make(chan struct{})
	go func() { b.stream(second, "/settings/accounts", formType, body); close(done) }()
	_, _ = io.WriteString(rest, form+"eva") // it is past the gate, and not even the winner's password helps it
	b.send(first, "/settings/accounts", form+"ana")
	_, _ = io.WriteString(rest, "&yours=a+long+password")
	_ = rest.Close()
	<-done
	if n := b.count(`SELECT count(*) FROM accounts`); n != 1 {
		t.Fatalf("two visitors made %d accounts", n)
	}
	b.wants(second.send(b.srv, "GET", "/api/stats"), 401, "")
	b.wants(b.send(phone("9"), "/code", "code="+b.code), 401, "set up already")

	b.update(func(tx *outbox.Tx) error {
		_, err := login.In(tx).RemoveAccount("ana", "test")
		return err
	})
	b.wants(b.send(phone("9"), "/code", "code="+b.code), 403, "not the code")
	b.wants(first.send(b.srv, "GET", "/settings"), 303, "/code")
}

func TestTheCodeAndAShopWithData(t *testing.T) {
	testrun.Slow(t, "builds two consoles")
	b := unpack(t)
	early := b.enter(phone("7"), b.code)
	b.send(inside["this machine"], "/webhooks/orders", contractBody)
	b.enter(phone("9"), b.code) // a simulated order is no shop's data
	must(t, b.db.Update(t.Context(), addSource))
	b.wants(early.send(b.srv, "GET", "/"), 200, "until you make a user")
	b.wants(b.send(phone("8"), "/code", "code="+b.code), 403, "")
}

func TestWrongCodesCountLikeWrongPasswords(t *testing.T) {
	b := unpack(t)
	for _, wrong := range []string{"", "-", b.code[:9], b.code + "0", "x"} {
		b.wants(b.send(phone("7"), "/code", "code="+wrong), 403, "not the code")
	}
	b.wants(b.send(phone("7"), "/code", "code="+b.code), 429, "1 minute")
	b.enter(phone("8"), b.code)
	b.addOwner()
	b.wants(b.send(phone("7"), "/login", "name=ana&password=any"), 429, "")
}

func TestFarPeerWithoutTLSGetsNoForm(t *testing.T) {
	b := unpack(t)
	far := asking{peer: "203.0.113.9:4000", host: phone("7").host}
	saysSo := func(path, form string) {
		t.Helper()
		shown := far.send(b.srv, "GET", path)
		b.wants(shown, 200, "is not encrypted")
		if strings.Contains(shown.Body.String(), `action="`+path+`"`) {
			t.Errorf("%s has its form", path)
		}
		b.wants(phone("7").send(b.srv, "GET", path), 200, `action="`+path+`"`)
		b.wants(b.send(far, path, form), 403, "is not encrypted")
	}
	saysSo("/code", "code="+b.code)

	far.headers = b.enter(phone("7"), b.code).headers // a laptop that has left the shop
	const owner = "name=ana&password=correct+horse+battery&again=correct+horse+battery&region=en-US&zone=UTC&currency=USD"
	b.wants(b.send(far, "/welcome/account", owner), 422, "is not encrypted")

	b.addOwner()
	saysSo("/login", "name=ana&password=correct+horse+battery")
}
