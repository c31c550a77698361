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
	"comanda/schema/workflow"
	"comanda/store"
)

// Rerun starts ended runs again under new keys. It names either one run, or a state with further filters.
type Rerun struct {
	ID          int64
	State       workflow.State
	Workflow    string
	AggregateID string
	Period

	Zone      *time.Location // of the times in Period
	Who       string
	Previewed string // the token of its preview; without one it is only previewed
}

// RerunReport says what a Rerun has done, or would do.
type RerunReport struct {
	Preview   bool                 `json:"preview"`
	Previewed string               `json:"previewed"`
	Runs      []RerunOne           `json:"runs"`
	Refused   []RerunOne           `json:"refused"`
	Repeats   []store.RepeatedStep `json:"repeats"` // of all Runs together
}

// RerunOne is one run of a RerunReport.
type RerunOne struct {
	ID        int64  `json:"id"`
	NewKey    string `json:"new_key"`
	Objection string `json:"objection,omitempty"`
	Why       string `json:"why,omitempty"`      // the objection in English
	IsInDoubt bool   `json:"in_doubt,omitempty"` // a lost database may have rerun it

	workflow string
}

// RerunBefore is the objection to a second rerun. A repeated submission meets it, and has not failed.
const RerunBefore = "rerun_before"

// RerunObjections words the objections of store.Rerun.
var RerunObjections = map[string]string{
	RerunBefore:   "it was rerun before; to try once more, rerun the new run",
	"unfinished":  "it has not ended",
	"changed":     "it has ended or changed since the preview",
	"child":       "it is a child run: rerun its topmost ancestor",
	"followed":    "another run of its chain has followed it",
	"of_order":    "a rule has started it for an order, whose checks a rerun would bypass",
	"erased":      "its customer was forgotten, or a part of its tree was pruned",
	"superseded":  "its workflow is exclusive, and another run for its aggregate has taken its place",
	"no_workflow": "its workflow is no longer set up",
}

// MostReruns bounds one Rerun.
const MostReruns = 10_000

// rerunToken binds a Rerun to its preview. Runs that end later are left out, among them the reruns themselves, and an age in the
// filter keeps its meaning.
type rerunToken struct{ seq, at int64 }

func (a Rerun) sign(t rerunToken) string {
	digest := sha256.Sum256(fmt.Appendf(nil, "%v %d %q %q %q %q", t, a.ID, a.State, a.Workflow, a.AggregateID, a.Period))
	return fmt.Sprintf("%x.%x.%x", t.seq, t.at, digest[:6])
}

func (a Rerun) token(ctx context.Context, db *store.DB) (t rerunToken, err error) {
	if a.Previewed == "" {
		err = db.View(ctx, func(tx *store.Tx) (err error) {
			t.at = tx.Now()
			t.seq, err = tx.LastSeq()
			return err
		})
		return t, err
	}
	_, _ = fmt.Sscanf(a.Previewed, "%x.%x.", &t.seq, &t.at) // a malformed one fails the comparison
	if a.sign(t) != a.Previewed {
		return t, ErrNotAsPreviewed
	}
	return t, nil
}

// Do previews the rerun, or carries it out. It returns an acts.Problem, ErrNotAsPreviewed or store.ErrNotFound. If it is cut off,
// the same call does the rest.
func (a Rerun) Do(ctx context.Context, db *store.DB) (RerunReport, error) {
	token, err := a.token(ctx, db)
	if err != nil {
		return RerunReport{}, err
	}
	ids, err := a.choose(ctx, db, time.UnixMilli(token.at).In(a.Zone))
	if err != nil {
		return RerunReport{}, err
	}
	report := RerunReport{Preview: a.Previewed == "", Previewed: a.sign(token), Runs: []RerunOne{}, Refused: []RerunOne{}, Repeats: []store.RepeatedStep{}}
	inTransaction := db.Accept
	if report.Preview {
		inTransaction = db.View
	}
	const runsAtOnce = 25 // deliveries wait for them
	for some := range slices.Chunk(ids, runsAtOnce) {
		var reruns []store.Rerun
		err := inTransaction(ctx, func(tx *store.Tx) (err error) {
			reruns, err = store.Map(tx, some, func(id int64) (store.Rerun, error) { return a.one(tx, id, token.seq) })
			return err
		})
		if err != nil {
			return report, err
		}
		for i, rerun := range reruns {
			report.add(some[i], rerun)
		}
	}
	err = db.View(ctx, report.addSignals)
	return report, err
}

