//go:build integration

package simulation

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// pardon is something that no program could know. It excuses the one fact that its comment names, and the order is judged
// on. Its text is the first cell of a row in the manual's limits.
type pardon string

const (
	// These excuse a send. Once the program has heard of the other payment, judgeNotices wants a person to be told.
	untold    pardon = "Cash that is noted nowhere"
	moment    pardon = "A refund by hand in the moment of comanda's own"
	inTheMail pardon = "A refund by hand whose message is still on its way"
	unread    pardon = "A refund by hand that comanda could not look up"

	// A sum may be too low by that cash, and may let a send through. The program has heard of one payment, not of two.
	lookalike pardon = "Cash whose record looks like a copy"
	// A sum may be too high by that record.
	emptyRecord pardon = "A record of a refund that never reached the customer"
	// A sum may be too low by that refund, but only while its ticket waits for an operator.
	lostResponse pardon = "A pending refund whose response was lost"
	// A repeat counts as a new request there.
	ignoredKey pardon = "A service that ignores keys"
	// The program may lack the decision, and so the goods that have moved for it. Only a restore without the replaced file gets this.
	lostDecision pardon = "A decision that a restore has lost"
)

var allPardons = []pardon{untold, moment, inTheMail, unread, lookalike, emptyRecord, lostResponse, ignoredKey, lostDecision}

// pardon counts a pardon once for an order.
func (w *walk) pardon(o *order, why pardon) {
	if !o.pardoned[why] {
		o.pardoned[why] = true
		w.tell(o, "pardoned: %s", why)
		w.counts.add(string(why))
	}
}

// firstCells returns the first cell of each row in the table under a heading of the manual.
func firstCells(t *testing.T, page, heading string) (cells []string) {
	text, err := os.ReadFile("../../handlers/manual/" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	_, rows, _ := strings.Cut(section, "---|\n")
	for row := range strings.Lines(rows) {
		if strings.HasPrefix(row, "|") {
			cells = append(cells, strings.TrimSpace(strings.Split(row, "|")[1]))
		}
	}
	return cells
}

// The judge pardons nothing that the manual keeps from a shopkeeper, and the manual lists nothing that the judge would not pardon.
func TestPardonsAreTheManualsLimits(t *testing.T) {
	stated := firstCells(t, "limits.md", "What no program can know")
	if pardons := named("", allPardons...); !slices.Equal(stated, pardons) {
		t.Errorf("limits.md has the rows\n%q\nand the judge has the pardons\n%q", stated, pardons)
	}
	if spanish := firstCells(t, "limits.es.md", "Lo que ningún programa puede saber"); len(spanish) != len(allPardons) {
		t.Errorf("limits.es.md has %d rows for %d pardons", len(spanish), len(allPardons))
	}
}
