package diff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"comanda/schema/jq"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/trend"
)

// Replay is what would have differed in the newest runs, between the database's current definition and the new one.
type Replay struct {
	Runs     int       `json:"runs"`
	Erased   int       `json:"erased"` // further runs, whose data was pruned or forgotten
	Findings []Finding `json:"findings"`
	// IsCut says that there were more findings than mostFindings, or more errors than mostErrors. One of each expression is always listed.
	IsCut bool `json:"cut,omitempty"`
}

const (
	mostFindings = 200
	mostErrors   = 5 // of one expression, whose messages may differ in each run
)

// Finding is one difference, with the runs that have it.
type Finding struct {
	Subject
	Runs    int     `json:"runs"`
	Example Example `json:"example"`

	lastRun int64
}

// Subject is what a finding is about.
type Subject struct {
	Kind Kind   `json:"kind"`
	Step string `json:"step,omitempty"` // "" for the workflow's own keys
	Key  string `json:"key"`            // see workflow.Part
	// Detail is a member's path, an error, the step whose result is lacking, or the key that has changed.
	Detail string `json:"detail,omitempty"`
}

// Kind is that of a finding.
type Kind string

// The kinds of findings.
const (
	MemberChanged Kind = "member_changed"
	CountChanged  Kind = "count_changed" // of a step's requests
	NewlySent     Kind = "newly_sent"
	NoLongerSent  Kind = "no_longer_sent"
	NewlyFails    Kind = "newly_fails" // by its fail-when
	NewlyPasses   Kind = "newly_passes"
	Error         Kind = "error"
	LacksResult   Kind = "lacks_result"   // so it was not replayed
	ResultChanged Kind = "result_changed" // so the recorded results were not used
)

