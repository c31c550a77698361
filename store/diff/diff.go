// Package diff compares the workflows of a program that is about to be deployed with those of its database. It only reads, in short
// transactions. fit.go asks what a refresh would do, replay.go what real runs would send, and functions.go which runs a changed Go
// function would stop. text.go prints the report.
package diff

import (
	"context"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The number of runs that are replayed for each workflow.
const (
	DefaultRuns = 100
	MostRuns    = 100_000
)

// Options describe the program that is to be deployed.
type Options struct {
	Workflows []workflow.Definition
	// IsLibrary says that it is a program on package queue. It removes only the workflows of its own kind.
	IsLibrary bool
	// CheckPayload returns why an effect would refuse a payload. It may be nil without Functions.
	CheckPayload func(effect, payload string) error
	// Tasks names the program's effects and workflows.
	Tasks []string
	// Functions has what the functions of a workflow read, by that workflow and then by their effects.
	Functions map[string]map[string][]Need
	// Runs is how many of a workflow's newest runs are replayed.
	Runs int
}

// Report lists the workflows that would change, in the order of Options.Workflows, and then the removed ones.
type Report struct {
	Workflows []Workflow `json:"workflows"`
}

// Workflow is the effect of a deploy on one workflow.
type Workflow struct {
	Name    string `json:"name"`
	Added   bool   `json:"added,omitempty"`
	Removed bool   `json:"removed,omitempty"` // its unfinished runs keep their definitions
	// ChecksMembers says that an earlier release has stored its definition, whose expressions took more absent members for null.
	ChecksMembers bool `json:"checks_members,omitempty"`
	// Reordered says that no key has changed, but the order of its steps or of an after. Its runs get an old definition all the same.
	Reordered bool `json:"reordered,omitempty"`
	// ChangedChildren are those of its children whose outputs change, so that the recorded ones can't be replayed.
	ChangedChildren []string          `json:"changed_children,omitempty"`
	Changes         []workflow.Change `json:"changes"`
	Refresh         Refresh           `json:"refresh"`
	Replay          Replay            `json:"replay"`
	// HasFunctions says that its steps are Go functions, whose code is not compared. Such a workflow is always listed.
	HasFunctions bool   `json:"has_functions,omitempty"`
	Stops        []Stop `json:"stops,omitempty"`
}

// IsSafe is false if an expression fails, a run does not fit, or a run would wait.
func (r Report) IsSafe() bool {
	return !r.HasFailures() && !slices.ContainsFunc(r.Workflows, func(w Workflow) bool { return len(w.Refresh.Misfits)+len(w.Stops) > 0 })
}

// HasFailures reports whether an expression fails in the replay.
func (r Report) HasFailures() bool {
	return slices.ContainsFunc(r.Workflows, func(w Workflow) bool { return len(w.Replay.Errors()) > 0 })
}

// stored is what the database has.
type stored struct {
	definitions workflow.Catalog
	ownKind     []string // the workflows that the program would remove by lacking them
}

func readStored(ctx context.Context, database *outbox.DB, isLibrary bool) (s stored, err error) {
	err = database.View(ctx, func(tx *outbox.Tx) error {
		all, err := runs.In(tx).Workflows()
		if err != nil {
			return err
		}
		s.definitions = catalogOf(all)
		s.ownKind, err = runs.In(tx).WorkflowsOfKind(isLibrary)
		return err
	})
	if err != nil {
		return s, fmt.Errorf("read the stored workflows: %w", err)
	}
	return s, nil
}

func catalogOf(all []workflow.Definition) workflow.Catalog {
	catalog := workflow.Catalog{}
	for _, d := range all {
		catalog[d.Name] = d
	}
	return catalog
}

// Compare returns db.ErrRefused for invalid options.
func Compare(ctx context.Context, database *outbox.DB, opt Options) (Report, error) {
	if opt.Runs < 0 || opt.Runs > MostRuns {
		return Report{}, db.Refuse("the number of runs to replay must be from 0 to %d, not %d", MostRuns, opt.Runs)
	}
	before, err := readStored(ctx, database, opt.IsLibrary)
	if err != nil {
		return Report{}, err
	}
	report := Report{Workflows: []Workflow{}}
	for _, after := range opt.Workflows {
		old, isKnown := before.definitions[after.Name]
		w := newWorkflow(after.Name)
		w.Added, w.ChecksMembers = !isKnown, old.Members != workflow.NeedsReadMembers
		if isKnown {
			w.Changes = append(w.Changes, workflow.Changes(old, after)...)
			w.Reordered = len(w.Changes) == 0 && !slices.EqualFunc(old.Steps, after.Steps, haveSamePlace)
			w.ChangedChildren = changedChildren(after, before.definitions, catalogOf(opt.Workflows))
			w.HasFunctions = len(opt.Functions[after.Name]) > 0
			if !w.needsReplay() && !w.HasFunctions {
				continue
			}
			if err := w.compare(ctx, database, old, after, opt); err != nil {
				return Report{}, fmt.Errorf("compare the runs of %s: %w", after.Name, err)
			}
		}
		report.Workflows = append(report.Workflows, w)
	}
	for _, name := range before.ownKind {
		if slices.ContainsFunc(opt.Workflows, func(d workflow.Definition) bool { return d.Name == name }) {
			continue
		}
		unfinished, err := unfinishedRuns(ctx, database, name)
		if err != nil {
			return Report{}, fmt.Errorf("count the runs of %s: %w", name, err)
		}
		w := newWorkflow(name)
		w.Removed, w.Refresh.Unfinished = true, len(unfinished)
		report.Workflows = append(report.Workflows, w)
	}
	return report, nil
}

func (w Workflow) hasChanged() bool { return len(w.Changes) > 0 || w.Reordered }

func (w Workflow) needsReplay() bool {
	return w.hasChanged() || w.ChecksMembers || len(w.ChangedChildren) > 0
}

func haveSamePlace(a, b workflow.Step) bool {
	return a.Name == b.Name && slices.Equal(a.After, b.After)
}

func changedChildren(parent workflow.Definition, before, after workflow.Catalog) (names []string) {
	for _, s := range parent.Steps {
		old, wasKnown := before[s.Workflow]
		now, isKnown := after[s.Workflow]
		if wasKnown && isKnown && workflow.ChangesOutput(old, now) && !slices.Contains(names, s.Workflow) {
			names = append(names, s.Workflow)
		}
	}
	return names
}

// newWorkflow has empty lists, which JSON tells from null.
func newWorkflow(name string) Workflow {
	return Workflow{Name: name, Changes: []workflow.Change{}, Refresh: Refresh{Misfits: []Misfits{}}, Replay: Replay{Findings: []Finding{}}}
}

func (w *Workflow) compare(ctx context.Context, database *outbox.DB, before, after workflow.Definition, opt Options) error {
	if w.HasFunctions {
		if err := w.findStops(ctx, database, opt); err != nil {
			return err
		}
	}
	if !w.needsReplay() {
		return nil
	}
	both, err := compile(before, after)
	if err != nil {
		return err
	}
	both.changedChildren = w.ChangedChildren
	if err := w.Refresh.count(ctx, database, both.after, opt.Workflows); err != nil {
		return err
	}
	return w.Replay.play(ctx, database, both, opt)
}

// versions are the two definitions of one workflow.
type versions struct {
	before, after   *workflow.Workflow
	changedChildren []string // as in Workflow
}

func compile(before, after workflow.Definition) (both versions, err error) {
	var ofBefore, ofAfter []workflow.Problem
	both.before, ofBefore = workflow.Compile(before)
	both.after, ofAfter = workflow.Compile(after)
	if problems := append(ofAfter, ofBefore...); len(problems) > 0 {
		return both, db.Refuse("workflow %s: %s", after.Name, problems[0].Says)
	}
	return both, nil
}
