package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// writePair writes a certificate for a name, good for so long, and its key.
func writePair(t *testing.T, dir, name string, left time.Duration) (cert, key string) {
	t.Helper()
	k := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(left),
		DNSNames: []string{name}, IsCA: true, BasicConstraintsValid: true}
	der := must(x509.CreateCertificate(rand.Reader, tmpl, tmpl, &k.PublicKey, k))(t)
	secret := must(x509.MarshalPKCS8PrivateKey(k))(t)
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for path, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "PRIVATE KEY", Bytes: secret}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return cert, key
}

// askAs asks a server for a page under a name, trusting one certificate alone, and tells its status and body.
func askAs(t *testing.T, url, name, certFile string) (status int, body string) {
	t.Helper()
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(must(os.ReadFile(certFile))(t))
	c := http.Client{Timeout: harness.Patience, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: trusted, ServerName: name}}}
	req := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))(t)
	req.Host = name
	res, err := c.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	return res.StatusCode, string(must(io.ReadAll(res.Body))(t))
}

// The built program speaks TLS at both of its addresses and nothing else, answers to the names of its certificate and
// of --host (without a login only to those of this machine), and takes up a new certificate while it runs.
func TestServeOverTLS(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	dir := t.TempDir()
	cert, key := writePair(t, dir, "one.example", 24*time.Hour)
	otherCert, _ := writePair(t, t.TempDir(), "one.example", 24*time.Hour)
	p := shoptest.OnMigrated(t)
	s := must(p.Serve("", "--tls-cert", cert, "--tls-key", key, "--host", "box.lan", "--webhook-addr", "127.0.0.1:0"))(t)
	if !strings.HasPrefix(s.URL, "https://127.0.0.1:") {
		t.Fatalf("it says %s", s.URL)
	}
	if status, body := askAs(t, s.URL+"/readyz", "one.example", cert); status != 200 || !strings.Contains(body, "expires soon") {
		t.Errorf("%d %s", status, body)
	}
	res := must(http.Get(strings.Replace(s.URL, "https:", "http:", 1) + "/healthz"))(t)
	res.Body.Close()
	if res.StatusCode != 400 {
		t.Errorf("without TLS: %d", res.StatusCode)
	}
	insecure := http.Client{Timeout: harness.Patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} //nolint:gosec // the names are what is looked at
	for host, want := range map[string]int{"box.lan": 401, "127.0.0.1": 200, "localhost:1": 200, "evil.example": 421} {
		req := must(http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+"/api/stats", nil))(t)
		req.Host = host
		res := must(insecure.Do(req))(t)
		res.Body.Close()
		if res.StatusCode != want || res.Header.Get("Strict-Transport-Security") != "" {
			t.Errorf("as %s: %d %v, want %d", host, res.StatusCode, res.Header, want)
		}
	}
	if stdout, _, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "doctor", "--db", p.File, "--tls-cert", cert, "--tls-key", key); code != 0 || !strings.Contains(stdout, "warning  certificate") {
		t.Errorf("doctor exits %d:\n%s", code, stdout)
	}
	address := strings.TrimPrefix(s.URL, "https://")
	for _, flags := range [][]string{{"--tls-cert", cert}, {"--url", s.URL, "--tls-cert", cert}, {"--tls-cert", otherCert}, {}} {
		_, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), append([]string{"health", "--addr", address}, flags...)...)
		if want := len(flags) == 2 && flags[1] == cert; (code == 0) != want {
			t.Errorf("health %q exits %d: %s", flags, code, stderr)
		}
	}

	writePair(t, dir, "two.example", 100*24*time.Hour)
	var last string
	renewal := testrun.Wait{Within: harness.Patience, Every: 50 * time.Millisecond, Seen: func() string { return last }}
	renewal.Await(t, "the new certificate to be in force", func() bool {
		status, body := askAs(t, s.URL+"/readyz", "two.example", cert)
		last = fmt.Sprint(status, " ", body)
		return status == 200 && !strings.Contains(body, "certificate")
	})
	if status, _ := askAs(t, s.URL+"/readyz", "one.example", cert); status != 0 {
		t.Errorf("under the name of the old certificate: %d", status)
	}
}

// A start with an unusable certificate is refused before there is a file.
func TestServeRefusesCertificates(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cert, _ := writePair(t, dir, "one.example", time.Hour)
	_, other := writePair(t, t.TempDir(), "one.example", time.Hour)
	for _, key := range []string{other, cert, dir, filepath.Join(dir, "none")} {
		p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
		if stderr, code := refuses(t, nil, "serve", "--db", p.File, "--tls-cert", cert, "--tls-key", key); code != 2 || !strings.HasPrefix(stderr, "comanda: --tls-") {
			t.Fatalf("serve exits %d: %s", code, stderr)
		}
		if left := e2etest.Listing(t, p.Dir); len(left) > 0 {
			t.Errorf("left: %q", left)
		}
	}
}
