package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/testrun"
)

// says runs a command on the patient's file.
func (p patient) says(want string, args ...string) {
	p.t.Helper()
	cmd := exec.Command(p.exe, append(args, "--db", p.file)...)
	cmd.Env = scrubbed()
	if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
		p.t.Fatalf("%v: %s (%v), want %q", args, out, err, want)
	}
}

// shows waits until a page has the text.
func (p patient) shows(s *child, path, want string) {
	p.t.Helper()
	var got string
	patiently(func() string { return got }).Await(p.t, want+" at "+path, func() bool {
		got = p.bodyOf(http.Get(s.url + path))
		return strings.Contains(got, want)
	})
}

func (p patient) down(s *child) {
	p.t.Helper()
	p.ok(p.closeFile())
	p.ok(s.endGently(p.t.Context()))
}

// A backup goes to another box, and the sender repeats an order that the old box had refunded since.
func TestMovingHouse(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, backup := newPatient(t), filepath.Join(t.TempDir(), "b.db")
	var refunds atomic.Int64
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		refunds.Add(1)
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"id":"re_1"}`))
	}))
	defer gateway.Close()
	on := func(args ...string) *child { return must(p.serve("", append(args, "--refund-url", gateway.URL)...))(t) }
	becomes := func(order, status string) {
		t.Helper()
		p.ok(p.until(t.Context(), `SELECT status FROM outbox WHERE aggregate_id = '`+order+`'`, status))
	}
	p.byHand(`DELETE FROM home`)
	s := on("--machine=old")
	p.says("3 orders", "backup", backup)
	p.answers(s, 4, "accepted")
	becomes("ORD-4", "done")
	p.says("in use", "restore", backup)
	p.down(s)

	p.says("1 order more: ORD-4", "restore", backup)
	s = on("--machine=new")
	p.answers(s, 4, "accepted")
	p.shows(s, "/readyz", "old box must stay off")
	if r := must(http.Get(s.url + "/readyz"))(t); r.Body.Close() != nil || r.StatusCode != http.StatusServiceUnavailable {
		t.Error(r.Status)
	}
	becomes("ORD-4", "pending")
	p.down(s)

	s = on("--machine=new", "--adopt")
	becomes("ORD-4", "review")
	p.says("as usual", "restore", "--caught-up")
	p.answers(s, 5, "accepted")
	becomes("ORD-5", "done")
	p.ok(p.doctor())
	p.says("perhaps sent by the original file", "order", "show", "ORD-4")
	p.shows(s, "/orders/ORD-4", "perhaps sent by the original file")
	p.says("ORD-4", "receipt", "ORD-4")
	p.down(s)
	if refunds.Load() != 2 {
		t.Errorf("%d refunds for two orders", refunds.Load())
	}
}

func TestCopyByHandIsToldFromACrash(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, alone, whole, slow := newPatient(t), filepath.Join(t.TempDir(), "c.db"), t.TempDir(), t.TempDir()
	s := p.up()
	p.answers(s, 4, "accepted")
	p.ok(exec.Command("cp", p.file, alone).Run())
	p.ok(os.CopyFS(whole, os.DirFS(filepath.Dir(p.file))))
	p.says("verified", "backup", alone+".backup")
	p.ok(exec.Command("cp", p.file, p.file+"-wal", slow).Run())
	p.answers(s, 5, "accepted") // the lock file, which is copied after this, tells of it
	p.ok(exec.Command("cp", append(must(filepath.Glob(p.file+".relay-*"))(t), slow)...).Run())
	s.kill()
	p.ok(s.waitGone(t.Context()))
	p.ok(p.doctor()) // which removes the -wal
	s = p.up()
	p.ok(p.until(t.Context(), `SELECT count(*) FROM epochs`, "0"))
	p.down(s)

	p.ok(exec.Command("cp", alone, p.file).Run())
	for _, p.file = range []string{p.file, alone, filepath.Join(whole, filepath.Base(p.file)), filepath.Join(slow, filepath.Base(p.file)), alone + ".backup"} {
		s = p.up()
		p.shows(s, "/readyz", "may have forgotten orders and refunds")
		p.ok(p.until(t.Context(), `SELECT count(*) FROM unclean_stops WHERE report LIKE '%IS A COPY%'`, "1"))
		p.down(s)
	}
}

// The copy keeps the inode, and brings its own -wal and lock file.
func TestFilesCopiedBackOverThePresentOnes(t *testing.T) {
	testrun.Long(t, "starts several servers")
	for name, c := range map[string]struct{ copiedAtRest, killed bool }{"of a running shop": {}, "after a kill": {killed: true}, "of a stopped shop": {copiedAtRest: true}} {
		t.Run(name, func(t *testing.T) {
			p, kept := newPatient(t), t.TempDir()
			cp := func(from, to string) { p.ok(exec.Command("cp", "-a", from+"/.", to).Run()) }
			if c.copiedAtRest {
				cp(filepath.Dir(p.file), kept)
			}
			s := p.up()
			if !c.copiedAtRest {
				cp(filepath.Dir(p.file), kept)
			}
			p.answers(s, 4, "accepted")
			if c.killed {
				s.kill()
				p.ok(s.waitGone(t.Context()))
			} else {
				p.down(s)
			}
			cp(kept, filepath.Dir(p.file))
			for range 2 { // the second start begins no further epoch
				p.down(p.up())
				p.says("epochs 1", "sql", `SELECT 'epochs ' || count(*) FROM epochs`)
			}
		})
	}
}

func TestScheduledBackupsAndTheButton(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, dir := newPatient(t), filepath.Join(t.TempDir(), "backups")
	s := must(p.serve("", "--backup-dir", dir))(t)
	p.shows(s, "/relay", "_0000001_")
	p.ok(os.Rename(dir, dir+".out"))
	p.bodyOf(http.PostForm(s.url+"/backup", nil))
	p.shows(s, "/readyz", "the last backup failed")
	p.answers(s, 4, "accepted")
	p.ok(os.Rename(dir+".out", dir))
	p.bodyOf(http.PostForm(s.url+"/backup", nil))
	p.shows(s, "/relay", "_0000002_")
	p.down(s)
}

// Each upgrade is killed a little later than the one before, until one comes to its end.
func TestUpgradeKilledAnywhere(t *testing.T) {
	testrun.Long(t, "kills many upgrades")
	t.Parallel()
	p := patient{onFile(t, builtProgram(t)), t}
	before := unpack(t, filepath.Join(t.TempDir(), "before.db"))
	unpack(t, p.file)
	p.says("can be upgraded from schema 10", "upgrade", "--check")
	for life, kills := 10*time.Millisecond, 0; ; life, kills = life+life/5, kills+1 {
		cmd := exec.Command(p.exe, "upgrade", "--db", p.file)
		cmd.Env, cmd.Stderr = scrubbed(), t.Output()
		p.ok(cmd.Start())
		time.AfterFunc(life, func() { _ = cmd.Process.Kill() })
		if err := cmd.Wait(); cmd.ProcessState.Exited() {
			p.ok(err)
			t.Log(kills, "kills")
			break
		}
	}
	p.ok(p.doctor())
	sameRows(t, before, p.file)
	backup := must(filepath.Glob(p.file + ".before-schema-*"))(t)[0]
	await(t, backup, `PRAGMA user_version`, "10")

	p.says("epoch 1 begins", "restore", backup)
	await(t, p.file, `SELECT count(*) FROM outbox`, "9")
}

// The gateway honours no keys, so only the lookup keeps a repeated order from a second refund.
func TestRestoreAsksTheGateway(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, backup := newPatient(t), filepath.Join(t.TempDir(), "b.db")
	w := must(p.world("0"))(t)
	flags := p.toWorld(w, []string{"--refund-lookup-url", "--refund-lookup-grace", "1ms"})
	day := func(orders ...int) {
		s := must(p.serve("", flags...))(t)
		for _, n := range orders {
			p.answers(s, n, "accepted")
			if n == 5 { // the gateway does not know it, but it may have been paid in cash
				p.shows(s, "/attention", "Refunds that wait: 1")
				p.says(`of the order "ORD-5"`, "doctor")
				p.says("ORD-5", "restore", "--caught-up")
			}
			p.ok(p.until(t.Context(), sqlNotDone, "0"))
			if got := must(p.worldCount(t.Context(), w, fmt.Sprint("refund:ORD-", n)))(t); got != "1" {
				t.Errorf("order %d was refunded %s times", n, got)
			}
		}
		p.down(s)
	}
	p.says("verified", "backup", backup)
	day(4)
	p.says("epoch 1 begins", "restore", backup)
	day(4, 5)
}
