package queue

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/itchyny/gojq"

	"comanda/schema/jq"
)

// A payload such as "{amuont: .input.cents}" would hold up every run. Open therefore works out which members each payload
// can have, and compares them with the fields that its effect requires.

// shape is what is known of a JSON value before any run. Of a nil shape nothing is known.
type shape struct {
	goType  reflect.Type      // of a value that was encoded from Go, or nil
	members map[string]*shape // otherwise all that the object can have
}

func shapeOfType(t reflect.Type) *shape {
	if t == nil {
		return nil
	}
	return &shape{goType: t}
}

// possibleMembers is nil unless the value is an object whose members are known.
func (s *shape) possibleMembers() map[string]*shape {
	if s == nil {
		return nil
	}
	if s.goType == nil {
		return s.members
	}
	types := membersOf(s.goType)
	if len(types) == 0 {
		return nil
	}
	members := map[string]*shape{}
	for name, t := range types {
		members[name] = shapeOfType(t)
	}
	return members
}

// element is the shape of a Go slice's elements.
func (s *shape) element() *shape {
	if s == nil || s.goType == nil || s.goType.Kind() != reflect.Slice {
		return nil
	}
	return shapeOfType(s.goType.Elem())
}

// missingFields names the required fields of a type that a value of this shape certainly lacks, such as card.number.
func (s *shape) missingFields(t reflect.Type) (missing []string) {
	members := s.possibleMembers()
	if members == nil {
		return nil
	}
	isPresent := map[string]bool{}
	for name := range members {
		isPresent[name] = true
	}
	required := requiredOf(t)
	for _, name := range slices.Sorted(maps.Keys(required)) {
		if !member(isPresent, name) {
			missing = append(missing, name)
			continue
		}
		for _, inner := range member(members, name).missingFields(required[name]) {
			missing = append(missing, name+"."+inner)
		}
	}
	return missing
}

// checkPayloads compares the payloads of a step and of its undo with their types.
func (in scope) checkPayloads(r *registry, of string, s Step) {
	payload := cmp.Or(s.Payload, ".input")
	var item *shape
	if s.Each != "" {
		payload = cmp.Or(s.Payload, ".item")
		item = in.shapeOf(s.Each, nil).element()
	}
	r.checkFields(of+"Payload", in.shapeOf(payload, item), s.Do)
	r.checkFields(of+"UndoPayload", in.shapeOf(cmp.Or(s.UndoPayload, "{input, result}"), item), s.Undo)
}

func (r *registry) checkFields(field string, payload *shape, task Task) {
	if isNil(task) {
		return
	}
	for _, name := range payload.missingFields(task.payloadType()) {
		r.missingFields = append(r.missingFields, fmt.Sprintf(
			"%s has no member %s, which %s requires: add the member, or make the field a pointer, omitempty or omitzero",
			field, name, task.payloadType()))
	}
}

// shapeOf is the shape of an expression's output.
func (in scope) shapeOf(expression string, item *shape) *shape {
	query, err := jq.Parse(expression)
	if err != nil { // the definition's own check reports it
		return nil
	}
	steps := &shape{members: map[string]*shape{}}
	for _, name := range in.stepNames {
		steps.members[name] = shapeOfType(in.steps[name])
	}
	return queryShape(query, &shape{members: map[string]*shape{
		"input": shapeOfType(in.input), "result": shapeOfType(in.result), "item": item, "steps": steps, "errors": nil,
	}})
}

func queryShape(q *gojq.Query, dot *shape) *shape {
	switch {
	case q == nil:
		return dot
	case len(q.FuncDefs) > 0:
		return nil
	case q.Term != nil:
		return termShape(q.Term, dot)
	case q.Op == gojq.OpPipe && len(q.Patterns) > 0: // "as" leaves the dot as it is
		return queryShape(q.Right, dot)
	case q.Op == gojq.OpPipe:
		return queryShape(q.Right, queryShape(q.Left, dot))
	case q.Op == gojq.OpAdd, q.Op == gojq.OpMul, q.Op == gojq.OpAlt:
		return union(queryShape(q.Left, dot), queryShape(q.Right, dot))
	}
	return nil
}

// union has the members of both shapes.
func union(a, b *shape) *shape {
	members, more := maps.Clone(a.possibleMembers()), b.possibleMembers()
	if members == nil || more == nil {
		return nil
	}
	for name, value := range more {
		_, isInBoth := members[name]
		if isInBoth {
			value = nil
		}
		members[name] = value
	}
	return &shape{members: members}
}

func termShape(t *gojq.Term, dot *shape) (s *shape) {
	switch t.Type {
	case gojq.TermTypeIdentity:
		s = dot
	case gojq.TermTypeIndex:
		s = dot.possibleMembers()[t.Index.Name]
	case gojq.TermTypeQuery:
		s = queryShape(t.Query, dot)
	case gojq.TermTypeObject:
		s = objectShape(t.Object, dot)
	case gojq.TermTypeIf:
		s = branchesShape(t.If, dot)
	}
	for _, suffix := range t.SuffixList {
		if suffix.Index == nil {
			return nil
		}
		s = s.possibleMembers()[suffix.Index.Name]
	}
	return s
}

func objectShape(o *gojq.Object, dot *shape) *shape {
	members := map[string]*shape{}
	for _, pair := range o.KeyVals {
		name := pair.Key
		if pair.KeyString != nil && pair.KeyString.Queries == nil {
			name = pair.KeyString.Str
		}
		isVariable := pair.Key != "" && pair.Key[0] == '$'
		switch {
		case name == "", isVariable && pair.Val != nil: // the name is computed
			return nil
		case isVariable:
			members[name[1:]] = nil
		case pair.Val == nil:
			members[name] = dot.possibleMembers()[name]
		default:
			members[name] = queryShape(pair.Val, dot)
		}
	}
	return &shape{members: members}
}

// branchesShape leaves out a branch that gives null, which ends a chain, and never reaches a function as a zero.
func branchesShape(choice *gojq.If, dot *shape) *shape {
	branches := []*gojq.Query{choice.Then, choice.Else}
	for _, further := range choice.Elif {
		branches = append(branches, further.Then)
	}
	var all *shape
	for _, branch := range branches {
		isNull := branch != nil && branch.Term != nil && branch.Term.Type == gojq.TermTypeNull
		if isNull {
			continue
		}
		all = union(cmp.Or(all, &shape{members: map[string]*shape{}}), queryShape(branch, dot))
		if all == nil {
			return nil
		}
	}
	return all
}
