//go:build integration

package postgres

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
)

// site is one comanda of a chain.
type site struct {
	*prove.Proof
	t      *testing.T
	server *harness.Child
	base   atomic.Pointer[url.URL]
	cut    atomic.Bool // of a box: its line to the centre
}

func (s *site) up(crash string) {
	s.server = must(s.Serve(crash, "--retry-base", "10ms", "--retry-max", "50ms", "--retry-budget", "1"))(s.t)
	s.base.Store(must(url.Parse(s.server.URL))(s.t))
}

func (s *site) down() {
	s.server.ExpectEnd()
	s.server.Kill()
	<-s.server.Gone
}

func (s *site) has(what, text string, wants ...string) string {
	s.t.Helper()
	text = strings.Join(strings.Fields(text), " ")
	for _, want := range wants {
		if !strings.Contains(text, want) {
			s.t.Errorf("%s lacks %q: %.5000s", what, want, text)
		}
	}
	return text
}

func (s *site) types(line string, wants ...string) string {
	s.t.Helper()
	out, errs, code := e2etest.Run(s.t, []string{"COMANDA_DB=" + s.File}, s.Exe, strings.Fields(line)...)
	if code != 0 {
		s.t.Fatalf("comanda %s exits %d: %s%s", line, code, out, errs)
	}
	return s.has(line, out, wants...)
}

func (s *site) shows(path, lang string, wants ...string) string {
	s.t.Helper()
	req := must(http.NewRequest("GET", s.server.URL+path, nil))(s.t)
	req.Header.Set("Accept-Language", lang)
	res := must(s.Client.HTTP.Do(req))(s.t)
	defer res.Body.Close()
	_, page, _ := strings.Cut(string(must(io.ReadAll(res.Body))(s.t)), "<main")
	return s.has(path, page, wants...)
}

func (s *site) sell(id, customer, more string) {
	body := strings.Replace(harness.OrderBody("E"+id, id, customer, "100.00", harness.Line{SKU: "A", Quantity: 1}), "{", "{"+more, 1)
	if a := must(s.Client.Order(s.t.Context(), s.server.URL, body))(s.t); a.Code != 200 {
		s.t.Fatal(a)
	}
}

func (s *site) awaits(query, want string) { s.t.Helper(); e2etest.Await(s.t, s.File, query, want) }

// connect gives a box the manual's settings, with a new line to the centre, and a gateway. A line that is cut hangs up, or
// answers as a router or a hotel's portal does.
func (s *site) connect(centre *site) {
	var tries atomic.Int64
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(centre.base.Load()) },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }}
	way := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch n := tries.Add(1); {
		case r.URL.Path == "/refunds", s.cut.Load() && n%3 == 0:
			fmt.Fprintf(w, `{"id":"re_%d"}`, n)
		case !s.cut.Load():
			proxy.ServeHTTP(w, r)
		case n%3 == 1:
			http.Error(w, "pay first", http.StatusForbidden)
		default:
			panic(http.ErrAbortHandler)
		}
	}))
	s.t.Cleanup(way.Close)
	settings := strings.Replace(e2etest.LastBlock(e2etest.ReadText(s.t, "../../handlers/manual/centre.md"), "toml"), "https://centre.example", way.URL, 1)
	e2etest.WriteText(s.t, s.beside("test.toml"), settings+"\n[refund]\nkey-ttl = \"24h\"\nurl = \""+way.URL+"/refunds\"\n")
}

func (s *site) beside(name string) string { return filepath.Join(filepath.Dir(s.File), name) }

// newBox has sold one order before it gets its centre.
func newBox(centre *site, name string) *site {
	s := &site{Proof: shoptest.OnFile(centre.t, centre.Exe), t: centre.t}
	s.up("")
	if err := s.Client.Credit(s.t.Context(), s.server.URL, "LUPE", "5000.00"); err != nil {
		s.t.Fatal(err)
	}
	s.sell("past", "LUPE", "")
	s.awaits(prove.SQLWaiting, "0")
	s.down()
	e2etest.WriteText(s.t, s.beside("centre.token"), centre.types("centre add "+name))
	s.connect(centre)
	return s
}

