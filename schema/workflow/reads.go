package workflow

import (
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"comanda/schema/internal/jqindex"
)

// reads are the paths into its input that an expression may follow, such as [steps reserve id]. An empty path is the
// whole input. An expression waits for a missing result only if it may read it, so in doubt it counts as reading all.
type reads [][]string

var readsAll = reads{{}}

// includes reports whether the expression may read something at or below a path.
func (r reads) includes(path ...string) bool {
	return slices.ContainsFunc(r, func(read []string) bool {
		n := min(len(read), len(path))
		return slices.Equal(read[:n], path[:n])
	})
}

func readsOf(q *gojq.Query) reads {
	switch {
	case q == nil:
		return nil
	case len(q.FuncDefs) > 0:
		return readsAll
	case q.Term != nil:
		return readsOfTerm(q.Term)
	case q.Op == gojq.OpPipe && len(q.Patterns) == 0: // the right side sees only what the left side gives it
		return readsOf(q.Left)
	case q.Op == gojq.OpPipe && onlyNamesVariable(q.Patterns), keepsItsInputApart(q.Op):
		return slices.Concat(readsOf(q.Left), readsOf(q.Right))
	}
	return readsAll
}

// onlyNamesVariable is false for a pattern that takes a value apart, which may hold expressions of its own.
func onlyNamesVariable(patterns []*gojq.Pattern) bool {
	return len(patterns) == 1 && patterns[0].Name != ""
}

// keepsItsInputApart is false for assignments, which give their whole input back.
func keepsItsInputApart(op gojq.Operator) bool {
	return slices.Contains([]gojq.Operator{
		gojq.OpComma, gojq.OpAdd, gojq.OpSub, gojq.OpMul, gojq.OpDiv, gojq.OpMod, gojq.OpAlt,
		gojq.OpEq, gojq.OpNe, gojq.OpGt, gojq.OpLt, gojq.OpGe, gojq.OpLe, gojq.OpAnd, gojq.OpOr,
	}, op)
}

func readsOfTerm(t *gojq.Term) reads {
	all := readsOfIndex(t.Index)
	for _, suffix := range t.SuffixList {
		all = append(all, readsOfIndex(suffix.Index)...)
	}
	return append(all, readsOfHead(t)...)
}

// readsOfHead leaves out the expressions inside a term's brackets.
func readsOfHead(t *gojq.Term) reads {
	switch t.Type {
	case gojq.TermTypeNull, gojq.TermTypeTrue, gojq.TermTypeFalse, gojq.TermTypeNumber:
		return nil
	case gojq.TermTypeIdentity, gojq.TermTypeIndex:
		return reads{pathOf(t)}
	case gojq.TermTypeString:
		return readsOfString(t.Str)
	case gojq.TermTypeArray:
		return readsOf(t.Array.Query)
	case gojq.TermTypeObject:
		return readsOfObject(t.Object)
	case gojq.TermTypeQuery:
		return readsOf(t.Query)
	case gojq.TermTypeUnary:
		return readsOfTerm(t.Unary.Term)
	case gojq.TermTypeIf:
		return readsOfIf(t.If)
	case gojq.TermTypeTry: // catch gets the error
		return readsOf(t.Try.Body)
	case gojq.TermTypeFormat:
		if t.Str != nil {
			return readsOfString(t.Str)
		}
	case gojq.TermTypeFunc:
		return readsOfFunc(t.Func)
	}
	return readsAll
}

// ignoringInput are common functions that look at their input only through their arguments.
var ignoringInput = []string{"empty", "now", "range"}

func readsOfFunc(f *gojq.Func) (all reads) {
	isVariable := strings.HasPrefix(f.Name, "$")
	isMessage := f.Name == "error" && len(f.Args) == 1
	if !isVariable && !isMessage && !slices.Contains(ignoringInput, f.Name) {
		return readsAll
	}
	for _, argument := range f.Args {
		all = append(all, readsOf(argument)...)
	}
	return all
}

// pathOf is the names with which a term such as .steps.reserve.lines[0] begins.
func pathOf(t *gojq.Term) []string {
	suffixes := t.SuffixList
	if t.Index != nil {
		suffixes = slices.Concat([]*gojq.Suffix{{Index: t.Index}}, suffixes)
	}
	path := []string{}
	for _, suffix := range suffixes {
		if suffix.Optional {
			continue
		}
		name, isConstant := jqindex.Name(suffix.Index)
		if !isConstant {
			break
		}
		path = append(path, name)
	}
	return path
}

// readsOfIndex is what the expressions inside brackets read. They see the term's own input.
func readsOfIndex(index *gojq.Index) reads {
	if index == nil {
		return nil
	}
	return slices.Concat(readsOfString(index.Str), readsOf(index.Start), readsOf(index.End))
}

func readsOfString(s *gojq.String) (all reads) {
	if s == nil {
		return nil
	}
	for _, part := range s.Queries {
		all = append(all, readsOf(part)...)
	}
	return all
}

func readsOfObject(o *gojq.Object) (all reads) {
	for _, member := range o.KeyVals {
		all = slices.Concat(all, readsOfString(member.KeyString), readsOf(member.KeyQuery), readsOf(member.Val))
		isShorthand := member.Val == nil && !strings.HasPrefix(member.Key, "$") // {input} is {input: .input}
		switch {
		case isShorthand && member.Key != "":
			all = append(all, []string{member.Key})
		case isShorthand:
			return readsAll
		}
	}
	return all
}

func readsOfIf(i *gojq.If) reads {
	if i.Else == nil { // it gives its input back
		return readsAll
	}
	all := slices.Concat(readsOf(i.Cond), readsOf(i.Then), readsOf(i.Else))
	for _, elif := range i.Elif {
		all = slices.Concat(all, readsOf(elif.Cond), readsOf(elif.Then))
	}
	return all
}
