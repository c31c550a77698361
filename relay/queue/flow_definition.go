package queue

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/workflow"
)

// A Flow becomes ordinary Steps, whose jq only picks the values that a step names. So the planner runs no function.

// flow is what a Flow has collected, and after Define what Steps can't say.
type flow struct {
	name          string
	input, runKey *source
	steps         []*flowStep
	end           *flowStep // its when and payload are those of Flow.Again
	isFinished    bool

	faults    []string
	removed   []Step
	functions []*function
}

// flowStep is a step before it has any jq.
type flowStep struct {
	flow      *flow
	own       Step // its name, and what the program has set
	isRemoved bool
	faults    []string

	// One of these carries it out.
	do     *function
	task   Task
	signal AnySignal

	undo                 *function
	options, undoOptions *EffectOptions

	reads, after                   []*source
	hasOwnOrder                    bool
	payload, when, notBefore, each *source // or nil
	result                         *source // for its undo
}

func (f *flow) add(name string) *flowStep {
	step := (&flowStep{flow: f, own: Step{Name: name}}).change()
	f.steps = append(f.steps, step)
	return step
}

// change comes before each change of a step, which would be lost after Define.
func (s *flowStep) change() *flowStep {
	if s.flow.isFinished {
		panic("queue: the workflow " + s.flow.name + " is defined, and can't be changed: build it inside of Define")
	}
	return s
}

func (s *flowStep) refuse(format string, args ...any) {
	s.faults = append(s.faults, fmt.Sprintf(format, args...))
}

// take returns the input in place of a handle that it refuses.
func (s *flowStep) take(handle AnyHandle) *source {
	switch {
	case handle == nil || handle.source() == nil:
		s.refuse("one of its handles is empty: add a step before you name it")
	case handle.source().flow != s.flow:
		s.refuse("it names %s of the workflow %s: give a child what it needs as its input", handle.source(), handle.source().flow.name)
	default:
		return handle.source()
	}
	return s.flow.input
}

// finish returns the fields of the Workflow.
func (f *flow) finish(handle AnyHandle) (steps []Step, output, again string) {
	f.isFinished = true
	var last []string // the steps that no other follows so far
	for _, s := range f.steps {
		step := s.build(last)
		for _, fault := range s.faults {
			f.faults = append(f.faults, "step "+step.Name+": "+fault)
		}
		if s.isRemoved {
			f.removed = append(f.removed, step)
			continue
		}
		steps = append(steps, step)
		last = append(slices.DeleteFunc(last, func(name string) bool { return slices.Contains(step.After, name) }), step.Name)
	}
	end := f.end
	end.reads = []*source{end.take(handle)}
	end.checkReads()
	if end.when != nil && f.input.goType.Kind() == reflect.Bool {
		end.refuse("the input of a loop can't be a bool: put it into a struct")
	}
	for _, fault := range end.faults {
		f.faults = append(f.faults, "its output or Again: "+fault)
	}
	if end.when != nil {
		again = fmt.Sprintf("if %s then %s else null end", end.when.condition(), end.payload.valueOrEmpty())
	}
	return steps, end.reads[0].value(), again
}

func (s *flowStep) build(last []string) Step {
	s.checkOwnFields()
	s.checkReads()
	if err := checkStorable(s.result.goType); err != nil {
		s.refuse("its result: %s", err)
	}
	step := s.own
	step.Do, step.Signal, step.When, step.After = s.task, s.signal, s.whenText(), s.parents(last)
	reads := slices.Concat([]*source{s.flow.input}, s.reads)
	if s.each != nil {
		step.Each, reads = s.each.list.valueOrEmpty(), append(reads, s.each)
	}
	if s.notBefore != nil {
		step.NotBefore = s.notBefore.path()
	}
	if s.payload != nil {
		step.Payload = s.payload.value()
	}
	effect := s.flow.name + "." + step.Name
	if s.do != nil {
		step.Do, step.Payload = s.do.asEffect(effect, s.options, reads), payloadText(reads)
		s.flow.functions = append(s.flow.functions, s.do)
	}
	if s.undo != nil {
		if s.result.goType != reflect.TypeFor[struct{}]() { // or a missing result would hold the undo up
			reads = slices.Concat(reads, []*source{s.result})
		}
		step.Undo, step.UndoPayload = s.undo.asEffect(effect+".undo", s.undoOptions, reads), payloadText(reads)
		s.flow.functions = append(s.flow.functions, s.undo)
	}
	return step
}

func (s *flowStep) checkOwnFields() {
	own := s.own
	for _, c := range []struct {
		isWrong bool
		says    string
	}{
		{own.Do != nil || own.Signal != nil, "With can't set Do or Signal"},
		{own.Payload+own.Each+own.Result != "", "With can't set Payload, Each or Result, since the handles have types: use Compute"},
		{own.When != "" && s.when != nil, "it has two conditions: join them in one step of Compute"},
		{own.NotBefore != "" && s.notBefore != nil, "it has NotBefore twice"},
		{(own.Undo != nil || own.UndoPayload != "") && s.undo != nil, "it has two undos"},
		{s.options != nil && s.do == nil, "Options are for a function, and it has none"},
		{s.undoOptions != nil && s.undo == nil, "UndoOptions are for the function of an undo, and it has none"},
	} {
		if c.isWrong {
			s.refuse("%s", c.says)
		}
	}
	if s.each != nil && s.each.list == nil { // take has refused it
		s.each = nil
	}
}

