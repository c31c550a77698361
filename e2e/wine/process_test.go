//go:build integration && linux

package wine

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
)

// process is a Windows program under Wine. It is killed at the end of its test.
type process struct {
	url string // of a server

	t       *testing.T
	cmd     *exec.Cmd
	log     string         // the file with its stdout and stderr
	logging sync.WaitGroup // of goroutines that write to log for it
	gone    chan struct{}  // closed when it has ended
}

// start starts a Windows program in the folder with the Linux path dir. env is added to its environment.
func start(t *testing.T, dir string, env []string, exe string, args ...string) *process {
	t.Helper()
	p := newProcess(t, dir, exe, args...)
	p.cmd.Env = append(p.cmd.Env, env...)
	p.launch()
	return p
}

// newProcess prepares a process, whose command may be changed before launch.
func newProcess(t *testing.T, dir, exe string, args ...string) *process {
	t.Helper()
	needWine(t)
	log := must(os.Create(filepath.Join(t.TempDir(), "log")))(t)
	t.Cleanup(func() { log.Close() })
	cmd := inPrefix("wine", append([]string{exe}, args...)...)
	cmd.Dir = dir
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = harness.ProcAttr()
	return &process{t: t, cmd: cmd, log: log.Name(), gone: make(chan struct{})}
}

func (p *process) launch() {
	p.t.Helper()
	noError(p.t, p.cmd.Start())
	go func() {
		_ = p.cmd.Wait() // wait reports the exit code
		p.logging.Wait()
		close(p.gone)
	}()
	p.t.Cleanup(p.kill)
}

// output is what the process has written so far.
func (p *process) output() string { return e2etest.ReadText(p.t, p.log) }

func (p *process) hasEnded() bool {
	select {
	case <-p.gone:
		return true
	default:
		return false
	}
}

// wait waits for the end of the process, and returns its exit code.
func (p *process) wait() int {
	p.t.Helper()
	e2etest.Patiently(p.output).Await(p.t, "the end of "+p.cmd.String(), p.hasEnded)
	return p.cmd.ProcessState.ExitCode()
}

// succeeds waits for exit code 0, and returns the output.
func (p *process) succeeds() string {
	p.t.Helper()
	if code := p.wait(); code != 0 {
		p.t.Fatalf("%s exited with %d:\n%s", p.cmd, code, p.output())
	}
	return p.output()
}

// fails waits for another exit code than 0, and returns the output.
func (p *process) fails() string {
	p.t.Helper()
	if p.wait() == 0 {
		p.t.Fatalf("%s succeeded:\n%s", p.cmd, p.output())
	}
	return p.output()
}

// awaitLine returns the first whole line of the output that contains part.
func (p *process) awaitLine(part string) (found string) {
	p.t.Helper()
	e2etest.Patiently(p.output).Await(p.t, "a line with "+part, func() bool {
		ended := p.hasEnded()
		for line := range strings.Lines(p.output()) {
			if strings.Contains(line, part) && strings.HasSuffix(line, "\n") {
				found = line
				return true
			}
		}
		return ended
	})
	if found == "" {
		p.t.Fatalf("%s ended without a line with %s:\n%s", p.cmd, part, p.output())
	}
	return found
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have ended
	<-p.gone
}

// stop presses Ctrl+C, and wants exit code 0.
func (p *process) stop() {
	p.t.Helper()
	noError(p.t, p.cmd.Process.Signal(os.Interrupt))
	p.succeeds()
}

// comanda starts a command of the Windows build.
func comanda(t *testing.T, dir string, args ...string) *process {
	t.Helper()
	return start(t, dir, nil, comandaExe(t), args...)
}

// serve starts a server on a free port, and waits until it listens.
func serve(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	return comanda(t, dir, slices.Concat([]string{"serve", "--require-login=false"}, harness.Quick, flags)...).listening()
}

// listening waits until a server that logs JSON listens.
func (p *process) listening() *process {
	p.t.Helper()
	var ready struct{ URL string }
	noError(p.t, json.Unmarshal([]byte(p.awaitLine(`"msg":"listening"`)), &ready))
	p.url = ready.URL
	return p
}

// mustContain wants each part in a text, wherever its lines are wrapped.
func mustContain(t *testing.T, text string, parts ...string) {
	t.Helper()
	unwrapped := strings.Join(strings.Fields(text), " ")
	for _, part := range parts {
		if !strings.Contains(unwrapped, part) {
			t.Fatalf("%q is missing from:\n%s", part, text)
		}
	}
}
