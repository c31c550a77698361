package runview

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"comanda/handlers/acts"
	"comanda/schema/workflow"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Filter chooses runs for a list, an act or a rerun. An empty field chooses all.
type Filter struct {
	Workflow    string
	State       workflow.State
	AggregateID string
	Waiting     bool   // only the runs that need an operator
	Unqueued    bool   // as in runs.RunFilter; only the console sets it
	Step, Cause string // only those with such a runs.RunPosition
	Status      string // only those that have failed or wait after this HTTP status, in decimal
	Period
}

// IsSet reports whether any field is.
func (f Filter) IsSet() bool { return f != Filter{} }

// Texts returns the fields that are texts, by their names in the API.
func (f *Filter) Texts() map[string]*FilterValue {
	return map[string]*FilterValue{
		"workflow":     (*FilterValue)(&f.Workflow),
		"state":        (*FilterValue)(&f.State),
		"aggregate_id": (*FilterValue)(&f.AggregateID),
		"step":         (*FilterValue)(&f.Step),
		"cause":        (*FilterValue)(&f.Cause),
		"status":       (*FilterValue)(&f.Status),
		"since":        (*FilterValue)(&f.Since),
		"until":        (*FilterValue)(&f.Until),
	}
}

// FieldError is an acts.Problem with one field of a filter.
type FieldError struct {
	Field string // its name in the API
	acts.Problem
}

func (e FieldError) Unwrap() error { return e.Problem }

func wrongField(name, format string, args ...any) error {
	return FieldError{Field: name, Problem: acts.Problem(fmt.Sprintf(format, args...))}
}

// ForStore checks the filter, and reads its period in the zone of now. Its error is an acts.Problem, mostly within a FieldError.
func (f Filter) ForStore(now time.Time) (runs.RunFilter, error) {
	filter := runs.RunFilter{Workflow: f.Workflow, State: f.State, AggregateID: f.AggregateID, Waiting: f.Waiting, Unqueued: f.Unqueued,
		Step: f.Step, Cause: f.Cause}
	isText := func(value string) bool { return utf8.ValidString(value) && !strings.ContainsRune(value, 0) } // as PostgreSQL needs
	switch {
	case f.State != "" && !slices.Contains(States, f.State):
		return filter, wrongField("state", "the state must be %s, not %.50q", StateNames, f.State)
	case f.Cause != "" && !slices.Contains(runs.RunCauses(), f.Cause):
		return filter, wrongField("cause", "there is no cause %.50q; these are: %s", f.Cause, strings.Join(runs.RunCauses(), ", "))
	case !isText(f.Workflow), !isText(f.AggregateID), !isText(f.Step):
		return filter, acts.Problem("workflow, aggregate_id and step must be text in UTF-8")
	}
	status, err := f.httpStatus()
	if err != nil {
		return filter, err
	}
	filter.HTTPStatus = status
	err = f.apply(&filter, now)
	return filter, err
}

// httpStatus is 0 for a filter without a status.
func (f Filter) httpStatus() (int, error) {
	if f.Status == "" {
		return 0, nil
	}
	invalid := wrongField("status", "the status must be an HTTP status from 100 to 599, not %.50q", f.Status)
	status, err := strconv.Atoi(f.Status)
	if err != nil {
		return 0, invalid
	}
	if status < 100 || status > 599 {
		return 0, invalid
	}
	return status, nil
}

// stillMatches checks the parts of a run that may have changed since it was listed.
func (f Filter) stillMatches(tx *outbox.Tx, r runs.Run) (bool, error) {
	if r.State != cmp.Or(f.State, r.State) || (f.Waiting && r.WaitsFor == "") {
		return false, nil
	}
	status, err := f.httpStatus()
	if err != nil {
		return false, err
	}
	if status != 0 {
		return runs.In(tx).RunHasStatus(r, runs.RunFilter{Step: f.Step, Cause: f.Cause, HTTPStatus: status})
	}
	if f.Step == "" && f.Cause == "" {
		return true, nil
	}
	positions, err := runs.In(tx).RunPositions([]runs.Run{r})
	isChosen := func(p runs.RunPosition) bool {
		return p.Step == cmp.Or(f.Step, p.Step) && p.Cause == cmp.Or(f.Cause, p.Cause)
	}
	return slices.ContainsFunc(positions[r.ID], isChosen), err
}

