package e2e

import (
	"os"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A server on the network asks for a key, of which the command line makes one while it runs, and forgets it again.
func TestDoorOnTheNetwork(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	addr, inside := e2etest.OwnNetwork(t)
	if !inside {
		return
	}
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if out, errs, code := e2etest.Run(t, nil, p.Exe, "serve", "--addr", addr, "--db", p.File); code != 2 || !strings.Contains(errs, "there is no user") || strings.Contains(out, "listening") {
		t.Errorf("without an account it exits %d: %s", code, errs)
	}
	password := e2etest.PasswordFile(t)
	s := must(p.Serve("", "--addr", addr, "--admin-password-file", password))(t)
	wants := func(status int, method, path string, headers ...string) string {
		t.Helper()
		res, body := e2etest.Ask(t, method, s.URL+path, "", headers...)
		if res.StatusCode != status {
			t.Errorf("%s %s %q: %d, want %d: %s", method, path, headers, res.StatusCode, status, body)
		}
		return res.Header.Get("Set-Cookie")
	}
	for _, path := range []string{"/api/stats", "/metrics", "/openapi.json", "/schemas/order.json"} {
		wants(401, "GET", path)
	}
	wants(303, "GET", "/rail")
	wants(200, "GET", "/healthz")
	wants(200, "GET", "/readyz")
	out, errs, code := e2etest.Run(t, nil, p.Exe, "token", "add", "prometheus", "--role", "view", "--db", p.File)
	if code != 0 || strings.Contains(errs, "comanda_") {
		t.Fatalf("token add exits %d: %s", code, errs)
	}
	key := []string{"Authorization", "Bearer " + strings.TrimSpace(out)}
	wants(200, "GET", "/metrics", key...)
	wants(403, "POST", "/api/relay/pause", key...)
	if _, _, code := e2etest.Run(t, nil, p.Exe, "token", "revoke", "prometheus", "--db", p.File); code != 0 {
		t.Errorf("token revoke exits %d", code)
	}
	wants(401, "GET", "/metrics", key...)

	login := func(password string) (cookie string, status int) {
		res, _ := e2etest.Ask(t, "POST", s.URL+"/login", "name=admin&password="+strings.ReplaceAll(password, " ", "+"), "Content-Type", "application/x-www-form-urlencoded")
		cookie, _, _ = strings.Cut(res.Header.Get("Set-Cookie"), ";")
		return cookie, res.StatusCode
	}
	cookie, status := login(e2etest.OperatorPassword)
	if status != 303 {
		t.Fatalf("the file's password: %d", status)
	}
	wants(200, "POST", "/api/relay/pause", "Cookie", cookie)
	if err := os.WriteFile(password, []byte("another password\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	testrun.Wait{Within: harness.Patience, Every: 50 * time.Millisecond}.Await(t, "the session to end with the changed password", func() bool {
		res, _ := e2etest.Ask(t, "GET", s.URL+"/api/stats", "", "Cookie", cookie)
		return res.StatusCode == 401
	})
	if _, status := login("another password"); status != 303 {
		t.Errorf("the new password: %d", status)
	}
}

// --insecure starts without an account, warns in the log and in /readyz, and still lets no visitor in.
func TestInsecureIsLoud(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	addr, inside := e2etest.OwnNetwork(t)
	if !inside {
		return
	}
	p := shoptest.OnMigrated(t)
	s := must(p.Serve("", "--addr", addr, "--insecure"))(t)
	if res, body := e2etest.Ask(t, "GET", s.URL+"/readyz", ""); res.StatusCode != 200 || !strings.Contains(body, "--insecure") {
		t.Errorf("readiness: %d %s", res.StatusCode, body)
	}
	if res, _ := e2etest.Ask(t, "GET", s.URL+"/api/stats", ""); res.StatusCode != 401 {
		t.Errorf("the API: %d", res.StatusCode)
	}
	if res, body := e2etest.Ask(t, "GET", s.URL+"/login", ""); res.StatusCode != 200 || !strings.Contains(body, "comanda passwd") {
		t.Errorf("the login: %d %s", res.StatusCode, body)
	}
	s.Mu.Lock()
	said := strings.Join(s.Tail, "\n")
	s.Mu.Unlock()
	if !strings.Contains(said, "started with --insecure") || !strings.Contains(said, "in clear") {
		t.Errorf("the log says\n%s", said)
	}
}
