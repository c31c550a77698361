package runview

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/trend"
)

// Rerun starts ended runs again under new keys. It names either one run, or a filter with a state.
type Rerun struct {
	ID     int64
	Filter Filter
	// IgnoreLaterRuns has a filter also take the runs whose aggregate has a later or overlapping run of their workflow.
	IgnoreLaterRuns bool
	// RepeatDone has the new runs do all their steps. Otherwise they keep those that stay done, and a run that can't is refused.
	RepeatDone bool

	Zone      *time.Location // of the times in Filter
	Who       string
	Previewed string // the token of its preview; without one it is only previewed

	hasUnreadRows bool // in the application's table, where a later run or a cancellation may be
}

// RerunReport says what a Rerun has done, or would do.
type RerunReport struct {
	Preview   bool                `json:"preview"`
	Previewed string              `json:"previewed"`
	Runs      []RerunOne          `json:"runs"`
	Refused   []RerunOne          `json:"refused"`
	LeftOut   map[string]int      `json:"left_out"` // counts Refused by objection
	Failures  []FailureGroup      `json:"failures"` // of Runs in a preview, the largest group first
	Repeats   []runs.RepeatedStep `json:"repeats"`  // of all Runs together

	// ProposesKeepDone says that a preview with Rerun.RepeatDone has found a step that would take effect twice.
	ProposesKeepDone bool `json:"proposes_keep_done,omitempty"`
}

// RerunOne is one run of a RerunReport.
type RerunOne struct {
	ID        int64  `json:"id"`
	NewKey    string `json:"new_key"`
	Objection string `json:"objection,omitempty"`
	Why       string `json:"why,omitempty"`      // the objection in English
	Step      string `json:"step,omitempty"`     // that the objection is about
	IsInDoubt bool   `json:"in_doubt,omitempty"` // a lost database may have rerun it

	HasLaterRun     bool `json:"has_later_run,omitempty"`
	HasCancellation bool `json:"has_cancellation,omitempty"`

	workflow string
}

// FailureGroup counts the runs of a workflow that have ended in the same way. Its message is masked, since ids would split it up.
type FailureGroup struct {
	Workflow string `json:"workflow"`
	runs.RunFault
	N int64 `json:"n"`
}

// Some objections to a rerun.
const (
	RerunBefore    = "rerun_before" // a repeated submission meets it, and has not failed
	RerunLaterRun  = "later_run"
	RerunCancelled = "cancellation"
	rerunUnread    = "unread_rows"
)

// RerunObjections words the objections of runs.Rerun.
var RerunObjections = map[string]string{
	RerunBefore:    "it was rerun before; to try once more, rerun the new run",
	RerunLaterRun:  "its aggregate has a later or overlapping run of this workflow",
	RerunCancelled: "the application has cancelled it",
	rerunUnread:    ticketact.UnreadRows,
	"unfinished":   "it has not ended",
	"changed":      "it has ended or changed since the preview",
	"child":        "it is a child run: rerun its topmost ancestor",
	"followed":     "another run of its chain has followed it",
	"of_order":     "a rule has started it for an order, whose checks a rerun would bypass",
	"erased":       "its customer was forgotten, or a part of its tree was pruned",
	"superseded":   "its workflow is exclusive, and another run for its aggregate has taken its place",
	"no_workflow":  "its workflow is no longer set up",

	"nothing_to_do": "it has completed, and a rerun would keep all its steps; --no-keep-done does them a second time",
	"incomplete":    "an undo was discarded, so it is not known what stays done",
	"dismissed":     "it was dismissed, so its steps may have been finished or undone by hand",
	"step_in_doubt": "it has a step that may or may not have happened",
	"twice": "a step that stays done can't be kept, since it has changed, or depends on a step that was undone or must run again; " +
		"you can finish the run's work by hand, whereas in a rerun the step would take effect twice",
}

// MostReruns bounds one Rerun.
const MostReruns = 10_000

// rerunToken binds a Rerun to its preview. Runs that end later are left out, among them the reruns themselves, and an age in the
// filter keeps its meaning.
type rerunToken struct {
	seq, at int64
	// These say which warnings the operator accepts. For a single run they are those that its preview has shown.
	takesLaterRun, takesCancelled bool
}

const rerunTokenFormat = "%x.%x.%1d%1d."

func (a Rerun) sign(t rerunToken) string {
	digit := map[bool]int{true: 1}
	digest := sha256.Sum256(fmt.Appendf(nil, "%v %d %#v %t %t", t, a.ID, a.Filter, a.IgnoreLaterRuns, !a.RepeatDone))
	return fmt.Sprintf(rerunTokenFormat+"%x", t.seq, t.at, digit[t.takesLaterRun], digit[t.takesCancelled], digest[:6])
}

