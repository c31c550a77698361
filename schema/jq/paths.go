package jq

import (
	"regexp"
	"slices"

	"github.com/itchyny/gojq"
)

// Path is a plain path such as .input.card.id, from an expression's own input. It may be written as .input | ."card" | {id} too.
type Path struct {
	Names       []string
	Direct      int  // how many of the first names are written as in .input.card: with no quotes, and after no pipe
	ExpectsNull bool // it stands before // or ?, is compared with null, or is piped into other paths, which have their own flags
	InBranch    bool // whether it is read, or whether its null is kept, depends on other values
}

// PathsIn lists the plain paths of an expression. It follows a pipe after a plain path. It leaves out what follows any other pipe, and
// the arguments of functions, where the dot is another value. others has the source of the parts that it leaves out and that read a
// member. Invalid jq has neither.
func PathsIn(source string) (paths []Path, others []string) {
	query, err := gojq.Parse(source)
	if err != nil {
		return nil, nil
	}
	var w pathWalker
	w.query(query, place{})
	return w.paths, w.others
}

// place is where the walker stands. Its Path is that of the dot, with the flags for the paths that begin there.
type place struct {
	Path
	isAfterPipe bool
}

type pathWalker struct {
	paths  []Path
	others []string
}

// readsMember also matches the short form {id, url}.
var readsMember = regexp.MustCompile(`\.[A-Za-z_"\[]|[{,] \w+(,| })`)

func (w *pathWalker) leaveOut(source string) {
	if readsMember.MatchString(source) {
		w.others = append(w.others, source)
	}
}

// add notes the path that leads on from the dot.
func (w *pathWalker) add(at place, names []string, direct int) {
	path := at.Path
	path.Names = slices.Concat(at.Names, names)
	if !at.isAfterPipe {
		path.Direct = direct
	}
	if len(path.Names) > 0 {
		w.paths = append(w.paths, path)
	}
}

func (w *pathWalker) query(q *gojq.Query, at place) {
	if q == nil {
		return
	}
	for _, definition := range q.FuncDefs {
		w.leaveOut(definition.String())
	}
	if q.Term != nil {
		w.term(q.Term, at)
		return
	}
	left, right := at, at
	switch q.Op {
	case gojq.OpPipe:
		w.pipe(q, at)
		return
	case gojq.OpAnd, gojq.OpOr:
		w.guarded(q.Left, at, q.Right)
		return
	case gojq.OpAlt:
		left.ExpectsNull = true
		right.InBranch = true
	case gojq.OpEq, gojq.OpNe:
		left.ExpectsNull = at.ExpectsNull || isNull(q.Right)
		right.ExpectsNull = at.ExpectsNull || isNull(q.Left)
	case gojq.OpComma, gojq.OpAdd, gojq.OpSub, gojq.OpMul, gojq.OpDiv, gojq.OpMod, gojq.OpGt, gojq.OpLt, gojq.OpGe, gojq.OpLe:
	default:
		w.leaveOut(q.String())
		return
	}
	w.query(q.Left, left)
	w.query(q.Right, right)
}

func (w *pathWalker) pipe(q *gojq.Query, at place) {
	left := at
	left.ExpectsNull = at.ExpectsNull || expectsNull(q.Right)
	names, isPlain := plainPath(q.Left)
	bindsVariable := len(q.Patterns) > 0
	if !isPlain || bindsVariable {
		first := len(w.paths)
		w.query(q.Left, left)
		w.leaveOut(q.Right.String())
		markBetweenPipes(w.paths[first:], at)
		return
	}
	right := at
	right.Names, right.isAfterPipe = slices.Concat(at.Names, names), true
	var after pathWalker
	after.query(q.Right, right)
	left.ExpectsNull = left.ExpectsNull || len(after.paths) > 0
	w.query(q.Left, left)
	w.paths = append(w.paths, after.paths...)
	w.others = append(w.others, after.others...)
}

