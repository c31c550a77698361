package runview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/acts/compensation"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/runs"
)

const (
	runsInTurn   = 200                   // that share a transaction
	betweenTurns = 20 * time.Millisecond // lets another process's writer have the file
)

// Action is one act on the runs with some ids, on all that wait after a restore, or on all that match a filter.
type Action struct {
	runs.RunAction
	IDs      []int64
	Restored bool           // in place of IDs
	Filter   Filter         // in place of both
	Zone     *time.Location // of the times in Filter; nil means UTC
	Limits   *login.Limits  // of the login that acts, or nil

	// Branched has a continuation with Restored take only the runs that it would skip for an open choice. Carry then needs Previewed.
	Branched   bool
	OfWorkflow string // with Branched: only the runs of this workflow, or "" for all

	// IgnoreLaterRuns has a refresh by filter also take the runs of Report.LeftOut.
	IgnoreLaterRuns bool

	// IsByHand has a signal refused if an expression would fail on its data. A program's signal may be money, so it is always taken.
	IsByHand bool

	// Previewed is the mark of a preview, or "" for whichever runs match now.
	Previewed string

	previewedAt   int64 // in Unix milliseconds; the time of the act if it has no preview
	hasUnreadRows bool  // in the application's table; only a refresh by filter looks
}

// ErrNotAsPreviewed refuses an act that would reach other runs than a person has seen.
var ErrNotAsPreviewed = errors.New("nothing was done, since the runs are no longer those of the preview: preview it again")

// errOnlyTried rolls back the transaction of a preview.
var errOnlyTried = errors.New("the act was only previewed")

// Preview tells what the act would do, and does nothing.
func (a Action) Preview(ctx context.Context, db *store.DB) (Report, error) {
	a.previewedAt, a.Checks = db.Now().UnixMilli(), &runs.RefreshChecks{}
	err := a.checkAppDB(ctx, db)
	if err != nil {
		return Report{}, err
	}
	chosen, err := a.choose(ctx, db)
	if err != nil {
		return Report{}, err
	}
	if err := a.forecast(ctx, db, chosen); err != nil {
		return Report{}, err
	}
	all, err := a.try(ctx, db, chosen)
	if err != nil {
		return Report{}, err
	}
	compensated, err := a.previewCompensation(ctx, db, all)
	if err != nil {
		return Report{}, err
	}
	r := a.report(all, compensated, true)
	r.Previewed = a.coverageOf(all).String()
	return r, nil
}

func (a Action) previewCompensation(ctx context.Context, db *store.DB, all []One) (s compensation.Summary, err error) {
	if a.Do == runs.RunCancel {
		return compensation.OfPreview(ctx, db.DB, allowedIDs(all))
	}
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		s, err = a.compensationOf(tx, all)
		return err
	})
	return s, err
}

// forecast runs the expressions that an act depends on, which its transactions must not.
func (a Action) forecast(ctx context.Context, db *store.DB, chosen []One) error {
	givesData := a.Do == runs.RunSupply || (a.Do == runs.RunSignal && a.IsByHand)
	if givesData && len(chosen) == 1 && a.Limits == nil { // a limited login may do neither, and the error may quote data
		err := runs.CheckData(ctx, db.DB, chosen[0].ID, a.RunAction)
		if errors.As(err, new(*runs.DataError)) {
			return acts.Problem(err.Error())
		}
		return err
	}
	if a.Do != runs.RunRefresh {
		return nil
	}
	if a.DespiteError && len(a.IDs) == 0 {
		return acts.Problem("only a run that is named by its number can be refreshed despite an error")
	}
	return a.Checks.Forecast(ctx, db.DB, allowedIDs(chosen))
}

