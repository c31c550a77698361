package jq

import (
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"comanda/schema/internal/jqindex"
)

// shorthandName is the name in {name} or {"name"}, which read .name. {$name} reads a variable.
func shorthandName(member *gojq.ObjectKeyVal) (name string, isShorthand bool) {
	if member.Val != nil || strings.HasPrefix(member.Key, "$") {
		return "", false
	}
	return jqindex.Name(&gojq.Index{Name: member.Key, Str: member.KeyString})
}

// plainPath returns the names of a query that only follows names, such as .a."b" or (.a | .b).c.
func plainPath(q *gojq.Query) (names []string, isPlain bool) {
	if q.Term != nil {
		names, rest, isPath := leadingPath(q.Term)
		return names, isPath && len(rest) == 0
	}
	if q.Op != gojq.OpPipe || len(q.Patterns) > 0 {
		return nil, false
	}
	left, isLeftPlain := plainPath(q.Left)
	right, isRightPlain := plainPath(q.Right)
	return slices.Concat(left, right), isLeftPlain && isRightPlain
}

// leadingPath returns the plain path with which a term begins, and the suffixes after that path.
func leadingPath(t *gojq.Term) (names []string, rest []*gojq.Suffix, isPath bool) {
	switch t.Type {
	case gojq.TermTypeIdentity:
		isPath = true
	case gojq.TermTypeIndex:
		names = make([]string, 1)
		names[0], isPath = jqindex.Name(t.Index)
	case gojq.TermTypeQuery:
		names, isPath = plainPath(t.Query)
	}
	if !isPath {
		return nil, nil, false
	}
	for i, suffix := range t.SuffixList {
		name, isConstant := jqindex.Name(suffix.Index)
		if !isConstant {
			return names, t.SuffixList[i:], true
		}
		names = append(names, name)
	}
	return names, nil, true
}

// directNames counts the names with which a term begins, up to the first one in quotes.
func directNames(t *gojq.Term) int {
	count := 0
	for _, suffix := range slices.Concat([]*gojq.Suffix{{Index: t.Index}}, t.SuffixList) {
		if suffix.Index == nil || suffix.Index.Name == "" {
			break
		}
		count++
	}
	return count
}
