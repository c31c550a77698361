package e2etest

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"comanda/e2e/internal/harness"
)

// RunningDemo is a `comanda demo` in a process group of its own, as a shell starts it.
type RunningDemo struct {
	*exec.Cmd
	Base, Tmp string
	Said      string       // on its standard output, up to its address
	Log       bytes.Buffer // to be read after Wait
}

// StartDemo starts `comanda demo`, which ends with the test.
func StartDemo(t *testing.T, flags ...string) *RunningDemo {
	d := &RunningDemo{Cmd: exec.CommandContext(t.Context(), BuiltProgram(t), append([]string{"demo"}, flags...)...), Tmp: t.TempDir()}
	d.Env, d.Stderr, d.SysProcAttr = append(harness.Scrubbed(), "TMPDIR="+d.Tmp), &d.Log, &syscall.SysProcAttr{Setpgid: true}
	d.Cancel, d.WaitDelay = func() error { return d.Process.Signal(os.Interrupt) }, harness.Patience
	out := Must(d.StdoutPipe())(t)
	Must(0, d.Start())(t)
	t.Cleanup(func() { _ = d.Wait() })
	lines, address := bufio.NewReader(out), regexp.MustCompile(`(http://\S+)/demo\n`)
	for !address.MatchString(d.Said) {
		d.Said += Must(lines.ReadString('\n'))(t)
	}
	d.Base = address.FindStringSubmatch(d.Said)[1]
	return d
}

// VisitPage gets a page, or posts a form to it, and wants a status. headers are names and values.
func VisitPage(t *testing.T, url, form string, status int, headers ...string) string {
	t.Helper()
	r := Must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, strings.NewReader(form)))(t)
	r.Close = true
	if form != "" {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	res := Must(http.DefaultClient.Do(r))(t)
	defer res.Body.Close()
	body := string(Must(io.ReadAll(res.Body))(t))
	if res.StatusCode != status {
		t.Fatalf("%s %s %s: %s, want %d", r.Method, url, form, res.Status, status)
	}
	return body
}

// AwaitPage waits until the page at url contains text.
func AwaitPage(t *testing.T, url, text string) {
	t.Helper()
	Patiently(nil).Await(t, text+" at "+url, func() bool { return strings.Contains(VisitPage(t, url, "", 200), text) })
}
