//go:build integration

package postgres

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// The service of charge honours idempotency keys. Those of mail and parcel carry out every request.
const applicationSettings = `[effect.mail]
url      = "%[1]s/mail"
delivery = "at-least-once"
verbatim = true

[effect.charge]
url      = "%[1]s/charge"
key-ttl  = "24h"
verbatim = true

[effect.parcel]
url      = "%[1]s/parcel"
key-ttl  = "0s"
verbatim = true
`

// application has a table of its own, and adds three tickets in the transaction of each purchase. All are one user's.
type application struct {
	*trade
	settings string
	server   *harness.Child

	serviceMu  sync.Mutex
	seenKeys   map[string]bool
	carriedOut map[string]int // by effect and payload
}

func newApplication(t *testing.T, url string) *application {
	a := &application{
		trade:      &trade{Proof: shoptest.OnURL(t, e2etest.BuiltProgram(t), url), t: t},
		settings:   filepath.Join(t.TempDir(), "comanda.toml"),
		seenKeys:   map[string]bool{},
		carriedOut: map[string]int{},
	}
	service := httptest.NewServer(a)
	t.Cleanup(service.Close)
	e2etest.WriteText(t, a.settings, fmt.Sprintf(applicationSettings, service.URL))
	a.start(url)
	a.ask(`CREATE TABLE purchases (n int PRIMARY KEY)`)
	return a
}

func (a *application) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	effect := strings.TrimPrefix(r.URL.Path, "/")
	key := r.Header.Get("Idempotency-Key")
	a.serviceMu.Lock()
	defer a.serviceMu.Unlock()
	if effect == "charge" && a.seenKeys[key] {
		w.Header().Set("Idempotent-Replayed", "true")
	} else {
		a.carriedOut[effect+" "+string(body)]++
	}
	a.seenKeys[key] = true
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, `{"ok":true}`)
}

func (a *application) start(url string) {
	a.File = url
	a.server = must(a.Serve("", "--config", a.settings))(a.t)
}

func (a *application) stop() { a.do(a.server.EndGently(a.t.Context())) }

// ask runs a statement on the server that is primary.
func (a *application) ask(text string) string {
	a.t.Helper()
	return must(pglab.Ask(a.t.Context(), a.File+"?target_session_attrs=read-write", text))(a.t)
}

// buy makes a purchase, unless the database has it.
func (a *application) buy(n int) {
	a.t.Helper()
	a.ask(fmt.Sprintf(`BEGIN;
		INSERT INTO purchases VALUES (%[1]d) ON CONFLICT DO NOTHING;
		INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		SELECT 'ana', effect, '{"n":%[1]d}', effect || ':%[1]d' FROM unnest(ARRAY['mail', 'charge', 'parcel']) AS effect
		ON CONFLICT (idempotency_key) DO NOTHING;
		COMMIT`, n))
}

// ends waits until the tickets of a purchase have come to rest. Its mail must have gone out, and nothing else twice.
func (a *application) ends(n int, charge, parcel string) {
	a.t.Helper()
	states := fmt.Sprintf(`SELECT string_agg(status, ' ' ORDER BY effect_type) FROM outbox WHERE idempotency_key LIKE '%%:%d'`, n)
	var got string
	a.await(fmt.Sprint("the end of purchase ", n), func() bool {
		got = a.ask(states)
		return !strings.Contains(got, "pending") && !strings.Contains(got, "processing")
	})
	if want := charge + " done " + parcel; got != want {
		details := a.ask(`SELECT string_agg(idempotency_key || ': ' || detail, E'\n') FROM outbox WHERE status <> 'done'`)
		a.t.Errorf("charge, mail and parcel of purchase %d are %q, want %q\n%s", n, got, want, details)
	}

	a.serviceMu.Lock()
	defer a.serviceMu.Unlock()
	for effect, status := range map[string]string{"mail": "done", "charge": charge, "parcel": parcel} {
		times := a.carriedOut[fmt.Sprintf(`%s {"n":%d}`, effect, n)]
		isLost := status == "done" && times == 0
		isRepeated := effect != "mail" && times > 1
		if isLost || isRepeated {
			a.t.Errorf("the %s of purchase %d was carried out %d times", effect, n, times)
		}
	}
}

// catchesUp ends the gap. After that every ticket goes, although its user is an old one.
func (a *application) catchesUp(n int) {
	a.t.Helper()
	a.command("restore", "--caught-up")
	a.buy(n)
	a.ends(n, "done", "done")
}

