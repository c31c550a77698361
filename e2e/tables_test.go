package e2e

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// tabled is a file whose settings point at a gateway of the test's own.
type tabled struct {
	*prove.Proof
	t   *testing.T
	url string

	mu   sync.Mutex
	seen []string // METHOD PATH BODY of each request
}

// withGateway starts a gateway. answer gets each request as it stands in seen, and gives a status and a body.
func withGateway(t *testing.T, answer func(r *http.Request, text string) (int, string)) *tabled {
	s := &tabled{Proof: shoptest.OnFile(t, e2etest.BuiltProgram(t)), t: t}
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.seen = append(s.seen, strings.TrimSpace(r.Method+" "+r.RequestURI+" "+string(body)))
		status, text := answer(r, s.seen[len(s.seen)-1])
		w.WriteHeader(status)
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(gateway.Close)
	s.url = gateway.URL
	return s
}

func (s *tabled) write(name, text string) string {
	path := filepath.Join(s.Dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return path
}

// serveWith starts a server with settings in which GATEWAY stands for the gateway's address.
func (s *tabled) serveWith(settings, crash string) *harness.Child {
	s.t.Helper()
	file := s.write("settings.toml", strings.ReplaceAll(settings, "GATEWAY", s.url))
	return must(s.Serve(crash, "--config", file, "--retry-base", "10ms", "--retry-max", "50ms"))(s.t)
}

// refunds inserts a refund of 5.00 MXN for each "gateway/payment".
func (s *tabled) refunds(all ...string) {
	s.t.Helper()
	for _, one := range all {
		gateway, payment, _ := strings.Cut(one, "/")
		s.need(s.ExecOutside(s.t.Context(), fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES
			('%s', 'issue_refund', '{"amount":5.00,"currency":"MXN","refs":{"gateway":%q,"payment":%q}}', 'refund:%[1]s')`, one, gateway, payment), 1))
	}
}

func (s *tabled) need(err error) {
	s.t.Helper()
	if err != nil {
		details, _ := s.Query(s.t.Context(), `SELECT id, status, detail FROM outbox UNION ALL SELECT id, state, reason FROM deliveries`)
		s.t.Fatalf("%v\n%s", err, details)
	}
}

// become waits for the states of all tickets; one that is pending at its gateway is "accepted".
func (s *tabled) become(states string) {
	s.t.Helper()
	s.need(s.Until(s.t.Context(), `SELECT group_concat(iif(accepted_at, 'accepted', replace(status, 'processing', 'pending')), ' ' ORDER BY id) FROM outbox`, states))
}

// got checks the requests that begin with prefix, in any order.
func (s *tabled) got(prefix string, want ...string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	got := slices.DeleteFunc(slices.Sorted(slices.Values(s.seen)), func(r string) bool { return !strings.HasPrefix(r, prefix) })
	slices.Sort(want)
	if !slices.Equal(got, want) {
		s.t.Errorf("the gateway got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Each gateway has its lane. One that is down holds up no other, and its refunds are not lost when its table is removed.
func TestSeveralGateways(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	s := withGateway(t, func(r *http.Request, _ string) (int, string) {
		return cmp.Or(map[string]int{"/a/gone": 404, "/b": 401}[r.URL.Path], 200), `{"id":"1"}`
	})
	const a = "[[refund]]\nserves = ['a']\nurl = 'GATEWAY/a/{payment}'\nsend = '{amount}'\nlimit = '4/day'\nconcurrency = 1\n"
	server := s.serveWith(a+"[[refund]]\nserves = ['b']\nurl = 'GATEWAY/b'\nsend = '{amount}'\n", "")
	s.refunds("b/1", "a/gone", "cash/2", "a/", "a/3")
	s.become("pending review review review done")
	s.need(s.Until(t.Context(), `SELECT name FROM targets WHERE paused IS NOT NULL`, "refund.b"))
	s.need(s.EndAll(t.Context(), server))
	s.serveWith(a, "")
	s.refunds("a/4", "a/5")
	s.become("review review review review done done review")
	s.got("", `POST /b {"amount":5.00}`, `POST /a/gone {"amount":5.00}`, `POST /a/3 {"amount":5.00}`, `POST /a/4 {"amount":5.00}`)
}

// The process is killed after a send, and started with another version of its table. The token ends in the middle.
func TestLetterOutlivesItsSettings(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	var tokens int
	var heads []string
	s := withGateway(t, func(r *http.Request, _ string) (int, string) {
		if r.URL.Path == "/token" {
			tokens++
			return 200, fmt.Sprintf(`{"access_token":"token-%d","expires_in":3600}`, tokens)
		}
		heads = append(heads, r.Header.Get("Version")+" "+r.Header.Get("Key"))
		return map[bool]int{true: 401, false: 200}[r.Header.Get("Authorization") == "Bearer token-2"], `{"id":"1"}`
	})
	s.write("client", "id\nsecret\n")
	const table = "shop = 'a'\n[refund]\nurl = 'GATEWAY/r'\nkey-ttl = '24h'\nclient-file = 'client'\ntoken-url = '/token'\n"
	server := s.serveWith(table+"method = 'PUT'\nkey = 'Key'\nheaders = { Version = '1' }\nsend = '{amount}'", "effect.after_send")
	s.refunds("x")
	s.need(server.WaitKilled(t.Context()))
	s.serveWith(table+"key-form = 'uuid'\nheaders = { Version = '2' }\nsend = '{amount_minor}'", "")
	s.become("done")
	s.got("PUT", slices.Repeat([]string{`PUT /r {"amount":5.00}`}, 3)...)
	if !slices.Equal(heads, slices.Repeat([]string{"1 a_refund_x"}, 3)) {
		t.Errorf("the headers were %q", heads)
	}
	s.need(s.Until(t.Context(), `SELECT count(*) FROM outbox WHERE wire_head LIKE '%token-%'`, "0"))
}

// An ask that fails sends nothing. "Already refunded" is looked up, and a refund by another's hand is left to a person.
func TestAskAndAlreadyRefunded(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	failures := 3
	s := withGateway(t, func(r *http.Request, text string) (int, string) {
		failures--
		switch {
		case failures >= 0:
			return 503, ``
		case text == "GET /ask/gone":
			return 404, `{}`
		case r.Method == http.MethodPost:
			return 400, `{}`
		}
		return 200, `{"of":"` + path.Base(r.URL.Path) + `"}`
	})
	s.serveWith(`[refund]
url = 'GATEWAY/r'
ask-url = '/ask/{payment}'
send = '$asked'
answer = '"ask"'
lookup-url = '/find/{payment}'
lookup-grace = '0s'
found = '{ours: "done", failed: "failed"}[.body.of] // "absent"'`, "")
	s.refunds("x/ours")
	s.become("done")
	s.refunds("x/theirs", "x/failed", "x/gone")
	s.become("done review review review")
	s.got("POST", `POST /r {"of":"ours"}`, `POST /r {"of":"theirs"}`, `POST /r {"of":"failed"}`)
}

// A gateway's webhook may overtake its answer, or come after the refund was done.
func TestNewsSettlesAPendingRefund(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	s := withGateway(t, func(r *http.Request, _ string) (int, string) { return 202, `{"id":"re_` + path.Base(r.URL.Path) + `"}` })
	server := s.serveWith("[refund]\nurl = 'GATEWAY/{payment}'\n[[source]]\nname = 'g'\nsignature = 'none'\ncredit = false\nmap = 'news({refund, payment, state})'", "")
	tell := func(refund, payment, state string) {
		must(s.Client.Do(t.Context(), http.MethodPost, server.URL+"/webhooks/g/orders", fmt.Sprintf(`{"refund":%q,"payment":%q,"state":%q}`, refund, payment, state)))(t)
		s.need(s.Until(t.Context(), `SELECT count(*) FROM deliveries WHERE state <> 'news'`, "0"))
	}
	tell("re_1", "1", "succeeded")
	s.refunds("x/1", "x/2")
	tell("by_hand", "2", "succeeded")
	s.become("done accepted")
	tell("re_2", "2", "COMPLETED")
	tell("re_1", "1", "failed")
	s.become("review done")
	s.need(s.Until(t.Context(), `SELECT effect_key FROM ledger`, "refund:x/2"))
	out, err := exec.Command(s.Exe, "receipt", "x/2", "--db", s.File).CombinedOutput()
	if !strings.Contains(string(out), `confirmed by the target (receipt "re_2")`) {
		t.Errorf("the receipt, %v:\n%s", err, out)
	}
}
