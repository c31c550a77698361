package prove

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/bugs"
	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/testrun"
)

// guardedProofs are the proofs that the seeded bugs name.
func guardedProofs() map[string]Entry {
	return map[string]Entry{
		"B":        {Name: "B", claim: claimB, run: proveB},
		"C":        {Name: "C", claim: claimC, run: proveC},
		"fence":    fenceProof(),
		"money":    {Name: "money", claim: claimMoney, run: proveMoney},
		"workflow": {Name: "workflow", claim: claimWorkflow, run: proveWorkflow},
	}
}

// guardedSteps are the steps that they name, each by a part of its query or text.
var guardedSteps = map[string]string{
	"the ticket again":   SQLTicketAgain,
	"the tickets":        sqlTickets2041,
	"the fingerprint":    sqlFingerprint,
	"the effects":        sqlEffects2041,
	"the effects by key": "SELECT effect_key, count(*) FROM external_effects_log WHERE order_id='ORD-2041'",
	"the known refund":   "SELECT count(*) FROM external_effects_log WHERE effect_key='refund:ORD-2060';",
	"what is kept":       sqlKept("EVT-ORD-2051", "ORD-2051"),
	"after the outage":   "after the outage",
	"the requests":       "requests at the services",
}

// Each guard is really taken out of the build with the seeded bugs: a proof fails, or it is named which second
// line held, and a proof fails with both out. A proof that could not fail would prove nothing.
func TestMutations(t *testing.T) {
	testrun.Long(t, "seeded bugs")
	exe := e2etest.BuiltMutant(t)
	guards := slices.DeleteFunc(slices.Clone(bugs.All), func(b bugs.Bug) bool { return b.Proof == nil })
	rows := make([]string, len(guards))
	t.Run("out", func(t *testing.T) {
		for i, guard := range guards {
			t.Run(guard.Name, func(t *testing.T) {
				t.Parallel()
				rows[i] = takeOut(t, exe, guard.Name, guard.Proof)
				if t.Failed() {
					rows[i] = guard.Name + ": not as it was thought, see above"
				}
			})
		}
		t.Run("nothing", func(t *testing.T) { // TestProofs runs the others with nothing out
			t.Parallel()
			if r := proveMutant(t, exe, "", fenceProof()); !r.OK {
				t.Errorf("nothing is out and it fails: %s", failed(r))
			}
		})
	})
	t.Logf("\n"+tableRow+"\n%s", "guard", "out alone", "second line", "both out", strings.Join(rows, "\n"))
}

const tableRow = "%-12s | %-61s | %-25s | %s"

func takeOut(t *testing.T, exe, guard string, want *bugs.Proof) (row string) {
	proof, known := guardedProofs()[want.Name]
	if !known {
		t.Fatalf("guardedProofs has no proof %q", want.Name)
	}
	alone := proveMutant(t, exe, guard, proof)
	if !hasStep(alone, partOf(t, want.Fails), false) {
		t.Errorf("without %s no step of proof %s fails at %s; these do: %s", guard, want.Name, want.Fails.Name, failed(alone))
	}
	fails := fmt.Sprintf("%s fails: %s", want.Name, want.Fails.Shows)
	if want.Second == "" {
		return fmt.Sprintf(tableRow, guard, fails, "–", "–")
	}
	if !hasStep(alone, partOf(t, want.Held), true) {
		t.Errorf("without %s the second line %s did not hold at %s: %s", guard, want.Second, want.Held.Name, failed(alone))
	}
	both := proveMutant(t, exe, guard+","+want.Second, proof)
	if !hasStep(both, partOf(t, want.Both), false) {
		t.Errorf("without %s and %s no step of proof %s fails at %s; these do: %s", guard, want.Second, want.Name, want.Both.Name, failed(both))
	}
	return fmt.Sprintf(tableRow, guard, fails, want.Second+": "+want.Held.Shows, want.Name+" fails: "+want.Both.Shows)
}

func partOf(t *testing.T, step bugs.Step) string {
	t.Helper()
	part, known := guardedSteps[step.Name]
	if !known { // every step would hold the empty text
		t.Fatalf("guardedSteps has no step %q", step.Name)
	}
	return part
}

func proveMutant(t *testing.T, exe, without string, e Entry) Result {
	t.Helper()
	r := must(runOne(t.Context(), Config{Exe: exe, without: without, Stdout: io.Discard}, e, filepath.Join(t.TempDir(), e.Name)))(t)
	t.Logf("without %q: %s", without, failed(r))
	return r
}

// hasStep tells whether every step, or any, that asks for part passed: all of them for ok, one of
// them for not ok.
func hasStep(r Result, part string, ok bool) bool {
	found, failed := false, false
	for _, s := range r.Steps {
		if strings.Contains(s.SQL, part) || strings.Contains(s.Text, part) {
			found, failed = true, failed || !s.OK
		}
	}
	return found && failed != ok
}

func failed(r Result) string {
	var b strings.Builder
	for _, s := range r.Steps {
		if !s.OK {
			text := brief(s.Text)
			if s.Want == "" { // the proof could not be carried through
				text = s.Text
			}
			fmt.Fprintf(&b, "\n  ✗ %s %s → %s (wanted %s)", text, brief(s.SQL), brief(s.Answer), brief(s.Want))
		}
	}
	if b.Len() == 0 {
		return "no step failed"
	}
	return b.String()
}

func brief(s string) string {
	s = strings.Join(strings.Fields(s), " ")
	if len(s) > 70 {
		s = s[:69] + "…"
	}
	return s
}
