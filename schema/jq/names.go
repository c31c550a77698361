package jq

import (
	"regexp"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

var identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// NameText puts a member's name in quotes where jq needs them.
func NameText(name string) string {
	if identifier.MatchString(name) {
		return name
	}
	quoted, _ := gojq.Marshal(name) // it has no error for a string
	return string(quoted)
}

// PathText writes names as a path, such as .steps."get-price".total.
func PathText(names []string) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = NameText(name)
	}
	return "." + strings.Join(texts, ".")
}

// indexName is the name in .name, ."name" or .["name"].
func indexName(index *gojq.Index) (name string, isConstant bool) {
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

// shorthandName is the name in {name} or {"name"}, which read .name. {$name} reads a variable.
func shorthandName(member *gojq.ObjectKeyVal) (name string, isShorthand bool) {
	if member.Val != nil || strings.HasPrefix(member.Key, "$") {
		return "", false
	}
	return indexName(&gojq.Index{Name: member.Key, Str: member.KeyString})
}

// atOptional says whether a path ends at a ?, as .a?.b then does after a.
type atOptional bool

const (
	stopAtOptional atOptional = false
	skipOptional   atOptional = true
)

// plainPath returns the names of a query that only follows names, such as .a."b" or (.a | .b).c.
func plainPath(q *gojq.Query, mode atOptional) (names []string, isPlain bool) {
	if q.Term != nil {
		names, rest, isPath := leadingPath(q.Term, mode)
		return names, isPath && len(rest) == 0
	}
	if q.Op != gojq.OpPipe || len(q.Patterns) > 0 {
		return nil, false
	}
	left, isLeftPlain := plainPath(q.Left, mode)
	right, isRightPlain := plainPath(q.Right, mode)
	return slices.Concat(left, right), isLeftPlain && isRightPlain
}

// leadingPath returns the plain path with which a term begins, and the suffixes after that path.
func leadingPath(t *gojq.Term, mode atOptional) (names []string, rest []*gojq.Suffix, isPath bool) {
	switch t.Type {
	case gojq.TermTypeIdentity:
		isPath = true
	case gojq.TermTypeIndex:
		names = make([]string, 1)
		names[0], isPath = indexName(t.Index)
	case gojq.TermTypeQuery:
		names, isPath = plainPath(t.Query, mode)
	}
	if !isPath {
		return nil, nil, false
	}
	for i, suffix := range t.SuffixList {
		if suffix.Optional && mode == skipOptional {
			continue
		}
		name, isConstant := indexName(suffix.Index)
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
