//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strings"
)

// A restore that can read the file that it replaces loses nothing in silence. Each lost note and each lost decision must
// be among its differences, and neither is pardoned.

// hasRow reports whether a query of the box's file finds something.
func (b *box) hasRow(query string, args ...any) bool {
	text := `SELECT 'found' FROM (` + fmt.Sprintf(query, args...) + `) LIMIT 1`
	return slices.Contains(strings.Fields(strings.Replace(b.mustRun("sql", text), "'found'", "", 1)), "found")
}

// judgeLostNotes runs before the staff repeat anything. Cash that was noted in the gap is in the restored file, or listed.
func (w *walk) judgeLostNotes(g *gap) {
	for _, r := range g.requests {
		o, id := r.order, r.body["id"]
		standsInCash := slices.ContainsFunc(o.payment.payouts, func(p *payout) bool { return p.act == id && p.id == "" && p.stands() })
		if r.body["do"] != "note" || !standsInCash {
			continue
		}
		// The note may be joined with a shop's record that the backup has.
		isKnown := w.box.hasRow(`SELECT 1 FROM comanda_differences WHERE subject = '%[1]s' AND instr(known, ' %[2]s"') > 0
			UNION ALL SELECT 1 FROM movements WHERE order_id = '%[1]s' AND (own_id = '%[2]s' OR teller = 'shop' AND kind <> 'payment')
			UNION ALL SELECT 1 FROM remarks WHERE order_id = '%[1]s' AND says = 'closed' AND instr(names, '"%[2]s"') > 0`, o.id, id)
		if !isKnown {
			w.fault(o, viewDiffers, "the restore has lost the note %s, and does not list it", id)
		}
		w.counts.add("a restore lists a lost note")
	}
}

// loseDecision is for an order that has come again when its money was back, and so is not decided again.
func (w *walk) loseDecision(o *order) {
	switch {
	case !o.replacedRead:
		w.pardon(o, lostDecision)
	case !w.box.hasRow(`SELECT 1 FROM comanda_differences WHERE subject = '%s' AND kind = 'decision'`, o.id):
		w.fault(o, viewDiffers, "the restore has lost its decision, and does not list it")
	default:
		w.counts.add("a restore lists a lost decision")
	}
	o.decisionLost = true
	o.forgetDecision()
}
