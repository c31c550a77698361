package jq

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"
)

// This file follows the null of each absent member through an expression. The member may be absent if that null reaches
//
//   - a ?, a try, or the left side of //,
//   - a comparison with null, values, nulls or type,
//   - a condition whose branch reads the same path, as in "if .a then .a.b",
//   - or the target of an assignment or of del.

// findLookups takes a query without shorthands. The lookups of one term come in their order.
func findLookups(query *gojq.Query) []*Lookup {
	w := &flowWalker{calls: map[string][]flow{}, results: map[string][]*Lookup{}}
	w.query(query, setting{input: flow{place: []string{""}, isPlain: true, origins: []Origin{{}}}})
	return w.lookups
}

type flowWalker struct {
	lookups []*Lookup
	calls   map[string][]flow    // by name and arity: the input of all calls so far, and then each argument
	results map[string][]*Lookup // likewise: a stand-in for the result of each call
	marks   int
}

// setting is what a part of an expression sees.
type setting struct {
	input  flow
	named  map[string]flow // variables and parameters
	tested []flow          // by the conditions under which the part runs

	isInBranch bool // some condition decides whether it runs
}

func (s setting) with(input flow) setting {
	s.input = input
	return s.selected(input)
}

func (s setting) selected(value flow) setting {
	if !value.isSelected {
		return s
	}
	return s.under(value.selectedBy)
}

func (s setting) under(tests []flow) setting {
	s.tested, s.isInBranch = joinTests(s.tested, tests), true
	return s
}

func (s setting) naming(name string, value flow) setting {
	named := map[string]flow{}
	maps.Copy(named, s.named)
	named[name] = value
	s.named = named
	return s
}

// reads notes the use of a value. A condition that has tested it was a test for its presence.
func (s setting) reads(value flow) {
	for _, tested := range s.tested {
		if tested.leadsTo(value) {
			allow(tested.lookups)
		}
	}
}

func allow(lookups []*Lookup) {
	for _, l := range lookups {
		l.isAllowed = true
	}
}

// placed gives a computed value a place, so that two uses of it can be told to be the same.
func (w *flowWalker) placed(value flow) flow {
	if len(value.place) == 0 {
		w.marks++
		value.place = []string{strconv.Itoa(w.marks)}
	}
	return value
}

func (w *flowWalker) query(q *gojq.Query, at setting) flow {
	if q == nil {
		return flow{}
	}
	result := w.placed(w.operation(q, at))
	for _, definition := range slices.Backward(q.FuncDefs) { // after all that may call it
		w.definition(definition, at)
	}
	return result
}

func (w *flowWalker) definition(d *gojq.FuncDef, at setting) {
	called := w.calls[signature(d.Name, len(d.Args))]
	if called == nil {
		return
	}
	inside := setting{input: w.placed(called[0]), named: at.named}
	for i, name := range d.Args {
		argument := w.placed(called[i+1])
		inside = inside.naming(name, argument).naming(strings.TrimPrefix(name, "$"), argument)
	}
	result := w.query(d.Body, inside)
	calls := w.results[signature(d.Name, len(d.Args))]
	if len(calls) > 0 && !slices.ContainsFunc(calls, func(l *Lookup) bool { return !l.isAllowed }) {
		allow(result.lookups)
	}
}

func signature(name string, arity int) string { return name + "/" + strconv.Itoa(arity) }

func (w *flowWalker) operation(q *gojq.Query, at setting) flow {
	if q.Term != nil {
		return w.term(q.Term, at)
	}
	switch q.Op {
	case gojq.OpPipe:
		left := w.query(q.Left, at)
		if len(q.Patterns) > 0 {
			return w.bound(q, left, at)
		}
		return w.query(q.Right, at.with(left))
	case gojq.OpAnd, gojq.OpOr:
		return w.logical(q, at)
	case gojq.OpUpdateAlt:
		allow(w.target(q.Left, at).lookups)
		return changed(at.input, w.query(q.Right, at))
	case gojq.OpAssign, gojq.OpUpdateAdd, gojq.OpUpdateSub, gojq.OpUpdateMul, gojq.OpUpdateDiv, gojq.OpUpdateMod:
		w.target(q.Left, at)
		return changed(at.input, w.query(q.Right, at))
	case gojq.OpModify:
		return changed(at.input, w.query(q.Right, at.with(w.target(q.Left, at))))
	}

	first := len(w.lookups)
	left, right := w.query(q.Left, at), w.query(q.Right, at)
	switch q.Op {
	case gojq.OpComma:
		return merge(left, right)
	case gojq.OpAlt:
		allow(left.lookups)
		left.isOptional = true
		return merge(left, right)
	case gojq.OpEq, gojq.OpNe:
		if isNull(q.Left) || isNull(q.Right) {
			allow(merge(left, right).lookups)
		}
	case gojq.OpLt, gojq.OpLe, gojq.OpGt, gojq.OpGe:
		for _, l := range union(w.lookups[first:], merge(left, right).lookups) {
			l.isCompared = true
		}
	}
	return computedFrom(left, right)
}

