package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A snapshot of the disk is rolled back, which no start can notice. In a container, COMANDA_MACHINE names the file's machine.
func TestAdoptionOnTheSameMachineBeginsAnEpoch(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnMigrated(t)
	server := must(p.Serve("", "--machine", "box"))(t)
	must(0, p.EndAll(t.Context(), server))(t)

	_, errs, code := e2etest.Run(t, []string{"COMANDA_MACHINE=box"}, p.Exe, "restore", "--adopt", "--db", p.File)
	if code != 0 {
		t.Fatalf("restore --adopt exits with %d: %s", code, errs)
	}
	if epochs := must(p.Query(t.Context(), `SELECT count(*) FROM epochs WHERE caught_up_seq IS NULL`))(t); epochs != "1" {
		t.Errorf("%s epochs wait for their catch-up, want 1", epochs)
	}
}

// A job copies the stopped files each night. They are put back after a day of payments, at a gateway that keeps no keys.
func TestNightlyCopyPaysNothingAgain(t *testing.T) {
	testrun.Slow(t, "starts the program several times")
	t.Parallel()
	a, night := newJoinedApp(t, "WAL"), t.TempDir()
	stop := func() { must(0, a.server.EndGently(t.Context()))(t) }
	payments := func(want string) {
		t.Helper()
		e2etest.Await(t, a.path("comanda.db"), `SELECT status, count(*) FROM outbox WHERE effect_type = 'pay' GROUP BY 1 ORDER BY 1`, want)
	}
	a.awaitOutput("unread rows: 0", "app-db", "status")
	a.order()
	payments("done | 1")
	e2etest.Await(t, a.path("comanda.db"), `SELECT count(*) FROM outbox WHERE status <> 'done'`, "0")
	stop()
	for _, file := range must(filepath.Glob(a.path("comanda.db*")))(t) {
		must(0, os.WriteFile(filepath.Join(night, filepath.Base(file)), must(os.ReadFile(file))(t), 0o600))(t)
	}

	a.start()
	for range 5 {
		a.order()
	}
	payments("done | 6")
	stop()
	for _, file := range must(filepath.Glob(a.path("comanda.db*")))(t) {
		must(0, os.Remove(file))(t)
	}
	must(0, os.CopyFS(a.dir, os.DirFS(night)))(t) // the copy may get the inode of the original
	must(0, os.Chmod(a.path("comanda.db"), 0o600))(t)

	for range 2 { // a crash does not answer the question
		a.start()
		e2etest.Await(t, a.path("comanda.db"), `SELECT known_at > 0 FROM home`, "1")
		a.wantOutput(0, "comanda restore --moved", "doctor")
		a.kill()
	}
	a.wantOutput(0, "", "restore", "--adopt")
	a.start()
	payments("done | 1\nreview | 5")
	a.mu.Lock()
	defer a.mu.Unlock()
	for name, times := range a.happened {
		if times != 1 {
			t.Errorf("%s happened %d times", name, times)
		}
	}
}
