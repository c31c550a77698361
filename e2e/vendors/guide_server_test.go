package vendors

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
)

// guidedServer is the built program with the settings of a guide, and its account at Stripe.
type guidedServer struct {
	t      *testing.T
	stripe *stripeAccount
	client *harness.Client
	dir    string
	file   string
	url    string // of a proxy, so it stays the same through restarts

	stripeURL string
	flags     []string
	child     atomic.Pointer[harness.Child]
}

func newGuidedServer(t *testing.T) *guidedServer {
	account := newStripeAccount(t)
	s := &guidedServer{t: t, stripe: account, client: harness.NewClient(), dir: t.TempDir()}
	t.Cleanup(s.client.Close)
	s.file = filepath.Join(s.dir, "comanda.db")
	s.client.HTTP.Transport = withToken{s.client.HTTP.Transport, s.addToken("operator", "--role", "operate")}
	s.stripeURL = serveUntilCleanup(t, account)
	s.url = serveUntilCleanup(t, proxyTo(func() string {
		child := s.child.Load()
		if child == nil {
			return ""
		}
		return child.Address()
	}))
	return s
}

func (s *guidedServer) addToken(args ...string) string {
	return strings.Fields(s.command(append([]string{"token", "add"}, args...)...))[0]
}

// withToken gives the API's requests a token.
type withToken struct {
	http.RoundTripper
	token string
}

func (t withToken) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.Path, "/api/") {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+t.token)
	}
	return t.RoundTripper.RoundTrip(r)
}

func serveUntilCleanup(t *testing.T, handler http.Handler) (address string) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// proxyTo responds with 502 while the address is empty.
func proxyTo(address func() string) http.Handler {
	return &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: strings.TrimPrefix(address(), "http://")})
	}}
}

// A preset's line ends in a comma inside an inline table, and otherwise in a newline.
var stripePreset = regexp.MustCompile(`preset *= "stripe-[a-z-]+"(,|\n)`)

// configure moves Stripe to the stand-in, and shortens the waits. changes are texts of the settings, each with its replacement.
func (s *guidedServer) configure(settings string, changes ...string) {
	if len(stripePreset.FindAllString(settings, -1)) != strings.Count(settings, "preset") {
		s.t.Fatal("a preset would keep the address of the real Stripe")
	}
	settings = stripePreset.ReplaceAllString(settings, fmt.Sprintf(`$0 url = %q$1 lookup-grace = "1s"$1`, s.stripeURL))
	changes = append(changes, "https://api.stripe.com", s.stripeURL,
		`"stripe-checkout-expire",`, `"stripe-checkout-expire", pending-for = "5s",`)
	settings = "retry-base = '100ms'\nretry-max = '1s'\n" + strings.NewReplacer(changes...).Replace(settings)
	files := map[string]string{"comanda.toml": settings, "stripe.key": "sk_test_123", "stripe.secret": e2etest.OldSecret}
	check(s.t, harness.WriteFiles(s.dir, files))
}

// restart kills the server if it is running, and starts it.
func (s *guidedServer) restart() {
	s.kill()
	args := append([]string{"serve", "--db", s.file}, harness.Quick...)
	command := harness.Command{Exe: e2etest.BuiltProgram(s.t), Dir: s.dir, Name: "serve", Env: []string{e2etest.AnyPort},
		Args: append(args, s.flags...)}
	child, err := command.Start()
	s.child.Store(child)
	s.t.Cleanup(s.kill)
	check(s.t, err)
}

func (s *guidedServer) kill() {
	child := s.child.Swap(nil)
	if child != nil {
		child.Kill()
		<-child.Gone
	}
}

var previewToken = regexp.MustCompile(`--previewed (\S+)`)

// try gives an operator's command, and confirms its preview if it has one.
func (s *guidedServer) try(args ...string) (output string, isDone bool) {
	env := []string{"COMANDA_DB=" + s.file}
	stdout, stderr, code := e2etest.Run(s.t, env, e2etest.BuiltProgram(s.t), args...)
	token := previewToken.FindStringSubmatch(stdout + stderr)
	if token != nil {
		stdout, stderr, code = e2etest.Run(s.t, env, e2etest.BuiltProgram(s.t), append(args, "--previewed", token[1])...)
	}
	return stdout + stderr, code == 0
}

// command is try for a command that must succeed.
func (s *guidedServer) command(args ...string) (output string) {
	s.t.Helper()
	output, isDone := s.try(args...)
	if !isDone {
		s.t.Fatalf("comanda %s: %s", strings.Join(args, " "), output)
	}
	return output
}

func queryFile(t *testing.T, file, query string, args ...any) [][]any {
	t.Helper()
	db := e2etest.Must(harness.OpenOutside(file))(t)
	defer db.Close()
	return e2etest.Must(db.Query(t.Context(), query, args...))(t)
}

// awaitValue waits for the first row of a query on comanda's file, and returns its first column.
func (s *guidedServer) awaitValue(query string, args ...any) string {
	s.t.Helper()
	var rows [][]any
	e2etest.Patiently(s.unfinished).Await(s.t, fmt.Sprint(query, args), func() bool {
		rows = queryFile(s.t, s.file, query, args...)
		return len(rows) > 0
	})
	return fmt.Sprint(rows[0][0])
}

// unfinished lists the tickets that have work left, for comanda or for an operator.
func (s *guidedServer) unfinished() string {
	const query = `SELECT idempotency_key, status, detail FROM outbox WHERE status NOT IN ('done', 'discarded')`
	return harness.RowsText(queryFile(s.t, s.file, query))
}

func (s *guidedServer) awaitFinished() {
	s.t.Helper()
	e2etest.Patiently(s.unfinished).Await(s.t, "every ticket to end", func() bool { return s.unfinished() == harness.NoRow })
}

// sessionOf waits until a run has opened its session, and returns that session's id.
func (s *guidedServer) sessionOf(run string) string {
	s.t.Helper()
	var runs struct {
		Items []struct {
			Results struct{ Session struct{ URL string } }
		}
	}
	e2etest.Patiently(s.unfinished).Await(s.t, "the session of "+run, func() bool {
		check(s.t, s.client.Call(s.t.Context(), "GET", s.url+"/api/runs?step=session&wait=5s&key="+run, "", &runs))
		return len(runs.Items) > 0 && runs.Items[0].Results.Session.URL != ""
	})
	return path.Base(runs.Items[0].Results.Session.URL)
}

// deliver sends a webhook once, so it is lost if the server is down.
func (s *guidedServer) deliver(event object) {
	response, err := s.client.HTTP.Do(e2etest.SignedHook(s.t, s.url+"/webhooks/stripe", event))
	if err == nil {
		response.Body.Close()
	}
}