// Example is from the newest run that has a finding. Its values are masked JSON, and "" for a member that is absent.
type Example struct {
	Run    int64  `json:"run"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// Errors lists the findings of expressions that fail.
func (r Replay) Errors() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Kind != Error })
}

// replayMemory is for the values of one part.
const replayMemory = 512 << 20

func (r *Replay) play(ctx context.Context, database *outbox.DB, both versions, opt Options) error {
	var ids []int64
	err := database.View(ctx, func(tx *outbox.Tx) (err error) {
		ids, err = runs.In(tx).NewestRuns(both.after.Definition().Name, opt.Runs)
		return err
	})
	if err != nil {
		return err
	}
	now := database.Now()
	for _, id := range ids {
		c := comparison{Replay: r, id: id}
		err := database.View(ctx, func(tx *outbox.Tx) (err error) {
			c.record, err = runs.In(tx).RunRecord(id)
			return err
		})
		if err == nil {
			c.record.Now, c.record.Budget = now, workflow.Budget{Memory: replayMemory}
			c.record.Load, c.record.LoadFailure = runs.Loader(ctx, database, id), runs.FailureLoader(ctx, database, id)
			err = c.compare(ctx, both, opt.CheckPayload)
		}
		if errors.Is(err, outbox.ErrNotFound) {
			r.Erased++
		} else if err != nil {
			return fmt.Errorf("replay run %d: %w", id, err)
		}
	}
	sortLikeSteps(r.Findings, both.after.Definition())
	return nil
}

// sortLikeSteps puts removed steps and the workflow's own keys last.
func sortLikeSteps(findings []Finding, d workflow.Definition) {
	place := func(f Finding) int {
		i := slices.IndexFunc(d.Steps, func(s workflow.Step) bool { return s.Name == f.Step })
		if i < 0 {
			return len(d.Steps)
		}
		return i
	}
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(place(a)-place(b), cmp.Compare(b.Step, a.Step), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Detail, b.Detail))
	})
}

// comparison is the replay of one run.
type comparison struct {
	*Replay
	id     int64
	record runs.RunRecord

	isPrivate bool // of the part that is being compared
}

func (c comparison) compare(ctx context.Context, both versions, checkPayload func(effect, payload string) error) error {
	before, after := both.before, both.after
	old, err := before.Replay(ctx, c.record.Record)
	if err != nil {
		return err
	}
	c.record.CheckPayload = checkPayload // the types are those of the new program
	c.record.ChangedChildren = both.changedChildren
	now, err := after.Replay(ctx, c.record.Record)
	if err != nil {
		return err
	}
	c.Runs++
	changed := map[string]workflow.Change{}
	for _, change := range workflow.Changes(before.Definition(), after.Definition()) {
		changed[change.Step] = change
	}
	parts := maps.Clone(old)
	maps.Copy(parts, now)
	for _, part := range slices.SortedFunc(maps.Keys(parts), func(a, b workflow.Part) int { return cmp.Compare(a.Step+a.Key, b.Step+b.Key) }) {
		change, isChanged := changed[part.Step]
		c.comparePart(part, old[part], now[part], isChanged || before.Definition().Members != workflow.NeedsReadMembers)
		if part.Key != workflow.PayloadKey || len(now[part].Values) == 0 {
			continue
		}
		for _, key := range workflow.UnreplayableKeys(change.Keys) {
			c.note(part, ResultChanged, key, Example{})
		}
	}
	return nil
}

// comparePart says nothing of an unchanged part that neither definition can replay, as in a run that has not got that far.
func (c comparison) comparePart(part workflow.Part, old, now workflow.Replayed, isChanged bool) {
	const isTrue = "true"
	fails := func(verdict workflow.Replayed) bool { return slices.Contains(verdict.Values, isTrue) }
	followsItsStep := part.Key == workflow.FailWhenKey || part.Key == workflow.UndoKey
	switch {
	case now.Error != "":
		c.note(part, Error, trend.Mask(c.record.Hide(now.Error)), Example{})
	case now.LacksResult != "" || (old.LacksResult != "" && now.IsReached):
		if isChanged || old.LacksResult != now.LacksResult {
			c.note(part, LacksResult, cmp.Or(now.LacksResult, old.LacksResult), Example{})
		}
	case followsItsStep && (!old.IsReached || !now.IsReached) && !fails(now):
	case part.Key == workflow.FailWhenKey && fails(now) && !fails(old):
		c.note(part, NewlyFails, "", Example{})
	case part.Key == workflow.FailWhenKey && fails(old) && !fails(now):
		c.note(part, NewlyPasses, "", Example{})
	case part.Key == workflow.FailWhenKey:
	default:
		c.isPrivate = old.IsPrivate || now.IsPrivate
		c.compareValues(part, old.Values, now.Values)
	}
}

func (c comparison) compareValues(part workflow.Part, old, now []string) {
	switch {
	case len(old) == 0 && len(now) > 0:
		c.note(part, NewlySent, "", Example{After: c.example("", decoded(now[0]))})
	case len(old) > 0 && len(now) == 0:
		c.note(part, NoLongerSent, "", Example{Before: c.example("", decoded(old[0]))})
	case len(old) != len(now):
		c.note(part, CountChanged, "", Example{Before: strconv.Itoa(len(old)), After: strconv.Itoa(len(now))})
	}
	for i := range min(len(old), len(now)) {
		if old[i] == now[i] {
			continue
		}
		c.compareMembers(part, "", decoded(old[i]), decoded(now[i]))
	}
}

func decoded(text string) any {
	value, _ := jq.Decode([]byte(text)) // a plan has written it
	return value
}

// absent stands for a member that an object lacks, which is not null.
type absent struct{}

// compareMembers goes into objects, and into arrays of the same length.
func (c comparison) compareMembers(part workflow.Part, path string, old, now any) {
	oldObject, wasObject := old.(map[string]any)
	object, isObject := now.(map[string]any)
	oldArray, wasArray := old.([]any)
	array, isArray := now.([]any)
	switch {
	case wasObject && isObject:
		names := slices.AppendSeq(slices.Collect(maps.Keys(oldObject)), maps.Keys(object))
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			c.compareMembers(part, path+"."+jq.NameText(name), memberOf(oldObject, name), memberOf(object, name))
		}
	case wasArray && isArray && len(oldArray) == len(array):
		for i := range array {
			c.compareMembers(part, cmp.Or(path, ".")+"[]", oldArray[i], array[i])
		}
	case !reflect.DeepEqual(old, now):
		c.note(part, MemberChanged, c.masked(cmp.Or(path, ".")), Example{Before: c.example(path, old), After: c.example(path, now)})
	}
}

func memberOf(object map[string]any, name string) any {
	value, isPresent := object[name]
	if !isPresent {
		return absent{}
	}
	return value
}

// note counts a run once for a subject.
func (c comparison) note(part workflow.Part, kind Kind, detail string, example Example) {
	subject := Subject{Kind: kind, Step: part.Step, Key: part.Key, Detail: detail}
	i := slices.IndexFunc(c.Findings, func(f Finding) bool { return f.Subject == subject })
	if i >= 0 {
		if f := &c.Findings[i]; f.lastRun != c.id {
			f.Runs, f.lastRun = f.Runs+1, c.id
		}
		return
	}
	errorsOfPart := 0
	for _, f := range c.Findings {
		if f.Kind == Error && f.Step == part.Step && f.Key == part.Key {
			errorsOfPart++
		}
	}
	isFull := len(c.Findings) >= mostFindings
	if kind == Error {
		isFull = errorsOfPart >= mostErrors || (isFull && errorsOfPart > 0)
	}
	if isFull {
		c.IsCut = true
		return
	}
	example.Run = c.id
	c.Findings = append(c.Findings, Finding{Subject: subject, Runs: 1, Example: example, lastRun: c.id})
}