// sources are all that the step's expressions read.
func (s *flowStep) sources() []*source {
	all := slices.Concat(s.reads, []*source{s.payload, s.when, s.notBefore})
	if s.each != nil {
		all = append(all, s.each.list)
	}
	return slices.DeleteFunc(all, func(from *source) bool { return from == nil })
}

// checkReads refuses a handle whose type would not hold in every run.
func (s *flowStep) checkReads() {
	for _, from := range s.sources() {
		other := from.step
		switch {
		case from.list != nil && (from != s.each || from == s.when || from == s.notBefore):
			s.refuse("it reads an element, which only the functions and the payload of a step with Each of that element have")
		case other == nil:
		case other.isRemoved && !s.isRemoved:
			s.refuse("it reads %s, which is removed", from)
		case other.each != nil && !from.isList:
			s.refuse("it reads %s, which is a list: take the handle that Each returns", from)
		case (other.whenText() != "" || other.own.Optional) && !from.mayLack:
			s.refuse("it needs %s, which may be skipped or fail: read the handle that When or Optional returns, in a function", from)
		}
	}
}

func (s *flowStep) parents(last []string) []string {
	names := slices.Clone(s.own.After)
	if !s.hasOwnOrder {
		names = append(names, last...)
	}
	for _, from := range slices.Concat(s.after, s.sources()) {
		if from.step != nil {
			names = append(names, from.step.own.Name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func (s *flowStep) whenText() string {
	if s.when == nil {
		return s.own.When
	}
	return s.when.condition()
}

// payloadText is the jq of a function's payload, which decodePayload reads.
func payloadText(reads []*source) string {
	var members, results, lacks []string
	add := func(to *[]string, text string) {
		if !slices.Contains(*to, text) {
			*to = append(*to, text)
		}
	}
	for _, from := range reads {
		if from.step == nil {
			add(&members, from.member+": "+from.path())
			continue
		}
		name := keyText(from.step.own.Name)
		add(&results, name+": "+from.path())
		if lack := from.lackText(); lack != "" {
			add(&lacks, name+": ("+lack+")")
		}
	}
	if results != nil {
		members = append(members, "steps: {"+strings.Join(results, ", ")+"}")
	}
	if lacks != nil {
		members = append(members, "errors: {"+strings.Join(lacks, ", ")+"}")
	}
	return "{" + strings.Join(members, ", ") + "}"
}

var needsNoQuotes = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)

func keyText(name string) string {
	if needsNoQuotes.MatchString(name) {
		return name
	}
	return strconv.Quote(name)
}

func (s *source) path() string {
	switch {
	case s.step != nil:
		return ".steps." + keyText(s.step.own.Name)
	case s.member == "run":
		return "$run"
	}
	return "." + s.member
}

// condition gives no value, and so has the run wait, for a result that an older function has stored with another type.
func (s *source) condition() string { return s.path() + " | booleans" }

// mayBeNull reports whether null is one of its values, and so could hide that its step was skipped.
func (s *source) mayBeNull() bool {
	_, err := s.decode([]byte("null"))
	return err == nil
}

func (s *source) isSkippedText() string {
	return "." + workflow.SkippedMember + "." + keyText(s.step.own.Name)
}

// value is path for a place that no function checks. A refresh may have kept a skip of an older definition.
func (s *source) value() string {
	if s.step == nil || !s.mayBeNull() || s.goType == reflect.TypeFor[struct{}]() {
		return s.path()
	}
	return fmt.Sprintf(`if %s then %q | error else %s end`, s.isSkippedText(), "step "+s.step.own.Name+" was skipped", s.path())
}

// valueOrEmpty is value for a place that takes no null.
func (s *source) valueOrEmpty() string {
	empty := map[reflect.Kind]string{reflect.Slice: "[]", reflect.Map: "{}"}[s.goType.Kind()]
	if !s.mayBeNull() || s.goType == reflect.TypeFor[struct{}]() {
		return s.path()
	}
	return s.value() + " | . // " + cmp.Or(empty, `("its value is nil" | error)`)
}

// lackText is jq for a step's NoResultError or null. It is "" where any null means that the payload does not fit.
func (s *source) lackText() string {
	otherwise := "null"
	if s.step.own.Optional {
		otherwise = ".errors." + keyText(s.step.own.Name)
	}
	if !s.mayLack && !s.mayBeNull() {
		return ""
	}
	return "if " + s.isSkippedText() + ` then {cause: "skipped"} else ` + otherwise + " end"
}