// addSignals lists the signals of today's definitions, also those that the first runs have not come to.
func (r *RerunReport) addSignals(tx *store.Tx) error {
	definitions, err := tx.Workflows()
	for _, d := range definitions {
		isRerun := slices.ContainsFunc(r.Runs, func(one RerunOne) bool { return one.workflow == d.Name })
		for _, step := range d.Steps {
			if isRerun && step.Signal != "" {
				r.Repeats = append(r.Repeats, store.RepeatedStep{Workflow: d.Name, Step: step.Name, IsSignal: true})
			}
		}
	}
	return err
}

func (a Rerun) choose(ctx context.Context, db *store.DB, now time.Time) (ids []int64, err error) {
	hasFilter := string(a.State)+a.Workflow+a.AggregateID+a.Since+a.Until != ""
	isEndState := slices.Contains(States, a.State) && a.State.Ended()
	if a.ID != 0 && !hasFilter {
		return []int64{a.ID}, nil
	}
	if a.ID != 0 || !isEndState { // a filter that forgets the state must not repeat every completed run
		return nil, acts.Problem("name one run, or else the state of the runs: rolled_back, failed, cancelled or completed")
	}
	f := store.RunFilter{State: a.State, Workflow: a.Workflow, AggregateID: a.AggregateID, Limit: MostReruns + 1}
	if err := a.Apply(&f, now); err != nil {
		return nil, err
	}
	f.Until = min(cmp.Or(f.Until, math.MaxInt64), now.UnixMilli()+1) // later runs were not previewed
	var runs []store.Run
	err = db.View(ctx, func(tx *store.Tx) (err error) {
		runs, err = tx.Runs(f)
		return err
	})
	if len(runs) > MostReruns {
		return nil, acts.Problem(fmt.Sprintf("more than %d runs match: narrow the time with since and until", MostReruns))
	}
	for _, r := range slices.Backward(runs) {
		ids = append(ids, r.ID)
	}
	return ids, err
}

func (a Rerun) one(tx *store.Tx, id, asOf int64) (store.Rerun, error) {
	run, err := tx.Run(id)
	if errors.Is(err, store.ErrNotFound) {
		return store.Rerun{}, fmt.Errorf("run %d: %w", id, err)
	}
	if err != nil {
		return store.Rerun{}, err
	}
	if a.Previewed == "" {
		return tx.PreviewRerun(run, asOf)
	}
	return tx.Rerun(run, asOf, a.Who)
}

func (r *RerunReport) add(id int64, rerun store.Rerun) {
	one := RerunOne{ID: id, NewKey: rerun.Key, Objection: rerun.Objection, Why: RerunObjections[rerun.Objection], IsInDoubt: rerun.IsInDoubt}
	one.workflow = rerun.Workflow
	if one.Objection != "" {
		r.Refused = append(r.Refused, one)
		return
	}
	r.Runs = append(r.Runs, one)
	for _, step := range rerun.Repeats {
		i := slices.IndexFunc(r.Repeats, func(s store.RepeatedStep) bool {
			return s.Workflow == step.Workflow && s.Step == step.Step
		})
		if i < 0 {
			r.Repeats = append(r.Repeats, step)
			continue
		}
		r.Repeats[i].Standing += step.Standing
		r.Repeats[i].Undone += step.Undone
	}
}

// HasDoubts reports whether a lost database may have rerun any of Runs.
func (r RerunReport) HasDoubts() bool {
	return slices.ContainsFunc(r.Runs, func(one RerunOne) bool { return one.IsInDoubt })
}
