package e2e

import (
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
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		if got := p.bodyOf(http.Get(s.url + path)); strings.Contains(got, want) {
			return
		} else if time.Since(began) > time.Minute {
			p.t.Fatalf("%s: %s, want %q", path, got, want)
		}
	}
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

	p.says("1 order more", "restore", backup)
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
	p.says("ORD-4", "receipt", "ORD-4")
	p.down(s)
	if refunds.Load() != 2 {
		t.Errorf("%d refunds for two orders", refunds.Load())
	}
}

func TestCopyByHandIsToldFromACrash(t *testing.T) {
	testrun.Long(t, "starts several servers")
	p, alone, whole := newPatient(t), filepath.Join(t.TempDir(), "c.db"), t.TempDir()
	s := p.up()
	p.answers(s, 4, "accepted")
	p.ok(exec.Command("cp", p.file, alone).Run())
	p.ok(os.CopyFS(whole, os.DirFS(filepath.Dir(p.file))))
	p.says("verified", "backup", alone+".backup")
	s.kill()
	p.ok(s.waitGone(t.Context()))
	p.ok(p.doctor()) // which removes the -wal
	s = p.up()
	p.ok(p.until(t.Context(), `SELECT count(*) FROM epochs`, "0"))
	p.down(s)

	p.ok(exec.Command("cp", alone, p.file).Run())
	for _, p.file = range []string{p.file, alone, filepath.Join(whole, filepath.Base(p.file)), alone + ".backup"} {
		s = p.up()
		p.shows(s, "/readyz", "may have forgotten orders and refunds")
		p.ok(p.until(t.Context(), `SELECT count(*) FROM unclean_stops WHERE report LIKE '%IS A COPY%'`, "1"))
		p.down(s)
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
