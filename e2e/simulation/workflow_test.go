//go:build integration

package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// workflows is an application that starts runs on the box, without a shop. Its walk has a table of steps of its own.
type workflows struct {
	flows    []*flow
	runs     []*flowRun
	byKey    map[string]*flowRun
	services []*stepService
	wallet   *wallet
	escrow   *escrow
}

// flowRun is a run, as the application, its operator and its services know it.
type flowRun struct {
	key        string
	flow       *flow
	items      int
	hasCoupon  bool
	hasCarrier bool
	startedAt  time.Time

	calls           map[callRef]*stepCall
	story           []string
	mayStop         bool      // a required step was refused or discarded, or the operator has cancelled the run
	cancelledAt     time.Time // zero after a restore, which may have lost the cancellation
	isHeld          bool      // it has an undo, and nobody has continued or cancelled it since the last restore
	wasRestored     bool      // so a send of the lost database may be in doubt
	wasResumed      bool      // it went forward again after a rollback had withdrawn steps
	wasDismissed    bool      // the operator has seen the steps that its end has left done
	undoSeen        bool      // a service has been asked for an undo
	mayDiffer       bool      // a file that a restore replaced may have stopped it, so it may wait for its number
	hasReplacedFile bool      // a restore has compared it with the file that it replaced
	mustDiffer      bool      // the file that the last restore replaced had begun its rollback since the backup
	isPaidInTime    bool      // before anything could stop it
	judged          bool      // its end, since the last restore
	faulty          bool

	isCancelledUnseen bool // by an operator who has not read its done steps
	hasCancelTicket   bool // though a restore may have lost it
}

// troubleSteps are those that may also be taken between a backup and its restore.
var troubleSteps = []step{
	{"start a run", 30, ordinary, (*walk).startSomeRun},
	{"start runs while services lose responses", 20, ordinary, (*walk).startRunsInTrouble},
	{"a step is rejected after a lost response", 15, ordinary, (*walk).rejectAfterDoubt},
	{"a step's service is down", 3, ordinary, (*walk).closeStepService},
	{"see to the runs that wait", 25, ordinary, (*walk).seeToRuns},
	{"cancel a run", 10, ordinary, (*walk).cancelSomeRun},
	{"cancel a run by a ticket", 6, ordinary, (*walk).cancelByTicket},
	{"cancel a run behind a backlog of signals", 4, ordinary, (*walk).cancelBehindSignals},
	{"start a run that awaits its payment", 20, ordinary, (*walk).startPrepaid},
	{"pay a run", 15, ordinary, (*walk).paySomeRun},
	{"cancel the runs of a workflow", 4, ordinary, (*walk).cancelByFilter},
	{"cancel a run during a step's outage", 15, ordinary, (*walk).cancelDuringOutage},
	{"the box goes down during runs", 5, ordinary, (*walk).strikeRuns},
}

var workflowSteps = append([]step{
	{"a second relay plans runs, or stops", 3, ordinary, (*walk).toggleRunRelay},
	{"restore a backup with unfinished runs", 4, ordinary, (*walk).restoreRuns},
	{"restore a backup with sleeping runs", 2, ordinary, (*walk).restoreSleepingRuns},
	{"the runs come to rest", 2, ordinary, (*walk).calmRuns},
	{"rerun an ended run", 5, ordinary, (*walk).rerunTopUp},
	{"recover from a bad deploy", 4, ordinary, (*walk).recoverFromBadDeploy},
}, troubleSteps...)

func (w *walk) runWorkflows() { w.runSteps(w.workflowSettings(), workflowSteps, w.finishRuns) }

// runSteps starts the box, and takes steps of a table for the scenario's days.
func (w *walk) runSteps(settings string, table []step, finish func()) {
	w.box.save("comanda.toml", settings)
	w.box.start()
	calendar := w.stream("calendar")
	for round, due := 0, time.Duration(0); due < time.Duration(w.days*float64(day)); round++ {
		end := w.turn("round ", round)
		due += upTo(calendar, pick(calendar, 10*time.Second, time.Minute, 5*time.Minute))
		w.pass(max(0, time.Until(w.began.Add(due))))
		w.takeOneOf(table)
		end()
		if len(w.broken) > 0 && !w.goOn {
			return
		}
	}
	defer w.turn("calm")()
	finish()
}

