package e2e

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

var (
	consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```\n")
	prompt       = regexp.MustCompile(`(?m)^\$ `)
	pageAddr     = regexp.MustCompile(`(127\.0\.0\.1(?::|", (?:port: )?))(80\d\d)`) // in a URL, or as Python or Node.js writes it
	definition   = regexp.MustCompile(`^\w+(='.*'|\(\) \{.*\})$`)
	// setsEnvironment matches commands whose variables reach the later ones.
	setsEnvironment = regexp.MustCompile(`^(export|source) `)
	// keepsRunning matches commands that a reader leaves running, also without an &.
	keepsRunning = regexp.MustCompile(`^comanda (serve|relay|world)\b`)
	// onlyReads matches commands that may be repeated until a relay has caught up.
	onlyReads = regexp.MustCompile(`^(counts$|comanda (sql|receipt) )`)
)

// terminal types the commands of one page, as a reader does, in a directory of its own.
type terminal struct {
	t       *testing.T
	dir     string
	defined string            // the page's variables and functions so far
	ports   map[string]string // a free port for each one that the page names
	jobs    []func()          // each ends a process in the background; the oldest is first
	env     []string
	hasKit  bool // the page installs its own comanda, and serves an application
}

func newTerminal(t *testing.T) *terminal {
	term := &terminal{t: t, dir: t.TempDir(), ports: map[string]string{}}
	term.env = append(harness.Scrubbed(), "PATH="+filepath.Dir(e2etest.BuiltProgram(t))+":"+os.Getenv("PATH"))
	t.Cleanup(func() { term.kill(len(term.jobs)) })
	return term
}

// follow does what each block of a page asks for, in the page's order, and returns the page with the true answers.
func (term *terminal) follow(page string) string {
	return codeBlock.ReplaceAllStringFunc(page, func(text string) string {
		b, err := readBlock(text)
		if err != nil {
			term.t.Fatalf("%v:\n%s", err, text)
		}
		switch {
		case !b.isFollowed():
		case b.isAdded:
			term.addTo(b.file, b.code)
		case b.file != "":
			e2etest.WriteText(term.t, filepath.Join(term.dir, b.file), term.onFreePorts(b.code))
		case b.language == "console":
			return term.replay(text)
		default:
			for _, line := range b.commands() {
				term.enter(line)
			}
		}
		return text
	})
}

func (term *terminal) addTo(file, code string) {
	path := filepath.Join(term.dir, file)
	e2etest.WriteText(term.t, path, e2etest.ReadText(term.t, path)+term.onFreePorts(code))
}

// replay runs the console blocks of text in order and returns text with the true answers.
func (term *terminal) replay(text string) string {
	return consoleBlock.ReplaceAllStringFunc(text, func(block string) string {
		out := "```console\n"
		for _, step := range prompt.Split(strings.TrimSuffix(block, "```\n"), -1)[1:] {
			line, says, _ := strings.Cut(step, "\n")
			out += "$ " + line + "\n" + term.answer(line, says)
		}
		return out + "```\n"
	})
}

// answer runs one line. It returns says if that differs from the output in times alone.
func (term *terminal) answer(line, says string) string {
	for end := time.Now().Add(harness.Patience); ; time.Sleep(200 * time.Millisecond) {
		out := term.enter(line)
		if masked(out) == masked(says) {
			return says
		}
		if !onlyReads.MatchString(line) || time.Now().After(end) {
			return out
		}
	}
}

// enter runs one command and returns its standard output. It fails the test if the command fails.
func (term *terminal) enter(line string) string {
	line, background := strings.CutSuffix(term.onFreePorts(line), " &")
	switch {
	case definition.MatchString(line):
		term.defined += line + "\n"
	case setsEnvironment.MatchString(line):
		out, _ := term.shell(line + " && env -0")
		term.env = strings.Split(strings.TrimSuffix(out, "\x00"), "\x00")
	case line == "kill $!":
		term.kill(1)
	case line == "kill $(jobs -p)":
		term.kill(len(term.jobs))
	case background && term.hasKit:
		term.startBesideKit(line)
	case keepsRunning.MatchString(line) && !strings.Contains(line, "--help"):
		term.start(line)
	case background && strings.HasPrefix(line, "comanda dev"):
		term.startOther(line + " --addr " + term.onFreePorts("127.0.0.1:8080"))
	case background:
		term.startOther(line)
	default:
		out, _ := term.shell(line)
		if out != "" {
			return strings.TrimRight(out, "\n") + "\n"
		}
	}
	return ""
}

func (term *terminal) onFreePorts(text string) string {
	return pageAddr.ReplaceAllStringFunc(text, func(addr string) string {
		m := pageAddr.FindStringSubmatch(addr)
		host, port := m[1], m[2]
		if term.ports[port] == "" {
			_, term.ports[port], _ = strings.Cut(e2etest.FreeAddr(term.t), ":")
		}
		return host + term.ports[port]
	})
}

// start runs a comanda in the background, and waits until it is ready.
func (term *terminal) start(line string) {
	args := strings.Fields(strings.NewReplacer("'", "", "\\\n", "").Replace(line))[1:]
	if args[0] == "serve" && !slices.Contains(args, "--addr") {
		args = append(args, "--addr", term.onFreePorts("127.0.0.1:8080"))
	}
	if args[0] != "world" {
		args = append(args, "--log-format", "json")
	}
	c := must(harness.Command{Exe: e2etest.BuiltProgram(term.t), Dir: term.dir, Name: args[0], Args: args}.Start())(term.t)
	term.jobs = append(term.jobs, func() {
		if err := c.EndGently(context.Background()); err != nil {
			term.t.Error(err)
		}
	})
}

// startOther runs another program in the background, such as the service that an effect calls.
func (term *terminal) startOther(line string) {
	cmd := exec.Command("bash", "-c", "exec "+line)
	var output testrun.Log
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = term.dir, term.env, &output, &output, time.Second
	if err := cmd.Start(); err != nil {
		term.t.Fatal(err)
	}
	term.jobs = append(term.jobs, func() {
		_, _ = cmd.Process.Signal(syscall.SIGTERM), cmd.Wait()
		if term.t.Failed() {
			term.t.Logf("$ %s &\n%s", line, &output)
		}
	})
}

// startBesideKit runs the page's own comanda or its application in the background, and waits until that responds.
func (term *terminal) startBesideKit(line string) {
	addr := term.onFreePorts("127.0.0.1:8000")
	if strings.HasPrefix(line, "comanda ") {
		addr = term.onFreePorts("127.0.0.1:8080")
		line += " --addr " + addr
	}
	term.startOther(line)
	client := http.Client{Timeout: harness.Patience}
	e2etest.Patiently(nil).Await(term.t, line+" to respond", func() bool {
		response, err := client.Get("http://" + addr + "/readyz")
		return err == nil && response.Body.Close() == nil && response.StatusCode != http.StatusServiceUnavailable
	})
}

// kill ends the newest n jobs.
func (term *terminal) kill(n int) {
	for range n {
		newest := len(term.jobs) - 1
		term.jobs[newest]()
		term.jobs = term.jobs[:newest]
	}
}

// shell runs a line with pipefail, so that a grep or a tail does not hide the exit code of the command before it.
func (term *terminal) shell(line string) (stdout, stderr string) {
	ctx, cancel := context.WithTimeout(term.t.Context(), 5*time.Minute)
	defer cancel()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", term.defined+line)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = term.dir, &out, &errs, time.Minute
	cmd.Env = term.env
	if err := cmd.Run(); err != nil {
		term.t.Fatalf("$ %s\n%v\n%s%s", line, err, &out, &errs)
	}
	return out.String(), errs.String()
}

// masked makes two runs comparable: times and durations differ between them, nothing else.
func masked(text string) string {
	for _, m := range []struct{ pattern, with string }{
		{`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z`, "TIME"},
		{`\b\d{13}\b`, "MS"},
		{`\b\d+(\.\d+)? ?(s|ms|seconds)\b`, "DURATION"},
		{`(?m)^\d+ +TIME`, "SEQ TIME"}, // a relay that notes its pass takes a number too
	} {
		text = regexp.MustCompile(m.pattern).ReplaceAllString(text, m.with)
	}
	return text
}
