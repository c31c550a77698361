package workflow

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"comanda/schema/jq"
)

// An operator can give a run data: a signal's, a result that is missing, or new data in place of a signal that lacks a member.

// ErrorWithResult names the first expression that would fail if a ticket had this result, and that does not fail while the result
// is unknown. It returns the zero value if there is none.
func (rp *Replayer) ErrorWithResult(ctx context.Context, record Record, ref Ref, result string) (step, message string, err error) {
	with, err := rp.Forecast(ctx, record.withResult(ref, result))
	if err != nil {
		return "", "", err
	}
	without, err := rp.Forecast(ctx, record.withResult(ref, ""))
	if err != nil {
		return "", "", err
	}
	for _, name := range slices.SortedFunc(maps.Keys(with.Parts), record.Own.definition.CompareParts) {
		if part := with.Parts[name]; part.FailsAnew(without.Parts[name]) {
			return name.Step, part.Error, nil
		}
	}
	return "", "", nil
}

// withResult returns a copy in which a ticket is done, or a signal has come. The result "" is unknown.
func (r Record) withResult(ref Ref, result string) Record {
	s := r.Own.definition.step(ref.Step)
	i := slices.IndexFunc(r.Tickets, func(t Ticket) bool { return t.Ref == ref })
	if s.Signal != "" && (i < 0 || !r.Tickets[i].hasHappened()) {
		r.Signals = maps.Clone(r.Signals)
		setEntry(&r.Signals, s.Signal, result)
		return r
	}
	if i < 0 {
		return r
	}
	r.Tickets = slices.Clone(r.Tickets)
	t := &r.Tickets[i]
	if t.Unread {
		_, t.Element, _ = r.Load(ref) // without its element, only an expression that reads .item goes unchecked
	}
	t.Result, t.Unread, t.Child = result, false, ""
	if !t.hasHappened() {
		t.Status = Done
	}
	return r
}

// SignalsReadBy lists the signal steps whose data an expression of a step may read. The step "" is the end of the run.
func (w *Workflow) SignalsReadBy(name string) (names []string) {
	expressions := []*expression{w.output, w.again}
	for _, s := range w.steps {
		if s.Name == name {
			expressions = []*expression{s.when, s.each, s.payload, s.notBefore, s.failWhen, s.undoPayload}
		}
	}
	for _, s := range w.steps {
		isRead := func(e *expression) bool { return len(pathsInto(e, s.Name, s.Name == name)) > 0 }
		if s.Signal != "" && !s.OnlyWakes && slices.ContainsFunc(expressions, isRead) {
			names = append(names, s.Name)
		}
	}
	return names
}

// UserOfData names a step that has already used a part of a signal's data which other data would change. It is "" if there is none.
func (w *Workflow) UserOfData(signalStep string, tickets []Ticket, data, other string) string {
	before, _ := jq.Decode([]byte(data)) // both are valid
	after, _ := jq.Decode([]byte(other))
	differs := func(path []string) bool { return !reflect.DeepEqual(valueAt(before, path), valueAt(after, path)) }
	for _, s := range w.steps {
		isOwn := s.Name == signalStep
		if !isOwn && !slices.ContainsFunc(s.ancestors, func(a *step) bool { return a.Name == signalStep }) {
			continue
		}
		for _, e := range s.evaluated(tickets) {
			if slices.ContainsFunc(pathsInto(e, signalStep, isOwn), differs) {
				return s.Name
			}
		}
	}
	return ""
}

// evaluated lists the expressions of a step whose values stand in its tickets.
func (s *step) evaluated(tickets []Ticket) (all []*expression) {
	has := func(is func(Ticket) bool) bool {
		return slices.ContainsFunc(tickets, func(t Ticket) bool { return t.Step == s.Name && is(t) })
	}
	if has(func(t Ticket) bool { return !t.Undo }) {
		all = append(all, s.when)
	}
	if has(func(t Ticket) bool { return !t.Undo && t.Status != Skipped }) {
		all = append(all, s.each, s.payload, s.notBefore)
	}
	if has(func(t Ticket) bool { return t.Verdict != "" }) {
		all = append(all, s.failWhen)
	}
	if has(func(t Ticket) bool { return t.Undo }) {
		all = append(all, s.undoPayload)
	}
	return all
}

// pathsInto lists the paths into a step's result that an expression may read. That step's own expressions know it as .result.
func pathsInto(e *expression, step string, isOwn bool) (paths [][]string) {
	if e == nil {
		return nil
	}
	prefix := []string{"steps", step}
	if isOwn {
		prefix = []string{"result"}
	}
	for _, read := range e.reads {
		if (jq.Reads{read}).Includes(prefix...) {
			paths = append(paths, read[min(len(read), len(prefix)):])
		}
	}
	return paths
}

// valueAt follows a path as far as it leads through objects.
func valueAt(value any, path []string) any {
	for _, name := range path {
		object, isObject := value.(map[string]any)
		if !isObject {
			break
		}
		value = object[name]
	}
	return value
}
