package e2e

import (
	"fmt"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A child that can't start is noticed when it ends, with what it said.
func TestChildThatEndsIsNoticed(t *testing.T) {
	t.Parallel()
	p := shoptest.OnMigrated(t)
	if _, err := p.Serve("", "--batch", "0"); err == nil || !strings.Contains(err.Error(), "--batch must be") {
		t.Errorf("serve --batch 0: %v", err)
	}
}

// A process that stops itself right after its claim has really come to rest there: the file's write
// lock is free.
func TestStoppedOutsideOfTransactions(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	for range testrun.Size(2, 8) {
		p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
		s := must(p.Serve("", "--no-relay"))(t)
		if err := p.ExecOutside(t.Context(), prove.SQLTicketAgain, 1); err != nil {
			t.Fatal(err)
		}
		r := must(p.Relay("relay", "relay.claimed:stop"))(t)
		if err := r.WaitStopped(t.Context()); err != nil {
			t.Fatal(err)
		}
		o := must(harness.OpenOutside(p.File))(t)
		must(o.Exec(t.Context(), "PRAGMA busy_timeout = 5000"))(t)
		for _, text := range []string{"BEGIN IMMEDIATE", "ROLLBACK"} {
			if _, err := o.Exec(t.Context(), text); err != nil {
				t.Error(fmt.Errorf("%s: %w", text, err))
			}
		}
		if err := o.Close(); err != nil {
			t.Fatal(err)
		}
		r.Resume()
		if err := p.UntilDrained(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := p.EndAll(t.Context(), r, s); err != nil {
			t.Fatal(err)
		}
	}
}
