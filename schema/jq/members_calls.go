package jq

import (
	"strings"

	"github.com/itchyny/gojq"
)

// call knows what the common functions do with their input and their arguments.
func (w *flowWalker) call(f *gojq.Func, at setting) flow {
	input, args := at.input, f.Args
	if value, isNamed := at.named[f.Name]; isNamed && len(args) == 0 {
		return w.used(value, at)
	}
	if strings.HasPrefix(f.Name, "$") { // it is not of the input, or a pattern with alternatives has bound it
		return flow{isOptional: true}
	}
	values := []flow{input}
	argument := func(i int, input flow) flow {
		values = append(values, w.query(args[i], at.with(w.placed(input))))
		return values[len(values)-1]
	}
	name := signature(f.Name, len(args))
	defer func() { w.noteCall(name, values) }() // the expression may define a function of any name

	switch name {
	case "values/0", "nulls/0":
		allow(input.lookups)
		return input
	case "type/0":
		allow(input.lookups)
		return flow{}
	case "has/1":
		argument(0, input)
		if name, isConstant := indexName(&gojq.Index{Start: args[0]}); isConstant {
			w.note(&Lookup{isAllowed: true}, input.follow([]string{name}))
		}
		return flow{}
	case "not/0":
		ifTrue, ifFalse := input.tests()
		return flow{isCondition: true, ifTrue: ifFalse, ifFalse: ifTrue}
	case "select/1":
		ifTrue, _ := argument(0, input).tests()
		at.under(ifTrue).reads(input)
		input.isSelected, input.selectedBy = true, joinTests(ifTrue, input.selectedBy)
		return input
	case "del/1", "path/1":
		values = append(values, w.target(args[0], at))
		return merge(input)
	case "first/1", "last/1":
		return argument(0, input)
	case "pick/1", "isempty/1", "add/1", "error/1":
		return holding(argument(0, input))
	case "limit/2", "nth/2", "skip/2":
		argument(0, input)
		return argument(1, input)
	case "map/1", "map_values/1":
		return holding(argument(0, input.each()))
	case "any/1", "all/1", "sort_by/1", "group_by/1", "unique_by/1", "min_by/1", "max_by/1":
		argument(0, input.each())
		return derived(input)
	case "any/2", "all/2":
		argument(1, argument(0, input))
		return flow{}
	case "to_entries/0":
		return holding(w.placed(entryOf(input)))
	case "with_entries/1":
		return computedFrom(derived(input), argument(0, entryOf(input)))
	case "walk/1":
		return computedFrom(derived(input), argument(0, holding(input.descendants())))
	}
	results := []flow{derived(input)}
	for i := range args {
		results = append(results, computedFrom(argument(i, derived(input))))
	}
	result, standIn := merge(results...), w.standIn()
	w.results[name] = append(w.results[name], standIn)
	result.lookups = union(result.lookups, []*Lookup{standIn})
	return result
}

// used is the value of a variable or of a parameter at one place.
func (w *flowWalker) used(value flow, at setting) flow {
	if value.uses == nil {
		return value
	}
	standIn := w.standIn()
	*value.uses = append(*value.uses, use{standIn, at.isInBranch})
	value.lookups, value.uses = []*Lookup{standIn}, nil
	return value
}

// derived is what an unknown function makes of a value. It may be any part of it.
func derived(value flow) flow {
	result := merge(value)
	result.origins = originsBelow(value.origins, AnyName)
	return result
}

func entryOf(object flow) flow {
	value := object.each()
	return flow{origins: value.origins, members: map[string]flow{"value": value}}
}

func (w *flowWalker) noteCall(name string, values []flow) {
	for i, earlier := range w.calls[name] {
		values[i] = merge(earlier, values[i])
	}
	w.calls[name] = values
}
