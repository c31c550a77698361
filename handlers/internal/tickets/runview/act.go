package runview

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/internal/tickets/compensation"
	"comanda/handlers/internal/tickets/ticketact"
	"comanda/schema/workflow"
	"comanda/store"
)

const (
	runsInTurn   = 200                   // that share a transaction
	betweenTurns = 20 * time.Millisecond // lets another process's writer have the file
)

// Act is one act on the runs with some ids, on all that wait after a restore, or on all that match a filter.
type Act struct {
	store.RunAct
	IDs      []int64
	Restored bool           // in place of IDs
	Filter   Filter         // in place of both
	Zone     *time.Location // of the times in Filter; nil means UTC
	Limits   *store.Limits  // of the login that acts, or nil

	// IgnoreLaterRuns has a refresh by filter also take the runs of Report.LeftOut.
	IgnoreLaterRuns bool

	// Previewed is the mark of a preview with Restored or Filter, or "" for whichever runs match now.
	Previewed string

	previewedAt   int64 // in Unix milliseconds; the time of the act if it has no preview
	hasUnreadRows bool  // in the application's table; only a refresh by filter looks
}

// ErrNotAsPreviewed refuses an act that would reach other runs than a person has seen.
var ErrNotAsPreviewed = errors.New("nothing was done, since the runs are no longer those of the preview: preview it again")

// Report is the result of an act, or its preview.
type Report struct {
	Text    string `json:"text"` // one sentence
	Preview bool   `json:"preview"`
	Runs    []One  `json:"runs"`    // those that the act is for
	Refused []One  `json:"refused"` // those whose state does not allow it

	// PastPivot has the runs that a cancellation by filter leaves out. They finish, and their chains end.
	PastPivot []One `json:"past_pivot,omitempty"`
	// LeftOut has the overtaken runs that a refresh by filter does not take. They wait for an operator, and have not passed their pivots.
	LeftOut []One `json:"left_out,omitempty"`

	Previewed string `json:"previewed,omitempty"` // of a preview with Restored or Filter: the mark that binds the act to these runs

	// Compensation is what a cancellation does to the steps. A preview has it, and so has an act on one run, which needs no preview.
	Compensation compensation.Summary `json:"compensation,omitzero"`
}

// HasEffect reports whether the act changes any run, or may.
func (r Report) HasEffect() bool { return len(r.Runs) > 0 || len(r.PastPivot) > 0 }

// One is the result of an act for one run.
type One struct {
	ID       int64  `json:"id"`
	Key      string `json:"idempotency_key,omitempty"`
	Workflow string `json:"workflow,omitempty"`
	State    string `json:"state"`            // as it is now; NotStarted, or "unknown" if there is no such run
	Why      string `json:"reason,omitempty"` // of a refusal

	// OvertakenRun is the topmost run that a refresh may let go on or leaves out, if its aggregate has a later run of the same workflow.
	OvertakenRun int64 `json:"overtaken_run,omitempty"`

	waitedFor   workflow.WaitCause // before the act
	startedAt   int64
	isCurrent   bool // a refresh would change nothing
	isPastPivot bool // see Report.PastPivot
	isLeftOut   bool // see Report.LeftOut
	isHeldBack  bool // it is refused because of unread rows
}

func oneOf(r store.Run) One {
	return One{ID: r.ID, Key: store.Shortened(r.Key), Workflow: r.Workflow, State: string(r.State), waitedFor: r.WaitsFor, startedAt: r.StartedAt}
}

// errOnlyTried rolls back the transaction of a preview.
var errOnlyTried = errors.New("the act was only previewed")