// bound walks the body of "value as $name". The value may be absent only if each use allows for that, or stands under a condition.
func (w *flowWalker) bound(q *gojq.Query, value flow, at setting) flow {
	var uses []use
	value.uses, at.isInBranch = &uses, false
	result := w.query(q.Right, binding(q.Patterns, value, at))
	isAllowed := func(u use) bool { return u.standIn.isAllowed }
	isBare := func(u use) bool { return !isAllowed(u) && !u.isInBranch }
	isCompared := slices.ContainsFunc(uses, func(u use) bool { return u.standIn.isCompared })
	for _, l := range value.lookups {
		l.isCompared = l.isCompared || isCompared
	}
	if slices.ContainsFunc(uses, isAllowed) && !slices.ContainsFunc(uses, isBare) {
		allow(value.lookups)
	}
	return result
}

// use is one place at which a variable or a function gives its value.
type use struct {
	standIn    *Lookup // for the lookups behind that value
	isInBranch bool
}

// standIn is allowed as any lookup is, and gets no guard.
func (w *flowWalker) standIn() *Lookup {
	l := &Lookup{}
	w.lookups = append(w.lookups, l)
	return l
}

func binding(patterns []*gojq.Pattern, value flow, at setting) setting {
	if len(patterns) == 1 && patterns[0].Name != "" {
		return at.naming(patterns[0].Name, value).selected(value)
	}
	return at
}

func (w *flowWalker) logical(q *gojq.Query, at setting) flow {
	leftTrue, leftFalse := w.query(q.Left, at).tests()
	reached := leftTrue
	if q.Op == gojq.OpOr {
		reached = leftFalse
	}
	rightTrue, rightFalse := w.query(q.Right, at.under(reached)).tests()
	return flow{isCondition: true, ifTrue: joinTests(leftTrue, rightTrue), ifFalse: joinTests(leftFalse, rightFalse)}
}

// target walks the paths that an assignment sets, or del removes. The value in which they lie must still be there, and
// so must the members from which the expression has built it.
func (w *flowWalker) target(q *gojq.Query, at setting) flow {
	at.input.lookups = nil
	first := len(w.lookups)
	target := w.query(q, at)
	allow(slices.DeleteFunc(slices.Clone(w.lookups[first:]), func(l *Lookup) bool { return !slices.Contains(target.lookups, l) }))
	return target
}

// changed is the result of an assignment.
func changed(input, assigned flow) flow {
	result := computedFrom(input, holding(assigned))
	result.place = input.place
	return result
}

func (w *flowWalker) term(t *gojq.Term, at setting) flow {
	first := len(w.lookups)
	value := w.base(t, at)
	suffixes := suffixesOf(t)
	if len(suffixes) > 0 && suffixes[0].Optional { // it is a try
		allow(union(w.lookups[first:], at.input.lookups))
	}
	passed := value.lookups // all that the term has followed, also through []
	for i := 0; i < len(suffixes); i++ {
		suffix := suffixes[i]
		switch names := leadingNames(suffixes[i:]); {
		case suffix.Optional:
			allow(passed)
			value.isOptional = true
		case suffix.Iter:
			value = value.each()
		case len(names) > 0:
			value = w.note(&Lookup{names: names, term: t, suffix: i, in: value}, value.follow(names))
			i += len(names) - 1
		default:
			value = w.computedIndex(t, i, value, at)
		}
		passed = union(passed, value.lookups)
	}
	at.reads(value)
	return value
}

func leadingNames(suffixes []*gojq.Suffix) (names []string) {
	for _, suffix := range suffixes {
		name, isConstant := indexName(suffix.Index)
		if !isConstant {
			break
		}
		names = append(names, name)
	}
	return names
}