// speaksOfAFailover checks the log, /readyz and the tickets' details.
func (a *application) speaksOfAFailover() {
	a.t.Helper()
	a.readyz(a.server, "has failed over")
	said := a.server.Complain("").Error() + a.ask(`SELECT string_agg(detail, ' ') FROM (SELECT detail FROM outbox UNION SELECT detail FROM attempts) AS details`)
	if strings.Contains(said, "restored") {
		a.t.Errorf("a promotion is called a restore: %s", said)
	}
}

// An application's tickets outlive a switchover, a failover that loses commits, and a restore. No mail needs a person, and no
// charge or parcel is carried out twice. A person is asked only about those that the copy had unfinished, and about parcels
// from before the catch-up.
func TestApplicationOutlivesSwitchoverFailoverAndRestore(t *testing.T) {
	first := serverToBreak(t)
	second := pgtest.Standby(t, first, pglab.Async)
	a := newApplication(t, first.URL(second))
	a.buy(1)
	a.ends(1, "done", "done")

	t.Log("a switchover while no comanda runs, after which the application is the first to write")
	a.stop()
	first.Stop()
	a.do(second.Promote(t.Context()))
	a.buy(2)
	a.start(a.File)
	a.ends(2, "done", "review")
	a.buy(3)
	a.ends(3, "done", "review")
	a.speaksOfAFailover()
	a.catchesUp(4)

	t.Log("a failover that loses the sends of purchase 5, and all of purchase 6")
	a.stop()
	third := pgtest.Standby(t, second, pglab.Async)
	a.buy(5)
	a.do(third.Await(t.Context(), `SELECT count(*) = 1 FROM purchases WHERE n = 5`))
	third.Link.Hold()
	a.start(second.URL(third))
	a.buy(6)
	a.ends(5, "done", "done")
	a.ends(6, "done", "done")
	accepted := a.logs(a.server, "has accepted the loss")
	second.Kill()
	a.do(third.Promote(t.Context()))
	a.buy(6)
	accepted()
	a.buy(7)
	a.ends(5, "review", "review")
	a.ends(6, "done", "review")
	a.ends(7, "done", "review")
	a.speaksOfAFailover()
	a.catchesUp(8)

	t.Log("a restore that loses the sends of purchase 9, and all of purchase 10")
	a.stop()
	a.buy(9)
	dump := filepath.Join(t.TempDir(), "monday.dump")
	a.runTool("pg_dump", "--format=custom", "--file", dump, third.URL())
	a.start(third.URL())
	a.buy(10)
	a.ends(9, "done", "done")
	a.ends(10, "done", "done")
	a.stop()
	a.ask(`CREATE DATABASE postgres2`)
	a.File = third.URL() + "2"
	a.runTool("pg_restore", "--single-transaction", "--no-owner", "--dbname", a.File, dump)
	a.command("restore", "--adopt")
	a.start(a.File)
	a.buy(10)
	a.buy(11)
	a.ends(9, "review", "review")
	a.ends(10, "done", "review")
	a.ends(11, "done", "review")
	a.catchesUp(12)

	if left := a.ask(`SELECT count(*) FROM purchases WHERE NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = 'mail:' || n AND status = 'done')`); left != "0" {
		t.Errorf("%s purchases lack their mail", left)
	}
}

// runTool runs one of PostgreSQL's programs.
func (a *application) runTool(name string, args ...string) {
	a.t.Helper()
	out, err := exec.CommandContext(a.t.Context(), filepath.Join(must(pglab.Programs())(a.t), name), args...).CombinedOutput()
	if err != nil {
		a.t.Fatalf("%s: %v: %s", name, err, out)
	}
}

func TestApplicationNeedsNoOperatorAfterTwoSwitchovers(t *testing.T) {
	first := serverToBreak(t)
	second := pgtest.Standby(t, first, pglab.Async)
	third := pgtest.Standby(t, second, pglab.Async)
	a := newApplication(t, first.URL(second, third))
	for n, pair := range [][2]*pglab.Server{{first, second}, {second, third}} {
		a.do(pair[1].Await(t.Context(), fmt.Sprintf(`SELECT received_tli = %d AND status = 'streaming' FROM pg_stat_wal_receiver`, n+1)))
		a.buy(2 * n)
		a.ends(2*n, "done", "done")
		pair[0].Stop()
		a.do(pair[1].Promote(t.Context()))
		a.buy(2*n + 1)
		a.ends(2*n+1, "done", "done")
	}
}
