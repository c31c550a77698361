package jq

import (
	"reflect"
	"slices"
	"sync"

	"github.com/itchyny/gojq"
)

// MostValue is the most bytes of a value that one instruction makes from a number, or from parts that share their memory.
const MostValue = 32 << 20

// prelude stands before every expression, and hides the built-in functions that can make a huge value in one instruction.
// gojq compiles =, |=, *=, the formats and "\(…)" to calls of these names; TestOneInstructionIsBounded holds that.
var prelude = sync.OnceValue(func() []*gojq.FuncDef {
	source := `
	def _multiply(l; r): r as $r | l as $l | _repeats($l; $r) | $l * $r;
	def _near(p): path(p) as $p | _reaches($p) | getpath($p);
	def _assigned(p; x): p = x;      def _assign(p; x): _assigned(_near(p); x);
	def _modified(p; f): p |= f;     def _modify(p; f): _modified(_near(p); f);
	def _set(p; x): setpath(p; x);   def setpath(p; x): _set(p as $p | _reaches($p) | $p; x);
	def _picked(p): pick(p);         def pick(p): _picked(_near(p));
	def _joined(s): join(s);         def join($s): _fits($s) | _joined($s);`
	for _, name := range []string{"add", "flatten", "tojson", "tostring", "_tohtml", "_touri", "_tocsv", "_totsv", "_tosh", "_tobase64"} {
		source += "def _unchecked: " + name + "; def " + name + `: _fits("") | _unchecked;`
	}
	query, err := gojq.Parse(source + ".")
	if err != nil {
		panic(err) // of the build: every test of the package meets it
	}
	return query.FuncDefs
})

// tooLarge is the panic of a guard, since a try could catch an error.
type tooLarge struct{}

// guards pass their input on, unless the next instruction would make too many bytes.
var guards = []gojq.CompilerOption{
	guard("_repeats", 2, func(_ any, args []any) float64 { return max(repeated(args[0], args[1]), repeated(args[1], args[0])) }),
	guard("_reaches", 1, func(_ any, args []any) (bytes float64) {
		path, _ := args[0].([]any)
		for _, step := range path {
			if index, _ := gojq.ToFloat64(step); index > 0 {
				bytes += 16 * index // an array is filled up to it
			}
		}
		return bytes
	}),
	guard("_fits", 1, func(v any, args []any) float64 {
		items, _ := v.([]any)
		return float64(size(v, MostValue, 0)) + repeated(args[0], len(items))
	}),
}

func guard(name string, arity int, bytes func(input any, args []any) float64) gojq.CompilerOption {
	return gojq.WithFunction(name, arity, arity, func(input any, args []any) any {
		if bytes(input, args) > MostValue {
			panic(tooLarge{})
		}
		return input
	})
}

func repeated(text, times any) float64 {
	s, _ := text.(string)
	if n, _ := gojq.ToFloat64(times); s != "" && n > 0 {
		return float64(len(s)) * n
	}
	return 0
}

// guarded puts the prelude before a query, and makes a call of each *, which gojq would compile past it.
func guarded(query *gojq.Query) *gojq.Query {
	eachQuery(reflect.ValueOf(query), func(q *gojq.Query) {
		if q.Op == gojq.OpMul {
			call := &gojq.Func{Name: "_multiply", Args: []*gojq.Query{q.Left, q.Right}}
			q.Op, q.Left, q.Right, q.Term = 0, nil, nil, &gojq.Term{Type: gojq.TermTypeFunc, Func: call}
		}
	})
	query.FuncDefs = slices.Concat(prelude(), query.FuncDefs)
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
