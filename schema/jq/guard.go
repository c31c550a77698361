package jq

import (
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

// memoryVariable holds Bounds.Memory. A guard is shared by all runs of its program, so it gets the bound as an argument.
const memoryVariable = "$_memory"

// prelude stands before every expression, and hides the built-in functions that can make a huge value in one instruction.
// gojq compiles =, |=, *=, /=, the formats and "\(…)" to calls of these names; TestOneInstructionIsBounded holds that.
var prelude = sync.OnceValue(func() []*gojq.FuncDef {
	source := `
	def _multiply(l; r): r as $r | l as $l | _repeats($_memory; $l; $r) | $l * $r;
	def _divide(l; r): r as $r | l | _pieces($_memory; $r) | . / $r;
	def _near(p): path(p) as $p | _reaches($_memory; $p) | getpath($p);
	def _assigned(p; x): p = x;      def _assign(p; x): _assigned(_near(p); x);
	def _modified(p; f): p |= f;     def _modify(p; f): _modified(_near(p); f);
	def _set(p; x): setpath(p; x);   def setpath(p; x): _set(p as $p | _reaches($_memory; $p) | $p; x);
	def _picked(p): pick(p);         def pick(p): _picked(_near(p));
	def _joined(s): join(s);         def join($s): _fits($_memory; $s) | _joined($s);`
	for _, name := range []string{"add", "flatten", "tojson", "tostring", "_tohtml", "_touri", "_tocsv", "_totsv", "_tosh", "_tobase64"} {
		source += checked(name, `_fits($_memory; "")`)
	}
	return definitions(source)
})

// amplifiers has the built-in functions whose value can be many times their input. Only an expression that names one gets its
// definitions, since they take time to compile.
var amplifiers = map[string]string{
	"add":       checked("add", `_elements($_memory; 1)`) + `def add(f): [f] | add;`,
	"flatten":   checked("flatten", `_elements($_memory; infinite)`) + checked("flatten($depth)", `_elements($_memory; $depth)`),
	"transpose": checked("transpose", `_cells($_memory)`),
	"fromjson":  checked("fromjson", `_decodes($_memory)`),
	"explode":   checked("explode", `_explodes($_memory)`),
	"indices":   checked("indices($x)", `_explodes($_memory)`),
	"index":     checked("index($x)", `_explodes($_memory)`),
	"rindex":    checked("rindex($x)", `_explodes($_memory)`),
	"split":     checked("split($s)", `_pieces($_memory; $s)`) + checked("split($re; $flags)", allMatches),
	"splits":    checked("splits($re)", plainMatches) + checked("splits($re; $flags)", allMatches),
	"scan":      checked("scan($re)", plainMatches) + checked("scan($re; $flags)", allMatches),
	"gsub":      checked("gsub($re; text)", plainMatches) + checked("gsub($re; text; $flags)", allMatches),
	"sub":       checked("sub($re; text; $flags)", matchesByFlags),
	"match":     checked("match($re; $flags)", matchesByFlags),
	"capture":   checked("capture($re; $flags)", matchesByFlags),
}

const (
	plainMatches   = `_matches($_memory; $re; "g")`
	allMatches     = `_matches($_memory; $re; $flags + "g")`
	matchesByFlags = `_matches($_memory; $re; $flags)`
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

// tooLarge is the panic of a guard, since a try could catch an error.
type tooLarge struct{ err error }

// guards pass their input on, unless the next instruction would make too many bytes.
var guards = []gojq.CompilerOption{
	guard("_repeats", 2, MostValue, bytesOfProduct),
	guard("_reaches", 1, MostValue, bytesOfPath),
	guard("_fits", 1, MostValue, bytesOfText),
	guard("_elements", 1, math.MaxInt64, bytesOfElements),
	guard("_cells", 0, math.MaxInt64, bytesOfCells),
	guard("_decodes", 0, math.MaxInt64, bytesOfDecoded),
	guard("_explodes", 0, math.MaxInt64, bytesOfCodePoints),
	guard("_pieces", 1, math.MaxInt64, bytesOfPieces),
	guard("_matches", 2, math.MaxInt64, bytesOfMatches),
}

// guard makes a function whose first argument is the bound on memory. maxValue applies whatever that bound is.
func guard(name string, arity int, maxValue float64, estimate func(call) float64) gojq.CompilerOption {
	return gojq.WithFunction(name, arity+1, arity+1, func(input any, args []any) any {
		memory, _ := args[0].(float64)
		bytes := estimate(call{input: input, args: args[1:], memory: memory})
		if bytes > maxValue {
			panic(tooLarge{ErrValue})
		}
		if bytes > memory {
			panic(tooLarge{ErrMemory})
		}
		return input
	})
}

// guardedOperators would be compiled past the prelude.
var guardedOperators = map[gojq.Operator]string{gojq.OpMul: "_multiply", gojq.OpDiv: "_divide"}

// guarded puts the definitions of the guards before a query, and makes calls of its guarded operators.
func guarded(query *gojq.Query) *gojq.Query {
	named := map[string]bool{}
	eachQuery(reflect.ValueOf(query), func(q *gojq.Query) {
		if q.Term != nil && q.Term.Func != nil {
			named[q.Term.Func.Name] = true
		}
		name := guardedOperators[q.Op]
		if name != "" {
			function := &gojq.Func{Name: name, Args: []*gojq.Query{q.Left, q.Right}}
			q.Op, q.Left, q.Right, q.Term = 0, nil, nil, &gojq.Term{Type: gojq.TermTypeFunc, Func: function}
		}
	})
	var source strings.Builder
	for _, name := range slices.Sorted(maps.Keys(named)) {
		source.WriteString(amplifiers[name])
	}
	query.FuncDefs = slices.Concat(definitions(source.String()), prelude(), query.FuncDefs)
	return query
}

// eachQuery visits the queries in a tree of syntax, the inner ones first.
func eachQuery(node reflect.Value, visit func(*gojq.Query)) {
	switch node.Kind() {
	case reflect.Slice:
		for i := range node.Len() {
			eachQuery(node.Index(i), visit)
		}
	case reflect.Struct:
		for i := range node.NumField() {
			eachQuery(node.Field(i), visit)
		}
	case reflect.Pointer:
		eachQuery(node.Elem(), visit)
		if q, is := node.Interface().(*gojq.Query); is && q != nil {
			visit(q)
		}
	}
}
