package prove

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/testrun"
)

// The command runs the proofs that are named, keeps their files closed and whole, and leaves nothing
// else behind.
func TestProveCommand(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	t.Parallel()
	keep, dir := filepath.Join(t.TempDir(), "kept"), t.TempDir()
	stdout, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "A", "D", "--keep", keep, "--dir", dir)
	if code != 0 || !strings.Contains(stdout, "2 proofs, 2 passed") {
		t.Fatalf("exit code %d, stderr %q, stdout:\n%s", code, stderr, stdout)
	}
	if left := e2etest.Listing(t, dir); len(left) > 0 {
		t.Errorf("left in --dir: %q", left)
	}
	if got := e2etest.Listing(t, keep); !slices.Equal(got, []string{"A.db", "D.db"}) {
		t.Fatalf("kept %q", got)
	}
	for _, name := range []string{"A.db", "D.db"} {
		path := filepath.Join(keep, name)
		for query, want := range map[string]string{"PRAGMA integrity_check": "ok", SQLNotDone: "0"} {
			if got := askFile(t, path, query); got != want {
				t.Errorf("%s: %s answers %q, want %q", name, query, got, want)
			}
		}
	}
	_, stderr, code = e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "A", "--keep", keep)
	if code == 0 || !strings.Contains(stderr, "A.db is there already") {
		t.Errorf("a kept file was to be written over: exit code %d, stderr %q", code, stderr)
	}
}

func askFile(t *testing.T, path, query string) string {
	t.Helper()
	db := must(store.Open(t.Context(), path, db.Options{MustExist: true, Readers: 1}))(t)
	defer db.Close()
	return harness.RowsText(must(db.Query(t.Context(), query))(t).Rows)
}

// --json prints one document in which every query stands with its answer. It is for programs, so it is always English.
func TestProveJSON(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	stdout, stderr, code := e2etest.Run(t, []string{"COMANDA_LANG=es"}, e2etest.BuiltProgram(t), "prove", "A", "--json")
	if strings.Contains(stdout, "pedido") {
		t.Errorf("the document has Spanish in it:\n%s", stdout)
	}
	var results []Result
	if err := json.Unmarshal([]byte(stdout), &results); code != 0 || err != nil {
		t.Fatalf("exit code %d, stderr %q, %v in:\n%s", code, stderr, err, stdout)
	}
	if len(results) != 1 || results[0].Name != "A" || !results[0].OK || results[0].Claim != english().text(claimA) || results[0].Seconds <= 0 {
		t.Fatalf("results %+v", results)
	}
	asked := slices.ContainsFunc(results[0].Steps, func(s Step) bool {
		return strings.HasPrefix(s.SQL, "SELECT count(*) FROM external_effects_log\nWHERE order_id='ORD-2041'") && s.Answer == "1" && s.Want == "1" && s.OK
	})
	if !asked {
		t.Errorf("the lesson's measure is not among the steps: %+v", results[0].Steps)
	}
}

// A proof that fails makes Prove fail, names itself, and keeps its file where undrained ones go if
// tickets are left.
func TestProveFails(t *testing.T) {
	testrun.Long(t, "a build with a seeded bug")
	t.Parallel()
	keep := t.TempDir()
	var out bytes.Buffer
	err := Prove(t.Context(), Config{Exe: e2etest.BuiltMutant(t), without: "one-decision", Names: []string{"C", "A"}, Keep: keep, Dir: t.TempDir(), Stdout: &out})
	if err == nil || !strings.Contains(err.Error(), "1 of 2 proofs failed: C;") || !strings.Contains(err.Error(), "expected 0 event, 0 decision, 0 ticket, found 1 event") {
		t.Errorf("Prove returned %v", err)
	}
	if !strings.Contains(out.String(), "2 proofs, 1 passed") || !strings.Contains(out.String(), "✗ proof C") || !strings.Contains(out.String(), "✓ proof A") {
		t.Errorf("it printed:\n%s", &out)
	}
}