func (w *walk) takeOneOf(table []step) {
	s := w.draw(table, func(i int) int {
		if w.wantsOften(table[i]) {
			return 40
		}
		return table[i].weight
	})
	fmt.Fprintln(w.history, "step", w.turnName, s.name)
	w.take(s, 0)
}

func (w *walk) startSomeRun() bool {
	w.startRun()
	return true
}

func (w *walk) startRun() *flowRun {
	checkout, signup := w.flows.flows[0], w.flows.flows[1]
	dispatch, booking := w.flows.flows[2], w.flows.flows[3]
	return w.startRunOf(oneOf(w, checkout, checkout, checkout, signup, dispatch, dispatch, dispatch, booking))
}

func (w *walk) startRunOf(f *flow) *flowRun {
	r := w.newRun(f)
	w.addRun(r)
	return r
}

func (w *walk) newRun(f *flow) *flowRun {
	r := &flowRun{flow: f, items: oneOf(w, 0, 1, 2, 3),
		hasCoupon: w.chance(50), hasCarrier: w.chance(85), startedAt: time.Now(), calls: map[callRef]*stepCall{}}
	r.key = w.newID(r.flow.name + "-")
	for _, s := range r.flow.steps {
		for item := range r.width(s) {
			r.calls[callRef{Step: s.name, Item: item}] = &stepCall{step: s, refused: w.chance(s.refusedPercent)}
			if s.hasUndo {
				r.calls[callRef{Step: s.name, Item: item, Undo: true}] = &stepCall{step: s, refused: w.chance(10)}
			}
		}
	}
	w.flows.runs = append(w.flows.runs, r)
	w.flows.byKey[r.key] = r
	return r
}

func (w *walk) addRun(r *flowRun) {
	input := object{"run": r.key, "items": r.items, "coupon": r.hasCoupon, "carrier": r.hasCarrier}
	w.tellRun(r, "the application adds it: %v", input)
	w.must(w.box.post("/api/tickets", object{"aggregate_id": r.key, "effect_type": r.flow.name, "idempotency_key": r.key, "payload": input}))
}

func (w *walk) startRunsInTrouble() bool {
	for range oneOf(w, 1, 3) {
		r := w.startRun()
		for range 2 {
			w.someServiceOf(r).flaky += oneOf(w, 1, 1, 2, 5)
		}
	}
	return true
}

// rejectAfterDoubt has the operator look soon, since a later crash or restore would excuse a wait.
func (w *walk) rejectAfterDoubt() bool {
	r := w.startRun()
	s := w.someServiceOf(r)
	c := r.calls[callRef{Step: s.name}]
	if c == nil || c.requests > 0 {
		return false
	}
	c.refused = true
	s.flaky++
	w.pass(time.Minute)
	w.seeToRuns()
	return true
}

func (w *walk) someServiceOf(r *flowRun) *stepService {
	return oneOf(w, those(w.flows.services, func(s *stepService) bool { return slices.Contains(r.flow.steps, s.step) })...)
}

func (w *walk) closeStepService() bool {
	oneOf(w, w.flows.services...).flaky += 20
	return true
}

// strikeRuns kills the processes or cuts the power while steps are planned and sent.
func (w *walk) strikeRuns() bool {
	w.startRun()
	w.startRun()
	if w.chance(50) {
		w.box.kill(true, true, 1+w.dice.IntN(60)) // in the middle of a later write
		return true
	}
	w.pass(w.upTo(time.Second))
	w.strikeWith(oneOf(w, func() { w.box.kill(true, true, 0) }, w.box.machine.CutPower))
	return true
}

func (w *walk) toggleRunRelay() bool {
	w.box.setRelay(!w.box.hasRelay())
	return true
}

