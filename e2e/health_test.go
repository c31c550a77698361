package e2e

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// ranOnce runs the program once and returns its exit code and what it printed. The proxy in its environment always answers
// that all is well.
func ranOnce(t *testing.T, args ...string) (code int, out, errs string) {
	t.Helper()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"ready":true}`)) }))
	defer proxy.Close()
	cmd := exec.Command(e2etest.BuiltProgram(t), args...)
	cmd.Env = append(harness.Scrubbed(), "HTTP_PROXY="+proxy.URL, "http_proxy="+proxy.URL)
	var o, e bytes.Buffer
	cmd.Stdout, cmd.Stderr = &o, &e
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), o.String(), e.String()
}

// A health check that began before the server finds it ready; one of a server whose file is gone says so.
func TestHealthOfAServer(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to rename a file that SQLite has open")
	p := shoptest.OnMigrated(t)
	addr := e2etest.FreeAddr(t)
	if code, _, errs := ranOnce(t, "health", "--addr", addr); code != 1 || !strings.Contains(errs, "no comanda answers at http://"+addr) {
		t.Errorf("before the start: exit %d, %s", code, errs)
	}
	if code, out, errs := ranOnce(t, "health", "--url", "http://no..such.host"); code != 1 || !strings.Contains(errs, "no comanda answers") { // malformed, so no name server is asked
		t.Errorf("a proxy was asked: exit %d, %s%s", code, out, errs)
	}
	waiting := make(chan string, 1)
	go func() {
		_, out, errs := ranOnce(t, "health", "--addr", addr, "--wait", "1m")
		waiting <- out + errs
	}()
	must(p.Serve("", "--addr", addr))(t)
	if got := <-waiting; got != "ready: http://"+addr+"\n" {
		t.Errorf("while it started: %q", got)
	}
	if err := p.CloseFile(); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(p.File, p.File+".elsewhere"); err != nil {
		t.Fatal(err)
	}
	code, out, errs := ranOnce(t, "health", "--addr", addr)
	if code != 1 || out != "" || !strings.Contains(errs, "comanda: not ready: the file, its -wal or its -shm was removed") {
		t.Errorf("without its file: exit %d, %q, %q", code, out, errs)
	}
	if err := os.Rename(p.File+".elsewhere", p.File); err != nil {
		t.Fatal(err)
	}
}
