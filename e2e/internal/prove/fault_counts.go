package prove

import (
	"fmt"
	"io"
	"slices"
	"time"
)

// faultCounts sums up the tries of one class of faults.
type faultCounts struct {
	class     message
	tried     int
	lost      int // acknowledged orders that are missing or lack an effect
	doubled   int // effects that stand in the world more than once
	corrupt   int // files that can't be opened or are damaged
	broken    int // broken invariants, orders stored in part, effects without a ticket
	found     []finding
	recovered []time.Duration // from the fault's end, or the start after it, until orders are taken again
}

// finding is one broken promise: after which fault, what was expected and what was found.
type finding struct{ where, want, found string }

func (f finding) String() string {
	return fmt.Sprintf("%s: expected %s, found %s", f.where, f.want, oneLine(f.found))
}

const faultsShown = 5

// find notes a broken promise; only the first few are kept.
func (t *faultCounts) find(f finding) {
	if len(t.found) < faultsShown {
		t.found = append(t.found, f)
	}
}

// count adds the audit of one file.
func (t *faultCounts) count(a AuditReport, where string) {
	t.lost += len(a.Lost)
	t.doubled += len(a.Doubled)
	t.broken += len(a.Broken) + len(a.Strange)
	if !a.sound() {
		t.find(finding{where, "every acknowledged order with exactly its effects", a.String()})
	}
}

// damaged notes a file that could not be audited.
func (t *faultCounts) damaged(err error, where string) {
	t.corrupt++
	t.find(finding{where, "a file that opens and passes its integrity check", err.Error()})
}

// add adds other counts of the same class.
func (t *faultCounts) add(other *faultCounts) {
	t.tried += other.tried
	t.lost, t.doubled, t.corrupt, t.broken = t.lost+other.lost, t.doubled+other.doubled, t.corrupt+other.corrupt, t.broken+other.broken
	t.recovered = append(t.recovered, other.recovered...)
	for _, f := range other.found {
		t.find(f)
	}
}

// recovery is the median and the longest of the recoveries, "–" where there is none to time.
func (t *faultCounts) recovery(in words) string {
	if len(t.recovered) == 0 {
		return "–"
	}
	slices.Sort(t.recovered)
	return in.text("faults.recovery", "Median", short(t.recovered[len(t.recovered)/2]), "Most", short(t.recovered[len(t.recovered)-1]))
}

// FaultSummary is one row of the table of faults.
type FaultSummary struct {
	Class     string `json:"class"`
	Tried     int    `json:"tried"`
	Lost      int    `json:"lost"`
	Doubled   int    `json:"doubled"`
	Recovered string `json:"recovered"` // median and longest, in words
}

func (t *faultCounts) public(in words) FaultSummary {
	return FaultSummary{Class: in.text(t.class), Tried: t.tried, Lost: t.lost + t.corrupt + t.broken, Doubled: t.doubled, Recovered: t.recovery(in)}
}

const faultRow = "%-44s %8s %6s %8s   %s\n"

// printFaults prints a table of all faults that were tried, if there were any.
func printFaults(w io.Writer, in words, results []Result) {
	head := false
	for _, r := range results {
		for _, t := range r.Faults {
			if !head {
				fmt.Fprintf(w, faultRow, in.text("world.fault"), in.text("faults.head-tried"), in.text("faults.head-lost"), in.text("faults.head-doubled"), in.text("faults.head-recovered"))
				head = true
			}
			fmt.Fprintf(w, faultRow, t.Class, Thousands(t.Tried), Thousands(t.Lost), Thousands(t.Doubled), t.Recovered)
		}
	}
	if head {
		fmt.Fprintln(w)
	}
}
