package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// mailShop is a server with the manual's rule for a mail after each refund, beside a mail service and a gateway.
type mailShop struct {
	*prove.Proof
	t      *testing.T
	term   *terminal
	server *harness.Child

	serviceURL string // of the mail service and the gateway

	mu    sync.Mutex
	mails []string // their bodies
}

// newMailShop adds more to the table of that effect. GATEWAY in it is the gateway's address.
func newMailShop(t *testing.T, more string) *mailShop {
	s := &mailShop{t: t, term: newTerminal(t)}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		if r.URL.Path == "/send" {
			s.mails = append(s.mails, string(body))
		}
		_, _ = io.WriteString(w, `{"id":"re_1"}`)
	}))
	t.Cleanup(service.Close)
	s.serviceURL = service.URL
	s.Proof = shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s.File = filepath.Join(s.term.dir, "comanda.db")
	effect, rule, _ := strings.Cut(blockWith(t, manualDir+"services.md", "[[rule]]"), "[[rule]]")
	settings := "[[rule]]" + rule + effect + more
	s.write("comanda.toml", strings.NewReplacer("https://mail.example", service.URL, "GATEWAY", service.URL).Replace(settings))
	s.server = must(s.Serve(""))(t)
	must(0, s.Client.Credit(t.Context(), s.server.URL, "CUS-7", "0"))(t)
	return s
}

func (s *mailShop) write(name, text string) string {
	path := filepath.Join(s.term.dir, name)
	e2etest.WriteText(s.t, path, text)
	return path
}

// types runs a shell line, in which $URL is the server, and looks for texts in its output. Runs of spaces count as one.
func (s *mailShop) types(line string, wants ...string) {
	s.t.Helper()
	out, errs := s.term.shell("URL=" + s.server.URL + "\n" + line)
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(out+errs), " "), want) {
			s.t.Errorf("$ %s\nlacks %q:\n%s%s", line, want, out, errs)
		}
	}
}

// mailed waits for the rail to empty, and returns the mails so far.
func (s *mailShop) mailed() []string {
	s.t.Helper()
	e2etest.Await(s.t, s.File, prove.SQLWaiting, "0")
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mails
}

func (s *mailShop) wantMails(refunded ...string) {
	s.t.Helper()
	want := ""
	for _, one := range refunded {
		want += `{"customer":"CUS-7","text":"We have refunded ` + one + `."}`
	}
	if got := strings.Join(s.mailed(), ""); got != want {
		s.t.Errorf("the mails are %s, want %s", got, want)
	}
}

func (s *mailShop) order(id string) harness.Answer {
	return must(s.Client.Order(s.t.Context(), s.server.URL, harness.OrderBody("EVT-"+id, id, "CUS-7", "2154.00", harness.Line{SKU: "SKU", Quantity: 1})))(s.t)
}

const stripeAndOthers = `[[refund]]
url = "GATEWAY/stripe"
serves = ["stripe"]
[[refund]]
name = "others"
url = "GATEWAY/others"
`

func TestOwnEffectByAPIAndRule(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	s := newMailShop(t, stripeAndOthers)
	const curl = `curl -sS $URL/api/tickets -H 'Content-Type: application/json' -d '{"aggregate_id": "ORD-1", "effect_type": "receipt",
		"idempotency_key": "receipt:ORD-1", "payload": {"customer_id": "CUS-7", "amount": "5.00", "currency": "MXN"}}'`
	s.types(curl, `"status":"pending"`)
	s.wantMails("5.00 MXN of order ORD-1")
	s.types(curl, `"status":"done"`)
	s.types(strings.Replace(curl, `"receipt"`, `"inventory_sync"`, 1), "this is no payload for inventory_sync")
	s.order("ORD-2041")
	s.wantMails("5.00 MXN of order ORD-1", "2154.00 MXN of order ORD-2041")
	e2etest.Await(t, s.File, `SELECT payload FROM outbox WHERE idempotency_key = 'receipt:done:refund:ORD-2041'`,
		strings.TrimSpace(blockWith(t, manualDir+"services.md", `"moment":"refund.done"`)))

	s.types("comanda receipt ORD-2041", "refunded effectively once", "1 other effect", "/others")
	s.types("comanda config check", "rule refund.done gives a ticket for receipt")
	s.types("comanda graph", "receipt [E]", "issue-refund → receipt: refund.done", "refund.stripe (127.0.0.1)")
	s.types("curl -sS $URL/api/graph $URL/graph", `{"from":"issue-refund","to":"receipt","kind":"write","label":"refund.done"}`, ">issue-refund → receipt: refund.done<")
	s.types("curl -sS -X POST $URL/api/targets/refund.stripe/pause", `"name":"refund.stripe"`, `"state":"paused"`)
	s.types("comanda targets pause shop; echo exit $?", "exit 2", "refund, refund.others, refund.stripe, inventory, release, receipt")
	s.types("comanda targets list", "refund.others REAL up", "refund.stripe REAL paused", "receipt REAL up")
	s.types("curl -sS $URL/metrics", `comanda_outbox_tickets{state="done",target="receipt"} 2`, `comanda_target_state{state="paused",target="refund.stripe"} 1`,
		`comanda_target_request_duration_seconds_count{kind="send",outcome="done",target="refund.others"} 1`)
}

// The settings are lost while a receipt is pending.
func TestOwnEffectWithoutItsTable(t *testing.T) {
	testrun.Long(t, "several starts and a drill")
	t.Parallel()
	s := newMailShop(t, "")
	const receipts = `SELECT count(*), status, (SELECT count(*) FROM rules) FROM outbox WHERE effect_type = 'receipt' GROUP BY status`
	s.types("comanda targets pause receipt")
	const refunds = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		VALUES ('A', 'issue_refund', 'null', 'refund:A'), ('B', 'issue_refund', '{"amount":1,"currency":"MXN"}', 'refund:B')`
	if err := s.ExecOutside(t.Context(), refunds, 2); err != nil {
		t.Fatal(err)
	}
	e2etest.Await(t, s.File, sqlAwaitsGateway, "1")
	s.types("comanda tickets settle 2 --way cash --reason paid")
	e2etest.Await(t, s.File, receipts, "1 | pending | 1")
	if err := s.EndAll(t.Context(), s.server); err != nil {
		t.Fatal(err)
	}
	s.types("comanda drill --time 2s", "0 lost · 0 doubled")
	s.types("rm comanda.toml")
	s.types("comanda tickets resolve 1 --happened --reason cash --reference Ana")
	e2etest.Await(t, s.File, receipts, "2 | pending | 1")
	s.types("comanda targets list; comanda targets resume receipt", "receipt REAL paused", "receipt is resumed")
	s.types("! comanda targets local refund.stripe --i-know", "can't be simulated")
	s.types("comanda targets local receipt --i-know")
	s.server = must(s.Serve(""))(t)
	e2etest.Await(t, s.File, receipts, "2 | done | 0")
	s.types("curl -sS $URL/metrics", `comanda_outbox_tickets{state="done",target="receipt"} 2`)
	s.wantMails()
}
