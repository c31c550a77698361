package planner

import (
	"context"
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
	compiled, err := runs.In(tx).CompiledDefinition(digest)
	if err != nil {
		return err
	}
	definition := compiled.Definition()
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
