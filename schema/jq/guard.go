package jq

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/itchyny/gojq"
)

// MostValue is the most bytes of a value that one instruction makes from a number, or from parts that share their memory.
const MostValue = 32 << 20

// boundsVariable holds Bounds.Memory and Bounds.Comparisons. All runs of a program share its guards, so those get the bounds as
// an argument.
const boundsVariable = "$_bounds"

// prelude stands before every expression, and hides the built-in functions that can make a huge value in one instruction.
// gojq compiles =, |=, *=, /= and -= to calls of these names; TestOneInstructionIsBounded holds that.
var prelude = sync.OnceValue(func() []*gojq.FuncDef {
	source := `
	def _multiply(l; r): r as $r | l as $l | _repeats($_bounds; $l; $r) | _merges($_bounds; $l; $r) | $l * $r;
	def _divide(l; r): r as $r | l | _pieces($_bounds; $r) | . / $r;
	def _subtract(l; r): r as $r | l | _pairs($_bounds; $r) | . - $r;
	def _near(p): path(p) as $p | _reaches($_bounds; $p) | getpath($p);
	def _assigned(p; x): p = x;      def _assign(p; x): _assigned(_near(p); x);
	def _modified(p; f): p |= f;     def _modify(p; f): _modified(_near(p); f);
	def _set(p; x): setpath(p; x);   def setpath(p; x): _set(p as $p | _reaches($_bounds; $p) | $p; x);
	def _picked(p): pick(p);         def pick(p): _picked(_near(p));
	def _joined(s): join(s);         def join($s): _fits($_bounds; $s) | _joined($s);`
	for _, name := range []string{"add", "flatten", "tojson", "tostring"} {
		source += checked(name, encodes)
	}
	return definitions(source)
})

// amplifiers has the built-in functions whose value or work can be many times their input. Only an expression that names one
// gets its definitions, since they take time to compile.
var amplifiers = map[string]string{
	"add":       checked("add", `_elements($_bounds; 1)`) + `def add(f): [f] | add;`,
	"flatten":   checked("flatten", `_elements($_bounds; infinite)`) + checked("flatten($depth)", `_elements($_bounds; $depth)`),
	"transpose": checked("transpose", `_cells($_bounds)`),
	"fromjson":  checked("fromjson", `_decodes($_bounds)`),
	"explode":   checked("explode", explodes),
	"indices":   checked("indices($x)", explodes),
	"index":     checked("index($x)", explodes),
	"rindex":    checked("rindex($x)", explodes),
	"split":     checked("split($s)", `_pieces($_bounds; $s)`) + checked("split($re; $flags)", allMatches),
	"splits":    checked("splits($re)", plainMatches) + checked("splits($re; $flags)", allMatches),
	"scan":      checked("scan($re)", plainMatches) + checked("scan($re; $flags)", allMatches),
	"gsub":      checked("gsub($re; text)", plainMatches) + checked("gsub($re; text; $flags)", allMatches),
	"sub":       checked("sub($re; text; $flags)", matchesByFlags),
	"match":     checked("match($re; $flags)", matchesByFlags),
	"capture":   checked("capture($re; $flags)", matchesByFlags),

	"format":    checked("format($name)", encodes),
	"error":     checked("error", encodes) + `def error(f): f | error;`,
	"contains":  checked("contains($x)", `_pairs($_bounds; $x)`),
	"inside":    checked("inside($x)", `_pairs($_bounds; $x)`),
	"IN":        `def IN(source; s): any((source | ` + walks + `) == s; .); def IN(s): IN(.; s);`,
	"sort":      checked("sort", walks),
	"sort_by":   checked("sort_by(f)", walks),
	"group_by":  checked("group_by(f)", walks),
	"unique":    checked("unique", walks),
	"unique_by": checked("unique_by(f)", walks),
	"min":       checked("min", walks),
	"min_by":    checked("min_by(f)", walks),
	"max":       checked("max", walks),
	"max_by":    checked("max_by(f)", walks),
}

const (
	walks          = `_walks($_bounds)`
	encodes        = `_fits($_bounds; "")`
	explodes       = `_explodes($_bounds) | ` + walks
	plainMatches   = `_matches($_bounds; $re; "g")`
	allMatches     = `_matches($_bounds; $re; $flags + "g")`
	matchesByFlags = `_matches($_bounds; $re; $flags)`
)

// checked defines a function again, with a guard before it.
func checked(signature, guard string) string {
	return fmt.Sprintf("def _unchecked_%[1]s: %[1]s; def %[1]s: %[2]s | _unchecked_%[1]s;", signature, guard)
}

func definitions(source string) []*gojq.FuncDef {
	query, err := gojq.Parse(source + ".")
	if err != nil {
		panic(err) // of the build: the tests of the package meet it
	}
	return query.FuncDefs
}

// abort is the panic of a guard, since a try could catch an error.
type abort struct{ err error }

// guards pass their input on, unless the next instruction would take too much memory or work.
var guards = []gojq.CompilerOption{
	guard("_repeats", 2, withinMostValue(bytesOfProduct)),
	guard("_reaches", 1, withinMostValue(bytesOfPath)),
	guard("_fits", 1, withinMostValue(bytesOfText)),
	guard("_merges", 2, withinMemory(bytesOfMerge)),
	guard("_elements", 1, withinMemory(bytesOfElements)),
	guard("_cells", 0, withinMemory(bytesOfCells)),
	guard("_decodes", 0, withinMemory(bytesOfDecoded)),
	guard("_explodes", 0, withinMemory(bytesOfCodePoints)),
	guard("_pieces", 1, withinMemory(bytesOfPieces)),
	guard("_matches", 2, checkMatches),
	guard("_walks", 0, checkWalk),
	guard("_pairs", 1, checkPairs),
}