// Three boxes with the same order ids report to a centre on PostgreSQL. One is cut off and killed, one dies between the
// centre's commit and its own, one is restored twice, and the centre is killed. The centre then has each order once.
func TestThreeBoxesAndACentre(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	centre := &site{Proof: shoptest.OnURL(t, e2etest.BuiltProgram(t), pgtest.URL(t)), t: t}
	centre.up("")
	norte, sur, este := newBox(centre, "norte"), newBox(centre, "sur"), newBox(centre, "este")
	norte.types("targets test centre --config "+norte.beside("test.toml"), "address and token are right")
	doomed := must(este.Relay("relay", "effect.after_send:1"))(t)
	doomed.ExpectEnd()
	centre.awaits(`SELECT count(*) FROM box_orders`, "1")
	<-doomed.Gone
	sur.cut.Store(true)
	for _, box := range []*site{norte, sur, este} {
		box.up("")
		must(0, box.Client.Credit(t.Context(), box.server.URL, "STRANGER", "0"))(t)
		box.sell("refunded", "STRANGER", "")
		box.sell("declined", "STRANGER", `"unpaid":true,`)
		for i := range 120 {
			box.sell(fmt.Sprint(i), "LUPE", "")
		}
	}
	centre.down()
	centre.up("")
	centre.awaits(`SELECT count(*) FROM box_orders WHERE state NOT LIKE 'waits%'`, "246")
	centre.types("centre boxes", "sur never silent")
	centre.shows("/centre", "es", "sin contacto todavía", "Todas las sucursales")

	este.failsAndSettles(centre)
	norte.isRestoredTwice(centre)
	sur.outlastsItsOutage(centre)
	centre.awaits(`SELECT count(*) FROM box_orders`, "371")
	este.types("centre resend")
	este.awaits(`SELECT past + length(open_key) FROM forwarding`, "0")

	centre.awaits(`SELECT CAST(sum(low) / 10000 AS BIGINT) FROM box_totals WHERE kind = 'returned'`, "325")
	centre.awaits(`SELECT CAST(sum(n) AS BIGINT) FROM box_totals WHERE kind = 'delivered'`, "364")
	centre.awaits(`SELECT count(*) FROM (SELECT 1 FROM outbox UNION ALL SELECT 1 FROM orders UNION ALL SELECT 1 FROM box_orders WHERE facts LIKE '%LUPE%') AS own`, "0")
	centre.types("centre report month", "MXN (all) 36800.00 (368) 325.00 (4)", "MXN sur 12200.00 (122) 100.00 (1)")
	centre.types("centre orders --state declined --after sur:declined", "norte:declined")
	centre.shows("/centre/orders?id=refunded", "en", "sur:refunded", "settled by hand", "failed later")
	centre.shows("/centre/orders?box=sur", "es", "sur:119", `rel="next"`)
	centre.types("doctor", "box sur", "last heard at")
	sur.types("doctor", "reports to the centre")
}

func (s *site) failsAndSettles(centre *site) {
	file := must(harness.OpenOutside(s.File))(s.t)
	defer file.Close()
	id := must(file.Answer(s.t.Context(), `SELECT id FROM outbox WHERE effect_type = 'issue_refund'`))(s.t)
	for _, step := range [][2]string{{"fail", "needs_you"}, {"settle", "refunded"}} {
		s.types("tickets " + step[0] + " " + id + " --reason bank")
		centre.awaits(`SELECT count(*) FROM box_orders WHERE order_id = 'este:refunded' AND state = '`+step[1]+`'`, "1")
	}
}

func (s *site) isRestoredTwice(centre *site) {
	backup := filepath.Join(s.t.TempDir(), "backup.db")
	s.types("backup " + backup)
	s.types("order refund past 25 --id one --yes")
	centre.awaits(`SELECT count(*) FROM box_orders WHERE state = 'part_refunded'`, "1")
	for _, id := range []string{"first", "second"} {
		if err := s.EndAll(s.t.Context(), s.server); err != nil {
			s.t.Fatal(err)
		}
		s.types("restore " + backup)
		s.up("")
		s.sell(id, "LUPE", "")
		centre.awaits(`SELECT count(*) FROM box_orders WHERE restored > 0 AND restored = (SELECT restored FROM box_orders WHERE order_id = 'norte:`+id+`')`, "124")
	}
	centre.types("centre orders norte:past", "part_refunded 25.00 returned, unknown to the restored box")
}

// The report's sends are three days old and of another boot, and the centre has a new address: a refund would go to a person.
func (s *site) outlastsItsOutage(centre *site) {
	s.awaits(`SELECT count(*) FROM outbox WHERE effect_type = 'centre' AND attempts > 8`, "1")
	s.shows("/", "en", "no customer is affected")
	s.types("forget LUPE --yes", "orders 121")
	s.down()
	file := must(harness.OpenOutside(s.File))(s.t)
	_, err := file.Exec(s.t.Context(), `UPDATE attempts SET begun_at = begun_at - 3 * 86400000, boot = 'earlier'`)
	if err := cmp.Or(err, file.Close()); err != nil {
		s.t.Fatal(err)
	}
	s.connect(centre)
	s.cut.Store(false)
	s.up("")
	centre.awaits(`SELECT count(*) FROM box_orders WHERE box = 'sur'`, "123")
	s.awaits(`SELECT count(*) FROM ticket_counts WHERE status <> 'done'`, "0") // a row would stay, with its count at 0
}
