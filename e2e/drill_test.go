package e2e

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// knocks returns a target's address and a count of the connections to it.
func knocks(t *testing.T) (url string, came *atomic.Int64) {
	t.Helper()
	l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { l.Close() })
	came = &atomic.Int64{}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			came.Add(1)
			c.Close()
		}
	}()
	return "http://" + l.Addr().String() + "/refunds", came
}

// drillOn runs a drill with an environment that points to a real target.
func drillOn(t *testing.T, exe, file string, env []string, args ...string) (out string, err error) {
	t.Helper()
	cmd := exec.Command(exe, append([]string{"drill", "--db", file}, args...)...)
	cmd.Env = append(harness.Scrubbed(), env...)
	text, err := cmd.CombinedOutput()
	return string(text), err
}

// A drill never connects to a real target and leaves the file as it was, even with a pending refund and with settings that
// name the target.
func TestDrill(t *testing.T) {
	testrun.Slow(t, "a drill")
	t.Parallel()
	url, came := knocks(t)
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve("", "--no-relay", "--refund-url", url, "--refund-key-ttl", "24h"))(t)
	must(0, p.Client.Credit(t.Context(), s.URL, "CUS-7", "0"))(t)
	must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "1", harness.Line{SKU: "SKU", Quantity: 1})))(t)
	if err := p.EndAll(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	before := must(os.ReadFile(p.File))(t)
	out, err := drillOn(t, p.Exe, p.File, []string{"COMANDA_REFUND_URL=" + url, "COMANDA_REFUND_KEY_TTL=24h", "COMANDA_ALERT_URL=" + url, "COMANDA_DB=" + p.File}, "--time", "2s")
	t.Log("\n" + out)
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`\n\d+ kills · [\d,]+ power cuts · 0 lost · 0 doubled · this disk syncs in [\d.]+ (µs|ms|s) \(p99 [\d.]+ (µs|ms|s)\)`).MatchString(out) {
		t.Error("the last line does not say what came of it")
	}
	if n := came.Load(); n > 0 {
		t.Errorf("%d connections came to the target", n)
	}
	if after := must(os.ReadFile(p.File))(t); string(after) != string(before) {
		t.Error("the drill changed the file")
	}
	nothingLeft(t, p.File)
}

func nothingLeft(t *testing.T, file string) {
	t.Helper()
	name := filepath.Base(file)
	ofTheServer := []string{name, name + ".ballast", strings.TrimSuffix(name, ".db") + ".toml.guards.json"}
	for _, e := range must(os.ReadDir(filepath.Dir(file)))(t) {
		isWatermark := strings.HasPrefix(e.Name(), name+".watermark-")
		if !isWatermark && !slices.Contains(ofTheServer, e.Name()) {
			t.Errorf("%s is left beside the file", e.Name())
		}
	}
}

// While a shop works, a drill beside it changes nothing: orders are taken, and none of the drill's is among them.
func TestDrillBesideAShop(t *testing.T) {
	testrun.Long(t, "a drill under load")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve(""))(t)
	done := make(chan error, 1)
	var report prove.DrillReport
	go func() {
		out, err := drillOn(t, p.Exe, p.File, nil, "--time", "3s", "--json")
		if err == nil {
			err = json.Unmarshal([]byte(out), &report)
		}
		done <- err
	}()
	orders := 0
	for running := true; running; orders++ {
		select {
		case err := <-done:
			running = false
			if err != nil {
				t.Fatal(err)
			}
		case <-time.After(10 * time.Millisecond):
		}
		order := fmt.Sprint("ORD-", orders)
		if a := must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-"+order, order, "CUS-7", "1", harness.Line{SKU: "SKU", Quantity: 1})))(t); a.Code != 200 {
			t.Fatal(a)
		}
	}
	if report.Bytes < 100<<10 { // an empty file of ours has 188 KiB, most of them in the -wal while a shop works
		t.Errorf("the copy has %d bytes", report.Bytes)
	}
	if report.Kills == 0 || report.Cuts == 0 || report.Lost+report.Doubled > 0 {
		t.Errorf("the drill says %+v", report)
	}
	p.Ask(t.Context(), `SELECT count(*), count(*) FILTER (WHERE order_id LIKE 'ORD-%') FROM orders`, fmt.Sprintf("%d | %[1]d", orders))
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Error(err)
	}
	if !p.OK() {
		t.Error(p.Failures(p.Steps))
	}
	if err := errorsOf(p.CloseFile(), p.EndAll(t.Context(), s)); err != nil {
		t.Error(err)
	}
	nothingLeft(t, p.File)
}

func errorsOf(all ...error) error {
	for _, err := range all {
		if err != nil {
			return err
		}
	}
	return nil
}

// A drill of a program that does not sync its commits finds that acknowledged orders are lost, and fails.
func TestDrillFindsALoss(t *testing.T) {
	testrun.Long(t, "a build with a seeded bug")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltMutant(t))
	s := must(p.Serve(""))(t)
	if err := p.EndAll(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	out, err := drillOn(t, p.Exe, p.File, []string{harness.BugVar + "=full-sync"}, "--time", "4s", "--json")
	var report prove.DrillReport
	if e := json.NewDecoder(strings.NewReader(out)).Decode(&report); e != nil {
		t.Fatalf("%v: %s", e, out)
	}
	if err == nil || report.Lost == 0 || len(report.Found) == 0 {
		t.Fatalf("%v: %s", err, out)
	}
	if first := report.Found[0]; !strings.Contains(first, "expected every acknowledged order with exactly its effects, found ") || !strings.HasSuffix(out, first+"\n") {
		t.Errorf("the report and the error must both say what was expected and found: %s", out)
	}
}

// A drill that is interrupted leaves nothing behind, and says so.
func TestDrillInterrupted(t *testing.T) {
	testrun.Slow(t, "a drill")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve(""))(t)
	if err := p.EndAll(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	cmd := exec.Command(p.Exe, "drill", "--db", p.File, "--time", "1m")
	cmd.Env, cmd.Stderr = harness.Scrubbed(), &out
	progress := must(cmd.StdoutPipe())(t)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	must(progress.Read(make([]byte, 1)))(t) // the copy is made
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err == nil || !strings.Contains(out.String(), "interrupted; the file was not touched") {
		t.Errorf("%v: %s", err, out.String())
	}
	nothingLeft(t, p.File)
}

// A drill refuses a wrong file, time or directory at once.
func TestDrillRefuses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	other := filepath.Join(dir, "other.db")
	if err := os.WriteFile(other, []byte("not a database, by far too short"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ file, args, want string }{
		{filepath.Join(dir, "none.db"), "--time 2s", "there is no file"},
		{other, "--time 2s", "not a SQLite file"},
		{other, "--time 1s", "--time 1s is not between 2s and 24h"},
		{other, "--time 2s --dir /nowhere/at/all", "no directory for the copy can be made in " + must(filepath.Abs("/nowhere/at/all"))(t)},
	} {
		if out, err := drillOn(t, e2etest.BuiltProgram(t), c.file, nil, strings.Fields(c.args)...); err == nil || !strings.Contains(out, c.want) {
			t.Errorf("drill of %s with %s: %v: %s", c.file, c.args, err, out)
		}
	}
}
