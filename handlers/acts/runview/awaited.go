package runview

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// ErrNoWorkflow and ErrNoStep refuse a name that a caller has given.
var (
	ErrNoWorkflow = errors.New("comanda has never been started with a workflow called")
	ErrNoStep     = errors.New("the run has no step")
)

// CheckStart refuses a start ticket that names no workflow, or whose caller wants to wait for a step that the run would lack. A
// repeat is judged by its run's own steps, since a deploy may have come between. The step "" names none.
func CheckStart(tx *outbox.Tx, start outbox.NewTicket, step string) error {
	definition, err := runs.In(tx).Workflow(start.EffectType)
	if err != nil {
		return err
	}
	if definition.Name == "" {
		return fmt.Errorf("%w %.100q: `comanda config check` lists those of the settings", ErrNoWorkflow, start.EffectType)
	}
	refusal := checkStep(definition, step)
	if refusal == nil {
		return nil
	}
	found, err := FindByKey(tx, start.Key)
	if err != nil {
		return err
	}
	isRepeat := found.Run != nil && found.Run.Workflow == start.EffectType
	if isRepeat {
		return found.CheckStep(tx, step)
	}
	return refusal
}

// CheckStep refuses a step that the run lacks, or would lack if it started now. Without a run or its ticket, any step passes.
func (f Found) CheckStep(tx *outbox.Tx, step string) error {
	switch {
	case f.Run != nil:
		return checkStep(f.Run.story.Definition, step)
	case f.Pending == nil || step == "":
		return nil
	}
	definition, err := runs.In(tx).Workflow(f.Pending.Workflow)
	if err != nil {
		return err
	}
	return checkStep(definition, step)
}

func checkStep(definition workflow.Definition, step string) error {
	if step == "" {
		return nil
	}
	var names []string
	for _, s := range definition.Steps {
		names = append(names, s.Name)
	}
	if slices.Contains(names, step) {
		return nil
	}
	return fmt.Errorf("%w %.50q: its steps are %s", ErrNoStep, step, strings.Join(names, ", "))
}

// Key is the idempotency key of the run or its ticket, or "" if there is neither.
func (f Found) Key() string {
	switch {
	case f.Run != nil:
		return f.Run.Key
	case f.Pending != nil:
		return f.Pending.Key
	}
	return ""
}

// HasGoodResult reports whether a step has ended with a result that its run goes on with. A failed run has none, since it may
// have undone the step.
func (r Run) HasGoodResult(step string) bool {
	isHealthy := r.State == workflow.Completed || (r.State == workflow.Running && !r.Cancelled)
	return isHealthy && r.Results[step] != nil && r.story.ResultStands(step)
}
