//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// The steps in which an application's operator resends tickets, acts on all that match, and prunes.

// resend is a request that has added a copy of a done ticket.
type resend struct {
	path   string
	body   object
	of, as *job
	added  int // the copy's ticket
}

// endedJobs lists the tickets that are done or discarded. From now on their service must not hear of them.
func (w *walk) endedJobs(statuses ...string) []ticket {
	ended := w.ticketsIn(statuses...)
	for _, t := range ended {
		w.app.byID[t.Key].over = true
	}
	return ended
}

// resendJob sends a done ticket again. Its earlier copies must have ended, or the service could not tell them apart.
func (w *walk) resendJob() bool {
	done := those(w.endedJobs("done"), func(t ticket) bool { return w.app.byID[t.Key].source().newest().over })
	if len(done) == 0 {
		return false
	}
	t := oneOf(w, done...)
	of, id := w.app.byID[t.Key], w.newID("S")
	j := &job{id: of.id + ":comanda.resend:" + id, aggregate: of.aggregate, backend: of.backend, dueAt: time.Now(), copyOf: of.source()}
	j.copyOf.copies = append(j.copyOf.copies, j)
	w.expect(j)

	r := resend{path: fmt.Sprintf("/api/tickets/%d/resend", t.ID), body: object{"id": id}, of: of, as: j}
	if !of.backend.atLeastOnce {
		if unasked := w.box.post(r.path, r.body); unasked.status != http.StatusConflict {
			w.giveUpRun(doubled, "the resend of %s needs no confirmation: %.200v", of.id, unasked)
		}
		r.body["confirm"] = "send again"
	}
	a := w.box.post(r.path, r.body)
	w.must(a)
	var added ticket
	w.box.decode(a.body, &added)
	if added.Key != j.id || added.OrderID != t.OrderID || added.Payload != t.Payload {
		w.giveUpRun(viewDiffers, "the resend of %s adds %v", of.id, a)
	}
	r.added = added.ID
	w.app.resends = append(w.app.resends, r)
	if w.chance(50) {
		w.repeatResend(r)
	}
	w.pass(5 * time.Millisecond)
	return true
}

func (w *walk) repeatSomeResend() bool {
	if len(w.app.resends) == 0 {
		return false
	}
	w.repeatResend(oneOf(w, w.app.resends...))
	return true
}

// repeatResend must find the first copy. Once that or the original is pruned, it may be refused.
func (w *walk) repeatResend(r resend) {
	a := w.box.post(r.path, r.body)
	var found ticket
	if a.taken() {
		w.box.decode(a.body, &found)
	}
	switch {
	case a.status == http.StatusOK && found.ID == r.added:
		w.counts.add("a repeated resend finds its copy")
	case a.taken():
		w.giveUpRun(doubled, "the repeat of the resend %s counts as new: %.200v", r.as.id, a)
	case r.of.pruned || r.as.pruned:
		w.counts.add("a repeated resend is refused after pruning")
	default:
		w.breaks(refusesWork, "the repeat of the resend %s gets %v", r.as.id, a)
	}
}

// drawFilter draws a filter that an open ticket matches.
func (w *walk) drawFilter(open []ticket) object {
	t := oneOf(w, open...)
	if stopped := those(open, ticket.stopped); len(stopped) > 0 && w.chance(70) {
		t = oneOf(w, stopped...)
	}
	return oneOf(w, object{"effect_type": t.Effect}, object{"effect_type": t.Effect, "status": t.Status},
		object{"status": t.Status}, object{"aggregate_id": t.OrderID})
}

func (act bulkAct) matches(j *job, status string) bool {
	has := object{"effect_type": j.backend.name, "aggregate_id": j.aggregate, "status": status}
	for name, wanted := range act.match {
		if has[name] != wanted {
			return false
		}
	}
	return true
}

// retryMatching first has the staff resolve what has happened, since their confirmation would have it happen again.
func (w *walk) retryMatching() bool {
	for _, t := range w.ticketsIn("review", "dead") {
		j := w.app.byID[t.Key]
		if j.key != "" {
			w.seeToJob(t)
		}
	}
	words := oneOf(w, object{}, object{"confirm": "send again"})
	return w.onMatchingJobs("retry", words, func(j *job) { j.triesBefore = len(j.visits) })
}

func (w *walk) discardMatching() bool {
	return w.onMatchingJobs("discard", object{"reason": "not wanted"}, func(j *job) {
		j.dropped, j.over, j.endedAt = true, true, time.Now()
	})
}

