package jq

import (
	"fmt"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// expandShorthands writes out the forms that read a member without a path, so that each lookup is a part of a term. Patterns with
// computed names stay, and so do alternatives, since ?// is written for values of several shapes.
func expandShorthands(query *gojq.Query) {
	var bindings []*gojq.Query // as they are written, since the expansion adds others
	each(query, func(q *gojq.Query) {
		if len(q.Patterns) == 1 {
			bindings = append(bindings, q)
		}
	})
	each(query, expandTerm)
	for _, q := range bindings {
		expandPattern(q.Patterns, &q.Right)
	}
}

func expandTerm(t *gojq.Term) {
	switch {
	case t.Object != nil:
		for _, member := range t.Object.KeyVals {
			if name, isShorthand := shorthandName(member); isShorthand {
				member.Val = indexOfInput(nameIndex(name))
			}
		}
	case t.Reduce != nil && len(t.Reduce.Patterns) == 1:
		expandPattern(t.Reduce.Patterns, &t.Reduce.Update)
	case t.Foreach != nil && len(t.Foreach.Patterns) == 1:
		expandPattern(t.Foreach.Patterns, &t.Foreach.Update, &t.Foreach.Extract)
	}
}

// expandPattern rewrites "as {a: $x} | BODY" as "as $_part0 | ($_part0 | .a) as $x | BODY". A body may be nil.
func expandPattern(patterns []*gojq.Pattern, bodies ...**gojq.Query) {
	whole := patterns[0]
	if whole.Name != "" || hasComputedName(whole) {
		return
	}
	patterns[0] = &gojq.Pattern{Name: partName(0)}
	for _, body := range bodies {
		if *body != nil {
			*body = bindParts(whole, 0, *body)
		}
	}
}

func partName(depth int) string { return fmt.Sprintf("$_part%d", depth) }

// bindParts binds the variables of a pattern whose value is in the variable of its depth.
func bindParts(p *gojq.Pattern, depth int, body *gojq.Query) *gojq.Query {
	bindPart := func(index *gojq.Index, to *gojq.Pattern) {
		if to.Name == "" {
			to, body = &gojq.Pattern{Name: partName(depth + 1)}, bindParts(to, depth+1, body)
		}
		body = bind(pipe(callOf(partName(depth)), indexOfInput(index)), to, body)
	}
	for i, element := range slices.Backward(p.Array) {
		bindPart(&gojq.Index{Start: &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeNumber, Number: fmt.Sprint(i)}}}, element)
	}
	for _, member := range slices.Backward(p.Object) {
		if member.Val != nil {
			bindPart(patternIndex(member), member.Val)
		}
		if strings.HasPrefix(member.Key, "$") {
			bindPart(patternIndex(member), &gojq.Pattern{Name: member.Key})
		}
	}
	if len(p.Array) > 0 { // an index takes a string too, which the pattern refuses
		body = bind(callOf(partName(depth)), &gojq.Pattern{Array: []*gojq.Pattern{{Name: "$_element"}}}, body)
	}
	return body
}

func hasComputedName(p *gojq.Pattern) bool {
	isComputed := func(member *gojq.PatternObject) bool {
		_, isConstant := indexName(patternIndex(member))
		return !isConstant || (member.Val != nil && hasComputedName(member.Val))
	}
	return slices.ContainsFunc(p.Array, hasComputedName) || slices.ContainsFunc(p.Object, isComputed)
}

func patternIndex(member *gojq.PatternObject) *gojq.Index {
	return &gojq.Index{Name: strings.TrimPrefix(member.Key, "$"), Str: member.KeyString}
}

func nameIndex(name string) *gojq.Index { return &gojq.Index{Str: &gojq.String{Str: name}} }

func indexOfInput(index *gojq.Index) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeIndex, Index: index}}
}
