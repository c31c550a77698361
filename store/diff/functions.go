package diff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The functions of a workflow change with the program, while a run keeps its definition and its results. This file finds the
// unfinished runs for which a new function would not be called.

// Need is a value that a function reads.
type Need struct {
	Member  string // of its payload: input, run, item, result or steps
	Step    string // under steps
	MayLack bool   // that step may have been skipped or have failed
	Lacking string // says that a payload lacks it
	Check   func(value []byte) error
}

// Stop is one reason for which some runs would wait until they are refreshed, or the program is fixed.
type Stop struct {
	Step    string `json:"step"`
	Undo    bool   `json:"undo,omitempty"`
	Reason  string `json:"reason"` // in English
	Runs    int    `json:"runs"`
	Example int64  `json:"example_run"`
}

func (w *Workflow) findStops(ctx context.Context, database *outbox.DB, opt Options) error {
	ids, err := unfinishedRuns(ctx, database, w.Name)
	if err != nil {
		return err
	}
	for _, id := range ids {
		var record runs.RunRecord
		err := database.View(ctx, func(tx *outbox.Tx) (err error) {
			record, err = runs.In(tx).RunRecord(id)
			return err
		})
		if errors.Is(err, outbox.ErrNotFound) { // it was erased
			continue
		}
		if err != nil {
			return fmt.Errorf("read run %d: %w", id, err)
		}
		record.Load, record.LoadFailure = runs.Loader(ctx, database, id), runs.FailureLoader(ctx, database, id)
		calls, err := record.CallsAhead(ctx)
		if err != nil {
			return fmt.Errorf("read run %d: %w", id, err)
		}
		for _, call := range calls {
			if reason := opt.refusal(w.Name, call); reason != "" {
				w.addStop(Stop{Step: call.Step, Undo: call.Undo, Reason: reason, Example: id})
			}
		}
	}
	return nil
}

// refusal is "" if nothing that is known today keeps a call from being made.
func (opt Options) refusal(name string, call workflow.CallAhead) string {
	if !slices.Contains(opt.Tasks, call.Effect) {
		return "the program lacks " + call.Effect + ": keep its step, and mark that as Removed"
	}
	for _, need := range opt.Functions[name][call.Effect] {
		if !call.Carries(need.Member, need.Step) {
			return need.Lacking
		}
		if need.Step != "" && !need.MayLack && call.MayLack(need.Step) {
			return "step " + need.Step + " may have no result in it, and the function does not allow for that"
		}
		for _, value := range call.Values(need.Member, need.Step) {
			if err := need.Check([]byte(value)); err != nil {
				return err.Error()
			}
		}
	}
	for _, payload := range call.Payloads {
		if err := cmp.Or(opt.CheckPayload(call.Effect, payload), opt.checkInput(call.Effect, payload)); err != nil {
			return err.Error()
		}
	}
	return ""
}

// checkInput accepts anything for a name that is no workflow of functions.
func (opt Options) checkInput(name, input string) error {
	for _, needs := range opt.Functions[name] {
		return needs[0].Check([]byte(input)) // each function reads the input first
	}
	return nil
}

// addStop keeps one reason for each function, since a message may differ in each run.
func (w *Workflow) addStop(stop Stop) {
	i := slices.IndexFunc(w.Stops, func(known Stop) bool { return known.Step == stop.Step && known.Undo == stop.Undo })
	if i < 0 {
		i, w.Stops = len(w.Stops), append(w.Stops, stop)
	}
	w.Stops[i].Runs++
}
