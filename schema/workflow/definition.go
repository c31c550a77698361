package workflow

import (
	"slices"
	"time"

	"comanda/schema/jq"
)

// The limits of a workflow.
const (
	MaxSteps    = 64
	MaxElements = 1000     // of a step's Each
	MaxResult   = 64 << 10 // bytes of one ticket's result
	MaxPayload  = 1 << 20  // bytes of a run's input, and of one ticket's payload
	MaxResponse = 2 << 20  // bytes of a response from which a step's Result keeps a part

	MaxDepth       = 4      // levels of children below a run
	MaxDescendants = 10_000 // of one run; a chain counts once
)

// Definition is a workflow as the tables [[workflow.NAME.step]] or a Go program give it. A ticket whose type is its name
// starts a run.
type Definition struct {
	Name  string `json:"name"`
	Steps []Step `json:"steps"`

	// Deadline cancels a run that is unfinished this long after its start, such as "2h". It lapses once a pivot is done.
	Deadline string `toml:"deadline" json:"deadline,omitempty"`
	// Output is jq for the result of a completed run, and sees all steps. The default is .steps.
	Output string `toml:"output" json:"output,omitempty"`
	// OnEnd is an effect or a workflow. It gets one ticket when a run ends, with the members run, workflow, state, output,
	// failed_step and error.
	OnEnd string `toml:"on-end" json:"on_end,omitempty"`
	// OnEndInput adds the member input to that ticket. It is the run's whole input, but for personal data of a shop's buyer.
	OnEndInput bool `toml:"on-end-input" json:"on_end_input,omitempty"`
	// Again is jq that sees what Output sees. When a run completes, it gives the input of the next run, or null to end the chain.
	Again string `toml:"again" json:"again,omitempty"`
	// Exclusive allows one run at a time for each aggregate, in commit order. "queue" makes later runs wait, "skip" drops them,
	// and "latest" keeps only the newest that has not begun.
	Exclusive string `toml:"exclusive" json:"exclusive,omitempty"`
	// MaxRuns is how many runs may be under way at once for each value of MaxRunsBy, or for the whole workflow without that. The
	// others wait in the order of their starts. 0 is no limit. It excludes Exclusive and Again.
	MaxRuns int `toml:"max-runs" json:"max_runs,omitempty"`
	// MaxRunsBy is jq that sees only .input. It gives a number, or a string of at most 255 bytes.
	MaxRunsBy string `toml:"max-runs-by" json:"max_runs_by,omitempty"`

	Dialect `toml:"-"`
}

// Step is one node of a workflow's graph. Its expressions are jq. They see the run's .input, and under .steps.NAME the
// result of each step that it depends on, directly or not. If such a step is optional and has failed, .errors.NAME is its Failure.
// $run is the key by which the run is signalled.
type Step struct {
	// Name has lower-case letters, digits, _ and -.
	Name string `toml:"name" json:"name"`
	// Effect carries the step out. It is one of the application's own effects.
	Effect string `toml:"effect" json:"effect"`
	// After names the steps that must have ended first.
	After []string `toml:"after" json:"after,omitempty"`
	// When skips the step if it gives false or null. The step's result is then null, and the steps after it still run.
	When string `toml:"when" json:"when,omitempty"`
	// Each gives an array. The step has one ticket for each element, which is .item, and its result is the array of their results.
	Each string `toml:"each" json:"each,omitempty"`
	// Parallel is how many of those tickets may be under way at once, and likewise their undos. A ticket that awaits an automatic
	// retry counts. 0 leaves the limit to the effect's concurrency.
	Parallel int `toml:"parallel" json:"parallel,omitempty"`
	// Payload gives a ticket's payload. The default is .input, or .item with Each.
	Payload string `toml:"payload" json:"payload,omitempty"`
	// Result gives the part of a response that is kept as the ticket's result, and sees only that response as .result. If it
	// fails, the result is missing.
	Result string `toml:"result" json:"result,omitempty"`
	// Delay is how long the step waits once it is ready, such as "90s", "12h" or "7d".
	Delay string `toml:"delay" json:"delay,omitempty"`
	// Undo is the effect that compensates each of the step's tickets that was done.
	Undo string `toml:"undo" json:"undo,omitempty"`
	// UndoPayload also sees that ticket's .result. The default is {input, result}.
	UndoPayload string `toml:"undo-payload" json:"undo_payload,omitempty"`
	// Optional lets the run go on if the step is refused. Its result is then null.
	Optional bool `toml:"optional" json:"optional,omitempty"`
	// Pivot marks a step that can't be undone. Once one of its tickets is done, the run only goes forward and nothing is
	// compensated. No rollback begins while one is in flight or in doubt.
	Pivot bool `toml:"pivot" json:"pivot,omitempty"`
	// Signal stands in place of Effect. The step waits for the signal with this name, whose data is its result.
	Signal string `toml:"signal" json:"signal,omitempty"`
	// Timeout fails the step if it has waited this long for its signal. Without it the step waits for as long as its run goes on.
	Timeout string `toml:"timeout" json:"timeout,omitempty"`
	// NotBefore gives the time at which the step goes out, in RFC 3339. It excludes Delay.
	NotBefore string `toml:"not-before" json:"not_before,omitempty"`
	// FailWhen also sees the .result of a done ticket. Unless it gives false or null, the step fails, and is compensated like
	// any done step.
	FailWhen string `toml:"fail-when" json:"fail_when,omitempty"`
	// Workflow stands in place of Effect. Each ticket starts a child run with its payload, and has that run's output as its result.
	Workflow string `toml:"workflow" json:"workflow,omitempty"`
	// GiveUp lets the step fail when its retry budget is spent, although it may have happened. The step must be Optional and have
	// no Undo, and its effect must be at-least-once.
	GiveUp bool `toml:"give-up" json:"give_up,omitempty"`
	// OnlyWakes says that the step's signal carries nothing, and only ends the wait early. The step's result is null, and a late
	// or second signal is done instead of a dead letter. It needs Signal and Timeout, and excludes Undo, FailWhen and Pivot.
	OnlyWakes bool `toml:"only-wakes" json:"only_wakes,omitempty"`
	// OnRejection is "wait" if a rejected ticket is to ask an operator. The step then fails only once that ticket is discarded.
	OnRejection string `toml:"on-rejection" json:"on_rejection,omitempty"`
	// ReadOnly says that the step changes nothing, so a run that stops leaves nothing of it behind. comanda sets it for an
	// effect whose method is GET.
	ReadOnly bool `toml:"-" json:"read_only,omitempty"`
}

