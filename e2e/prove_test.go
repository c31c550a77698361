package e2e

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

	"comanda/store"
	"comanda/store/testrun"
)

// Every proof passes against the built program.
func TestProofs(t *testing.T) {
	t.Parallel()
	for i, e := range registry() {
		t.Run(e.name, func(t *testing.T) {
			if i >= usual {
				testrun.Long(t, "a proof with many faults")
			} else if e.name == "relays" {
				testrun.Slow(t, "thousands of tickets")
			}
			t.Parallel()
			if e.inside {
				stdout, stderr, code := run(t, nil, builtProgram(t), "prove", e.name, "--dir", t.TempDir())
				t.Logf("%s", stdout)
				if code != 0 {
					t.Errorf("exit code %d: %s", code, stderr)
				}
				return
			}
			var out bytes.Buffer
			c := Config{Exe: builtProgram(t), Names: []string{e.name}, Dir: t.TempDir(), Stdout: &out}
			if testrun.All() { // a second build, for the negative control of proof B
				c.Mutant = builtMutant(t)
			}
			err := Prove(t.Context(), c)
			t.Logf("%s", &out)
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// anyPort is the address of commands that name none: another comanda may have the usual one.
const anyPort = "COMANDA_ADDR=127.0.0.1:0"

// run runs a program and returns what it wrote and its exit code.
func run(t *testing.T, env []string, exe string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), exe, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env, cmd.Dir = &out, &errs, append(append(os.Environ(), anyPort), env...), t.TempDir()
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// The command runs the proofs that are named, keeps their files closed and whole, and leaves nothing
// else behind.
func TestProveCommand(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	keep, dir := filepath.Join(t.TempDir(), "kept"), t.TempDir()
	stdout, stderr, code := run(t, nil, builtProgram(t), "prove", "A", "D", "--keep", keep, "--dir", dir)
	if code != 0 || !strings.Contains(stdout, "2 proofs, 2 passed") {
		t.Fatalf("exit code %d, stderr %q, stdout:\n%s", code, stderr, stdout)
	}
	if left := listing(t, dir); len(left) > 0 {
		t.Errorf("left in --dir: %q", left)
	}
	if got := listing(t, keep); !slices.Equal(got, []string{"A.db", "D.db"}) {
		t.Fatalf("kept %q", got)
	}
	for _, name := range []string{"A.db", "D.db"} {
		path := filepath.Join(keep, name)
		for query, want := range map[string]string{"PRAGMA integrity_check": "ok", sqlNotDone: "0"} {
			if got := askFile(t, path, query); got != want {
				t.Errorf("%s: %s answers %q, want %q", name, query, got, want)
			}
		}
	}
	_, stderr, code = run(t, nil, builtProgram(t), "prove", "A", "--keep", keep)
	if code == 0 || !strings.Contains(stderr, "A.db is there already") {
		t.Errorf("a kept file was to be written over: exit code %d, stderr %q", code, stderr)
	}
}

func listing(t *testing.T, dir string) (names []string) {
	t.Helper()
	for _, e := range must(os.ReadDir(dir))(t) {
		names = append(names, e.Name())
	}
	return names
}

func askFile(t *testing.T, path, query string) string {
	t.Helper()
	db := must(store.Open(t.Context(), path, store.Options{MustExist: true, Readers: 1}))(t)
	defer db.Close()
	return rowsText(must(db.Query(t.Context(), query))(t).Rows)
}

// --json prints one document in which every query stands with its answer.
func TestProveJSON(t *testing.T) {
	testrun.Slow(t, "starts the program")
	stdout, stderr, code := run(t, nil, builtProgram(t), "prove", "A", "--json")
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
	keep := t.TempDir()
	var out bytes.Buffer
	err := Prove(t.Context(), Config{Exe: builtMutant(t), without: "one-decision", Names: []string{"C", "A"}, Keep: keep, Dir: t.TempDir(), Stdout: &out})
	if err == nil || !strings.Contains(err.Error(), "1 of 2 proofs failed: C;") || !strings.Contains(err.Error(), "expected 0 event, 0 decision, 0 ticket, found 1 event") {
		t.Errorf("Prove returned %v", err)
	}
	if !strings.Contains(out.String(), "2 proofs, 1 passed") || !strings.Contains(out.String(), "✗ proof C") || !strings.Contains(out.String(), "✓ proof A") {
		t.Errorf("it printed:\n%s", &out)
	}
}

// Every kind of failed check says what was expected and what was found: in the last lines, in the error and in JSON.
func TestRedCheckSaysExpectedAndFound(t *testing.T) {
	for want, check := range map[string]func(context.Context, *proof) error{
		"SELECT 1 UNION SELECT 2 → expected no row, found 1 / 2": func(ctx context.Context, p *proof) error {
			db := must(store.Open(ctx, p.file, store.Options{Readers: 1}))(t)
			p.ask(ctx, "SELECT 1\nUNION SELECT 2", noRow)
			return db.Close()
		},
		"keys: hang → expected 1 done, found 2 done": func(_ context.Context, p *proof) error {
			p.add(Step{table: "keys:", row: true, Text: "hang   ", Answer: "2 done", Want: "1 done"})
			return nil
		},
		"locks → expected 9, found 2 (and 5 more)": func(_ context.Context, p *proof) error {
			for _, found := range "01234567" {
				p.expect("locks", string(found), "9")
			}
			return nil
		},
		"cut 7 → expected a file that opens and passes its integrity check, found page 3 is torn": func(_ context.Context, p *proof) error {
			var counted faultCounts
			counted.damaged(errors.New("page 3 is torn"), "cut 7")
			p.answerFor(&counted)
			return nil
		},
		"SELECT open: expected 0, found 4": func(ctx context.Context, p *proof) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			return p.poll(ctx, func(context.Context, string) (string, error) { cancel(); return "4", nil }, "SELECT open", "0")
		},
	} {
		var out bytes.Buffer
		c := Config{Stdout: &out}
		r := must(runOne(t.Context(), c, entry{name: "X", run: check}, filepath.Join(t.TempDir(), "X")))(t)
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
	w := &table{proof: onFile(t, builtProgram(t)), kind: gatewayKinds()[0]}
	defer w.close(ctx)
	if err := w.startGateway(); err != nil {
		t.Fatal(err)
	}
	c := cell{fault: "perform-then-hang", timeout: 100 * time.Millisecond}
	if err := w.useRelay(ctx, cell{timeout: c.timeout}); err != nil {
		t.Fatal(err)
	}
	lock := must(openOutside(w.worldFile()))(t)
	must(lock.exec(ctx, "BEGIN IMMEDIATE"))(t) // the gateway can perform nothing
	relay := w.running
	timedOut, unlocked := relay.watch(`"attempt":2`), make(chan error, 1)
	go func() {
		_, err := relay.await(ctx, timedOut, "its second send")
		unlocked <- errors.Join(err, lock.close())
	}()
	got, err := w.outcome(ctx, c, nil)
	if err = errors.Join(err, <-unlocked); err != nil || got != "1 done" || w.repeated == 0 {
		t.Errorf("outcome %q after %d repeats (%v), want 1 done after at least one", got, w.repeated, err)
	}
}

// The files of a proof that does not end drained lie apart.
func TestNotDrainedLiesApart(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	dir, keepDir := t.TempDir(), t.TempDir()
	c := Config{Exe: builtProgram(t), Dir: dir, Keep: keepDir, JSON: true}
	undrained := entry{name: "U", claim: "leaves a ticket", run: func(ctx context.Context, p *proof) error {
		s, err := p.serve("", "--no-relay")
		if err != nil {
			return err
		}
		_, err = p.post(ctx, s, orderBody("EVT-1", "ORD-1", "CUS-7", "1", line{"SKU", 1}), "200 accepted, refund, [refund:ORD-1]")
		return err
	}}
	r := must(runOne(t.Context(), c, undrained, filepath.Join(dir, "U")))(t)
	if !r.OK {
		t.Fatalf("%+v", r)
	}
	if got := listing(t, keepDir); !slices.Equal(got, []string{notDrained}) {
		t.Errorf("kept %q", got)
	}
	if got := listing(t, filepath.Join(keepDir, notDrained)); !slices.Equal(got, []string{"U.db"}) {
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
	stdout, stderr, code := run(t, env, builtProgram(t), "prove", "B")
	if code != 0 || !strings.Contains(stdout, "1 proof, 1 passed") {
		t.Errorf("exit code %d, stderr %q, stdout:\n%s", code, stderr, stdout)
	}
	if left := listing(t, filepath.Dir(shop)); len(left) > 0 {
		t.Errorf("beside the shop's file: %q", left)
	}
	t.Setenv("COMANDA_DB", shop)
	for _, v := range scrubbed() {
		if name, _, _ := strings.Cut(v, "="); !slices.Contains([]string{"PATH", "HOME", "TMPDIR", "SYSTEMROOT"}, name) {
			t.Errorf("children are given %s", v)
		}
	}
}

// Interrupted proofs leave no file behind.
func TestInterruptedLeavesNothing(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), builtProgram(t), "prove", "relays", "--dir", dir)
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
	if left := listing(t, dir); len(left) > 0 {
		t.Errorf("left in --dir: %q", left)
	}
}

// ask is measure for a check that only a test makes.
func (p *proof) ask(ctx context.Context, query, want string) {
	p.askAs(ctx, Step{SQL: query, Want: want})
}

// A proof shows a query only if it is asked to, or if the answer is wrong.
func TestProveShowsSQLOnRequestOrFailure(t *testing.T) {
	testrun.Slow(t, "runs proofs")
	short, _, _ := run(t, nil, builtProgram(t), "prove", "A")
	if strings.Contains(short, "SELECT") || !strings.Contains(short, "✓ refunds made: 1\n") || !strings.Contains(short, "queries answer: no row\n") {
		t.Errorf("without --sql:\n%s", short)
	}
	full, _, _ := run(t, nil, builtProgram(t), "prove", "A", "--sql")
	for _, query := range append(store.Invariants(), sqlNotDone) {
		if first, _, _ := strings.Cut(query, "\n"); !strings.Contains(full, "✓ "+first) {
			t.Errorf("--sql does not show %s", query)
		}
	}
	var out bytes.Buffer
	wrong := entry{name: "X", run: func(ctx context.Context, p *proof) error {
		db := must(store.Open(ctx, p.file, store.Options{Readers: 1}))(t)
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
