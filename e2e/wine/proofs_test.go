//go:build integration && linux

package wine

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// The lesson's proofs kill, suspend, resume and stop their children, and remove their files.
func TestLessonsProofs(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "pruebas ñ 100% #1")
	p := comanda(t, dir, "prove", "--verbose", "--dir", windowsPath(dir))
	<-p.gone // the proofs limit each of their own waits
	mustContain(t, p.succeeds(), "5 proofs, 5 passed", "killed by TerminateProcess")
	if left := e2etest.Listing(t, dir); len(left) > 0 {
		t.Errorf("left in --dir: %q", left)
	}
	mustContain(t, comanda(t, dir, "prove", "A", "--own-postgres").fails(), "needs Linux", "1 proof, 0 passed")
}

// runningDemo is a `comanda demo`.
type runningDemo struct {
	*process
	dir string // the Linux path of its temporary folder
}

func startDemo(t *testing.T) runningDemo {
	t.Helper()
	p := comanda(t, newFolder(t, "demo"), "demo", "--log-level", "info", "--log-format", "json")
	p.url = regexp.MustCompile(`http://[^/]+`).FindString(p.awaitLine("/demo\n"))
	ready := p.awaitLine(`"msg":"listening"`)
	dir := regexp.MustCompile(`"C:([^"]+comanda-demo-\d+)`).FindStringSubmatch(ready)
	if dir == nil {
		t.Fatalf("the demo does not log its file:\n%s", p.output())
	}
	d := runningDemo{process: p, dir: driveC() + strings.ReplaceAll(dir[1], `\\`, "/")}
	must(os.Stat(d.dir))(t)
	t.Cleanup(func() { _ = os.RemoveAll(d.dir) })
	return d
}

// press presses a button of Break it, and returns the page once it has the given news.
func (d runningDemo) press(button, news string) (page string) {
	d.t.Helper()
	e2etest.VisitPage(d.t, d.url+"/break", "do="+button, 200)
	wait := e2etest.Patiently(func() string { return page })
	wait.Every *= 10 // a page costs several queries
	wait.Await(d.t, news+" after "+button, func() bool {
		page = e2etest.VisitPage(d.t, d.url+"/break", "", 200)
		return strings.Contains(page, `data-what="`+news+`"`)
	})
	return page
}

// hasRelay reports whether a process names the demo's folder in its arguments.
func (d runningDemo) hasRelay() bool {
	return slices.ContainsFunc(must(filepath.Glob("/proc/[0-9]*/cmdline"))(d.t), func(path string) bool {
		args, _ := os.ReadFile(path) // the process may have ended
		return bytes.Contains(args, []byte(filepath.Base(d.dir)))
	})
}

// Each button of Break it has its outcome, and Ctrl+C leaves no file.
func TestDemoWithBreakIt(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	d.press("start", "flows")
	d.press("twice", "duplicate")
	d.press("kill", "revived")
	d.press("lie", "repeated")
	asked := regexp.MustCompile(`name="order" value="(\w+)"`).FindStringSubmatch(d.press("by_hand", "asks"))[1]
	d.press("yes&order="+asked, "settled")
	d.press("away", "gone")
	if page := d.press("back", "caught_up"); strings.Contains(page, "too many") {
		t.Fatalf("a refund was paid twice in spite of its key:\n%s", page)
	}
	d.press("key_off", "key_taken")
	d.press("kill", "doubled")
	mustContain(t, d.press("key_on", "key_returned"), "1 too many")
	d.stop()
	if _, err := os.Stat(d.dir); !os.IsNotExist(err) {
		t.Errorf("the demo has left %s: %v", d.dir, err)
	}
}

// The job object kills the relay of a killed demo. A clean stop would not do, since a child may be suspended.
func TestKilledDemoLeavesNoRelay(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	d.press("start", "flows")
	if !d.hasRelay() {
		t.Fatal("no relay was found while the demo ran")
	}
	d.kill()
	e2etest.Patiently(nil).Await(t, "the end of the relay", func() bool { return !d.hasRelay() })
	locks := must(filepath.Glob(filepath.Join(d.dir, "*.relay-*.lock")))(t)
	if len(locks) != 2 {
		t.Errorf("two killed processes leave two lock files, found %q", locks)
	}
}