// restoreRuns goes back to a backup after which runs have started, gone on and been rolled back. As the manual says, the
// application adds the lost runs and payments again before --caught-up.
func (w *walk) restoreRuns() bool {
	w.startRun()
	w.startRun()
	w.startRunOf(w.prepaid())
	deal := w.newID("deal-")
	if w.chance(60) {
		w.addEscrow(deal)
	}
	w.pass(w.upTo(oneOf(w, time.Second, 30*time.Second)))
	backup := w.box.backUp()
	w.addEscrow(deal)
	inBackup := len(w.flows.runs)
	pastPivot := those(w.flows.runs, (*flowRun).isPastPivot) // the lost database can't have rolled these back
	goingForward := those(w.flows.runs, func(r *flowRun) bool { return !r.mayStop && r.payment() == nil })
	for _, r := range w.flows.runs {
		w.tellRun(r, "a backup is made")
	}
	if w.chance(60) {
		w.pay(w.flows.runs[inBackup-1])
	}
	for n := range 5 {
		end := w.turn("gap ", n)
		w.takeOneOf(troubleSteps)
		w.pass(w.upTo(30 * time.Second))
		end()
	}

	fileLost := w.chance(50)
	w.box.restore(backup, fileLost)
	w.box.remove(backup + "*")
	for i, r := range w.flows.runs {
		w.tellRun(r, "the backup is restored; the replaced file is lost: %v", fileLost)
		wentForward := slices.Contains(goingForward, r) || (i >= inBackup && r.payment() == nil)
		r.mayDiffer = r.mayDiffer || (!fileLost && (r.mayStop || r.payment() != nil))
		r.hasReplacedFile = r.hasReplacedFile || !fileLost
		r.mustDiffer = !fileLost && wentForward && r.undoSeen && !r.wasResumed
		r.cancelledAt = time.Time{}
		r.judged = false
		r.wasRestored = true
		r.isHeld = r.flow.hasUndo() && !slices.Contains(pastPivot, r)
	}
	w.box.start()
	for _, r := range w.flows.runs[inBackup:] {
		w.addRun(r)
	}
	w.addEscrow(deal)
	w.reportDelivery(deal)
	if w.chance(50) {
		w.repeatPayments()
	}
	w.pass(w.upTo(oneOf(w, time.Millisecond, time.Minute)))
	if w.chance(50) {
		w.decideAllAfterRestore()
	}
	if w.chance(50) {
		w.seeToRuns()
	}
	w.repeatPayments()
	w.box.mustRun("restore", "--caught-up", "--yes")
	w.settleEscrow(deal)
	return true
}

// finishRuns ends all faults, and has the operator see to every run until all have ended.
func (w *walk) finishRuns() {
	for round := 0; w.calmRuns(); round++ {
		if round == 100 {
			w.giveUpRun(neverEnds, "the operator can't end these runs: %+v", those(w.listRuns(), listedRun.isUnfinished))
		}
		for range 10 {
			w.seeToRuns()
			w.pass(3 * time.Second)
		}
	}
	w.judgeStoredSteps()
	w.countTransitions()
}

const (
	sentStep         = "a step was sent"
	begunWithItsPlan = "a step began in its run's transition"
)

// A transition inserts a step with its claim, so their sequence numbers follow each other. A repeat hides that.
const sqlStepsBegun = `SELECT 'begun,' || count(*) || ',' || count(*) FILTER (WHERE claimed_seq = seq + 1) AS steps FROM outbox
	WHERE idempotency_key LIKE 'comanda.step:%' AND id IN (SELECT ticket_id FROM attempts)`

func (w *walk) countTransitions() {
	_, figures, _ := strings.Cut(w.box.mustRun("sql", sqlStepsBegun), "begun,")
	var sent, begun int
	if _, err := fmt.Sscanf(figures, "%d,%d", &sent, &begun); err != nil {
		panic(err)
	}
	w.counts.Of[sentStep] += sent
	w.counts.Of[begunWithItsPlan] += begun
}

// transitions is empty without runs.
func (c *counts) transitions() string {
	if c.Of[sentStep] == 0 {
		return ""
	}
	return fmt.Sprintf("steps that began in their run's transition and needed no repeat: %d %%\n", 100*c.Of[begunWithItsPlan]/c.Of[sentStep])
}