func (a Rerun) token(ctx context.Context, db *store.DB) (t rerunToken, err error) {
	if a.Previewed == "" {
		t.takesLaterRun = a.ID != 0 || a.IgnoreLaterRuns
		t.takesCancelled = a.ID != 0
		err = db.View(ctx, func(tx *outbox.Tx) (err error) {
			t.at = tx.Now()
			t.seq, err = backup.In(tx).LastSeq()
			return err
		})
		return t, err
	}
	var laterRun, cancelled int
	_, _ = fmt.Sscanf(a.Previewed, rerunTokenFormat, &t.seq, &t.at, &laterRun, &cancelled) // a malformed one fails the comparison
	t.takesLaterRun = laterRun == 1
	t.takesCancelled = cancelled == 1
	if a.sign(t) != a.Previewed {
		return t, ErrNotAsPreviewed
	}
	return t, nil
}

// Do previews the rerun, or carries it out. It returns an acts.Problem, ErrNotAsPreviewed or outbox.ErrNotFound. If it is cut off,
// the same call does the rest.
func (a Rerun) Do(ctx context.Context, db *store.DB) (RerunReport, error) {
	hasUnreadRows, err := appdb.HasUnreadRows(ctx, db.DB)
	if err != nil {
		return RerunReport{}, err
	}
	a.hasUnreadRows = hasUnreadRows
	token, err := a.token(ctx, db)
	if err != nil {
		return RerunReport{}, err
	}
	ids, err := a.choose(ctx, db, time.UnixMilli(token.at).In(a.Zone))
	if err != nil {
		return RerunReport{}, err
	}
	report := RerunReport{Preview: a.Previewed == "", Runs: []RerunOne{}, Refused: []RerunOne{}, LeftOut: map[string]int{},
		Failures: []FailureGroup{}, Repeats: []runs.RepeatedStep{}}
	inTransaction := db.Accept
	if report.Preview {
		inTransaction = db.View
	}
	const runsAtOnce = 25 // deliveries wait for them
	for some := range slices.Chunk(ids, runsAtOnce) {
		var reruns []checkedRerun
		err := inTransaction(ctx, func(tx *outbox.Tx) (err error) {
			reruns, err = outbox.Map(tx, some, func(id int64) (checkedRerun, error) { return a.one(tx, id, token) })
			return err
		})
		if err != nil {
			return report, err
		}
		for i, rerun := range reruns {
			report.add(some[i], rerun)
		}
	}
	if a.ID != 0 && report.Preview {
		token.takesLaterRun, token.takesCancelled = report.Warnings()
	}
	if !a.hasUnreadRows { // or else the token would start runs that this preview has not shown
		report.Previewed = a.sign(token)
	}
	report.ProposesKeepDone = report.Preview && a.RepeatDone && slices.ContainsFunc(report.Repeats, takesEffectTwice)
	slices.SortStableFunc(report.Failures, func(a, b FailureGroup) int { return cmp.Compare(b.N, a.N) })
	err = db.View(ctx, report.addSignals)
	return report, err
}

func takesEffectTwice(s runs.RepeatedStep) bool { return s.Standing > 0 && !s.IsOnEnd() }

// DependsOnKeeping reports whether a step is kept, or a run is refused, that Rerun.RepeatDone would repeat.
func (r RerunReport) DependsOnKeeping() bool {
	objections := []string{"nothing_to_do", "incomplete", "dismissed", "step_in_doubt", "twice"}
	isRefused := slices.ContainsFunc(objections, func(objection string) bool { return r.LeftOut[objection] > 0 })
	return isRefused || slices.ContainsFunc(r.Repeats, func(s runs.RepeatedStep) bool { return s.Kept > 0 })
}

// Warnings reports whether any of Runs has a later run, and whether any has a cancellation.
func (r RerunReport) Warnings() (hasLaterRun, hasCancellation bool) {
	for _, one := range r.Runs {
		hasLaterRun = hasLaterRun || one.HasLaterRun
		hasCancellation = hasCancellation || one.HasCancellation
	}
	return hasLaterRun, hasCancellation
}

// addSignals lists the signals of today's definitions, also those that the first runs have not come to. It leaves out a signal
// that all of them keep.
func (r *RerunReport) addSignals(tx *outbox.Tx) error {
	definitions, err := runs.In(tx).Workflows()
	for _, d := range definitions {
		var reruns int64
		for _, one := range r.Runs {
			if one.workflow == d.Name {
				reruns++
			}
		}
		for _, step := range d.Steps {
			isKeptByAll := slices.ContainsFunc(r.Repeats, func(s runs.RepeatedStep) bool {
				return s.Workflow == d.Name && s.Step == step.Name && s.Kept == reruns
			})
			if reruns > 0 && step.Signal != "" && !isKeptByAll {
				r.Repeats = append(r.Repeats, runs.RepeatedStep{Workflow: d.Name, Step: step.Name, IsSignal: true})
			}
		}
	}
	return err
}

