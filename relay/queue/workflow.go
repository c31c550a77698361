package queue

import (
	"reflect"
	"time"

	"comanda/schema/workflow"
)

// Workflow is a graph of steps whose runs have an input of type I and an output of type O. Use struct{} for either if there is
// none. [Define] builds one from functions, without jq. Don't change a Workflow after [Open].
//
// If any step has an Undo, a rejected step rolls its run back. Without undos, or with [Step.OnRejection], the run waits for an
// operator.
type Workflow[I, O any] struct {
	// Name follows the rules at [Task].
	Name string

	// Steps are at most 64. They run side by side, unless After orders them.
	Steps []Step

	// Output is jq for the output of a completed run, such as ".steps.ship". It sees .input and all .steps. The default is
	// .steps, an object with each step's result under its name.
	Output string

	// Deadline cancels a run that is unfinished this long after its start. It lapses once a pivot is done.
	Deadline time.Duration

	// OnEnd gets one ticket when a run ends in any way. Its payload is [End].
	OnEnd Task

	// OnEndInput adds the run's input to that payload, which is then an [EndWithInput].
	OnEndInput bool

	// Again is jq that sees what Output sees. When a run completes, it gives the input of the next run, or null to end the chain.
	// A [Run] follows the chain to its newest run.
	Again string

	// Exclusive allows one run at a time for each [StartOptions.AggregateID], in the order of their commits. "queue" makes later
	// runs wait, "skip" drops them, and "latest" keeps only the newest that has not begun.
	Exclusive string

	// MaxRuns is how many runs may be under way at once for each value of MaxRunsBy, or for the whole workflow without that. The
	// others wait in the order in which they started, and their Deadline begins with their turn. 0 is no limit. It excludes
	// Exclusive and Again.
	MaxRuns int

	// MaxRunsBy is jq that sees only .input, such as ".input.account". It gives a number, or a string of at most 255 bytes. A run
	// for which it gives anything else waits for an operator, and holds up no other run.
	MaxRunsBy string

	// Retention replaces [Config.Retention] for this workflow's runs, with their steps and results.
	Retention time.Duration

	flow *flow // nil unless Define has built it
}

// Step is one node of a [Workflow]. It needs a Name, and either Do or Signal.
//
// Its expressions are jq. They see the run's .input, and under .steps.NAME the result of each step that it depends on, directly
// or not. Members have their JSON names, and letter case matters. [Open] checks plain paths like these against your types,
// and the members of a payload against the fields of its effect, as [Config.Strict] describes:
//
//	Payload: "{order: .input.id, charge: .steps.charge.id}"
//
// A run waits for an operator if such a path finds no member. The JSON of an omitempty or omitzero field may lack it, so write
// .input.gift? or (.input.tip // 0) for one of those.
//
// $run is the key by which this run is signalled, also if it is a child, a later run of a chain or a rerun. Put it into a payload,
// and give it to [Workflow.Run] when the answer comes.
type Step struct {
	// Name has lower-case letters, digits, _ and -.
	Name string

	// After names the steps that must have ended first.
	After []string

	// Do is the effect that carries the step out. If it is a workflow, the step starts a child run and has its output as result.
	Do Task

	// Payload is jq for the payload of Do. The default is .input, or .item with Each.
	Payload string

	// Signal makes the step wait for a [Signal], whose data is its result.
	Signal AnySignal

	// Timeout fails the step if it has waited this long for its signal. By default it waits for as long as its run goes on.
	Timeout time.Duration

	// OnlyWakes says that the signal carries nothing, and only ends the wait early. Its data is neither decoded nor kept as the
	// step's result, which is null. A late or second signal is done, and no dead letter. The step needs Signal and Timeout, and
	// can't have Undo, FailWhen or Pivot.
	OnlyWakes bool

	// Undo is the effect that compensates the step if it is done and the run rolls back.
	Undo Task

	// UndoPayload is jq that also sees the step's own .result. By default the payload is an [Undo].
	UndoPayload string

	// When is jq that skips the step if it gives false or null. Its result is then null, and later steps still run.
	When string

	// Each is jq for an array of at most 1,000 elements. The step has one ticket for each, which sees its element as .item. The
	// step's result is the array of their results.
	Each string

	// Parallel limits how many of those tickets are under way at once. 0 leaves that to the effect's concurrency.
	Parallel int

	// Result is jq for the part of a result that is kept. It sees only .result.
	Result string

	// FailWhen is jq that also sees .result. Unless it gives false or null, the step fails, and is compensated like any done step.
	FailWhen string

	// Delay is how long the step waits once it is ready.
	Delay time.Duration

	// NotBefore is jq for the time until which the step waits, in RFC 3339. It excludes Delay.
	NotBefore string

	// Optional lets the run go on if the step fails. Its result is then null, and later steps see why under .errors.NAME.
	Optional bool

	// Pivot marks a step that can't be undone. Once it is done, the run only goes forward and can't be cancelled. If a rollback
	// meets a done step that has neither Undo nor Pivot, it may ask an operator first.
	Pivot bool

	// GiveUp lets the step fail when its retry budget is spent, where it would otherwise wait for an operator. Its cause under
	// .errors.NAME is then "gave_up", which means that it may have happened. The step must be Optional and have no Undo, and its
	// effect must be at-least-once.
	GiveUp bool

	// OnRejection is "wait" if a rejection is to ask an operator, so that a bad deploy rolls no run back. [Queue.Retry] then lets the
	// run go on, and the step fails only by [Queue.Discard]. A cancellation or the Deadline still rolls the run back. It excludes Signal.
	OnRejection string
}