// Every kind of failed check says what was expected and what was found: in the last lines, in the error and in JSON.
func TestRedCheckSaysExpectedAndFound(t *testing.T) {
	for want, check := range map[string]func(context.Context, *Proof) error{
		"SELECT 1 UNION SELECT 2 → expected no row, found 1 / 2": func(ctx context.Context, p *Proof) error {
			db := must(store.Open(ctx, p.File, db.Options{Readers: 1}))(t)
			p.Ask(ctx, "SELECT 1\nUNION SELECT 2", harness.NoRow)
			return db.Close()
		},
		"keys: hang → expected 1 done, found 2 done": func(_ context.Context, p *Proof) error {
			p.add(Step{table: "keys:", row: true, Text: "hang   ", Answer: "2 done", Want: "1 done"})
			return nil
		},
		"locks → expected 9, found 2 (and 5 more)": func(_ context.Context, p *Proof) error {
			for _, found := range "01234567" {
				p.expect("locks", string(found), "9")
			}
			return nil
		},
		"cut 7 → expected a file that opens and passes its integrity check, found page 3 is torn": func(_ context.Context, p *Proof) error {
			var counted faultCounts
			counted.damaged(errors.New("page 3 is torn"), "cut 7")
			p.answerFor(&counted)
			return nil
		},
		"SELECT open: expected 0, found 4": func(ctx context.Context, p *Proof) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			return p.poll(ctx, func(context.Context, string) (string, error) { cancel(); return "4", nil }, "SELECT open", "0")
		},
	} {
		var out bytes.Buffer
		c := Config{Stdout: &out}
		r := must(runOne(t.Context(), c, Entry{Name: "X", run: check}, filepath.Join(t.TempDir(), "X")))(t)
		out.Reset()
		if err := verdict(c, []Result{r}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q in it", err, want)
		}
		if !strings.Contains(out.String(), want) || strings.Count(out.String(), "\n") > 10 {
			t.Errorf("want %q in at most ten last lines:\n%s", want, &out)
		}
		want, _, _ = strings.Cut(want, " (and") // JSON has them all
		if text := string(must(json.Marshal(r))(t)); !strings.Contains(text, want) {
			t.Errorf("want %q in %s", want, text)
		}
	}
}

// A cell of proof world is repeated when its time-out runs out before the gateway has the request.
func TestLateCellIsRepeated(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	t.Parallel()
	ctx := t.Context()
	p := NewProof(Config{Exe: e2etest.BuiltProgram(t)}, Entry{Name: "test"}, t.TempDir())
	defer p.End(ctx)
	w := &table{Proof: p, kind: gatewayKinds()[0]}
	defer w.close(ctx)
	if err := w.startGateway(); err != nil {
		t.Fatal(err)
	}
	c := cell{fault: "perform-then-hang", timeout: time.Second}
	if err := w.useRelay(ctx, cell{timeout: c.timeout}); err != nil {
		t.Fatal(err)
	}
	lock := must(harness.OpenOutside(w.WorldFile()))(t)
	must(lock.Exec(ctx, "BEGIN IMMEDIATE"))(t) // the gateway can perform nothing
	relay := w.running
	timedOut, unlocked := relay.Watch(`"attempt":2`), make(chan error, 1)
	go func() {
		_, err := relay.Await(ctx, timedOut, "its second send")
		unlocked <- errors.Join(err, lock.Close())
	}()
	got, err := w.outcome(ctx, c, nil)
	if err = errors.Join(err, <-unlocked); err != nil || got != "1 done" || w.repeated == 0 {
		t.Errorf("outcome %q after %d repeats (%v), want 1 done after at least one", got, w.repeated, err)
	}
}

// The files of a proof that does not end drained lie apart.
func TestNotDrainedLiesApart(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Parallel()
	dir, keepDir := t.TempDir(), t.TempDir()
	c := Config{Exe: e2etest.BuiltProgram(t), Dir: dir, Keep: keepDir, JSON: true}
	undrained := Entry{Name: "U", claim: "leaves a ticket", run: func(ctx context.Context, p *Proof) error {
		s, err := p.Serve("", "--no-relay")
		if err != nil {
			return err
		}
		_, err = p.Post(ctx, s, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "1", harness.Line{SKU: "SKU", Quantity: 1}), "200 accepted, refund, [refund:ORD-1]")
		return err
	}}
	r := must(runOne(t.Context(), c, undrained, filepath.Join(dir, "U")))(t)
	if !r.OK {
		t.Fatalf("%+v", r)
	}
	if got := e2etest.Listing(t, keepDir); !slices.Equal(got, []string{notDrained}) {
		t.Errorf("kept %q", got)
	}
	if got := e2etest.Listing(t, filepath.Join(keepDir, notDrained)); !slices.Equal(got, []string{"U.db"}) {
		t.Errorf("kept apart %q", got)
	}
}

