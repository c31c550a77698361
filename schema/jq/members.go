package jq

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/itchyny/gojq"

	"comanda/schema/ident"
)

// jq gives null for a member that is absent, so a renamed total would skip an approval, or go out as a null amount. A checked program
// has a guard before each lookup, unless the expression allows for the absence: see members_flow.go.

// Lookup is a place at which an expression reads members, such as .card.id or .[$name].
type Lookup struct {
	// Path leads from the expression's input to the last member. It is nil if that takes more than names.
	Path []string

	names      []string // as written; nil if key gives the name
	key        *gojq.Query
	keyText    string     // with its brackets
	term       *gojq.Term // nil for has, and for a stand-in
	suffix     int        // the index of the first name in suffixesOf(term)
	in         flow       // the value in which it looks
	isAllowed  bool       // to find nothing
	isCompared bool       // by <, <=, > or >=
}

// Origin is the first two names of a path into the expression's input. AnyName stands for one that the syntax does not show, and ""
// for the end of a shorter path.
type Origin [2]string

// AnyName is not UTF-8, so no member has it.
const AnyName = "\xff"

// AbsentError says that a lookup has found no member.
type AbsentError struct {
	Name string
	// In is the object that lacks the member. It is nil if the lookup has met null.
	In     map[string]any
	Lookup *Lookup

	names []string
	depth int // the index of Name in names
}

// Origins lists the parts of the expression's input from which that object or that null may have come.
func (e *AbsentError) Origins() []Origin {
	if e.Lookup.in.members != nil { // the expression has built that object
		return e.Lookup.in.follow(e.names[:e.depth]).origins
	}
	origins := e.Lookup.in.origins
	for _, name := range e.names[:e.depth] {
		origins = originsBelow(origins, name)
	}
	return origins
}

// Path is like .input.lines[].sku, or like .sku if the value that lacks the member was computed.
func (e *AbsentError) Path() string { return e.Lookup.in.follow(e.names).text() }

// Error advises no ? for a path that is compared, since the comparison would still get null.
func (e *AbsentError) Error() string {
	holder := e.Lookup.in.follow(e.names[:e.depth]).text()
	if holder == "" {
		holder = "its input"
	}
	says := fmt.Sprintf("%s is null, since %s has no member %s", e.Path(), holder, NameText(e.Name))
	nearest := ident.Nearest(e.Name, slices.Collect(maps.Keys(e.In)))
	if nearest != "" && e.Lookup.key == nil { // a computed name is no slip of the author
		says += fmt.Sprintf(": did you mean %q?", nearest)
	} else {
		says += "."
	}
	written := e.Lookup.text()
	if e.Lookup.isCompared {
		return says + " " + DefaultAdvice(written)
	}
	return says + " If it is optional, write " + written + "?"
}

func (l *Lookup) text() string {
	switch {
	case l.Path != nil:
		return PathText(l.Path)
	case l.key != nil:
		return fmt.Sprintf(".%.80s", l.keyText)
	}
	return PathText(l.names)
}

// find follows names from a value, and returns nil unless a member is absent.
func (l *Lookup) find(value any, names []string) *AbsentError {
	for i, name := range names {
		members, isObject := value.(map[string]any)
		if !isObject && value != nil { // jq itself fails here
			return nil
		}
		var isPresent bool
		value, isPresent = members[name]
		if isPresent {
			continue
		}
		standsForAbsent := i == 0 && l.in.isOptional && len(members) == 0 // as in .a?.b and (.a // {}).b
		if standsForAbsent {
			return nil
		}
		return &AbsentError{Name: name, In: members, Lookup: l, names: names, depth: i}
	}
	return nil
}

// IfReached returns the error with which a run on this input would end at a lookup. It is nil for a lookup without a Path, and
// for a member whose absence the expression allows for elsewhere, as .a in "if .a then .a.b".
func (p *Program) IfReached(l *Lookup, input any) *AbsentError {
	if l.Path == nil {
		return nil
	}
	before := len(l.Path) - len(l.names)
	for _, name := range l.Path[:before] {
		members, _ := input.(map[string]any)
		input = members[name]
	}
	absent := l.find(input, l.names)
	if absent == nil || (input == nil && before > 0) { // an earlier lookup has found nothing, and speaks for both
		return nil
	}
	member := l.Path[:before+absent.depth+1]
	isAllowed := func(other *Lookup) bool { return slices.Equal(other.Path[:min(len(other.Path), len(member))], member) }
	if slices.ContainsFunc(p.allowed, isAllowed) {
		return nil
	}
	return absent
}

// excuseVariable holds the function of Program.Excusing, which is no value of jq.
const excuseVariable = "$_excuse"

