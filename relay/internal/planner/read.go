package planner

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// nextDue reads the due runs after f.After, and then those from the beginning. So a run that keeps changing takes no other's turn.
func (p *Planner) nextDue(ctx context.Context, f runs.DueFilter) (due []runs.DueRun, err error) {
	err = p.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		due, err = p.readRuns(tx, f)
		if err != nil {
			return err
		}
		if f.After == 0 || len(due) == f.Limit {
			return nil
		}
		earlier, err := p.readRuns(tx, runs.DueFilter{Workflow: f.Workflow, Through: f.After, Limit: f.Limit - len(due), Except: f.Except})
		due = append(due, earlier...)
		return err
	})
	return due, err
}

// readRuns reads due runs, and compiles their definitions. If one of those names a further effect, it reads them again with that.
func (p *Planner) readRuns(tx *outbox.Tx, f runs.DueFilter) ([]runs.DueRun, error) {
	for {
		f.Effects = p.definitions.effectsOf(f.Workflow)
		due, err := runs.In(tx).RunsToPlan(f)
		if err != nil {
			return nil, err
		}
		for _, run := range due {
			if err := p.definitions.load(tx, run.Digest); err != nil {
				return nil, err
			}
		}
		if slices.Equal(f.Effects, p.definitions.effectsOf(f.Workflow)) {
			return due, nil
		}
	}
}

// valuesInPage makes a page of at most 2 MiB of results.
const valuesInPage = 32

// loader returns the workflow.Run.Load of a run. It keeps one page, since a plan reads a step's tickets in their order.
func (p *Planner) loader(ctx context.Context, run int64) func(workflow.Ref) (string, string, error) {
	var page []workflow.Ticket
	return func(ref workflow.Ref) (result, element string, err error) {
		isWanted := func(t workflow.Ticket) bool { return t.Ref == ref }
		if !slices.ContainsFunc(page, isWanted) {
			err := p.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
				page, err = runs.In(tx).StepValues(run, ref, valuesInPage)
				return err
			})
			if err != nil {
				return "", "", fmt.Errorf("read the results of step %s: %w", ref.Step, err)
			}
		}
		i := slices.IndexFunc(page, isWanted)
		if i < 0 {
			return "", "", fmt.Errorf("read the results of step %s: %w", ref.Step, outbox.ErrNotFound)
		}
		return page[i].Result, page[i].Element, nil
	}
}

// failureLoader returns the workflow.Run.LoadFailure of a run.
func (p *Planner) failureLoader(ctx context.Context, run int64) func(string) (workflow.Failure, error) {
	return func(step string) (failure workflow.Failure, err error) {
		err = p.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
			failure, err = runs.In(tx).StepFailure(run, step)
			return err
		})
		if err != nil {
			return failure, fmt.Errorf("read why step %s has failed: %w", step, err)
		}
		return failure, nil
	}
}

// definitions caches the compiled definitions that runs have. It is safe for concurrent use.
type definitions struct {
	mu       sync.Mutex
	byDigest map[string]*workflow.Workflow
	effects  map[string][]string // by workflow: those that any of its definitions names
}

func newDefinitions() *definitions {
	return &definitions{byDigest: map[string]*workflow.Workflow{}, effects: map[string][]string{}}
}

// compiled returns nil before load.
func (d *definitions) compiled(digest string) *workflow.Workflow {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.byDigest[digest]
}

func (d *definitions) effectsOf(name string) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.effects[name])
}

func (d *definitions) load(tx *outbox.Tx, digest string) error {
	if d.compiled(digest) != nil {
		return nil
	}
	definition, err := runs.In(tx).WorkflowDefinition(digest)
	if err != nil {
		return err
	}
	compiled, problems := workflow.Compile(definition)
	if len(problems) > 0 {
		return fmt.Errorf("a stored definition can't be used: %s", problems[0].Says)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.byDigest[digest] = compiled
	for _, s := range definition.Steps {
		for _, effect := range []string{s.Effect, s.Undo, s.Workflow, definition.Name} {
			if effect != "" && !slices.Contains(d.effects[definition.Name], effect) {
				d.effects[definition.Name] = append(d.effects[definition.Name], effect)
			}
		}
	}
	return nil
}
