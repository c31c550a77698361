package runview

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"comanda/handlers/acts"
	"comanda/schema/workflow"
	"comanda/store"
)

// Filter chooses unfinished runs for an act, or ended ones to dismiss. An empty field chooses all, but the zero value is no filter.
type Filter struct {
	Workflow    string
	State       workflow.State
	AggregateID string
	Waiting     bool               // only the runs that need an operator
	WaitsFor    workflow.WaitCause // only those that need one for this cause
}

// IsSet reports whether any field is.
func (f Filter) IsSet() bool { return f != Filter{} }

// stillMatches checks the parts of a run that may have changed since it was listed.
func (f Filter) stillMatches(r store.Run) bool {
	hasState := r.State == cmp.Or(f.State, r.State)
	hasCause := r.WaitsFor == cmp.Or(f.WaitsFor, r.WaitsFor)
	return hasState && hasCause && (!f.Waiting || r.WaitsFor != "")
}

// matching lists the runs of the act's filter, oldest first.
func (a Act) matching(ctx context.Context, db *store.DB) (all []One, err error) {
	f := a.Filter
	states := []workflow.State{workflow.Running, workflow.RollingBack}
	switch {
	case a.Do == store.RunDismiss && f.State != "" && !slices.Contains(States, f.State):
		return nil, acts.Problem("the state must be " + StateNames)
	case a.Do == store.RunDismiss:
		states = []workflow.State{f.State}
		f.WaitsFor = workflow.WaitsUncompensated
	case slices.Contains(states, f.State):
		states = []workflow.State{f.State}
	case f.State != "":
		return nil, acts.Problem("the state must be running or rolling_back, since any other run has ended")
	case a.Do == store.RunCancel: // so that an act which was interrupted can be repeated
		states = []workflow.State{workflow.Running}
	}
	for _, state := range states {
		some, err := listAll(ctx, db, store.RunFilter{Workflow: f.Workflow, State: state, AggregateID: f.AggregateID, Waiting: f.Waiting, WaitsFor: f.WaitsFor})
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	slices.SortFunc(all, func(x, y One) int { return cmp.Compare(x.ID, y.ID) })
	return slices.CompactFunc(all, func(x, y One) bool { return x.ID == y.ID }), nil // its state may have changed in between
}

// coverage is the mark of a filter's preview. On a busy system runs start and end all the time, so the act leaves out the
// newer ones, and does not mind those that have ended.
type coverage struct {
	newest, startedAt int64
	digest            string
}

const coverageFormat = "%x.%x.%s"

func (c coverage) String() string {
	return fmt.Sprintf(coverageFormat, c.newest, c.startedAt, c.digest)
}

func (a Act) coverageOf(tried []One) (c coverage) {
	f := a.Filter
	olderRunsMayJoin := f.Waiting || f.WaitsFor != "" || f.State == workflow.RollingBack || a.Do == store.RunDismiss
	hash := sha256.New()
	fmt.Fprintf(hash, "%s %#v", a.Do, f)
	for _, one := range tried {
		c.newest = max(c.newest, one.ID)
		c.startedAt = max(c.startedAt, one.startedAt)
		isSpared := a.Do == store.RunCancel && one.Why != "" // and must not be cancelled once its pivot has an outcome
		if olderRunsMayJoin || isSpared {
			fmt.Fprintln(hash, one.ID, isSpared)
		}
	}
	c.digest = fmt.Sprintf("%x", hash.Sum(nil)[:6])
	return c
}

// covered is asPreviewed for a filter.
func (a Act) covered(ctx context.Context, db *store.DB, chosen []One) (_ []One, err error) {
	var previewed coverage
	if _, err := fmt.Sscanf(a.Previewed, coverageFormat, &previewed.newest, &previewed.startedAt, &previewed.digest); err != nil {
		return nil, ErrNotAsPreviewed
	}
	chosen = slices.DeleteFunc(chosen, func(one One) bool { return one.ID > previewed.newest || one.startedAt > previewed.startedAt })
	if a.Do == store.RunCancel {
		chosen, err = a.try(ctx, db, chosen)
		if err != nil {
			return nil, err
		}
	}
	if a.coverageOf(chosen).digest != previewed.digest {
		return nil, ErrNotAsPreviewed
	}
	return chosen, nil
}

// FilterValue is the value of a filter's flag or field. It can't be given as empty, or an unset variable in a script would
// widen the act.
type FilterValue string

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *FilterValue) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("it must not be empty")
	}
	*v = FilterValue(text)
	return nil
}