// CompileChecked is Compile for a program whose runs end with an *AbsentError at an absent member, and with an *OrderError at an
// unfit comparison. Only what is evaluated counts, and no try catches either. isNeeded chooses the lookups to check.
// If it is nil, they are those for whose absence the expression does not allow.
func CompileChecked(source string, variables []string, isNeeded func(*Lookup) bool) (*Program, error) {
	if strings.Contains(source, excuseVariable) {
		return nil, errors.New("variable not defined: " + excuseVariable)
	}
	if isNeeded == nil {
		isNeeded = func(l *Lookup) bool { return !l.isAllowed }
	}
	p, err := compileChecked(source, variables, isNeeded, false)
	if err != nil {
		return nil, err
	}
	// A guard that takes the variable costs several times as much, and few runs meet an absent member.
	p.excusing = sync.OnceValue(func() *Program {
		slower, _ := compileChecked(source, variables, isNeeded, true) // it has compiled before
		return slower
	})
	return p, nil
}

// Excusing returns a program in which an absent member is null if isExcused says so.
func (p *Program) Excusing(isExcused func(*AbsentError) bool) *Program {
	if len(p.lookups) == 0 {
		return p
	}
	excusing := *p.excusing()
	excusing.isExcused = isExcused
	return &excusing
}

// Lookups lists those that a checked program guards.
func (p *Program) Lookups() []*Lookup { return p.lookups }

func compileChecked(source string, variables []string, isNeeded func(*Lookup) bool, takesExcuse bool) (*Program, error) {
	query, err := Parse(source)
	if err != nil {
		return nil, err
	}
	expandShorthands(query)
	var lookups, allowed []*Lookup
	for _, l := range findLookups(query) {
		if l.isAllowed {
			allowed = append(allowed, l)
		}
		if l.term != nil && isNeeded(l) {
			lookups = append(lookups, l)
		}
	}
	functions := []gojq.CompilerOption{checkOrder(query, func(err *OrderError) bool { panic(abort{err}) })}

	var excuse []*gojq.Query
	if takesExcuse {
		excuse = []*gojq.Query{callOf(excuseVariable)}
		variables = append(slices.Clip(variables), excuseVariable)
	}
	removed := map[*gojq.Term]int{} // the suffixes that earlier guards have moved into parentheses
	for i, l := range lookups {
		name := fmt.Sprintf("_member%d", i)
		functions = append(functions, gojq.WithFunction(name, 0, 2, l.guard))
		removed[l.term] += l.insertGuard(l.suffix-removed[l.term], name, excuse)
	}
	p, err := compileQuery(query, variables, functions...)
	if err != nil {
		return nil, err
	}
	p.lookups, p.allowed = lookups, allowed
	return p, nil
}

// guard passes its input on, so jq can still follow it as a path. It takes the computed name if there is one, and then the excuse.
func (l *Lookup) guard(input any, args []any) any {
	names := l.names
	if l.key != nil {
		name, isName := args[0].(string)
		if !isName {
			return input
		}
		names, args = []string{name}, args[1:]
	}
	absent := l.find(input, names)
	if absent == nil {
		return input
	}
	if len(args) > 0 && args[0].(func(*AbsentError) bool)(absent) {
		return input
	}
	panic(abort{absent})
}

// insertGuard rewrites "T.a" as "(T | guard).a", and "T[K]" as "(K as $_key | (T | guard($_key))[$_key])". It returns how many
// suffixes the term has lost.
func (l *Lookup) insertGuard(at int, guard string, excuse []*gojq.Query) (removed int) {
	suffixes := suffixesOf(l.term)
	before := *l.term
	if before.Type == gojq.TermTypeIndex {
		before = gojq.Term{Type: gojq.TermTypeIdentity}
	}
	before.SuffixList = suffixes[:at]
	guardedBy := func(args ...*gojq.Query) *gojq.Term {
		return parenthesized(pipe(&gojq.Query{Term: &before}, callOf(guard, append(args, excuse...)...)))
	}
	rewritten := guardedBy()
	if l.key != nil {
		const name = "$_key"
		indexed := guardedBy(callOf(name))
		indexed.SuffixList = []*gojq.Suffix{{Index: &gojq.Index{Start: callOf(name)}}}
		rewritten = parenthesized(bind(l.key, &gojq.Pattern{Name: name}, &gojq.Query{Term: indexed}))
		at++
	}
	rewritten.SuffixList = suffixes[at:]
	*l.term = *rewritten
	return at
}

// suffixesOf counts the .a of .a.b as a suffix too.
func suffixesOf(t *gojq.Term) []*gojq.Suffix {
	if t.Type != gojq.TermTypeIndex {
		return t.SuffixList
	}
	return slices.Concat([]*gojq.Suffix{{Index: t.Index}}, t.SuffixList)
}

func parenthesized(q *gojq.Query) *gojq.Term { return &gojq.Term{Type: gojq.TermTypeQuery, Query: q} }

// bind is "source as pattern | body".
func bind(source *gojq.Query, pattern *gojq.Pattern, body *gojq.Query) *gojq.Query {
	return &gojq.Query{Left: source, Op: gojq.OpPipe, Patterns: []*gojq.Pattern{pattern}, Right: body}
}