// Undo is the default payload of [Step.Undo]. I is the workflow's input, and R is the result of the step, or struct{} if it
// has none.
type Undo[I, R any] struct {
	Input  I `json:"input"`
	Result R `json:"result"`
}

// End is the payload of [Workflow.OnEnd]. O is the workflow's output.
type End[O any] struct {
	Run        string `json:"run"` // its key
	Workflow   string `json:"workflow"`
	State      string `json:"state"`                 // "completed", or as in [RunError]
	Output     *O     `json:"output"`                // nil unless it has completed
	FailedStep string `json:"failed_step,omitempty"` // or ""

	// Error is nil if the run has completed. Its fields are those of [RunError].
	Error *struct {
		Cause   string `json:"cause"`
		Status  int    `json:"status,omitempty"`
		Message string `json:"message,omitempty"`
	} `json:"error"`

	// StaysDone is as in [RunStatus], and nil if there is no such step. It is a pointer so that an End can be compared.
	StaysDone *[]string `json:"stays_done,omitempty"`
}

// EndWithInput is the payload of [Workflow.OnEnd] with [Workflow.OnEndInput]. I is the workflow's input.
type EndWithInput[I, O any] struct {
	End[O]
	Input I `json:"input"` // in a chain, that of its last run
}

func (EndWithInput[I, O]) needsInput() {}

func (*Workflow[I, O]) isWorkflow() bool { return true }

// resultType is nil, since jq builds the output, and O may decode only a part of it.
func (*Workflow[I, O]) resultType() reflect.Type { return nil }

func (*Workflow[I, O]) payloadType() reflect.Type { return reflect.TypeFor[I]() }

func (*Workflow[I, O]) checkPayload(text string) error {
	_, err := decode[I]([]byte(text))
	return err
}

func (w *Workflow[I, O]) register(r *registry) string {
	if !r.reserve(w.Name, w) {
		return w.Name
	}
	of := "workflow " + w.Name + ": "
	d := workflow.Definition{Name: w.Name, Output: w.Output, Deadline: durationText(w.Deadline), Again: w.Again, Exclusive: w.Exclusive,
		MaxRuns: w.MaxRuns, MaxRunsBy: w.MaxRunsBy, OnEndInput: w.OnEndInput}
	for _, step := range w.Steps {
		d.Steps = append(d.Steps, r.stepOf(of+"step "+step.Name+": ", step))
		if step.Signal != nil {
			r.addSignal(w.Name, step.checkedSignal())
		}
	}
	if w.OnEnd != nil {
		d.OnEnd = r.addOnEnd(of+"OnEnd", w.OnEnd, w.OnEndInput)
	}
	d = d.WithReadOnly(w.flow.register(r, of))
	w.checkPaths(r, of)
	r.assembled.AddWorkflow(d.InZone(r.config.Zone), r.retention(of+"Retention", w.Retention))
	return w.Name
}

func (r *registry) addOnEnd(field string, task Task, hasInput bool) string {
	const members = `"run":null,"workflow":null,"state":null,"output":null,"failed_step":null,"error":null`
	if hasInput {
		return r.addFor(field, task, `{`+members+`,"input":null}`, "a queue.EndWithInput")
	}
	name := r.addFor(field, task, `{`+members+`}`, "a queue.End")
	if name != "" && task.payloadType().Implements(reflect.TypeFor[interface{ needsInput() }]()) {
		r.refuse("%s: the payload of %s is a queue.EndWithInput: set OnEndInput", field, name)
	}
	return name
}

func (r *registry) stepOf(of string, s Step) workflow.Step {
	step := workflow.Step{
		Name: s.Name, After: s.After, Payload: s.Payload, Timeout: durationText(s.Timeout), UndoPayload: s.UndoPayload,
		When: s.When, Each: s.Each, Parallel: s.Parallel, Result: s.Result, FailWhen: s.FailWhen,
		Delay: durationText(s.Delay), NotBefore: s.NotBefore, Optional: s.Optional, Pivot: s.Pivot, GiveUp: s.GiveUp,
		OnlyWakes: s.OnlyWakes, OnRejection: s.OnRejection,
	}
	switch {
	case (s.Do == nil) == (s.Signal == nil):
		r.refuse("%sset either Do or Signal", of)
	case s.Signal != nil:
		step.Signal = s.Signal.signalName()
	case s.Do.isWorkflow():
		step.Workflow = r.add(of+"Do", s.Do)
	default:
		step.Effect = r.add(of+"Do", s.Do)
	}
	switch {
	case s.Undo == nil:
	case s.UndoPayload == "":
		step.Undo = r.addFor(of+"Undo", s.Undo, `{"input":null,"result":null}`, "a queue.Undo, unless UndoPayload builds it")
	default:
		step.Undo = r.add(of+"Undo", s.Undo)
	}
	return step
}

// durationText is a duration as a definition has it, where 0 is left out.
func durationText(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}
