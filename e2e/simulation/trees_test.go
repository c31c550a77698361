//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// treeTroubles are the steps that may also be taken between a backup and its restore.
var treeTroubles = []step{
	{"start a tree or a chain", 20, ordinary, (*walk).startTree},
	{"start trees while the service loses responses", 15, ordinary, (*walk).startTreesInTrouble},
	{"cancel a run of a tree", 20, ordinary, (*walk).cancelInTree},
	{"see to the trees that wait", 35, ordinary, (*walk).seeToTrees},
	{"the box goes down during trees", 8, ordinary, (*walk).strikeTrees},
}

var treeSteps = append([]step{
	{"a second relay plans trees, or stops", 4, ordinary, (*walk).toggleRunRelay},
	{"restore a backup with unfinished trees", 8, ordinary, (*walk).restoreTrees},
}, treeTroubles...)

func (w *walk) startTree() bool {
	t := &tree{workflow: oneOf(w, "order", "order", "subscription"), account: oneOf(w, "ana", "bea", "cruz"), size: oneOf(w, 1, 2, 3)}
	t.depot = oneOf(w, "north", "north", "north", "south")
	t.key = w.newID(t.workflow + "-")
	if w.chance(30) {
		t.rejected = oneOf(w, t.paths()...)
	}
	w.forest.trees = append(w.forest.trees, t)
	w.forest.byRun[t.key] = t
	w.addTree(t)
	return true
}

func (w *walk) addTree(t *tree) {
	input := object{"run": t.key, "depot": t.depot, "path": "", "size": t.size, "month": 0}
	w.must(w.box.post("/api/tickets", object{"aggregate_id": t.account, "effect_type": t.workflow, "idempotency_key": t.key, "payload": input}))
}

// startSomeTrees returns while they are under way.
func (w *walk) startSomeTrees() {
	w.startTree()
	w.startTree()
	w.pass(w.upTo(oneOf(w, time.Second, 7*time.Second, 30*time.Second)))
}

func (w *walk) startTreesInTrouble() bool {
	w.startSomeTrees()
	w.forest.flaky += oneOf(w, 1, 2, 5)
	return true
}

func (w *walk) strikeTrees() bool {
	w.startSomeTrees()
	if w.chance(50) {
		w.box.kill(true, true, 1+w.dice.IntN(60)) // in the middle of a later write
		return true
	}
	w.strikeWith(oneOf(w, func() { w.box.kill(true, true, 0) }, w.box.machine.CutPower))
	return true
}

// shownRun is any run of a tree, as the API shows it.
type shownRun struct {
	listedRun
	Input treeRequest
	Steps []struct {
		Tickets, Undos []shownTicket
	}
}

type shownTicket struct {
	ID      int `json:"ticket_id"`
	ChildID int `json:"child_id"`
	Status  string
}

func (w *walk) showRun(id int) (r shownRun, t *tree) {
	w.box.get(fmt.Sprint("/api/runs/", id), &r)
	return r, w.forest.byRun[r.Input.Run]
}

// cancelInTree may be refused at a pivot.
func (w *walk) cancelInTree() bool {
	w.startSomeTrees()
	running := items[listedRun](w.box, "/api/runs?state=running&")
	if len(running) == 0 {
		return false
	}
	for _, l := range running {
		if l.Queued {
			w.counts.add("a run of a tree is queued: " + l.Workflow)
		}
	}
	r, t := w.showRun(oneOf(w, running...).ID)
	t.wasCancelled = true
	return w.box.post(fmt.Sprint("/api/runs/", r.ID, "/cancel"), object{}).taken()
}

// seeToTrees goes by the list of waiting runs alone, so a cause that it lacks keeps its tree from ending.
func (w *walk) seeToTrees() bool {
	for round := range 10 {
		w.pass(3 * time.Second)
		waiting := items[listedRun](w.box, "/api/runs?waiting=true&")
		if len(waiting) == 0 {
			return round > 0
		}
		for _, l := range waiting {
			w.answerRun(w.showRun(l.ID))
		}
	}
	return true
}