// WithReadOnly returns the definition with ReadOnly set for the steps of some effects.
func (d Definition) WithReadOnly(effects []string) Definition {
	d.Steps = slices.Clone(d.Steps)
	for i, s := range d.Steps {
		if slices.Contains(effects, s.Effect) {
			d.Steps[i].ReadOnly = true
		}
	}
	return d
}

// InZone returns the definition with a time zone, if an expression needs one. A change of the zone then changes no other workflow.
func (d Definition) InZone(zone string) Definition {
	if d.UsesLocalTime() {
		d.Zone = zone
	}
	return d
}

// UsesLocalTime reports whether one of its expressions depends on a time zone.
func (d Definition) UsesLocalTime() bool {
	sources := []string{d.Output, d.Again, d.MaxRunsBy}
	for _, s := range d.Steps {
		sources = append(sources, s.When, s.Each, s.Payload, s.Result, s.UndoPayload, s.NotBefore, s.FailWhen)
	}
	return slices.ContainsFunc(sources, jq.UsesLocalTime)
}

// HasDependents reports whether another step comes after a step.
func (d Definition) HasDependents(step string) bool {
	return slices.ContainsFunc(d.Steps, func(s Step) bool { return slices.Contains(s.After, step) })
}

// HasUndo reports whether a failure rolls a run back, unless the run has passed a pivot.
func (d Definition) HasUndo() bool {
	return slices.ContainsFunc(d.Steps, func(s Step) bool { return s.Undo != "" })
}

// RefusalIsFinal reports whether a rejection of the step rolls its run back, or lets it go on without the step.
func (d Definition) RefusalIsFinal(s Step) bool {
	return !s.WaitsAtRejection() && (s.Optional || d.HasUndo())
}

// WaitsAtRejection reports whether the step has on-rejection = "wait".
func (s Step) WaitsAtRejection() bool { return s.OnRejection == "wait" }

// DeadlineIn is Deadline as a duration, or 0.
func (d Definition) DeadlineIn() time.Duration {
	length, _ := ReadDelay(d.Deadline) // Compile checks it
	return length
}

// Ancestors names the steps on which a step depends, directly or not.
func (d Definition) Ancestors(step string) (ancestors []string) {
	parents := map[string][]string{}
	for _, s := range d.Steps {
		parents[s.Name] = s.After
	}
	ancestors = slices.Clone(parents[step])
	for i := 0; i < len(ancestors); i++ {
		for _, parent := range parents[ancestors[i]] {
			if !slices.Contains(ancestors, parent) {
				ancestors = append(ancestors, parent)
			}
		}
	}
	return ancestors
}
