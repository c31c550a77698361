package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"comanda/e2e/internal/crash"
	"comanda/e2e/internal/e2etest"
)

// A plan is read strictly: a misspelt one must not pass for a run without a crash.
func TestCrashPointPlans(t *testing.T) {
	for _, c := range []struct {
		plan, name string
		nth        int64
		signal     crash.SelfSignal
	}{
		{"relay.claimed", "relay.claimed", 1, crash.Kill},
		{"relay.claimed:stop", "relay.claimed", 1, crash.Stop},
		{"effect.after_commit:2", "effect.after_commit", 2, crash.Kill},
		{"triage.before_commit:12:stop", "triage.before_commit", 12, crash.Stop},
	} {
		name, nth, signal, err := crash.ParsePlan(c.plan)
		if err != nil || name != c.name || nth != c.nth || signal != c.signal {
			t.Errorf("%s is read as %s, %d, %s, %v", c.plan, name, nth, signal, err)
		}
	}
	for _, plan := range []string{"nowhere", "relay.claimed:0", "relay.claimed:-1", "relay.claimed:x", "relay.claimed:1:2", "relay.claimed:stop:2", "relay.claimed:", ":", "RELAY.CLAIMED"} {
		if _, err := crash.CrashPoints(plan, &bytes.Buffer{}, nil); err == nil || !strings.Contains(err.Error(), plan) {
			t.Errorf("plan %q: %v", plan, err)
		}
	}
}

// Without a plan nothing is said and nothing happens; with one the process says so loudly, and other
// points don't count.
func TestCrashPointsAreLoud(t *testing.T) {
	var warn bytes.Buffer
	pass, err := crash.CrashPoints("", &warn, nil)
	if err != nil || pass != nil || warn.Len() > 0 {
		t.Fatalf("%v, %q", err, warn.String())
	}
	killer := "SIGKILL"
	if runtime.GOOS == "windows" {
		killer = "TerminateProcess"
	}
	pass, err = crash.CrashPoints("relay.claimed:2", &warn, nil)
	if err != nil || !strings.Contains(warn.String(), "!!!") || !strings.Contains(warn.String(), killer) {
		t.Fatalf("%v, %q", err, warn.String())
	}
	pass("relay.claimed")
	pass("effect.before_commit")
	pass("effect.before_commit")
}

// A plan with a trigger counts no pass until the trigger's file exists.
func TestCrashPointWaitsForItsTrigger(t *testing.T) {
	trigger, stops := filepath.Join(t.TempDir(), "armed"), 0
	pass := must(crash.CrashPoints("relay.claimed:stop@"+trigger, &bytes.Buffer{}, func(func()) { stops++ }))(t)
	pass("relay.claimed")
	if stops != 0 {
		t.Fatal("stopped before the file was there")
	}
	if err := os.WriteFile(trigger, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	pass("relay.claimed")
	if stops != 1 {
		t.Errorf("%d stops with the file there, want 1", stops)
	}
}

// A program started with a plan that names nothing refuses to start.
func TestMisspeltPlanIsRefused(t *testing.T) {
	t.Parallel()
	_, stderr, code := e2etest.Run(t, []string{crash.CrashVar + "=relay.claim"}, e2etest.BuiltProgram(t), "relay", "--db", "x.db")
	if code != 2 || !strings.Contains(stderr, "relay.claimed") {
		t.Errorf("exit code %d, stderr %q", code, stderr)
	}
}
