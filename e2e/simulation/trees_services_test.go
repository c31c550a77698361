//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// linesAtOnce is the max-runs of an order's lines, for each depot.
const linesAtOnce = 2

// A request names its step by a path such as /lines1/pack/label. An undo takes back every step at or below its path.
type treeRequest struct {
	Run, Path string
	Undo      bool
}

// forest is an application with trees and chains, and the one service behind all their steps.
type forest struct {
	*service
	honoursKeys, findsKeys bool
	trees                  []*tree
	byRun                  map[string]*tree
	doneKeys               map[string]bool
}

// tree is an order or a subscription, as the application and the service know it.
type tree struct {
	key, workflow, account string
	depot                  string
	size                   int    // its lines, or its months
	rejected               string // a path, or ""
	steps, undos           []string
	lostSteps              []string // those that happened between a backup and its restore
	parkedSteps            []string // those of which the operator has said that they have not happened
	wasCancelled           bool
	wasRestored            bool
}

func (w *walk) openTrees() {
	defer w.turn("trees")()
	w.forest = &forest{honoursKeys: w.chance(50), findsKeys: w.chance(50), byRun: map[string]*tree{}, doneKeys: map[string]bool{}}
	w.forest.service = w.add(&service{name: "steps", inHouse: true, mishaps: plainMishaps, answer: w.respondToTree})
}

func (w *walk) treeSettings() string {
	text := fmt.Sprintf("retry-budget = 4\nretry-max = '1m'\n[effect.do]\nurl = '%s/do'\nverbatim = true\ntimeout = '5s'\n", w.forest.url())
	if w.forest.honoursKeys {
		text += "key-ttl = '24h'\n"
	}
	if w.forest.findsKeys {
		text += fmt.Sprintf("lookup-url = '%s/?key={key}'\n", w.forest.url())
	}
	text += `[workflow.order]
exclusive = "queue"
[workflow.subscription]
exclusive = "queue"
again = '.input | if .month + 1 < .size then .month += 1 else null end'
[workflow.line]
max-runs-by = '.input.depot'
`
	text += fmt.Sprintln("max-runs =", linesAtOnce)
	const sends, undoes = "effect = 'do'", "undo = 'do'"
	step := func(workflow, name, index string, keys ...string) {
		members := fmt.Sprintf(`run: .input.run, depot: .input.depot, path: "\(.input.path)/%s%s"`, name, index)
		text += fmt.Sprintf("[[workflow.%s.step]]\nname = %q\npayload = '{%s}'\n%s\n", workflow, name, members, strings.Join(keys, "\n"))
		if slices.Contains(keys, undoes) {
			text += fmt.Sprintf("undo-payload = '{%s, undo: true}'\n", members)
		}
	}
	step("order", "charge", "", sends, undoes)
	step("order", "lines", `\(.item)`, "workflow = 'line'", undoes, "after = ['charge']", "each = '[range(.input.size)]'", "parallel = 2")
	step("order", "ship", "", sends, "after = ['lines']", "pivot = true")
	step("line", "reserve", "", sends, undoes)
	step("line", "pack", "", "workflow = 'box'", undoes, "after = ['reserve']")
	step("box", "label", "", sends, undoes, "delay = '5s'")
	step("subscription", "month", `\(.input.month)`, "workflow = 'invoice'", "delay = '20s'")
	step("invoice", "bill", "", sends)
	return text
}

// paths are those of all its steps that send.
func (t *tree) paths() (all []string) {
	if t.workflow == "subscription" {
		for month := range t.size {
			all = append(all, fmt.Sprintf("/month%d/bill", month))
		}
		return all
	}
	for line := range t.size {
		all = append(all, fmt.Sprintf("/lines%d/reserve", line), fmt.Sprintf("/lines%d/pack/label", line))
	}
	return append(all, "/charge", "/ship")
}

func (t *tree) hasDone(r treeRequest) bool {
	if r.Undo {
		return slices.Contains(t.undos, r.Path)
	}
	return slices.Contains(t.steps, r.Path)
}

// standing are the steps that have happened, and are not undone.
func (t *tree) standing() []string {
	return those(t.steps, func(path string) bool {
		return !slices.ContainsFunc(t.undos, func(undo string) bool { return strings.HasPrefix(path, undo) })
	})
}

