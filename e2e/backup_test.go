package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A backup goes to another box, and the sender repeats an order that the old box had refunded since.
func TestMovingHouse(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, backup := shoptest.NewPatient(t), filepath.Join(t.TempDir(), "b.db")
	var refunds atomic.Int64
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		refunds.Add(1)
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"id":"re_1"}`))
	}))
	defer gateway.Close()
	on := func(args ...string) *harness.Child {
		return must(p.Serve("", append(args, "--refund-url", gateway.URL)...))(t)
	}
	becomes := func(order, status string) {
		t.Helper()
		p.OK(p.Until(t.Context(), `SELECT status FROM outbox WHERE aggregate_id = '`+order+`'`, status))
	}
	p.ByHand(`DELETE FROM home`)
	s := on("--machine=old")
	p.Says("3 orders", "backup", backup)
	p.Answers(s, 4, "accepted")
	becomes("ORD-4", "done")
	p.Says("in use", "restore", backup)
	p.Down(s)

	p.Says("1 order more: ORD-4", "restore", backup)
	s = on("--machine=new")
	p.Answers(s, 4, "accepted")
	p.Shows(s, "/readyz", "old box must stay off")
	if r := must(http.Get(s.URL + "/readyz"))(t); r.Body.Close() != nil || r.StatusCode != http.StatusServiceUnavailable {
		t.Error(r.Status)
	}
	becomes("ORD-4", "pending")
	p.Down(s)

	s = on("--machine=new", "--adopt")
	becomes("ORD-4", "review")
	p.Says("as usual", "restore", "--caught-up")
	p.Answers(s, 5, "accepted")
	becomes("ORD-5", "done")
	p.OK(p.Doctor())
	p.Says("perhaps sent by the original file", "order", "show", "ORD-4")
	p.Shows(s, "/orders/ORD-4", "perhaps sent by the original file")
	p.Says("ORD-4", "receipt", "ORD-4")
	p.Down(s)
	if refunds.Load() != 2 {
		t.Errorf("%d refunds for two orders", refunds.Load())
	}
}

// copyFolder tries again, since a commit of a running shop renames the watermark's file under cp.
func copyFolder(from, to string) (err error) {
	for range 20 {
		err = exec.Command("cp", "-a", from+"/.", to).Run()
		if err == nil {
			return nil
		}
	}
	return err
}

func TestCopyByHandIsToldFromACrash(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, alone, whole, slow := shoptest.NewPatient(t), filepath.Join(t.TempDir(), "c.db"), t.TempDir(), t.TempDir()
	s := p.Up()
	p.Answers(s, 4, "accepted")
	p.OK(exec.Command("cp", p.File, alone).Run())
	p.OK(copyFolder(filepath.Dir(p.File), whole))
	p.Says("verified", "backup", alone+".backup")
	p.OK(exec.Command("cp", p.File, p.File+"-wal", slow).Run())
	p.Answers(s, 5, "accepted") // the lock file, which is copied after this, tells of it
	p.OK(exec.Command("cp", append(must(filepath.Glob(p.File+".relay-*"))(t), slow)...).Run())
	s.Kill()
	p.OK(s.WaitGone(t.Context()))
	p.OK(p.Doctor()) // which removes the -wal
	s = p.Up()
	p.OK(p.Until(t.Context(), `SELECT count(*) FROM epochs`, "0"))
	p.Down(s)

	p.OK(exec.Command("cp", alone, p.File).Run())
	for _, p.File = range []string{p.File, alone, filepath.Join(whole, filepath.Base(p.File)), filepath.Join(slow, filepath.Base(p.File)), alone + ".backup"} {
		s = p.Up()
		p.Shows(s, "/readyz", "may have forgotten orders and refunds")
		p.OK(p.Until(t.Context(), `SELECT count(*) FROM unclean_stops WHERE report LIKE '%IS A COPY%'`, "1"))
		p.Down(s)
	}
}

// The copy keeps the inode, and brings its own -wal and lock file.
func TestFilesCopiedBackOverThePresentOnes(t *testing.T) {
	testrun.Long(t, "starts several servers")
	t.Parallel()
	for name, c := range map[string]struct{ copiedAtRest, killed bool }{"of a running shop": {}, "after a kill": {killed: true}, "of a stopped shop": {copiedAtRest: true}} {
		t.Run(name, func(t *testing.T) {
			p, kept := shoptest.NewPatient(t), t.TempDir()
			cp := func(from, to string) { p.OK(copyFolder(from, to)) }
			if c.copiedAtRest {
				cp(filepath.Dir(p.File), kept)
			}
			s := p.Up()
			if !c.copiedAtRest {
				cp(filepath.Dir(p.File), kept)
			}
			p.Answers(s, 4, "accepted")
			if c.killed {
				s.Kill()
				p.OK(s.WaitGone(t.Context()))
			} else {
				p.Down(s)
			}
			cp(kept, filepath.Dir(p.File))
			for range 2 { // the second start begins no further epoch
				p.Down(p.Up())
				p.Says("epochs 1", "sql", `SELECT 'epochs ' || count(*) FROM epochs`)
			}
		})
	}
}

func TestScheduledBackupsAndTheButton(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, dir := shoptest.NewPatient(t), filepath.Join(t.TempDir(), "backups")
	s := must(p.Serve("", "--backup-dir", dir))(t)
	p.Shows(s, "/relay", "_0000001_")
	p.OK(os.Rename(dir, dir+".out"))
	p.BodyOf(http.PostForm(s.URL+"/backup", nil))
	p.Shows(s, "/readyz", "the last backup failed")
	p.Answers(s, 4, "accepted")
	p.OK(os.Rename(dir+".out", dir))
	p.BodyOf(http.PostForm(s.URL+"/backup", nil))
	p.Shows(s, "/relay", "_0000002_")
	p.Down(s)
}

// Each upgrade is killed a little later than the one before, until one comes to its end.
func TestUpgradeKilledAnywhere(t *testing.T) {
	testrun.Long(t, "kills many upgrades")
	t.Parallel()
	p := shoptest.Patient{Proof: shoptest.OnFile(t, e2etest.BuiltProgram(t)), T: t}
	before := e2etest.Unpack(t, filepath.Join(t.TempDir(), "before.db"))
	e2etest.Unpack(t, p.File)
	p.Says("can be upgraded from schema 10", "upgrade", "--check")
	for life, kills := 10*time.Millisecond, 0; ; life, kills = life+life/5, kills+1 {
		cmd := exec.Command(p.Exe, "upgrade", "--db", p.File)
		cmd.Env, cmd.Stderr = harness.Scrubbed(), t.Output()
		p.OK(cmd.Start())
		time.AfterFunc(life, func() { _ = cmd.Process.Kill() })
		if err := cmd.Wait(); cmd.ProcessState.Exited() {
			p.OK(err)
			t.Log(kills, "kills")
			break
		}
	}
	p.OK(p.Doctor())
	e2etest.SameRows(t, before, p.File)
	backup := must(filepath.Glob(p.File + ".before-schema-*"))(t)[0]
	e2etest.Await(t, backup, `PRAGMA user_version`, "10")

	p.Says("epoch 1 begins", "restore", backup)
	e2etest.Await(t, p.File, `SELECT count(*) FROM outbox`, "9")
}

// The gateway honours no keys, so only the lookup keeps a repeated order from a second refund.
func TestRestoreAsksTheGateway(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, backup := shoptest.NewPatient(t), filepath.Join(t.TempDir(), "b.db")
	w := must(p.World("0"))(t)
	flags := p.ToWorld(w, []string{"--refund-lookup-url", "--refund-lookup-grace", "1ms"})
	day := func(orders ...int) {
		s := must(p.Serve("", flags...))(t)
		for _, n := range orders {
			p.Answers(s, n, "accepted")
			if n == 5 { // the gateway does not know it, but it may have been paid in cash
				p.Shows(s, "/attention", "Refunds that wait: 1")
				p.Says(`of the order "ORD-5"`, "doctor")
				p.Says("ORD-5", "restore", "--caught-up", "--yes")
			}
			p.OK(p.Until(t.Context(), prove.SQLNotDone, "0"))
			if got := must(p.WorldCount(t.Context(), w, fmt.Sprint("refund:ORD-", n)))(t); got != "1" {
				t.Errorf("order %d was refunded %s times", n, got)
			}
		}
		p.Down(s)
	}
	p.Says("verified", "backup", backup)
	day(4)
	p.Says("epoch 1 begins", "restore", backup)
	day(4, 5)
}
