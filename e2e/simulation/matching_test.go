//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// report is the program's answer to an act on all that match, or to its preview.
type report struct {
	Tickets, Refused []reported
	Previewed        string
}

type reported struct {
	ID            int
	Key           string `json:"idempotency_key"`
	State, Reason string
}

func (r report) takes(id int) bool {
	return slices.ContainsFunc(r.Tickets, func(one reported) bool { return one.ID == id })
}

// refusal is empty if the report does not refuse the ticket.
func (r report) refusal(id int) string {
	for _, one := range r.Refused {
		if one.ID == id {
			return one.Reason
		}
	}
	return ""
}

// bulkAct is a retry or a discard of all tickets that match.
type bulkAct struct {
	do    string
	match object
	words object // the reason and the confirmation
}

func (w *walk) postBulk(act bulkAct, more object) (r report, a answer) {
	body := object{"match": act.match}
	maps.Copy(body, act.words)
	maps.Copy(body, more)
	a = w.box.post("/api/tickets/"+act.do, body)
	if a.taken() {
		w.box.decode(a.body, &r)
	}
	return r, a
}

func (w *walk) previewBulk(act bulkAct) report {
	preview, a := w.postBulk(act, object{"preview": true})
	if !a.taken() {
		w.breaks(refusesWork, "the preview of %v gets %v", act, a)
	}
	return preview
}

// carryBulk holds that an act takes no ticket beyond its preview.
func (w *walk) carryBulk(act bulkAct, preview report) (report, answer) {
	done, a := w.postBulk(act, object{"previewed": preview.Previewed})
	for _, one := range done.Tickets {
		if !preview.takes(one.ID) {
			w.breaks(viewDiffers, "%v takes %s, which its preview did not", act, one.Key)
		}
	}
	return done, a
}

// postOnTicket acts on one ticket of a shop. With --matching, a refund or a change of stock often goes by a filter.
func (w *walk) postOnTicket(t ticket, do string, body object) answer {
	hasBulkForm := do == "retry" || do == "discard"
	if w.matching && hasBulkForm && !t.handsOn() && w.chance(70) {
		a, settled := w.postByFilter(t, do, body)
		if settled {
			return a
		}
		w.counts.add("all that match: the staff name the ticket after all")
	}
	return w.box.post(fmt.Sprintf("/api/tickets/%d/%s", t.ID, do), body)
}

// postByFilter answers as the act on that one ticket would. It settles nothing if the preview shows other tickets than the
// staff mean, or if the ticket has moved since the preview.
func (w *walk) postByFilter(t ticket, do string, body object) (a answer, settled bool) {
	act := bulkAct{do, object{"aggregate_id": t.OrderID, "effect_type": t.Effect, "before": t.ID + 1}, body}
	if t.stopped() && w.chance(50) {
		act.match["status"] = t.Status
	}
	preview := w.previewBulk(act)
	takesOthers := slices.ContainsFunc(preview.Tickets, func(one reported) bool { return one.ID != t.ID })
	refusal := preview.refusal(t.ID)
	if takesOthers || (!preview.takes(t.ID) && refusal == "") {
		return a, false
	}
	w.judgeConfirmation(act, preview, t)

	done, a := w.carryBulk(act, preview)
	switch {
	case done.takes(t.ID):
		w.counts.add("all that match: " + do + " of " + t.target())
		return a, true
	case refusal != "":
		w.counts.add("all that match: a refused " + do + " of " + t.target())
		return answer{status: http.StatusConflict, body: []byte(refusal)}, true
	case !a.repeated && w.previewBulk(act).Previewed == preview.Previewed:
		w.breaks(refusesWork, "%v leaves %s out, although its preview is the same: %v", act, t.Key, a)
	}
	return a, false
}

// judgeConfirmation holds that a filter gets no ticket out of review more easily than its number does.
func (w *walk) judgeConfirmation(act bulkAct, preview report, t ticket) {
	inReview := slices.ContainsFunc(preview.Tickets, func(one reported) bool { return one.ID == t.ID && one.State == "review" })
	onlyLookedUp := t.AcceptedAt != 0
	switch {
	case !inReview:
	case w.app != nil && w.app.byID[t.Key].backend.atLeastOnce:
	case act.do == "retry" && act.words["confirm"] == nil && !onlyLookedUp:
		w.breaks(viewDiffers, "%v would send %s from review without a confirmation", act, t.Key)
	case act.do == "discard" && w.app == nil:
		w.breaks(viewDiffers, "%v would discard %s, although nobody has said whether it happened", act, t.Key)
	}
}