// note adds a lookup, and returns the value that it finds.
func (w *flowWalker) note(l *Lookup, found flow) flow {
	w.lookups = append(w.lookups, l)
	if found.isPlain {
		l.Path = found.path
	}
	found.lookups = union(found.lookups, []*Lookup{l})
	return found
}

// computedIndex is for brackets with anything but a name. The expressions in them see the term's own input.
func (w *flowWalker) computedIndex(t *gojq.Term, suffix int, value flow, at setting) flow {
	index := suffixesOf(t)[suffix].Index
	key := index.Start
	if index.Str != nil {
		key = &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeString, Str: index.Str}}
	}
	step := strings.TrimPrefix(index.String(), ".")
	w.query(key, at)
	w.query(index.End, at)
	if index.IsSlice {
		return merge(value)
	}
	found := value.below(step, AnyName)
	if key.Term != nil && key.Term.Type == gojq.TermTypeNumber {
		return found
	}
	return w.note(&Lookup{key: key, keyText: step, term: t, suffix: suffix, in: value}, found)
}

// base is the value of a term without its suffixes.
func (w *flowWalker) base(t *gojq.Term, at setting) flow {
	switch {
	case t.Type == gojq.TermTypeIdentity, t.Type == gojq.TermTypeIndex:
		return at.input
	case t.Type == gojq.TermTypeRecurse:
		return at.input.descendants()
	case t.Func != nil:
		return w.call(t.Func, at)
	case t.Query != nil:
		return w.query(t.Query, at)
	case t.Array != nil:
		return holding(w.query(t.Array.Query, at))
	case t.Object != nil:
		return w.object(t.Object, at)
	case t.Str != nil:
		w.text(t.Str, at)
	case t.Unary != nil:
		w.term(t.Unary.Term, at)
	case t.Label != nil:
		return w.query(t.Label.Body, at)
	case t.If != nil:
		return w.choice(slices.Insert(slices.Clone(t.If.Elif), 0, &gojq.IfElif{Cond: t.If.Cond, Then: t.If.Then}), t.If.Else, at)
	case t.Try != nil:
		return w.try(t.Try, at)
	case t.Reduce != nil:
		return w.loop(&gojq.Foreach{Query: t.Reduce.Query, Patterns: t.Reduce.Patterns, Start: t.Reduce.Start, Update: t.Reduce.Update}, at)
	case t.Foreach != nil:
		return w.loop(t.Foreach, at)
	}
	return flow{}
}

func (w *flowWalker) text(s *gojq.String, at setting) {
	for _, part := range s.Queries {
		w.query(part, at)
	}
}

func (w *flowWalker) object(o *gojq.Object, at setting) flow {
	var values []flow
	members := map[string]flow{}
	for _, member := range o.KeyVals {
		if member.KeyString != nil {
			w.text(member.KeyString, at)
		}
		w.query(member.KeyQuery, at)
		name, isConstant := indexName(&gojq.Index{Name: member.Key, Str: member.KeyString})
		value := w.query(member.Val, at)
		if member.Val == nil { // as in {$total}
			name, value = strings.TrimPrefix(name, "$"), w.used(at.named[name], at)
		}
		if isConstant {
			members[name] = value
		}
		values = append(values, value)
	}
	object := holding(merge(values...))
	object.members = members
	return object
}

func (w *flowWalker) choice(branches []*gojq.IfElif, otherwise *gojq.Query, at setting) flow {
	var results []flow
	for _, branch := range branches {
		ifTrue, ifFalse := w.query(branch.Cond, at).tests()
		results = append(results, w.query(branch.Then, at.under(ifTrue)))
		at = at.under(ifFalse)
	}
	if otherwise == nil {
		return merge(append(results, at.input)...)
	}
	return merge(append(results, w.query(otherwise, at))...)
}

func (w *flowWalker) try(t *gojq.Try, at setting) flow {
	first := len(w.lookups)
	result := w.query(t.Body, at)
	allow(union(w.lookups[first:], at.input.lookups))
	result.isOptional = true
	return merge(result, w.query(t.Catch, at.with(w.placed(flow{}))))
}

func (w *flowWalker) loop(l *gojq.Foreach, at setting) flow {
	item, start := w.query(l.Query, at), w.query(l.Start, at)
	inside := binding(l.Patterns, item, at)
	state := w.query(l.Update, inside.with(w.placed(computedFrom(start, item))))
	if l.Extract != nil {
		return w.query(l.Extract, inside.with(state))
	}
	return merge(start, state)
}