// A shop's environment variables reach neither prove nor its children.
func TestScrubbedEnvironment(t *testing.T) {
	testrun.Slow(t, "starts the program")
	shop := filepath.Join(t.TempDir(), "shop.db")
	env := []string{
		"COMANDA_DB=" + shop, "COMANDA_ADDR=127.0.0.1:1", "COMANDA_NO_RELAY=true", "COMANDA_SCHEDULE=@yearly", "COMANDA_KEEP=" + filepath.Dir(shop),
		"COMANDA_JSON=true", "COMANDA_CRASH_AT=relay.claimed", "COMANDA_REFUND_URL=http://127.0.0.1:1/", "HTTP_PROXY=http://127.0.0.1:1/",
	}
	stdout, stderr, code := e2etest.Run(t, env, e2etest.BuiltProgram(t), "prove", "B")
	if code != 0 || !strings.Contains(stdout, "1 proof, 1 passed") {
		t.Errorf("exit code %d, stderr %q, stdout:\n%s", code, stderr, stdout)
	}
	if left := e2etest.Listing(t, filepath.Dir(shop)); len(left) > 0 {
		t.Errorf("beside the shop's file: %q", left)
	}
	t.Setenv("COMANDA_DB", shop)
	for _, v := range harness.Scrubbed() {
		if name, _, _ := strings.Cut(v, "="); !slices.Contains([]string{"PATH", "HOME", "TMPDIR", "SystemRoot", "SystemDrive", "windir", "TEMP", "TMP", "USERPROFILE", "APPDATA"}, name) {
			t.Errorf("children are given %s", v)
		}
	}
}

// Interrupted proofs leave no file behind.
func TestInterruptedLeavesNothing(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Parallel()
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), e2etest.BuiltProgram(t), "prove", "relays", "--dir", dir)
	out := must(cmd.StdoutPipe())(t)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	seen := make([]byte, 1)
	for range 3 { // it is printing, so it is at work
		if _, err := out.Read(seen); err != nil {
			t.Fatal(err)
		}
	}
	go func() { _, _ = new(bytes.Buffer).ReadFrom(out) }()
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err == nil || cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("it ended with %v", err)
	}
	if left := e2etest.Listing(t, dir); len(left) > 0 {
		t.Errorf("left in --dir: %q", left)
	}
}

// A proof shows a query only if it is asked to, or if the answer is wrong.
func TestProveShowsSQLOnRequestOrFailure(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	t.Parallel()
	short, _, _ := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "A", "--verbose")
	if strings.Contains(short, "SELECT") || !strings.Contains(short, "✓ refunds made: 1\n") || !strings.Contains(short, "queries answer: no row\n") {
		t.Errorf("without --sql:\n%s", short)
	}
	full, _, _ := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "A", "--sql")
	for _, query := range append(doctor.Invariants(), SQLNotDone) {
		if first, _, _ := strings.Cut(query, "\n"); !strings.Contains(full, "✓ "+first) {
			t.Errorf("--sql does not show %s", query)
		}
	}
	var out bytes.Buffer
	wrong := Entry{Name: "X", run: func(ctx context.Context, p *Proof) error {
		db := must(store.Open(ctx, p.File, db.Options{Readers: 1}))(t)
		p.measure(ctx, "measure.refunds", "SELECT 2", "1")
		p.measureAll(ctx, []string{"SELECT 0", "SELECT 3"}, "0")
		return db.Close()
	}}
	must(runOne(t.Context(), Config{Stdout: &out}, wrong, filepath.Join(t.TempDir(), "X")))(t)
	for part, want := range map[string]bool{"✗ SELECT 2\n": true, "✗ SELECT 3\n": true, "✗ 1 of 2 queries": true, "SELECT 0": false} {
		if strings.Contains(out.String(), part) != want {
			t.Errorf("%q is shown: %v, in\n%s", part, !want, &out)
		}
	}
}

func TestReportNamesTheKillsAndEndsWithItsClaims(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	t.Parallel()
	stdout, _, _ := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "C", "D")
	report := strings.Join(strings.Fields(stdout), " ")
	for part, want := range map[string]bool{
		"✓ effect.after_send relay 1 0 processing – 1 1 done": true,
		"effect.after_commit, effect.before_commit ✓ proof D": true,
		"proof claim checks result C A crash loses nothing":   true,
		"pass 2 proofs, 2 passed":                             true,
		"entries in the ledger":                               false,
	} {
		if strings.Contains(report, part) != want {
			t.Errorf("%q is shown: %v, in\n%s", part, !want, stdout)
		}
	}
}
