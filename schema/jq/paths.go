package jq

import (
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// Path is a plain path such as .input.card.id, from an expression's own input. It may be written as .input | ."card" | {id} too.
type Path struct {
	Names       []string
	Direct      int  // how many of the first names are written as in .input.card: with no quotes, and after no pipe
	ExpectsNull bool // it stands before // or ?, is compared with null, or is piped into other paths, which have their own flags
	InBranch    bool // whether it is read, or whether its null is kept, depends on other values
}

// Requires reports whether the path leads through some names, and needs their members whatever the other values are.
func (p Path) Requires(names []string) bool {
	return !p.ExpectsNull && !p.InBranch && Path{Names: names}.leadsTo(p)
}

// Reads are the paths into its input that an expression may follow, such as [steps reserve id]. An empty path is the whole input.
type Reads [][]string

// Includes reports whether the expression may read something at or below a path.
func (r Reads) Includes(path ...string) bool {
	return slices.ContainsFunc(r, func(read []string) bool {
		n := min(len(read), len(path))
		return slices.Equal(read[:n], path[:n])
	})
}

// Analysis is what the syntax of an expression shows of its input.
type Analysis struct {
	// Paths are the plain paths, also after a pipe that follows a plain path. They leave out what follows any other pipe, and the
	// arguments of functions, where the dot is another value.
	Paths []Path
	// Reads leave nothing out: in doubt, an expression counts as reading its whole input.
	Reads Reads
}

// Analyze returns the zero value for invalid jq.
func Analyze(source string) Analysis {
	query, err := Parse(source)
	if err != nil {
		return Analysis{}
	}
	var w pathWalker
	w.query(query, place{})
	return w.Analysis
}

// place is where the walker stands. Its Path is that of the dot, with the flags for the paths that begin there.
type place struct {
	Path
	isAfterPipe bool
	isLeftOut   bool // of Paths, so only Reads are noted
	isRead      bool // Reads include all that the dot can give
}

type pathWalker struct{ Analysis }

// leftOut is the place within a part that Paths do not cover.
func (at place) leftOut() place {
	at.isLeftOut = true
	return at
}

func (w *pathWalker) read(at place, names []string) {
	if !at.isRead {
		w.Reads = append(w.Reads, names)
	}
}

// readAll notes a part that may read all of the dot, and returns the place within that part.
func (w *pathWalker) readAll(at place) place {
	w.read(at, nil)
	at.isRead = true
	return at
}

// add notes the path that leads on from the dot.
func (w *pathWalker) add(at place, names []string, direct int) {
	path := at.Path
	path.Names = slices.Concat(at.Names, names)
	if !at.isAfterPipe {
		path.Direct = direct
	}
	if len(path.Names) > 0 && !at.isLeftOut {
		w.Paths = append(w.Paths, path)
	}
}

func (w *pathWalker) query(q *gojq.Query, at place) {
	if q == nil {
		return
	}
	if len(q.FuncDefs) > 0 {
		at = w.readAll(at)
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
	case gojq.OpGt, gojq.OpLt, gojq.OpGe, gojq.OpLe, gojq.OpComma, gojq.OpAdd, gojq.OpSub, gojq.OpMul, gojq.OpDiv, gojq.OpMod:
	default: // an assignment, which gives its whole input back
		w.readAll(at)
		return
	}
	w.query(q.Left, left)
	w.query(q.Right, right)
}

func (w *pathWalker) pipe(q *gojq.Query, at place) {
	bindsVariable := len(q.Patterns) > 0
	destructures := len(q.Patterns) > 1 || (bindsVariable && q.Patterns[0].Name == "")
	if destructures { // a pattern may hold expressions of its own
		at = w.readAll(at)
	}
	left, right := at, at
	left.ExpectsNull = at.ExpectsNull || expectsNull(q.Right)
	right.isRead = at.isRead || !bindsVariable // it sees only what the left side gives it
	names, isPlain := plainPath(q.Left, stopAtOptional)
	if !isPlain || bindsVariable {
		first := len(w.Paths)
		w.query(q.Left, left)
		w.query(q.Right, right.leftOut())
		markBetweenPipes(w.Paths[first:], at)
		return
	}
	right.Names, right.isAfterPipe = slices.Concat(at.Names, names), true
	var after pathWalker
	after.query(q.Right, right)
	left.ExpectsNull = left.ExpectsNull || len(after.Paths) > 0
	w.query(q.Left, left)
	w.Paths = append(w.Paths, after.Paths...)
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
	first := len(w.Paths)
	w.query(condition, at)
	end := len(w.Paths)
	at.InBranch = true
	for _, branch := range branches {
		w.query(branch, at)
	}
	_, isOnlyAPath := plainPath(condition, stopAtOptional)
	if !isOnlyAPath {
		return
	}
	for i := first; i < end; i++ {
		if slices.ContainsFunc(w.Paths[end:], w.Paths[i].leadsTo) {
			w.Paths[i].InBranch = true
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
	w.index(t.Index, at)
	for _, suffix := range t.SuffixList {
		w.index(suffix.Index, at)
		at.ExpectsNull = at.ExpectsNull || suffix.Optional
	}
	if t.Type == gojq.TermTypeIdentity || t.Type == gojq.TermTypeIndex {
		names, _, _ := leadingPath(t, skipOptional)
		w.read(at, names)
	}
	names, _, isPath := leadingPath(t, stopAtOptional)
	switch {
	case isPath && t.Query != nil: // as with a pipe, the whole path stands for the one in parentheses
		inner := at
		inner.ExpectsNull = true
		w.query(t.Query, inner)
		w.add(at, names, 0)
	case isPath:
		w.add(at, names, directNames(t))
	case t.Object != nil:
		w.object(t.Object, at)
	case t.Array != nil:
		w.query(t.Array.Query, at)
	case t.If != nil:
		w.choice(t.If, at)
	case t.Str != nil:
		w.text(t.Str, at)
	case t.Query != nil:
		w.query(t.Query, at)
	default:
		w.otherTerm(t, at.leftOut())
	}
}

// ignoringInput are common functions that look at their input only through their arguments.
var ignoringInput = []string{"empty", "now", "range"}

// otherTerm notes the reads of a term that Paths leave out.
func (w *pathWalker) otherTerm(t *gojq.Term, at place) {
	switch t.Type {
	case gojq.TermTypeNull, gojq.TermTypeTrue, gojq.TermTypeFalse, gojq.TermTypeNumber, gojq.TermTypeIndex:
	case gojq.TermTypeUnary:
		w.term(t.Unary.Term, at)
	case gojq.TermTypeTry: // catch gets the error
		w.query(t.Try.Body, at)
	case gojq.TermTypeFunc:
		isVariable := strings.HasPrefix(t.Func.Name, "$")
		isMessage := t.Func.Name == "error" && len(t.Func.Args) == 1
		if !isVariable && !isMessage && !slices.Contains(ignoringInput, t.Func.Name) {
			at = w.readAll(at)
		}
		for _, argument := range t.Func.Args {
			w.query(argument, at)
		}
	default:
		w.readAll(at)
	}
}

// index notes the reads of the expressions inside brackets, which see the term's own input.
func (w *pathWalker) index(index *gojq.Index, at place) {
	if index == nil {
		return
	}
	at.isLeftOut = true
	w.text(index.Str, at)
	w.query(index.Start, at)
	w.query(index.End, at)
}

func (w *pathWalker) text(s *gojq.String, at place) {
	if s == nil {
		return
	}
	for _, part := range s.Queries {
		w.query(part, at)
	}
}

func (w *pathWalker) choice(c *gojq.If, at place) {
	if c.Else == nil { // it gives its input back
		at = w.readAll(at)
	}
	w.guarded(c.Cond, at, c.Then, c.Else)
	for _, further := range c.Elif {
		within := at.leftOut()
		w.query(further.Cond, within)
		w.query(further.Then, within)
	}
}

func (w *pathWalker) object(o *gojq.Object, at place) {
	isQuotedShorthand := func(member *gojq.ObjectKeyVal) bool { return member.Val == nil && member.Key == "" }
	if slices.ContainsFunc(o.KeyVals, isQuotedShorthand) { // its name may be computed
		at = w.readAll(at)
	}
	for _, member := range o.KeyVals {
		if member.KeyQuery != nil {
			w.query(member.KeyQuery, at.leftOut())
		}
		if member.KeyString != nil && member.KeyString.Queries != nil {
			w.text(member.KeyString, at.leftOut())
		}
		w.query(member.Val, at)
		name, isShorthand := shorthandName(member)
		if isShorthand {
			w.read(at, []string{name})
			w.add(at, []string{name}, 0)
		}
	}
}