// matching lists the runs of the act's filter, oldest first. Only a dismissal takes runs that have ended.
func (a Action) matching(ctx context.Context, db *store.DB) (all []One, err error) {
	f, err := a.Filter.ForStore(time.UnixMilli(a.previewedAt).In(cmp.Or(a.Zone, time.UTC)))
	if err != nil {
		return nil, err
	}
	states := []workflow.State{workflow.Running, workflow.RollingBack}
	switch {
	case a.Do == runs.RunDismiss:
		states = []workflow.State{f.State}
		f.WaitsFor = workflow.WaitsUncompensated
	case slices.Contains(states, f.State):
		states = []workflow.State{f.State}
	case f.State != "":
		return nil, acts.Problem("the state must be running or rolling_back, since any other run has ended")
	case a.Do == runs.RunCancel: // so that an act which was interrupted can be repeated
		states = []workflow.State{workflow.Running}
	}
	for _, state := range states {
		f.State = state
		some, err := a.listAll(ctx, db, f)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	slices.SortFunc(all, func(x, y One) int { return cmp.Compare(x.ID, y.ID) })
	return slices.CompactFunc(all, func(x, y One) bool { return x.ID == y.ID }), nil // its state may have changed in between
}

// coverage is the mark of a preview. On a busy system runs start and end all the time, so an act by filter leaves out the newer
// ones, and does not mind those that have ended. Any other act must find the very runs of its preview.
type coverage struct {
	newest, startedAt int64
	previewedAt       int64 // it tells which done steps were shown, and keeps the meaning of an age in the filter
	digest            string
}

const coverageFormat = "%x.%x.%x.%s"

func (c coverage) String() string {
	return fmt.Sprintf(coverageFormat, c.newest, c.startedAt, c.previewedAt, c.digest)
}

// readCoverage leaves the digest empty if the text is malformed, and no act has that digest.
func readCoverage(text string) (c coverage) {
	_, _ = fmt.Sscanf(text, coverageFormat, &c.newest, &c.startedAt, &c.previewedAt, &c.digest)
	return c
}

func (a Action) coverageOf(tried []One) (c coverage) {
	f := a.Filter
	c.previewedAt = a.previewedAt
	filtersByPosition := f.Waiting || f.Unqueued || f.Step+f.Cause+f.Status != ""
	olderRunsMayJoin := filtersByPosition || f.State == workflow.RollingBack || a.Do == runs.RunDismiss
	hash := sha256.New()
	fmt.Fprintf(hash, "%s %#v %d %t %t", a.Do, f, a.previewedAt, a.IgnoreLaterRuns, a.hasUnreadRows)
	if !f.IsSet() {
		fmt.Fprintln(hash, allowedIDs(tried))
	}
	for _, one := range tried {
		c.newest = max(c.newest, one.ID)
		c.startedAt = max(c.startedAt, one.startedAt)
		isSpared := a.Do == runs.RunCancel && one.Why != "" // and must not be cancelled once its pivot has an outcome
		if f.IsSet() && (olderRunsMayJoin || isSpared) {
			fmt.Fprintln(hash, one.ID, isSpared)
		}
	}
	c.digest = fmt.Sprintf("%x", hash.Sum(nil)[:6])
	return c
}

// covered is asPreviewed for a filter.
func (a Action) covered(ctx context.Context, db *store.DB, chosen []One) (_ []One, err error) {
	previewed := readCoverage(a.Previewed)
	chosen = slices.DeleteFunc(chosen, func(one One) bool { return one.ID > previewed.newest || one.startedAt > previewed.startedAt })
	if a.Do == runs.RunCancel {
		chosen, err = a.try(ctx, db, chosen)
		if err != nil {
			return nil, err
		}
	}
	// Rows that are unread only now narrow the act. If only the preview had some, the act would take runs that it has not shown.
	withAllRead := a
	withAllRead.hasUnreadRows = false
	if a.coverageOf(chosen).digest != previewed.digest && withAllRead.coverageOf(chosen).digest != previewed.digest {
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
