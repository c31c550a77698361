package e2e

import (
	"bytes"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/store/lab/testrun"
)

// Every proof passes against the built program.
func TestProofs(t *testing.T) {
	t.Parallel()
	for i, e := range prove.Registry() {
		t.Run(e.Name, func(t *testing.T) {
			if i >= prove.Usual {
				testrun.Long(t, "a proof with many faults")
			} else if e.Name == "relays" {
				testrun.Slow(t, "thousands of tickets")
			}
			t.Parallel()
			if e.Inside {
				stdout, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", e.Name, "--dir", t.TempDir())
				t.Logf("%s", stdout)
				if code != 0 {
					t.Errorf("exit code %d: %s", code, stderr)
				}
				return
			}
			var out bytes.Buffer
			c := prove.Config{Exe: e2etest.BuiltProgram(t), Names: []string{e.Name}, Dir: t.TempDir(), Verbose: true, Stdout: &out}
			if testrun.All() { // a second build, for the negative control of proof B
				c.Mutant = e2etest.BuiltMutant(t)
			}
			err := prove.Prove(t.Context(), c)
			t.Logf("%s", &out)
			if err != nil {
				t.Error(err)
			}
		})
	}
}