func (a Rerun) choose(ctx context.Context, db *store.DB, now time.Time) (ids []int64, err error) {
	if a.ID != 0 && !a.Filter.IsSet() {
		return []int64{a.ID}, nil
	}
	isEndState := slices.Contains(States, a.Filter.State) && a.Filter.State.Ended()
	if a.ID != 0 || !isEndState { // a filter that forgets the state must not repeat every completed run
		return nil, acts.Problem("name one run, or else the state of the runs: rolled_back, failed, cancelled or completed")
	}
	f, err := a.Filter.ForStore(now)
	if err != nil {
		return nil, err
	}
	f.Limit = MostReruns + 1
	f.Until = min(cmp.Or(f.Until, math.MaxInt64), now.UnixMilli()+1) // later runs were not previewed
	var all []runs.Run
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		all, err = runs.In(tx).Runs(f)
		return err
	})
	if len(all) > MostReruns {
		return nil, acts.Problem(fmt.Sprintf("more than %d runs match: narrow the time with since and until", MostReruns))
	}
	for _, r := range slices.Backward(all) {
		ids = append(ids, r.ID)
	}
	return ids, err
}

// checkedRerun is a rerun with the reason why its run has ended.
type checkedRerun struct {
	runs.Rerun
	fault runs.RunFault
}

func (a Rerun) one(tx *outbox.Tx, id int64, token rerunToken) (rerun checkedRerun, err error) {
	run, err := runs.In(tx).Run(id)
	if errors.Is(err, outbox.ErrNotFound) {
		return rerun, fmt.Errorf("run %d: %w", id, err)
	}
	if err != nil {
		return rerun, err
	}
	rerun.Rerun, err = runs.In(tx).PreviewRerun(run, token.seq, a.RepeatDone)
	if err != nil {
		return rerun, err
	}
	switch {
	case rerun.Refusal != "":
	case a.hasUnreadRows:
		rerun.Refusal = rerunUnread
	case rerun.HasCancellation && !token.takesCancelled:
		rerun.Refusal = RerunCancelled
	case rerun.HasLaterRun && !token.takesLaterRun:
		rerun.Refusal = RerunLaterRun
	case a.Previewed == "":
		rerun.fault, err = whyEnded(tx, run)
	default:
		rerun.Rerun, err = runs.In(tx).Rerun(run, token.seq, a.RepeatDone, a.Who)
	}
	return rerun, err
}

// whyEnded returns the failure of a run, or else its cancellation or its state.
func whyEnded(tx *outbox.Tx, run runs.Run) (runs.RunFault, error) {
	listed, err := Describe(tx, run)
	if err != nil {
		return runs.RunFault{}, err
	}
	r := listed[0]
	switch {
	case r.Fault != nil:
		r.Fault.Message = trend.Quote(r.Fault.Message)
		return *r.Fault, nil
	case r.At != nil:
		return runs.RunFault{Cause: r.At.Cause}, nil
	}
	return runs.RunFault{Cause: string(run.State)}, nil
}

func (r *RerunReport) countFailure(workflow string, fault runs.RunFault) {
	for i, group := range r.Failures {
		if group.Workflow == workflow && group.RunFault == fault {
			r.Failures[i].N++
			return
		}
	}
	r.Failures = append(r.Failures, FailureGroup{Workflow: workflow, RunFault: fault, N: 1})
}

func (r *RerunReport) add(id int64, rerun checkedRerun) {
	one := RerunOne{ID: id, NewKey: rerun.Key, Objection: rerun.Refusal, Why: RerunObjections[rerun.Refusal], IsInDoubt: rerun.IsInDoubt,
		HasLaterRun: rerun.HasLaterRun, HasCancellation: rerun.HasCancellation, Step: rerun.Step, workflow: rerun.Workflow}
	if one.Objection != "" {
		r.Refused = append(r.Refused, one)
		r.LeftOut[one.Objection]++
		return
	}
	r.Runs = append(r.Runs, one)
	if r.Preview {
		r.countFailure(rerun.Workflow, rerun.fault)
	}
	for _, step := range rerun.Repeats {
		i := slices.IndexFunc(r.Repeats, func(s runs.RepeatedStep) bool {
			return s.Workflow == step.Workflow && s.Step == step.Step
		})
		if i < 0 {
			r.Repeats = append(r.Repeats, step)
			continue
		}
		r.Repeats[i].Standing += step.Standing
		r.Repeats[i].Undone += step.Undone
		r.Repeats[i].Kept += step.Kept
	}
}

// HasDoubts reports whether a lost database may have rerun any of Runs.
func (r RerunReport) HasDoubts() bool {
	return slices.ContainsFunc(r.Runs, func(one RerunOne) bool { return one.IsInDoubt })
}
