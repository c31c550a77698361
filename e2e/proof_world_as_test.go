package e2e

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// Every refund preset passes its table against the stand-in of its gateway.
func TestProveWorldAs(t *testing.T) {
	testrun.Long(t, "a proof with many faults")
	t.Parallel()
	var names []string
	for _, k := range prove.StandInKinds() {
		names = append(names, k.Name)
	}
	stdout, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "--verbose", "world", "--as", strings.Join(names, ","), "--dir", t.TempDir())
	if code != 0 || strings.Count(stdout, "✓ none") != len(names) {
		t.Errorf("exit code %d: %s\n%s", code, stderr, stdout)
	}
}

// The page's table is the one that the proof demands.
func TestPageOfStandIns(t *testing.T) {
	kinds, short := prove.StandInKinds(), strings.NewReplacer(" done", "d", " review", "r", " dead", "x")
	table, faults, cells := "| fault |", []string{}, map[string][]string{}
	for i, k := range kinds {
		table += " " + k.Name + " |"
		for _, row := range k.Rows {
			if cells[row.Fault] == nil {
				faults, cells[row.Fault] = append(faults, row.Fault), slices.Repeat([]string{"–"}, len(kinds))
			}
			cells[row.Fault][i] = short.Replace(strings.Join(row.Want[:], " "))
		}
	}
	table += "\n|---|" + strings.Repeat("---|", len(kinds)) + "\n"
	for _, fault := range faults {
		table += "| " + cmp.Or(fault, "none") + " | " + strings.Join(cells[fault], " | ") + " |\n"
	}
	comparePage(t, "PROOFS.md", replaceAfter(t, e2etest.ReadText(t, "PROOFS.md"), "<!-- gateways -->", table))
}

// labShop is a shop whose settings lead to a stand-in alone.
type labShop struct {
	*prove.Proof
	t       *testing.T
	gateway *harness.Child
}

func newLabShop(t *testing.T, flags ...string) labShop {
	s := labShop{Proof: shoptest.OnFile(t, e2etest.BuiltProgram(t)), t: t}
	s.check(harness.WriteFiles(s.Dir, harness.LabSecrets))
	s.check(harness.WriteFiles(s.Dir, map[string]string{"news.secret": "whsec_" + harness.LabSecrets["lab.secret"]}))
	s.gateway = must(s.World("24h", append(flags, "--settle-after", "0")...))(t)
	return s
}

func (s labShop) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s labShop) table(head, preset string) string {
	return fmt.Sprintf("[%s]\npreset = %q\nurl = %q\ntoken-file = \"lab.token\"\n", head, preset, s.gateway.URL)
}

// The request by which a shop tests a refund preset is one that its gateway answers.
func TestTargetsTestAtStandIns(t *testing.T) {
	testrun.Long(t, "two processes for each gateway")
	t.Parallel()
	for _, k := range prove.StandInKinds() {
		s := newLabShop(t, "--as", k.Name)
		s.check(harness.WriteFiles(s.Dir, map[string]string{"test.toml": fmt.Sprintf("[refund]\npreset = %q\nurl = %q\n%s\n", k.Name, s.gateway.URL, k.As.Settings)}))
		if stdout, stderr, code := e2etest.Run(t, nil, s.Exe, "targets", "test", "refund", "--db", s.File); code != 0 {
			t.Errorf("%s: exit code %d: %s%s", k.Name, code, stdout, stderr)
		}
	}
}

// The presets for stock and for refunded orders take effect once, although the answer to the first movement is lost.
func TestStockAndOrdersAtStandIns(t *testing.T) {
	testrun.Long(t, "two processes for each vendor")
	t.Parallel()
	for name, c := range map[string]struct{ effects, tickets, made string }{
		"shopify":     {"tag cancel", "done done done done", "inventory order order release"},
		"square":      {"", "done done", "inventory release"},
		"woocommerce": {"cancel", "review done done", "inventory order release"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, s := t.Context(), newLabShop(t, "--as", name, "--fault", "inventory:perform-then-500")
			settings := s.table("inventory", name) + "with.location = \"5\"\n" + s.table("release", name) + "with.location = \"5\"\n"
			tickets := [][2]string{{"inventory_sync", "inventory:O-1:A"}, {"inventory_release", "release:O-1:A"}}
			for _, effect := range strings.Fields(c.effects) {
				settings, tickets = settings+s.table("effect."+effect, name+"-"+effect), append(tickets, [2]string{effect, effect + ":O-1"})
			}
			s.check(harness.WriteFiles(s.Dir, map[string]string{"test.toml": settings}))
			must(s.Relay("relay", "", "--retry-base", "10ms"))(t)
			for _, ticket := range tickets {
				s.check(s.ExecOutside(ctx, fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, idempotency_key, payload)
					VALUES ('O-1', '%s', '%s', '{"sku":"A","quantity":2,"refs":{"order":"7"}}')`, ticket[0], ticket[1]), 1))
			}
			s.check(s.UntilDrained(ctx))
			log := must(harness.OpenOutside(s.WorldFile()))(t)
			defer log.Close()
			made := must(log.Answer(ctx, `SELECT group_concat(effect_type, ' ' ORDER BY effect_type) FROM external_effects_log`))(t)
			if got := s.Show(ctx, `SELECT group_concat(status, ' ' ORDER BY id) FROM outbox`); got != c.tickets || made != c.made {
				t.Errorf("tickets %s and effects %s, want %+v\n%s", got, made, c, s.Show(ctx, `SELECT detail FROM outbox`))
			}
		})
	}
}

// A done refund that fails later reaches a person, by the signed webhook of its gateway.
func TestWebhooksOfStandIns(t *testing.T) {
	testrun.Long(t, "two processes for each gateway")
	t.Parallel()
	for _, name := range []string{"stripe", "square"} {
		t.Run(name, func(t *testing.T) {
			var server atomic.Pointer[url.URL] // gateway and server each need the other's address to start
			front := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(server.Load()) }})
			defer front.Close()
			ctx, hook := t.Context(), front.URL+"/webhooks/news/orders"
			s := newLabShop(t, "--as", name, "--fault", "refund:done-then-failed", "--webhook-url", hook, "--webhook-secret-file", "news.secret")
			settings := s.table("refund", name) + s.table("[source]", name) + "name = \"news\"\nsecret-file = \"news.secret\"\ncredit = false\n"
			if name == "square" {
				settings += fmt.Sprintf("webhook-url = %q\n", hook)
			}
			s.check(harness.WriteFiles(s.Dir, map[string]string{"test.toml": settings}))
			server.Store(must(url.Parse(must(s.Serve("", prove.ShortWaits...))(t).URL))(t))
			s.check(s.ExecOutside(ctx, prove.SQLRefundOf("refund:O-1", "O-1", "pi_7"), 1))
			s.check(s.Until(ctx, `SELECT status FROM outbox`, "done"))
			if a := must(s.Client.Do(ctx, http.MethodPost, s.gateway.URL+"/settle", ""))(t); a.Code != http.StatusOK {
				t.Fatal(a)
			}
			s.check(s.Until(ctx, `SELECT status, (SELECT count(*) FROM ledger) FROM outbox`, "review | 0"))
		})
	}
}