// Preview tells what the act would do, and does nothing.
func (a Act) Preview(ctx context.Context, db *store.DB) (Report, error) {
	a.previewedAt = db.Now().UnixMilli()
	err := a.checkAppDB(ctx, db)
	if err != nil {
		return Report{}, err
	}
	chosen, err := a.choose(ctx, db)
	if err != nil {
		return Report{}, err
	}
	all, err := a.try(ctx, db, chosen)
	if err != nil {
		return Report{}, err
	}
	var compensated compensation.Summary
	err = db.View(ctx, func(tx *store.Tx) (err error) {
		compensated, err = a.compensationOf(tx, all)
		return err
	})
	if err != nil {
		return Report{}, err
	}
	r := a.report(all, compensated, true)
	if a.Restored {
		r.Previewed = markOf(allowedIDs(all))
	}
	if a.Filter.IsSet() {
		r.Previewed = a.coverageOf(all).String()
	}
	return r, nil
}

// try finds out which runs refuse the act, in transactions that it rolls back.
func (a Act) try(ctx context.Context, db *store.DB, chosen []One) (all []One, err error) {
	if a.Restored && a.Do == store.RunContinue { // each of these can be continued
		return chosen, nil
	}
	for some := range slices.Chunk(chosen, runsInTurn) {
		if len(all) > 0 {
			time.Sleep(betweenTurns)
		}
		var tried []One
		err := db.Update(ctx, func(tx *store.Tx) (err error) {
			tried, err = a.carryIn(tx, some, true)
			if err != nil {
				return err
			}
			return errOnlyTried
		})
		if !errors.Is(err, errOnlyTried) {
			return nil, err
		}
		all = append(all, tried...)
	}
	return all, nil
}

func (a Act) compensationOf(tx *store.Tx, all []One) (compensation.Summary, error) {
	switch a.Do {
	case store.RunCancel:
		return compensation.OfCancel(tx, allowedIDs(all))
	case store.RunDismiss:
		return compensation.OfDismissal(tx, allowedIDs(all))
	}
	return compensation.Summary{}, nil
}

func allowedIDs(all []One) (ids []int64) {
	for _, one := range all {
		if one.Why == "" && !one.isPastPivot {
			ids = append(ids, one.ID)
		}
	}
	return ids
}

// Carry does the act in short transactions. A run whose state does not allow it is left alone and reported. The error is an
// acts.Problem for an act that is invalid in itself, or ErrNotAsPreviewed.
func (a Act) Carry(ctx context.Context, db *store.DB) (Report, error) {
	a.previewedAt = cmp.Or(readCoverage(a.Previewed).previewedAt, db.Now().UnixMilli())
	err := a.checkAppDB(ctx, db)
	if err != nil {
		return Report{}, err
	}
	chosen, err := a.choose(ctx, db)
	if err != nil {
		return Report{}, err
	}
	if a.Previewed != "" && len(chosen) > 0 {
		chosen, err = a.asPreviewed(ctx, db, chosen)
		if err != nil {
			return Report{}, err
		}
	}
	var compensated compensation.Summary
	var all []One
	for some := range slices.Chunk(chosen, runsInTurn) {
		if len(all) > 0 {
			time.Sleep(betweenTurns)
		}
		var done []One
		err := db.Update(context.WithoutCancel(ctx), func(tx *store.Tx) (err error) {
			done, err = a.carryIn(tx, some, false)
			if err != nil {
				return err
			}
			if len(chosen) == 1 {
				compensated, err = a.compensationOf(tx, done)
			}
			return err
		})
		if err != nil {
			if len(all) == 0 {
				return Report{}, err
			}
			// Earlier batches are committed, so the caller must not take the error to mean that nothing changed.
			return Report{}, fmt.Errorf("%w: the act has got through %d of %d runs: %v", store.ErrUnknownOutcome, len(all), len(chosen), err)
		}
		all = append(all, done...)
	}
	return a.report(all, compensated, false), nil
}