// markBetweenPipes marks the members that were read after an earlier pipe, since a later filter may drop their nulls, as in
// .input | {a, b} | del(.[] | nulls).
func markBetweenPipes(paths []Path, dot place) {
	for i := range paths {
		isBelowDot := len(paths[i].Names) > len(dot.Names)
		if isBelowDot && paths[i].Direct == 0 {
			paths[i].InBranch = true
		}
	}
}

// guarded walks a condition and its branches. A condition that is only a path, which a branch reads too, tests for its presence, as
// in "if .card then .card.id else 0 end". A comparison such as ".total > 0" does not.
func (w *pathWalker) guarded(condition *gojq.Query, at place, branches ...*gojq.Query) {
	first := len(w.paths)
	w.query(condition, at)
	end := len(w.paths)
	at.InBranch = true
	for _, branch := range branches {
		w.query(branch, at)
	}
	_, isOnlyAPath := plainPath(condition)
	if !isOnlyAPath {
		return
	}
	for i := first; i < end; i++ {
		if slices.ContainsFunc(w.paths[end:], w.paths[i].leadsTo) {
			w.paths[i].InBranch = true
		}
	}
}

func (p Path) leadsTo(other Path) bool {
	return len(p.Names) <= len(other.Names) && slices.Equal(p.Names, other.Names[:len(p.Names)])
}

// expectsNull reports whether a query begins with a filter that is written for a null, such as ". // 0", "tonumber?" or "values".
func expectsNull(q *gojq.Query) bool {
	switch q.Op {
	case gojq.OpPipe:
		return expectsNull(q.Left)
	case gojq.OpAlt:
		return isIdentity(q.Left) || isCall(q.Left)
	case gojq.OpEq, gojq.OpNe:
		return isIdentity(q.Left) && isNull(q.Right)
	}
	if !isCall(q) {
		return false
	}
	call := q.Term.Func
	isOptional := len(q.Term.SuffixList) > 0 && q.Term.SuffixList[0].Optional
	selectsByNull := call.Name == "select" && len(call.Args) == 1 && expectsNull(call.Args[0])
	return isOptional || selectsByNull || call.Name == "values"
}

func isIdentity(q *gojq.Query) bool {
	return q.Term != nil && q.Term.Type == gojq.TermTypeIdentity && len(q.Term.SuffixList) == 0
}

func isCall(q *gojq.Query) bool { return q.Term != nil && q.Term.Func != nil }

func isNull(q *gojq.Query) bool { return q.Term != nil && q.Term.Type == gojq.TermTypeNull }

func (w *pathWalker) term(t *gojq.Term, at place) {
	for _, suffix := range t.SuffixList {
		at.ExpectsNull = at.ExpectsNull || suffix.Optional
	}
	suffixes := t.SuffixList
	names, rest, isPath := leadingPath(t)
	switch {
	case isPath && t.Query != nil: // as with a pipe, the whole path stands for the one in parentheses
		inner := at
		inner.ExpectsNull = true
		w.query(t.Query, inner)
		w.add(at, names, 0)
		suffixes = rest
	case isPath:
		w.add(at, names, directNames(t))
		suffixes = rest
	case t.Object != nil:
		w.object(t.Object, at)
	case t.Array != nil:
		w.query(t.Array.Query, at)
	case t.If != nil:
		w.guarded(t.If.Cond, at, t.If.Then, t.If.Else)
		for _, further := range t.If.Elif {
			w.leaveOut(further.String())
		}
	case t.Str != nil:
		for _, part := range t.Str.Queries {
			w.query(part, at)
		}
	case t.Query != nil:
		w.query(t.Query, at)
	default:
		w.leaveOut(t.String())
		return
	}
	for _, suffix := range suffixes {
		if suffix.Index != nil {
			w.others = append(w.others, t.String())
			return
		}
	}
}

func (w *pathWalker) object(o *gojq.Object, at place) {
	for _, member := range o.KeyVals {
		if member.KeyQuery != nil {
			w.leaveOut(member.KeyQuery.String())
		}
		if member.KeyString != nil && member.KeyString.Queries != nil {
			w.leaveOut(member.KeyString.String())
		}
		w.query(member.Val, at)
		name, isShorthand := shorthandName(member)
		if isShorthand {
			w.add(at, []string{name}, 0)
		}
	}
}
