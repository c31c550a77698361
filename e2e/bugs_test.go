package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/testrun"
)

// bug is a fault that an engineer might build in: a piece of one file, and what it becomes. The test that is named must
// see it.
type bug struct {
	name     string
	file     string // from the top
	old, new string
	caught   string // "./store TestX"
}

var bugs = []bug{
	{"an error of COMMIT is taken for success", "store/internal/engine/seam_file.go", "if err := translate(db.joiner.commit(tx)); err != nil {", "if err := translate(db.joiner.commit(tx)); err != nil && tx == nil {", "./store/internal/engine TestCommitThatFails"},
	{"a write transaction begins deferred", "store/internal/engine/sqlite.go", "sqlBeginWrite = `BEGIN IMMEDIATE`", "sqlBeginWrite = `BEGIN TRANSACTION`", "./store/internal/engine TestWriteTakesTheLockFirst"},
	{"a claim is taken back by its ticket's age", "store/internal/outbox/lease.go", "case w.age(first, now) >= time.Duration(l.ms)*time.Millisecond:", "case time.Hour >= time.Duration(l.ms)*time.Millisecond:", "./store/internal/outbox TestLeaseIsWatchedForItsWholeLength"},
	{"what a killed process left is trusted to be on the disk", "store/internal/engine/open.go", "if !db.opt.MustExist {", "if false {", "./store TestFailedSyncThenKillThenPowerLoss"},
	{"a file that was taken away is written to", "store/internal/engine/moved.go", "if was != nil && !isAt(names[i], was) {", "if was != nil && len(names) == 0 {", "./store TestMovedFileTakesNothing"},
	{"a schema that another program changed is not noticed", "store/internal/engine/migrate.go", "if version != db.version {", "if version < 0 {", "./store/internal/outbox TestNewerSchemaUnderAnOpenFile"},
	{"an error of COMMIT is answered 200", "store/internal/engine/seam_file.go", "if err := translate(db.joiner.commit(tx)); err != nil {", "if err := translate(db.joiner.commit(tx)); err != nil && tx == nil {", "./handlers TestCommitThatErrsIsFoundOut"},
	{"evidence is given up at an I/O error", "relay/settle.go", " || store.IsDiskFault(err)\n", "\n", "./relay TestEvidenceOutlastsASickDisk"},
	{"a full disk keeps its ballast", "store/internal/engine/ballast.go", "return b.size > 0 && ballastHeld(b.path) > 0 && emptyBallast(b.path) == nil", "return b.size < 0 && ballastHeld(b.path) > 0", "./e2e TestDiskFull"},
	{"duplicates are looked up before the transaction only", "handlers/triage/director.go", "f, err := in.lookUp(tx)\n\t\tif !f.isEvent", "f, err := findings{}, error(nil)\n\t\tif !f.isEvent", "./handlers TestEventIDReusedInFlight"},
	{"a panic ends the relay", "store/wake/routine.go", "if p := recover(); p != nil {\n\t\t\t\terr =", "if p := error(nil); p != nil {\n\t\t\t\terr =", "./relay TestLoopOutlivesAPanic"},
	{"the ledger is not asked before a send", "relay/lane_rules.go", "case p.InLedger:", "case p.InLedger && r.Name == \"\":", "./relay TestLedgerIsReadBeforeASend"},
	{"something unknown is sent again when the key may be forgotten", "relay/lane_rules.go", "case r.remembers(p) && t.Failures < budget:", "case t.Failures < budget:", "./relay TestKeyExpires"},
	{"redirects are followed", "effects/target.go", "res, err := by.RoundTrip(req)", "res, err := (&http.Client{Transport: by}).Do(req)", "./effects TestEvilGateway"},
	{"the HTTP client repeats a request by itself", "effects/target.go", "req.GetBody = nil", "_ = req.GetBody", "./effects TestNothingIsSentTwice"},
	{"a captive portal's 200 is a success", "effects/weigh.go", "case !a.isJSON():", "case false:", "./effects TestEvilGateway"},
}

// Each bug is built in, and the test that is to see it is run: it must fail. A test that can't fail would prove nothing.
func TestSeededBugs(t *testing.T) {
	for _, b := range bugs {
		b.fits(t)
	}
	testrun.Long(t, "seeded bugs")
	rows := make([]string, len(bugs))
	t.Run("in", func(t *testing.T) {
		for i, b := range bugs {
			t.Run(b.name, func(t *testing.T) {
				t.Parallel()
				rows[i] = b.seed(t)
			})
		}
	})
	t.Logf("\n%-62s | %s\n%s", "bug", "the test that sees it", strings.Join(rows, "\n"))
}

// fits returns the file that b changes, and its text, which holds the piece once.
func (b bug) fits(t *testing.T) (path, text string) {
	t.Helper()
	path = must(filepath.Abs(filepath.Join("..", b.file)))(t)
	text = string(must(os.ReadFile(path))(t))
	if strings.Count(text, b.old) != 1 {
		t.Fatalf("%s holds this %d times, not once: %s", b.file, strings.Count(text, b.old), b.old)
	}
	return path, text
}

func (b bug) seed(t *testing.T) (row string) {
	t.Helper()
	path, text := b.fits(t)
	dir := t.TempDir()
	changed, overlay := filepath.Join(dir, filepath.Base(b.file)), filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(changed, []byte(strings.Replace(text, b.old, b.new, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	replace := must(json.Marshal(map[string]any{"Replace": map[string]string{path: changed}}))(t)
	if err := os.WriteFile(overlay, replace, 0o600); err != nil {
		t.Fatal(err)
	}
	pkg, test, _ := strings.Cut(b.caught, " ")
	cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-count=1", "-run", "^"+test+"$", pkg)
	cmd.Dir, cmd.Env = "..", append(os.Environ(), "GOFLAGS=-overlay="+overlay) // a build within the test gets it too
	cmd.Env = append(cmd.Env, "TMPDIR="+dir)                                   // a test that panics removes nothing
	out, err := cmd.CombinedOutput()
	failed := strings.Contains(string(out), "--- FAIL: "+test) || strings.Contains(string(out), "\npanic: ") || strings.HasPrefix(string(out), "panic: ")
	if err == nil || !failed { // what does not compile fails too
		t.Errorf("%s does not see it: %v\n%s", b.caught, err, out)
		return fmt.Sprintf("%-62s | no test", b.name)
	}
	return fmt.Sprintf("%-62s | %s", b.name, b.caught)
}
