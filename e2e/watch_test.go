package e2e

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
	"comanda/store/views"
)

// watcher is a `comanda watch --json` and what it has told so far.
type watcher struct {
	cmd  *exec.Cmd
	mu   sync.Mutex
	all  []views.Change
	done chan struct{}
}

func watch(t *testing.T, p *prove.Proof, args ...string) *watcher {
	t.Helper()
	w := &watcher{cmd: exec.Command(p.Exe, append([]string{"watch", "--json", "--db", p.File}, args...)...), done: make(chan struct{})}
	w.cmd.Env = harness.Scrubbed()
	out := must(w.cmd.StdoutPipe())(t)
	w.cmd.Stderr = os.Stderr
	if err := w.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.cmd.Process.Kill() })
	go func() {
		defer close(w.done)
		lines := bufio.NewScanner(out)
		for lines.Scan() {
			var c views.Change
			d := json.NewDecoder(bytes.NewReader(lines.Bytes()))
			d.DisallowUnknownFields()
			if err := d.Decode(&c); err != nil {
				t.Errorf("%s: %v", lines.Text(), err)
			}
			w.mu.Lock()
			w.all = append(w.all, c)
			w.mu.Unlock()
		}
	}()
	return w
}

func (w *watcher) told() []views.Change {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.all)
}

// count is how many lines of a kind there are.
func (w *watcher) count(kind string) (n int) {
	for _, c := range w.told() {
		if c.Kind == kind {
			n++
		}
	}
	return n
}

func (w *watcher) await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	e2etest.Patiently(func() string { return fmt.Sprint(len(w.told()), " lines were told") }).Await(t, what, ok)
}

// end interrupts the watcher, which exits with 0, and returns how much CPU it used.
func (w *watcher) end(t *testing.T) time.Duration {
	t.Helper()
	_ = w.cmd.Process.Signal(os.Interrupt)
	<-w.done
	if err := w.cmd.Wait(); err != nil {
		t.Errorf("interrupted: %v", err)
	}
	return w.cmd.ProcessState.UserTime() + w.cmd.ProcessState.SystemTime()
}

// Every order and every end of a ticket is told once, in the order of the sequence, though the server is killed in
// between; a watch that begins behind a line is told exactly the rest.
func TestWatch(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve(""))(t)
	w := watch(t, p)
	post := func(from, to int) {
		t.Helper()
		for i := from; i < to; i++ {
			if _, err := p.Client.Order(t.Context(), s.URL, harness.OrderBody(fmt.Sprintf("EVT-%d", i), fmt.Sprintf("ORD-%d", i), "CUS-7", "12.00", harness.Line{SKU: "A", Quantity: 1})); err != nil {
				t.Fatal(err)
			}
		}
	}
	w.await(t, "its beginning", func() bool { // it begins at some moment: what it is told of is there to be seen
		code, _, _ := ranOnce(t, "targets", "pause", "refund", "--reason", "look\x1b[31m\u202e", "--db", p.File)
		_, _, _ = ranOnce(t, "targets", "resume", "refund", "--db", p.File)
		return code == 0 && w.count("operator") > 0
	})
	post(0, 100)
	s.ExpectEnd()
	s.Kill()
	if err := s.WaitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	s = must(p.Serve(""))(t)
	post(100, 200)
	w.await(t, "200 ends", func() bool { return w.count("decided") == 200 && w.count("done") == 200 })
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.await(t, "nothing more", func() bool { n := len(w.told()); time.Sleep(300 * time.Millisecond); return len(w.told()) == n })
	all := w.told()
	if !slices.IsSortedFunc(all, func(a, b views.Change) int { return int(a.Seq - b.Seq) }) {
		t.Error("the lines are not in the order of the sequence")
	}
	seen := map[string]bool{}
	for _, c := range all {
		if (c.Kind == "decided" || c.Kind == "done") && seen[c.Kind+c.OrderID] {
			t.Errorf("%s of %s is told twice", c.Kind, c.OrderID)
		}
		seen[c.Kind+c.OrderID] = true
	}
	for i := range 200 {
		if id := fmt.Sprintf("ORD-%d", i); !seen["decided"+id] || !seen["done"+id] {
			t.Errorf("%s is not told", id)
		}
	}
	all = withoutTakenOver(all)
	for _, at := range []int{0, len(all) / 3, len(all) / 2, len(all) - 5} {
		seq := min(all[at].Seq, all[len(all)-1].Seq-1) // the last lines may share a number, and some must be left
		rest := slices.DeleteFunc(slices.Clone(all), func(c views.Change) bool { return c.Seq <= seq })
		again := watch(t, p, "--since", strconv.FormatInt(seq, 10))
		again.await(t, "the rest", func() bool { return len(again.told()) >= len(rest) })
		again.end(t)
		if diff := cmp.Diff(rest, again.told()); diff != "" {
			t.Errorf("since %d: %.2000s", seq, diff)
		}
	}
	t.Logf("%d lines, %s of CPU", len(all), w.end(t))
}

// withoutTakenOver leaves out claims that a later claim of the ticket replaced: a running watch sees each, the file keeps
// the last.
func withoutTakenOver(all []views.Change) (kept []views.Change) {
	last := map[int64]int64{}
	for _, c := range all {
		if c.Kind == "claimed" {
			last[c.TicketID] = c.Seq
		}
	}
	for _, c := range all {
		if c.Kind != "claimed" || c.Seq == last[c.TicketID] {
			kept = append(kept, c)
		}
	}
	return kept
}

// A watcher whose reader goes away ends without a word, a place that the file has not come to is refused, and what
// operators wrote can't steer a terminal.
func TestWatchEnds(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnMigrated(t)
	s := must(p.Serve(""))(t)
	if code, _, errs := ranOnce(t, "targets", "pause", "refund", "--reason", "look\x1b[31m\u202e", "--db", p.File); code != 0 {
		t.Fatal(errs)
	}
	r, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(p.Exe, "watch", "--since", "0", "--db", p.File)
	var errs bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr = harness.Scrubbed(), out, &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	out.Close()
	text, err := bufio.NewReader(r).ReadString('\n')
	if err != nil || !strings.Contains(text, `target paused by cli`) || !strings.Contains(text, `look\x1b[31m\u202e`) {
		t.Errorf("%q %v", text, err)
	}
	r.Close()
	if _, err := p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "12.00", harness.Line{SKU: "A", Quantity: 1})); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil || errs.Len() > 0 {
		t.Errorf("without a reader: %v %s", err, errs.String())
	}
	if code, _, errs := ranOnce(t, "watch", "--since", "99999999", "--db", p.File); code != 2 || !strings.Contains(errs, "has come to sequence number") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
