package queue

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"comanda/schema/jq"
)

// jq gives null for a misspelt name, so ".result.ok == false" would approve whatever has the field OK. Open therefore checks the
// plain paths of each expression against the Go types.

// scope has the types of what an expression sees. A nil type is not known.
type scope struct {
	input, result reflect.Type
	steps         map[string]reflect.Type
	stepNames     []string
	onlyWake      []string // the steps whose result is always null
}

// resultOf is the type of one ticket's result, before Step.Result has trimmed it.
func resultOf(s Step) reflect.Type {
	if s.Signal != nil {
		return s.Signal.resultType()
	}
	if isNil(s.Do) {
		return nil
	}
	return s.Do.resultType()
}

func (w *Workflow[I, O]) checkPaths(r *registry, of string) {
	in := scope{input: reflect.TypeFor[I](), steps: map[string]reflect.Type{}}
	for _, s := range w.Steps {
		in.stepNames = append(in.stepNames, s.Name)
		if s.OnlyWakes {
			in.onlyWake = append(in.onlyWake, s.Name)
		} else if s.Result == "" && s.Each == "" {
			in.steps[s.Name] = resultOf(s)
		}
	}
	in.check(r, of, w.Output, w.Again, w.MaxRunsBy)
	if w.Again != "" {
		r.checkFields(of+"Again", in.shapeOf(w.Again, nil), w)
	}
	for _, s := range w.Steps {
		of := of + "step " + s.Name + ": "
		in.result = resultOf(s)
		in.check(r, of, s.Result)
		if s.Result != "" {
			in.result = nil
		}
		in.check(r, of, s.Payload, s.UndoPayload, s.When, s.Each, s.FailWhen, s.NotBefore)
		in.checkPayloads(r, of, s)
	}
}

func (in scope) check(r *registry, of string, expressions ...string) {
	for _, expression := range expressions {
		for _, path := range jq.Analyze(expression).Paths { // the definition's own check reports invalid jq
			if path.Direct > 0 { // released versions accept any name in quotes or after a pipe, and such a program must still start
				in.checkPath(r, of, path.Names[:path.Direct])
			}
		}
	}
}

func (in scope) checkPath(r *registry, of string, path []string) {
	var t reflect.Type
	rest := path[1:]
	switch {
	case path[0] == "input":
		t = in.input
	case path[0] == "result":
		t = in.result
	case path[0] == "steps" && len(rest) > 1 && slices.Contains(in.onlyWake, rest[0]):
		r.refuse("%s.%s would always be null: the step %s has OnlyWakes", of, strings.Join(path, "."), rest[0])
	case path[0] == "steps" && len(rest) > 0:
		t = in.steps[rest[0]]
		rest = rest[1:]
	}
	for _, name := range rest {
		members := membersOf(t)
		if len(members) == 0 {
			return
		}
		_, isMember := members[name]
		if !isMember {
			known := strings.Join(slices.Sorted(maps.Keys(members)), ", ")
			r.refuse("%s.%s would always be null: the JSON of %s has the members %s", of, strings.Join(path, "."), t, known)
			return
		}
		t = members[name]
	}
}