// guard makes a function whose first argument is boundsVariable.
func guard(name string, arity int, check func(call) error) gojq.CompilerOption {
	return gojq.WithFunction(name, arity+1, arity+1, func(input any, args []any) any {
		bounds := args[0].([]any)
		err := check(call{input: input, args: args[1:], memory: bounds[0].(float64), comparisons: bounds[1].(float64)})
		if err != nil {
			panic(abort{err})
		}
		return input
	})
}

// forGuards is the value of boundsVariable.
func (b Bounds) forGuards() any {
	return []any{float64(cmp.Or(b.Memory, math.MaxInt64)), float64(cmp.Or(b.Comparisons, math.MaxInt64))}
}

// guardOperator rewrites an operator that gojq would compile past the prelude.
func guardOperator(q *gojq.Query) {
	makeCall := func(name string) {
		*q = gojq.Query{FuncDefs: q.FuncDefs, Term: callOf(name, q.Left, q.Right).Term}
	}
	switch q.Op {
	case gojq.OpAssign:
		if hasNumber(q.Left) { // gojq has a shortcut for a constant index
			makeCall("_assign")
		}
	case gojq.OpMul:
		makeCall("_multiply")
	case gojq.OpDiv:
		makeCall("_divide")
	case gojq.OpSub:
		if !isScalar(q.Right) {
			makeCall("_subtract")
		}
	case gojq.OpEq, gojq.OpNe, gojq.OpLt, gojq.OpLe, gojq.OpGt, gojq.OpGe:
		if !isScalar(q.Right) {
			q.Right = &gojq.Query{Left: q.Right, Op: gojq.OpPipe, Right: callOf("_walks", callOf(boundsVariable))}
		}
	}
}

func callOf(name string, args ...*gojq.Query) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeFunc, Func: &gojq.Func{Name: name, Args: args}}}
}

// isScalar reports whether a query is a literal that is no array and no object.
func isScalar(q *gojq.Query) bool {
	scalars := []gojq.TermType{gojq.TermTypeNull, gojq.TermTypeTrue, gojq.TermTypeFalse, gojq.TermTypeNumber, gojq.TermTypeString}
	return q.Term != nil && slices.Contains(scalars, q.Term.Type)
}

func hasNumber(query *gojq.Query) (found bool) {
	each(query, func(q *gojq.Query) {
		found = found || (q.Term != nil && q.Term.Type == gojq.TermTypeNumber)
	})
	return found
}

// guardFormat rewrites a format such as @csv, which gojq would compile past the prelude.
func guardFormat(t *gojq.Term) {
	if t.Type == gojq.TermTypeFormat {
		format := &gojq.Query{Term: &gojq.Term{Type: t.Type, Format: t.Format}}
		*t = gojq.Term{Type: gojq.TermTypeQuery, Query: pipe(fitsAsText(), format), SuffixList: t.SuffixList}
	}
}

// guardInterpolations does the same for each "\(…)".
func guardInterpolations(s *gojq.String) {
	for i, part := range s.Queries {
		if part.Term.Str == nil {
			s.Queries[i] = &gojq.Query{Term: parenthesized(pipe(part, fitsAsText()))}
		}
	}
}

func fitsAsText() *gojq.Query { return callOf("_fits", callOf(boundsVariable), literal("")) }

func pipe(left, right *gojq.Query) *gojq.Query {
	return &gojq.Query{Left: left, Op: gojq.OpPipe, Right: right}
}

// namesIn returns the names of the functions and variables that a query uses.
func namesIn(query *gojq.Query) map[string]bool {
	named := map[string]bool{}
	each(query, func(f *gojq.Func) { named[f.Name] = true })
	return named
}

// guarded puts the definitions of the guards before a query, and guards its operators.
func guarded(query *gojq.Query, named map[string]bool) *gojq.Query {
	each(query, guardOperator)
	each(query, guardFormat)
	each(query, guardInterpolations)
	var source strings.Builder
	for _, name := range slices.Sorted(maps.Keys(named)) {
		source.WriteString(amplifiers[name])
		source.WriteString(dates[name])
	}
	query.FuncDefs = slices.Concat(definitions(source.String()), prelude(), query.FuncDefs)
	return query
}

// each visits the nodes of one type in a tree of syntax, the inner ones first.
func each[Node any](query *gojq.Query, visit func(*Node)) { eachBelow(reflect.ValueOf(query), visit) }

func eachBelow[Node any](node reflect.Value, visit func(*Node)) {
	switch node.Kind() {
	case reflect.Slice:
		for i := range node.Len() {
			eachBelow(node.Index(i), visit)
		}
	case reflect.Struct:
		for i := range node.NumField() {
			eachBelow(node.Field(i), visit)
		}
	case reflect.Pointer:
		eachBelow(node.Elem(), visit)
		if n, is := node.Interface().(*Node); is && n != nil {
			visit(n)
		}
	}
}