// try finds out which runs refuse the act, in transactions that it rolls back.
func (a Action) try(ctx context.Context, db *store.DB, chosen []One) (all []One, err error) {
	if a.Restored && a.Do == runs.RunContinue { // each of these can be continued, or is marked already
		return chosen, nil
	}
	for some := range slices.Chunk(chosen, runsInTurn) {
		if len(all) > 0 {
			time.Sleep(betweenTurns)
		}
		var tried []One
		err := db.Update(ctx, func(tx *outbox.Tx) (err error) {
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

// compensationOf takes a cancellation only once that is done, and for one run.
func (a Action) compensationOf(tx *outbox.Tx, all []One) (compensation.Summary, error) {
	ids := allowedIDs(all)
	switch {
	case a.Do == runs.RunCancel && len(ids) == 1:
		return compensation.OfCancel(tx, ids[0], false)
	case a.Do == runs.RunDismiss:
		return compensation.OfDismissal(tx, ids)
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
func (a Action) Carry(ctx context.Context, database *store.DB) (Report, error) {
	if a.Branched && a.Previewed == "" {
		return Report{}, acts.Problem("runs that may have taken another branch are continued together only after a preview: preview it, and give the mark of that preview")
	}
	a.previewedAt = cmp.Or(readCoverage(a.Previewed).previewedAt, database.Now().UnixMilli())
	a.Checks = &runs.RefreshChecks{}
	err := a.checkAppDB(ctx, database)
	if err != nil {
		return Report{}, err
	}
	chosen, err := a.choose(ctx, database)
	if err != nil {
		return Report{}, err
	}
	if err := a.forecast(ctx, database, chosen); err != nil {
		return Report{}, err
	}
	if a.Previewed != "" && len(chosen) > 0 {
		chosen, err = a.asPreviewed(ctx, database, chosen)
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
		err := database.Update(context.WithoutCancel(ctx), func(tx *outbox.Tx) (err error) {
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
			return Report{}, fmt.Errorf("%w: the act has got through %d of %d runs: %v", db.ErrUnknownOutcome, len(all), len(chosen), err)
		}
		all = append(all, done...)
	}
	return a.report(all, compensated, false), nil
}

// asPreviewed returns those of the chosen runs that the preview has shown, or ErrNotAsPreviewed.
func (a Action) asPreviewed(ctx context.Context, db *store.DB, chosen []One) ([]One, error) {
	if a.Filter.IsSet() {
		return a.covered(ctx, db, chosen)
	}
	tried, err := a.try(ctx, db, chosen)
	if err != nil {
		return nil, err
	}
	if a.coverageOf(tried).digest != readCoverage(a.Previewed).digest {
		return nil, ErrNotAsPreviewed
	}
	return tried, nil
}

// choose returns the runs of the act, oldest first. Of those that are named, it knows only the ids.
func (a Action) choose(ctx context.Context, db *store.DB) (chosen []One, err error) {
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
func (a Action) restoredRuns(ctx context.Context, db *store.DB) ([]One, error) {
	held, err := a.listAll(ctx, db, runs.RunFilter{WaitsFor: workflow.WaitsRestored})
	if err != nil {
		return nil, err
	}
	if a.Do != runs.RunContinue {
		return held, nil
	}
	if a.Branched {
		return a.branchedAmong(held), nil
	}
	inDoubt, err := a.listAll(ctx, db, runs.RunFilter{WaitsFor: workflow.WaitsInDoubt})
	if err != nil {
		return nil, err
	}
	tried, err := Action{RunAction: a.RunAction}.try(ctx, db, inDoubt)
	if err != nil {
		return nil, err
	}
	return withDifferingSteps(ctx, db, append(held, slices.DeleteFunc(tried, func(one One) bool { return one.Why != "" })...))
}

// withDifferingSteps adds, as skipped, the other runs that have a step in review for a restore's difference.
func withDifferingSteps(ctx context.Context, db *store.DB, chosen []One) ([]One, error) {
	var skipped []One
	err := db.View(ctx, func(tx *outbox.Tx) error {
		skipped = nil
		steps, err := runs.In(tx).DifferingSteps()
		if err != nil {
			return err
		}
		isListed := map[int64]bool{}
		for _, one := range chosen {
			isListed[one.ID] = true
		}
		for _, step := range steps {
			if isListed[step.RunID] {
				continue
			}
			isListed[step.RunID] = true
			r, err := runs.In(tx).Run(step.RunID)
			if err != nil {
				return err
			}
			one := oneOf(r)
			one.isSkipped = true
			one.Why = fmt.Sprintf("run %d has a step in review, since the replaced file knew more of it: `comanda tickets show %d` says what to do", r.ID, step.TicketID)
			skipped = append(skipped, one)
		}
		return nil
	})
	return append(chosen, skipped...), err
}

func (a Action) listAll(ctx context.Context, db *store.DB, f runs.RunFilter) (all []One, err error) {
	f.Limit = runsInTurn
	for {
		var some []runs.Run
		var listed []One
		err := db.View(ctx, func(tx *outbox.Tx) (err error) {
			some, err = runs.In(tx).Runs(f)
			if err != nil {
				return err
			}
			listed, err = outbox.Map(tx, some, func(r runs.Run) (One, error) { return a.skipIfHeld(tx, r) })
			return err
		})
		if err != nil {
			return nil, err
		}
		all = append(all, listed...)
		if len(some) < f.Limit {
			slices.Reverse(all)
			return all, nil
		}
		f.Before = some[len(some)-1].ID
	}
}

func (a Action) carryIn(tx *outbox.Tx, chosen []One, isPreview bool) (all []One, err error) {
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

func (a Action) carryOne(tx *outbox.Tx, id int64, isPreview bool) (One, error) {
	before, err := runs.In(tx).Run(id)
	if errors.Is(err, outbox.ErrNotFound) {
		return a.refuseAbsent(tx, id)
	}
	if err != nil {
		return One{}, err
	}
	one, err := a.skipIfHeld(tx, before) // a child with a difference may have started since the run was listed
	if err != nil {
		return One{}, err
	}
	if one.isSkipped {
		return one, nil
	}
	isRepeat := a.Do == runs.RunContinue && before.WaitsFor == workflow.WaitsInDoubt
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
	a.InBulk = len(a.IDs) != 1 || a.Previewed != ""
	if a.Previewed != "" {
		a.RunAction.PreviewedAt = a.previewedAt
	}
	a.RunAction, err = LimitAct(tx, a.Limits, id, a.RunAction)
	if err != nil {
		return One{}, err
	}
	after, err := runs.In(tx).ActOnRun(id, a.RunAction)
	var conflict *runs.RunConflict
	switch {
	case errors.As(err, &conflict):
		one.Why = conflict.Error()
		one.isCurrent = conflict.Code == runs.Unchanged
		one.Misfit = conflict.Misfit
		return one, nil
	case errors.Is(err, db.ErrRefused):
		return One{}, acts.Problem(err.Error())
	case err != nil:
		return One{}, err
	}
	one.isPastPivot, one.endsChain = after.IsSpared, after.EndsChain
	if a.Do == runs.RunRefresh {
		one.SentAtOnce = a.Checks.Forecasted(id).SentAtOnce
		one.OvertakenRun, err = runs.In(tx).OvertakenRoot(before)
		if err != nil {
			return One{}, err
		}
	}
	if a.Do == runs.RunCancel && after.ID != id { // it has gone to the newest run of a chain, whose steps the preview must name
		one.ID, one.Key, one.State = after.ID, after.Key, string(workflow.Running)
	}
	if isPreview {
		return one, nil
	}
	one.ID, one.State = after.ID, string(after.State)
	return one, nil
}

func (a Action) refuseAbsent(tx *outbox.Tx, id int64) (One, error) {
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
	isToCancel := a.Do == runs.RunCancel && p.TicketStatus != outbox.StatusDiscarded
	switch {
	case isToCancel && a.Limits != nil:
		why += ": add a ticket of the type comanda.cancel"
	case isToCancel:
		why += ": discard its ticket, which has the same number"
	}
	return One{ID: id, Key: p.Key, Workflow: p.Workflow, State: NotStarted, Why: why}, nil
}