// asPreviewed returns those of the chosen runs that the preview has shown, or ErrNotAsPreviewed.
func (a Act) asPreviewed(ctx context.Context, db *store.DB, chosen []One) ([]One, error) {
	if a.Filter.IsSet() {
		return a.covered(ctx, db, chosen)
	}
	tried, err := a.try(ctx, db, chosen)
	if err != nil {
		return nil, err
	}
	if a.Previewed != markOf(allowedIDs(tried)) {
		return nil, ErrNotAsPreviewed
	}
	return tried, nil
}

// markOf is the number of some runs and a hash of their ids. The newest id would not do, since an older ticket can start its
// run later. Nor would the number alone, since one run may leave while another joins.
func markOf(runs []int64) string {
	hash := sha256.New()
	for _, id := range runs {
		fmt.Fprintln(hash, id)
	}
	return fmt.Sprintf("%d.%x", len(runs), hash.Sum(nil)[:8])
}

// choose returns the runs of the act, oldest first. Of those that are named, it knows only the ids.
func (a Act) choose(ctx context.Context, db *store.DB) (chosen []One, err error) {
	if a.Restored {
		return a.restoredRuns(ctx, db)
	}
	if a.Filter.IsSet() {
		return a.matching(ctx, db)
	}
	if len(a.IDs) > acts.MostAtOnce {
		return nil, acts.Problem(fmt.Sprintf("name at most %d runs at once", acts.MostAtOnce))
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(a.IDs))) {
		chosen = append(chosen, One{ID: id})
	}
	return chosen, nil
}

// restoredRuns lists the runs that a restore holds. Continuing also takes those that it has only left with a step in review.
func (a Act) restoredRuns(ctx context.Context, db *store.DB) ([]One, error) {
	held, err := listAll(ctx, db, store.RunFilter{WaitsFor: workflow.WaitsRestored})
	if err != nil {
		return nil, err
	}
	if a.Do != store.RunContinue {
		return held, nil
	}
	inDoubt, err := listAll(ctx, db, store.RunFilter{WaitsFor: workflow.WaitsInDoubt})
	if err != nil {
		return nil, err
	}
	tried, err := Act{RunAct: a.RunAct}.try(ctx, db, inDoubt)
	if err != nil {
		return nil, err
	}
	return append(held, slices.DeleteFunc(tried, func(one One) bool { return one.Why != "" })...), nil
}

