//go:build integration

package growth

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

// settings take the address of the targets. Rules, a limit and an ordered effect bring their statements into the journeys.
const settings = `
[refund]
url  = "%[1]s/refund"
rate = "0"

[effect.mail]
url         = "%[1]s/mail"
rate        = "0"
secret-file = "secret"

[effect.courier]
url     = "%[1]s/courier"
rate    = "0"
ordered = true

[[rule]]
on     = "refund.done"
ticket = "mail"

[[source]]
name        = "web"
signature   = "hmac"
header      = "X-Signature"
hash        = "sha256"
encoding    = "hex"
secret-file = "secret"
unknown     = "refund"
map         = '''{ order_id: .id, customer_id: .customer, amount: "10.00", currency: "MXN", refs: { payment: "web-\(.id)" }, line_items: .lines }'''
`

// warehouse is added to the settings of a shop that sends its stock movements away.
const warehouse = `
[inventory]
url  = "%[1]s/inventory"
rate = "0"

[release]
url  = "%[1]s/release"
rate = "0"
`

// shop is a server with its relay, and targets that accept every request.
type shop struct {
	t            *testing.T
	db           string  // the file or the URL
	client       *sql.DB // an application's
	config       string
	url          string
	log          testrun.Log
	stop         func()
	hasWarehouse bool
	rounds       int // of journeys, so far
}

func newShop(t *testing.T, db string, hasWarehouse bool) *shop {
	targets := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = fmt.Fprintf(w, `{"id":%q,"status":"succeeded"}`, "re-"+r.Header.Get("Idempotency-Key"))
	}))
	t.Cleanup(targets.Close)
	text := settings
	if hasWarehouse {
		text += warehouse
	}
	dir := t.TempDir()
	s := &shop{t: t, db: db, hasWarehouse: hasWarehouse, config: filepath.Join(dir, "comanda.toml")}
	s.must(os.WriteFile(s.config, fmt.Appendf(nil, text, targets.URL), 0o600))
	s.must(os.WriteFile(filepath.Join(dir, "secret"), []byte(secret), 0o600))
	s.start()
	s.client = storetest.Client(t, db)
	s.call(http.MethodPut, "/api/customers/nobody/credit", `{"limit":"0","currency":"MXN"}`)
	return s
}

// start runs the program until stop is called, or the test ends.
func (s *shop) start() {
	env := app.Env{Stdout: io.Discard, Stderr: &s.log, Environ: []string{"COMANDA_REQUIRE_LOGIN=false"}, NoBallast: true, Disk: db.Options{Readers: 2, Synchronous: "OFF"}}
	a, err := app.Open(s.t.Context(), env, "serve", "--db", s.db, "--config", s.config, "--addr", "127.0.0.1:0",
		"--refund-limit", "100000 MXN/day", "--log-level", "debug", "--log-format", "json")
	s.must(err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	s.url = a.URL()
	s.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			s.t.Errorf("stop the server: %v", err)
		}
	})
	s.t.Cleanup(s.stop)
}

// restart gives the program new connections, whose plans are made for the present size.
func (s *shop) restart() {
	s.stop()
	s.start()
}

func (s *shop) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// call makes a request that must succeed. header has names and values in turn.
func (s *shop) call(method, path, body string, header ...string) (answer []byte) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	s.must(err)
	r.Close = true
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	res, err := http.DefaultClient.Do(r)
	s.must(err)
	defer res.Body.Close()
	answer, err = io.ReadAll(res.Body)
	s.must(err)
	if res.StatusCode/100 != 2 {
		s.t.Fatalf("%s %s: %s: %.600s", method, path, res.Status, answer)
	}
	return answer
}

const ownMark = ` /* of the test */ `

// own marks a statement of the test, which is not measured. The mark follows the first word, since PostgreSQL 18 drops
// a comment before it.
func own(text string) string { return strings.Replace(text, " ", ownMark, 1) }

func (s *shop) exec(text string, args ...any) {
	s.t.Helper()
	if _, err := s.client.ExecContext(s.t.Context(), own(text), args...); err != nil {
		s.t.Fatalf("%.200s: %v", text, err)
	}
}

func (s *shop) number(query string) (n int64) {
	s.t.Helper()
	s.must(s.client.QueryRowContext(s.t.Context(), own(query)).Scan(&n))
	return n
}

const sqlOpenWork = `SELECT (SELECT count(*) FROM deliveries WHERE source = 'web' AND state = 'waiting')
	+ (SELECT count(*) FROM outbox WHERE status = 'pending' AND not_before = 0) + (SELECT count(*) FROM outbox WHERE status = 'processing')`

// awaitRest returns once every message is decided and every due ticket has been carried out.
func (s *shop) awaitRest() {
	s.t.Helper()
	testrun.Await(s.t, "the relay to finish", func() bool { return s.number(sqlOpenWork) == 0 })
}

// awaitHeartbeat returns once the program has begun and ended a heartbeat, in which it reads the sizes of the tables.
func (s *shop) awaitHeartbeat() {
	const sqlBeats = `SELECT max(beats) FROM heartbeats`
	before := s.number(sqlBeats)
	testrun.Wait{Within: time.Minute, Every: 50 * time.Millisecond}.Await(s.t, "a heartbeat", func() bool { return s.number(sqlBeats) >= before+2 })
}

// brief is enough of a statement to find it by.
func brief(statement string) string {
	text := strings.Join(strings.Fields(statement), " ")
	if len(text) <= 400 {
		return text
	}
	return text[:200] + " … " + text[len(text)-200:]
}
