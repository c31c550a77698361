// Package jqindex reads an index in jq's syntax tree, for the walkers in jq and workflow.
package jqindex

import "github.com/itchyny/gojq"

// Name is the name in .name, ."name" or .["name"].
func Name(index *gojq.Index) (name string, isConstant bool) {
	if index == nil || index.IsSlice {
		return "", false
	}
	if index.Name != "" {
		return index.Name, true
	}
	text := index.Str
	if text == nil && isPlainString(index.Start) {
		text = index.Start.Term.Str
	}
	if text == nil || len(text.Queries) > 0 {
		return "", false
	}
	return text.Str, true
}

func isPlainString(q *gojq.Query) bool {
	if q == nil || q.Term == nil {
		return false
	}
	return q.Term.Type == gojq.TermTypeString && len(q.Term.SuffixList) == 0
}