func (w *walk) respondToTree(request *http.Request, body []byte, m mishap) reply {
	f := w.forest
	isLookup := request.Method == http.MethodGet
	if m != "" && (isLookup || chance(f.dice, 50)) {
		return reply{mishap: m}
	}
	done := ok(object{"id": "done"})
	done.mishap = m
	if isLookup && f.doneKeys[request.URL.Query().Get("key")] {
		return done
	}
	if isLookup {
		return nowhere
	}
	var asked treeRequest
	check(json.Unmarshal(body, &asked))
	t, key := f.byRun[asked.Run], request.Header.Get("Idempotency-Key")
	switch {
	case f.honoursKeys && f.doneKeys[key]:
		return done
	case asked.Undo:
		w.judgeTreeUndo(t, asked.Path)
		t.undos = append(t.undos, asked.Path)
	case asked.Path == t.rejected:
		return reply{status: http.StatusUnprocessableEntity, body: object{"message": "declined"}, mishap: m}
	default:
		w.judgeTreeStep(t, asked.Path)
		t.steps = append(t.steps, asked.Path)
	}
	f.doneKeys[key] = true
	w.judgeTurn(t)
	w.judgeLimit(t, asked.Path)
	return done
}

func (w *walk) faultOfTree(t *tree, broken rule, format string, args ...any) {
	w.breaks(broken, "%s: %+v", fmt.Sprintf(format, args...), *t)
}

func (w *walk) judgeTreeStep(t *tree, path string) {
	line, _, _ := strings.Cut(path[1:], "/")
	isRolledBack := func(undo string) bool { return undo == "/charge" || strings.HasPrefix(undo, "/"+line) }
	switch {
	case slices.Contains(t.steps, path):
		w.faultOfTree(t, doubled, "%s happens again", path)
	case slices.ContainsFunc(t.undos, isRolledBack):
		w.faultOfTree(t, outOfTurn, "%s happens after its rollback has begun", path)
	case path == "/ship" && len(t.standing()) < len(t.paths())-1:
		w.faultOfTree(t, outOfTurn, "it is shipped without all its steps")
	case t.workflow == "subscription" && slices.Index(t.paths(), path) != len(t.steps):
		w.faultOfTree(t, outOfTurn, "%s is not the next month", path)
	}
}

func (w *walk) judgeTreeUndo(t *tree, undo string) {
	covered := those(t.paths(), func(path string) bool { return strings.HasPrefix(path, undo) })
	w.counts.add(fmt.Sprint("an undo is for a whole child: ", !slices.Contains(covered, undo)))
	for _, path := range covered {
		if !slices.Contains(t.standing(), path) {
			w.faultOfTree(t, wronglyCompensated, "%s is undone, and %s does not stand", undo, path)
		}
	}
	isEarlyVoid := undo == "/charge" && len(t.standing()) > 1
	if isEarlyVoid || slices.Contains(t.steps, "/ship") {
		w.faultOfTree(t, wronglyCompensated, "%s is undone below a step that stands", undo)
	}
}

// judgeTurn is called for each effect. A restore may have lost the cancellation that let a later run begin.
func (w *walk) judgeTurn(t *tree) {
	for _, later := range w.forest.trees[slices.Index(w.forest.trees, t)+1:] {
		isRival := later.account == t.account && later.workflow == t.workflow
		mayHaveLostItsEnd := t.wasRestored && t.wasCancelled
		if isRival && len(later.steps) > 0 && !mayHaveLostItsEnd {
			w.faultOfTree(t, outOfTurn, "it goes on after %s has begun", later.key)
		}
	}
}

// judgeLimit counts the lines of a depot that are reserved and not yet labelled. A restored database may not know that a line has
// begun since its backup, and then gives that place to another line. A line whose label is parked has freed its place, and needs
// one again to send that label.
func (w *walk) judgeLimit(t *tree, sent string) {
	var underWay []string
	for _, rival := range w.forest.trees {
		for _, path := range rival.standing() {
			line, isReserved := strings.CutSuffix(path, "/reserve")
			label := line + "/pack/label"
			holdsPlace := !slices.Contains(rival.steps, label)
			if slices.Contains(rival.parkedSteps, label) {
				holdsPlace = rival == t && sent == label
			}
			if isReserved && holdsPlace && rival.depot == t.depot && !slices.Contains(rival.lostSteps, path) {
				underWay = append(underWay, rival.key+line)
			}
		}
	}
	if len(underWay) > linesAtOnce {
		w.faultOfTree(t, outOfTurn, "its depot has too many lines under way: %v", underWay)
	}
}

func (w *walk) judgeTreeEnd(t *tree, state string) {
	w.counts.add("a tree's end is judged: " + t.workflow + " " + state)
	switch {
	case state == "completed" && len(t.standing()) < len(t.paths()):
		w.faultOfTree(t, falselyDone, "it is completed")
	case state == "completed":
	case t.rejected == "" && !t.wasCancelled:
		w.faultOfTree(t, lostAcknowledged, "it is %s, and nothing has failed", state)
	case t.workflow == "order" && len(t.standing()) > 0 && !slices.Contains(t.steps, "/ship"):
		w.faultOfTree(t, notCompensated, "it is %s", state)
	}
}
