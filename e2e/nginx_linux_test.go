package e2e

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

const (
	nginxProgram = "/usr/sbin/nginx"
	publicName   = "comanda.example.com"
)

// nginxSettings keep nginx in one process and in its directory. The short timeout stands in for the default of a minute.
const nginxSettings = `daemon off;
master_process off;
pid nginx.pid;
events {}
http {
	access_log off;
	client_body_temp_path body;
	proxy_temp_path proxy;
	fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi;
	scgi_temp_path scgi;
	proxy_read_timeout 1s;
	%s
}`

const sourcesBehindNginx = `
[[source]]
name        = "stripe"
signature   = "stripe"
secret-file = "stripe.secret"
tickets     = ["checkout"]
map         = 'ticket({ effect_type: "checkout", idempotency_key: .id, aggregate_id: .id, payload: {} })'

[[source]]
name      = "local"
signature = "none"
preset    = "woocommerce"

[[workflow.checkout.step]]
name   = "paid"
signal = "payment"
`

// nginx is a running one, and a client that reaches it under publicName.
type nginx struct {
	t       *testing.T
	address string
	client  *http.Transport
}

// startNginx runs the manual's block on loopback, before the server at upstream.
func startNginx(t *testing.T, upstream string) nginx {
	dir, address := t.TempDir(), e2etest.FreeAddr(t)
	cert, key := writePair(t, dir, publicName, time.Hour)
	block := blockWith(t, manualDir+"operate.md", "proxy_pass")
	for inManual, here := range map[string]string{
		"listen 443": "listen " + address, "http://127.0.0.1:8080": upstream,
		"/etc/ssl/comanda/fullchain.pem": cert, "/etc/ssl/comanda/privkey.pem": key,
	} {
		if !strings.Contains(block, inManual) {
			t.Fatalf("the manual's block lacks %s", inManual)
		}
		block = strings.Replace(block, inManual, here, 1)
	}
	e2etest.WriteText(t, filepath.Join(dir, "nginx.conf"), fmt.Sprintf(nginxSettings, block))
	var log testrun.Log
	cmd := exec.CommandContext(t.Context(), nginxProgram, "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	cmd.Stderr, cmd.SysProcAttr = &log, harness.ProcAttr()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	e2etest.Patiently(log.String).Await(t, "nginx to listen", func() bool {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return false
		}
		return conn.Close() == nil
	})
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(must(os.ReadFile(cert))(t))
	return nginx{t, address, &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: trusted, ServerName: publicName}}}
}

// open sends a request with pairs of headers, and leaves the response's body to the caller.
func (n nginx) open(method, path, body string, headers ...string) *http.Response {
	n.t.Helper()
	req := must(http.NewRequestWithContext(n.t.Context(), method, "https://"+n.address+path, strings.NewReader(body)))(n.t)
	req.Host = publicName
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	host := req.Header.Get("Host")
	if host != "" {
		req.Host = host
	}
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	client := http.Client{Transport: n.client, Timeout: harness.Patience, CheckRedirect: stay}
	return must(client.Do(req))(n.t)
}

// wants checks a response's status, and returns its headers and its body.
func (n nginx) wants(status int, method, path, body string, headers ...string) (http.Header, string) {
	n.t.Helper()
	res := n.open(method, path, body, headers...)
	defer res.Body.Close()
	text := string(must(io.ReadAll(res.Body))(n.t))
	if res.StatusCode != status {
		n.t.Errorf("%s %s %q: %d, want %d: %.300s", method, path, headers, res.StatusCode, status, text)
	}
	return res.Header, text
}

// Behind the manual's block a stranger can send only a signed webhook, and a user can work. That holds without the flags
// of the manual too, since a reader may forget them.
func TestBehindNginx(t *testing.T) {
	testrun.Slow(t, "starts the program and nginx")
	if _, err := os.Stat(nginxProgram); err != nil {
		t.Skip("install the package nginx")
	}
	t.Parallel()
	for name, flags := range map[string][]string{"with the flags": {"--require-login"}, "without them": nil} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const secret = "whsec_0123456789abcdefghijklmnopqrstuv"
			p := shoptest.OnMigrated(t)
			settings := filepath.Join(p.Dir, "nginx.toml")
			e2etest.WriteText(t, settings, sourcesBehindNginx)
			e2etest.WriteText(t, filepath.Join(p.Dir, "stripe.secret"), secret)
			args := append(flags, "--host", publicName, "--config", settings, "--admin-password-file", e2etest.PasswordFile(t))
			n := startNginx(t, must(p.Serve("", args...))(t).URL)

			n.keepsStrangersOut()
			event, now := `{"id":"evt_1"}`, time.Now().Unix()
			mac := hmac.New(sha256.New, []byte(secret))
			fmt.Fprintf(mac, "%d.%s", now, event)
			n.wants(200, "POST", "/webhooks/stripe", event, "Stripe-Signature", fmt.Sprintf("t=%d,v1=%x", now, mac.Sum(nil)))
			n.letsAUserWork()
		})
	}
}

func (n nginx) keepsStrangersOut() {
	order := e2etest.ReleasedOrder("ORD-1", "C")
	for _, host := range []string{publicName, "localhost", "127.0.0.1:8080"} {
		claims := []string{"Host", host}
		n.wants(303, "GET", "/settings", "", claims...)
		n.wants(401, "GET", "/api/runs", "", claims...)
		n.wants(401, "GET", "/metrics", "", claims...)
		n.wants(401, "POST", "/api/tickets", `{"effect_type":"checkout","idempotency_key":"k","aggregate_id":"a","payload":{}}`, claims...)
		n.wants(401, "POST", "/webhooks/stripe", `{"id":"evt_0"}`, claims...)
		n.wants(401, "POST", "/webhooks/local/orders", order, claims...)
		n.wants(401, "POST", "/webhooks/orders", order, claims...)
		n.wants(403, "GET", "/healthz", "", claims...)
		n.wants(403, "GET", "/readyz", "", claims...)
	}
	n.wants(421, "GET", "/login", "", "Host", "other.example")
}

func (n nginx) letsAUserWork() {
	t := n.t
	form := []string{"Content-Type", "application/x-www-form-urlencoded", "Origin", "https://" + publicName}
	header, _ := n.wants(303, "POST", "/login", "name=admin&password="+url.QueryEscape(e2etest.OperatorPassword), form...)
	cookie := must(http.ParseSetCookie(header.Get("Set-Cookie")))(t)
	if !cookie.Secure {
		t.Errorf("the cookie %s would also be sent without TLS", cookie.Name)
	}
	session := []string{"Cookie", cookie.Name + "=" + cookie.Value}
	n.wants(200, "GET", "/settings", "", session...)

	_, runs := n.wants(200, "GET", "/api/runs?key=evt_1&wait=2s", "", session...)
	if !strings.Contains(runs, "checkout") {
		t.Errorf("the webhook has started no run: %s", runs)
	}

	events := n.open("GET", "/events", "", append(session, "Accept", "text/event-stream")...)
	defer events.Body.Close()
	first := must(bufio.NewReader(events.Body).ReadString('\n'))(t)
	if !strings.HasPrefix(first, "retry:") {
		t.Errorf("the event stream begins with %q", first)
	}

	noBackup := "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"backup\"\r\n\r\n" +
		strings.Repeat("x", 2<<20) + "\r\n--b--\r\n"
	n.wants(303, "POST", "/restore", noBackup, append(session, "Content-Type", "multipart/form-data; boundary=b")...)
}
