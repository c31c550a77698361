package runview

import (
	"cmp"
	"errors"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// What a limited user or token may read of runs and do to them. In this file, nil limits allow everything.

// ErrOverLimits refuses what the limits of a login do not allow.
var ErrOverLimits = errors.New("the login's limits do not allow this")

// concerns reports whether the login may start a workflow or send one of its signals.
func concerns(limits *login.Limits, d workflow.Definition) bool {
	isAllowedSignal := func(s workflow.Step) bool { return s.Signal != "" && limits.AllowsSignal(s.Signal) }
	return limits.AllowsTicket(d.Name) || slices.ContainsFunc(d.Steps, isAllowedSignal)
}

// WorkflowsWithin lists the workflows whose runs a login may list.
func WorkflowsWithin(tx *outbox.Tx, limits *login.Limits) (names []string, err error) {
	all, err := runs.In(tx).Workflows()
	if err != nil {
		return nil, err
	}
	for _, d := range all {
		if concerns(limits, d) {
			names = append(names, d.Name)
		}
	}
	return names, nil
}

// ListWithin is List for the workflows of WorkflowsWithin.
func ListWithin(tx *outbox.Tx, limits *login.Limits, f runs.RunFilter) ([]Listed, error) {
	if limits == nil {
		return List(tx, f)
	}
	names, err := WorkflowsWithin(tx, limits)
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name != cmp.Or(f.Workflow, name) })
	lists, err := outbox.Map(tx, names, func(name string) ([]runs.Run, error) {
		ofWorkflow := f
		ofWorkflow.Workflow = name
		return runs.In(tx).Runs(ofWorkflow)
	})
	if err != nil {
		return nil, err
	}
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b runs.Run) int { return cmp.Compare(b.ID, a.ID) })
	return Describe(tx, all[:min(len(all), f.Limit)]...)
}

// CheckRead returns ErrOverLimits unless the login may list the run, signal it, or start one of its ancestors.
func CheckRead(tx *outbox.Tx, limits *login.Limits, story runs.RunStory) error {
	if concerns(limits, story.Definition) { // an unfinished run may wait for a signal that its workflow has lost
		return nil
	}
	for id := story.ParentID; id != 0; {
		parent, err := runs.In(tx).Run(id)
		if errors.Is(err, outbox.ErrNotFound) { // pruned
			break
		}
		if err != nil {
			return err
		}
		if limits.AllowsTicket(parent.Workflow) {
			return nil
		}
		id = parent.ParentID
	}
	return checkWorkflow(tx, limits, story.Workflow)
}

func checkWorkflow(tx *outbox.Tx, limits *login.Limits, name string) error {
	names, err := WorkflowsWithin(tx, limits)
	if err != nil {
		return err
	}
	if !slices.Contains(names, name) {
		return ErrOverLimits
	}
	return nil
}

// Within returns what a login may learn of f, or ErrOverLimits.
func (f Found) Within(tx *outbox.Tx, limits *login.Limits) (Found, error) {
	switch {
	case limits == nil:
		return f, nil
	case f.Run != nil:
		return f, CheckRead(tx, limits, f.Run.story)
	case f.Pending != nil:
		return f, checkWorkflow(tx, limits, f.Pending.Workflow)
	case f.Pruned != nil && f.Pruned.Status != outbox.StatusDiscarded:
		return f, checkWorkflow(tx, limits, f.Pruned.EffectType)
	}
	return Found{Why: "there is no such run"}, nil // the usual reason tells of other tickets
}

// LimitAct returns the act that a login may do in place of a, or ErrOverLimits. Its cancellation is no operator's: it does not
// end a run past its pivot, vouch for a step, or decide about a run that a restore holds.
func LimitAct(tx *outbox.Tx, limits *login.Limits, id int64, a runs.RunAction) (runs.RunAction, error) {
	if limits == nil {
		return a, nil
	}
	story, err := runs.In(tx).RunOutline(id)
	if err != nil {
		return a, err
	}
	if a.Do == runs.RunSignal && limits.AllowsSignal(a.Signal) {
		return a, CheckRead(tx, limits, story)
	}
	if a.Do != runs.RunCancel || a.NotSent != "" || !MayCancel(limits, story) {
		return a, ErrOverLimits
	}
	a.ByFilter = true
	a.InBulk = true
	return a, nil
}

// MayCancel reports whether the limits allow a cancellation of the run now. That of a child would stop its parent, which may be
// of any workflow.
func MayCancel(limits *login.Limits, story runs.RunStory) bool {
	if limits == nil {
		return true
	}
	isBehindLimit := story.Queued && story.IsLimited // its blocker may be another customer's run
	hasHeldBlocker := !isBehindLimit && story.Blocker != nil && story.Blocker.WaitsFor == workflow.WaitsRestored
	isHeld := story.WaitsFor == workflow.WaitsRestored || hasHeldBlocker
	return limits.AllowsTicket(story.Workflow) && story.ParentID == 0 && !isHeld
}

// MayCancel is the function of that name for a ticket. A key without a start ticket is refused, since an early cancellation
// would hit a run of whichever type takes that key.
func (f Found) MayCancel(limits *login.Limits) bool {
	switch {
	case f.Run != nil:
		return MayCancel(limits, f.Run.story)
	case f.Pending != nil:
		return limits.AllowsTicket(f.Pending.Workflow) && !outbox.IsStepKey(f.Pending.Key)
	case f.Pruned != nil:
		return limits.AllowsTicket(f.Pruned.EffectType)
	}
	return false
}