// onMatchingJobs previews an act and carries it out a little later, when more tickets match. It tells took of each job that
// the act has taken.
func (w *walk) onMatchingJobs(do string, words object, took func(*job)) bool {
	open := w.ticketsIn("pending", "review", "dead")
	if len(open) == 0 {
		return false
	}
	act := bulkAct{do, w.drawFilter(open), words}
	preview := w.previewBulk(act)
	w.judgePreview(act, preview, open)
	w.addJobs(2, oneOf(w, noFailure, w.drawFlaw()))
	w.pass(w.upTo(3 * time.Second))

	// What the act sets free may reach the service before its answer reaches the staff.
	for _, one := range preview.Tickets {
		j := w.app.byID[one.Key]
		j.underAct, j.backend.awaited = do, nil
	}
	done, a := w.carryBulk(act, preview)
	for _, one := range preview.Tickets {
		w.app.byID[one.Key].underAct = ""
	}
	if !a.taken() {
		w.breaks(refusesWork, "%v gets %v", act, a)
	}
	for _, one := range done.Tickets {
		took(w.app.byID[one.Key])
		w.counts.add("all that match: " + do + " of an application's ticket")
	}
	w.judgeLeftOut(act, preview, done)
	return true
}

// judgePreview holds that a preview has only tickets that match, and of these all that have stopped.
func (w *walk) judgePreview(act bulkAct, preview report, open []ticket) {
	for _, one := range preview.Tickets {
		if !act.matches(w.app.byID[one.Key], one.State) {
			w.breaks(viewDiffers, "the preview of %v has %s, which is %s", act, one.Key, one.State)
		}
	}
	for _, t := range those(open, ticket.stopped) {
		j := w.app.byID[t.Key]
		if !act.matches(j, t.Status) {
			continue
		}
		j.backend.judgeStop(j, t)
		j.stopped = true
		w.judgeConfirmation(act, preview, t)
		needsNoMore := act.do == "discard" || act.words["confirm"] != nil || j.backend.atLeastOnce
		refusal := preview.refusal(t.ID)
		if !preview.takes(t.ID) && (refusal == "" || needsNoMore) {
			w.breaks(refusesWork, "the preview of %v lacks %s: %q", act, t.Key, refusal)
		}
	}
}

// judgeLeftOut holds that an act takes each ticket of its preview that has stood still since.
func (w *walk) judgeLeftOut(act bulkAct, preview, done report) {
	for _, t := range w.ticketsIn("review", "dead") {
		stoodStill := slices.ContainsFunc(preview.Tickets, func(one reported) bool { return one.ID == t.ID && one.State == t.Status })
		if stoodStill && !done.takes(t.ID) {
			w.breaks(refusesWork, "%v leaves %s out, which is still %s", act, t.Key, t.Status)
		}
	}
}

// pruneJobs prunes all that has ended, and then repeats some keys that were pruned, now or earlier.
func (w *walk) pruneJobs() bool {
	ended, stopped := w.endedJobs("done", "discarded"), w.ticketsIn("review", "dead")
	if len(ended) == 0 {
		return false
	}
	w.box.mustRun("prune", "--bodies-days", "0", "--tickets-days", "0", "--hurry")
	kept := map[string]bool{}
	for _, t := range w.ticketsIn("pending", "processing", "review", "dead", "done", "discarded") {
		kept[t.Key] = true
	}
	for _, t := range those(stopped, func(t ticket) bool { return !kept[t.Key] }) {
		w.breaks(lostAcknowledged, "%s is pruned while it is %s", t.Key, t.Status)
	}
	spared := map[*backend]int{}
	for _, t := range ended {
		j := w.app.byID[t.Key]
		if !kept[t.Key] {
			j.pruned, w.app.pruned = true, append(w.app.pruned, t)
			continue
		}
		spared[j.backend]++
		testsLookups := j.backend.findsKeys && t.Status == "done" && spared[j.backend] == 1
		if !testsLookups {
			w.breaks(neverEnds, "%s is %s, and is not pruned", t.Key, t.Status)
		}
	}
	for range min(3, len(w.app.pruned)) {
		w.repeatPruned(oneOf(w, w.app.pruned...))
	}
	return true
}

// repeatPruned adds a pruned ticket again, by the API and by an INSERT.
func (w *walk) repeatPruned(t ticket) {
	j := w.app.byID[t.Key]
	a := w.box.post("/api/tickets", j.request())
	w.must(a)
	var known struct {
		Pruned bool
		Status string
	}
	w.box.decode(a.body, &known)
	if a.status != http.StatusOK || !known.Pruned || known.Status != t.Status {
		w.giveUpRun(doubled, "%s was %s and pruned, and its repeat gets %.300v", t.Key, t.Status, a)
	}
	added, err := w.box.insert(t)
	if err != nil {
		w.giveUpRun(refusesWork, "an INSERT of the pruned %s fails: %v", t.Key, err)
	}
	if added {
		w.giveUpRun(doubled, "an INSERT of the pruned %s adds a ticket", t.Key)
	}
	w.counts.add("a pruned key is repeated, whose ticket was " + t.Status)
}