func listAll(ctx context.Context, db *store.DB, f store.RunFilter) (all []One, err error) {
	f.Limit = runsInTurn
	for {
		var some []store.Run
		err := db.View(ctx, func(tx *store.Tx) (err error) {
			some, err = tx.Runs(f)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, r := range some {
			all = append(all, oneOf(r))
		}
		if len(some) < f.Limit {
			slices.Reverse(all)
			return all, nil
		}
		f.Before = some[len(some)-1].ID
	}
}

func (a Act) carryIn(tx *store.Tx, chosen []One, isPreview bool) (all []One, err error) {
	for _, c := range chosen {
		if c.Why != "" { // the preview has promised to leave it alone
			all = append(all, c)
			continue
		}
		one, err := a.carryOne(tx, c.ID, isPreview)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

func (a Act) carryOne(tx *store.Tx, id int64, isPreview bool) (One, error) {
	before, err := tx.Run(id)
	if errors.Is(err, store.ErrNotFound) {
		return a.refuseAbsent(tx, id)
	}
	if err != nil {
		return One{}, err
	}
	one := oneOf(before)
	isRepeat := a.Do == store.RunContinue && before.WaitsFor == workflow.WaitsInDoubt
	if a.Restored && before.WaitsFor != workflow.WaitsRestored && !isRepeat { // another person has decided since it was listed
		one.Why = fmt.Sprintf("run %d no longer waits after the restore or failover", id)
		return one, nil
	}
	stillMatches, err := a.Filter.stillMatches(tx, before)
	if err != nil {
		return One{}, err
	}
	if !stillMatches {
		one.Why = fmt.Sprintf("run %d no longer matches the filter", id)
		return one, nil
	}
	one, err = a.holdBack(tx, before, one)
	if err != nil {
		return One{}, err
	}
	if one.isLeftOut || one.isHeldBack {
		return one, nil
	}
	a.ByFilter = a.Filter.IsSet()
	a.ByWorkflow = a.Filter.Workflow != ""
	a.InBulk = len(a.IDs) != 1
	a.RunAct, err = LimitAct(tx, a.Limits, id, a.RunAct)
	if err != nil {
		return One{}, err
	}
	after, err := tx.ActOnRun(id, a.RunAct)
	var conflict *store.RunConflict
	switch {
	case errors.As(err, &conflict):
		one.Why = conflict.Error()
		one.isCurrent = conflict.Code == "unchanged" || conflict.Code == "not_waiting"
		return one, nil
	case errors.Is(err, store.ErrRefused):
		return One{}, acts.Problem(err.Error())
	case err != nil:
		return One{}, err
	}
	one.isPastPivot = IsSpared(a.RunAct, after)
	if a.Do == store.RunRefresh {
		one.OvertakenRun, err = tx.OvertakenRoot(before)
		if err != nil {
			return One{}, err
		}
	}
	if isPreview {
		return one, nil
	}
	one.ID = after.ID // the act may have gone to the newest run of a chain
	one.State = string(after.State)
	return one, nil
}

func (a Act) refuseAbsent(tx *store.Tx, id int64) (One, error) {
	found, err := Find(tx, id)
	if err != nil {
		return One{}, err
	}
	found, err = found.Within(tx, a.Limits)
	if err != nil {
		return One{}, err
	}
	p := found.Pending
	if p == nil {
		return One{ID: id, State: "unknown", Why: found.Why}, nil
	}
	why := fmt.Sprintf("run %d has not started", id)
	isToCancel := a.Do == store.RunCancel && p.TicketStatus != store.StatusDiscarded
	switch {
	case isToCancel && a.Limits != nil:
		why += ": add a ticket of the type comanda.cancel"
	case isToCancel:
		why += ": discard its ticket, which has the same number"
	}
	return One{ID: id, Key: p.Key, Workflow: p.Workflow, State: NotStarted, Why: why}, nil
}

func (a Act) report(all []One, compensated compensation.Summary, isPreview bool) Report {
	r := Report{Preview: isPreview, Runs: []One{}, Refused: []One{}, Compensation: compensated}
	for _, one := range all {
		switch {
		case one.isPastPivot:
			r.PastPivot = append(r.PastPivot, one)
		case one.isLeftOut:
			r.LeftOut = append(r.LeftOut, one)
		case one.Why == "":
			r.Runs = append(r.Runs, one)
		case one.isCurrent && a.Filter.IsSet(): // nobody has named it, and so a repeated act succeeds
		default:
			r.Refused = append(r.Refused, one)
		}
	}
	r.Text = a.says(r)
	for _, clause := range compensated.Clauses() {
		r.Text += "; " + clause
	}
	if len(r.PastPivot) > 0 {
		r.Text += "; " + countRuns(len(r.PastPivot)) + " left out, since a run past its pivot finishes with its children, and only its chain ends"
	}
	if len(r.Refused) > 0 {
		r.Text += "; " + countRuns(len(r.Refused)) + " left alone"
	}
	if len(r.LeftOut) > 0 {
		r.Text += "; " + ticketact.LeftOutText(r.LeftOutRuns())
	}
	if r.OvertakenRuns() != "" {
		r.Text += "; " + ticketact.OvertakenWarning + r.OvertakenRuns()
	}
	return r
}

// OvertakenRuns lists each One.OvertakenRun. It is "" without any.
func (r Report) OvertakenRuns() string {
	var ids []int64
	for _, one := range r.Runs {
		ids = append(ids, one.OvertakenRun)
	}
	return ticketact.ListRuns(ids)
}

func (a Act) says(r Report) string {
	n := len(r.Runs)
	switch {
	case n == 0 && len(r.PastPivot) > 0:
		return "this cancels no run"
	case n == 0 && len(r.LeftOut) > 0:
		return "this refreshes no run"
	case n == 0 && a.Do == store.RunDismiss && len(r.Refused) == 0:
		return "this does nothing: no run that matches has ended with steps that need a person"
	case n == 0 && a.Restored && len(r.Refused) == 0:
		return "this does nothing: no run waits after a restore or a failover"
	case n == 0 && a.Filter.IsSet() && len(r.Refused) == 0:
		return "this does nothing: no unfinished run matches and needs it"
	case n == 0:
		return "this does nothing"
	case a.NotSent != "" && r.Runs[0].waitedFor == workflow.WaitsLostRow:
		return "this cancels the run, on your word that a restore has taken back the missing work of step " + a.NotSent
	case a.NotSent != "":
		return "this goes on with the rollback, on your word that step " + a.NotSent + " was not sent"
	case a.Do == store.RunCancel && r.Compensation.Names(compensation.StaysIfDone) != "":
		return "this cancels " + countRuns(n) + ": unsent steps are withdrawn, but a step in flight or in doubt may still happen"
	case a.Do == store.RunCancel:
		return "this cancels " + countRuns(n) + ": unsent steps are withdrawn"
	case a.Do == store.RunContinue:
		return continuesText(r.Runs)
	case a.Do == store.RunEnd:
		return "this ends " + countRuns(n) + " as failed: done steps stay done, and nothing more is compensated"
	case a.Do == store.RunDismiss:
		return "this dismisses " + countRuns(n) + ", and sends nothing"
	case a.Do == store.RunSignal:
		return "this sends the signal " + a.Signal
	case a.Do == store.RunRefresh:
		return "this gives " + countRuns(n) + " today's expressions; a rejected step or undo gets a new payload, and then needs `comanda tickets retry`"
	}
	return "this stores the result of step " + a.Step
}

// continuesText has a clause for each cause, since that decides in which direction a run goes on.
func continuesText(runs []One) string {
	counts := map[workflow.WaitCause]int{}
	for _, one := range runs {
		counts[one.waitedFor]++
	}
	var clauses []string
	add := func(cause workflow.WaitCause, format string) {
		if counts[cause] > 0 {
			clauses = append(clauses, fmt.Sprintf(format, countRuns(counts[cause])))
		}
	}
	add(workflow.WaitsRestored, "this continues %s; unfinished steps count as perhaps sent")
	add("", "this continues the whole tree of %s; unfinished steps count as perhaps sent")
	add(workflow.WaitsChild, "this repeats the steps in doubt below %s under their keys, if their services still remember those")
	add(workflow.WaitsChildFailed, "this lets %s count a child as not happened; what that child has left done is not compensated")
	add(workflow.WaitsInDoubt, "this repeats the steps in doubt of %s under their keys, if their services still remember those")
	add(workflow.WaitsIrreversible, "this continues the rollback of %s, although a step without an undo stays done")
	add(workflow.WaitsLatePivot, "this takes %s forward with the remaining steps; steps that were withdrawn or compensated are not sent again")
	add(workflow.WaitsMemory, "this plans %s again, with the memory that the process has now")
	add(workflow.WaitsLostRow, "this continues %s, and takes the step that lacks its row as done, so a rollback would undo it")
	add(workflow.WaitsDefinition, "this continues %s with the definition under which the rerun was confirmed")
	add(workflow.WaitsLateSuccess, "this continues %s, although a step then takes effect TWICE")
	add(workflow.WaitsCrashes, "this plans %s again, which may crash the process again")
	return strings.Join(clauses, "; ")
}

func countRuns(n int) string {
	if n == 1 {
		return "1 run"
	}
	return fmt.Sprintf("%d runs", n)
}