func (w *walk) answerRun(r shownRun, t *tree) {
	path := fmt.Sprint("/api/runs/", r.ID)
	w.counts.add("a run of a tree waits: " + r.WaitsFor)
	switch {
	case r.WaitsFor == "", r.WaitsFor == "child": // an earlier answer has changed it
	case r.WaitsFor == "restored" && (len(t.undos) > 0 || w.chance(25)):
		t.wasCancelled = true
		if !w.box.post(path+"/cancel", object{}).taken() { // its pivot is in doubt
			w.answerTickets(r, t, "in_flight", "in_doubt")
		}
	case r.WaitsFor == "restored", r.WaitsFor == "late_pivot" && t.wasRestored, r.WaitsFor == "child_failed" && t.workflow == "subscription":
		w.box.post(path+"/continue", object{})
	case r.WaitsFor == "uncompensated" && t.mayBeBilledLate():
		w.box.post(path+"/dismiss", object{})
	case r.WaitsFor == "in_doubt", r.WaitsFor == "parked", r.WaitsFor == "refused":
		w.answerTickets(r, t, r.WaitsFor)
	default:
		w.faultOfTree(t, needlessQuestion, "run %d waits: %s", r.ID, r.WaitsFor)
	}
}

// mayBeBilledLate reports whether a bill, which has no undo, may have turned out done after a cancellation.
func (t *tree) mayBeBilledLate() bool {
	return t.workflow == "subscription" && t.wasCancelled && len(t.steps) > 0
}

// answerTickets asks the service about a run's own tickets in some states.
func (w *walk) answerTickets(r shownRun, t *tree, states ...string) {
	for _, s := range r.Steps {
		for _, shown := range slices.Concat(s.Tickets, s.Undos) {
			if shown.ChildID != 0 || !slices.Contains(states, shown.Status) {
				continue
			}
			path := fmt.Sprint("/api/tickets/", shown.ID)
			var stored ticket
			w.box.get(path, &stored)
			var asked treeRequest
			check(json.Unmarshal([]byte(stored.Payload), &asked))
			switch {
			case stored.Effect != "do":
				w.faultOfTree(t, needlessQuestion, "the start of a child is %s: %s", shown.Status, stored.Detail)
			case shown.Status == "in_doubt", shown.Status == "in_flight":
				if !t.hasDone(asked) && !asked.Undo {
					t.parkedSteps = append(t.parkedSteps, asked.Path)
				}
				w.box.post(path+"/resolve", object{"happened": t.hasDone(asked), "reason": "asked"})
			case asked.Path == t.rejected:
				w.box.post(path+"/discard", object{"reason": "declined"})
			default:
				w.box.post(path+"/retry", object{})
			}
		}
	}
}

func (w *walk) restoreTrees() bool {
	w.startSomeTrees()
	stepsInBackup := map[*tree]int{}
	for _, t := range w.forest.trees {
		stepsInBackup[t] = len(t.steps)
	}
	backup := w.box.backUp()
	inBackup := len(w.forest.trees)
	for n := range 3 {
		end := w.turn("gap ", n)
		w.takeOneOf(treeTroubles)
		w.pass(w.upTo(20 * time.Second))
		end()
	}
	w.box.restore(backup, w.chance(50))
	w.box.remove(backup + "*")
	for _, t := range w.forest.trees {
		t.wasRestored = true
		t.lostSteps = append(t.lostSteps, t.steps[stepsInBackup[t]:]...)
	}
	w.box.start()
	for _, t := range w.forest.trees[inBackup:] {
		w.addTree(t)
	}
	if w.chance(50) {
		w.seeToTrees()
	}
	w.box.mustRun("restore", "--caught-up", "--yes")
	return true
}

func (w *walk) unfinishedRuns() []listedRun {
	return append(items[listedRun](w.box, "/api/runs?state=running&"), items[listedRun](w.box, "/api/runs?state=rolling_back&")...)
}

// finishTrees ends all faults, and has the operator answer until every run has ended.
func (w *walk) finishTrees() {
	w.forest.flaky = 0
	w.box.heal()
	w.pass(time.Minute)
	for round := 0; len(w.unfinishedRuns()) > 0; round++ {
		if round == 300 {
			w.giveUpRun(neverEnds, "the operator can't end these runs: %+v", w.unfinishedRuns())
		}
		w.seeToTrees()
		w.pass(20 * time.Second)
	}
	for _, t := range w.forest.trees {
		found := items[listedRun](w.box, "/api/runs?key="+t.key+"&")
		if len(found) == 0 {
			w.giveUpRun(lostAcknowledged, "%s has no run", t.key)
		}
		w.judgeTreeEnd(t, found[0].State)
	}
}
