package standin

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// field is one selection of a GraphQL operation. The arguments of a directive are among args, under @ and its name.
type field struct {
	alias, name string
	args        Object
	selected    []field
}

// resolver is a value that is made only if it is selected.
type resolver func(f field) any

var graphQLToken = regexp.MustCompile(`#.*|"(?:[^"\\]|\\.)*"|\.\.\.|-?[0-9][0-9.]*|[$@]?\w+|[^\s,]`)

// mostTokens bounds an operation, and with it the parser's depth.
const mostTokens = 5000

// parser reads one operation without named fragments. After an error it has no more tokens.
type parser struct {
	tokens    []string
	variables Object // the declared ones
	err       error
}

// parseGraphQL returns the selections of an operation, with the variables filled in.
func parseGraphQL(query string, variables Object) (mutation bool, _ []field, _ error) {
	p := parser{variables: Object{}}
	p.tokens = slices.DeleteFunc(graphQLToken.FindAllString(query, mostTokens), func(t string) bool { return t[0] == '#' })
	mutation = p.skip("mutation")
	for p.before("{") {
		if t := p.next(); strings.HasPrefix(t, "$") {
			p.variables[t] = variables[t[1:]]
		}
	}
	fields := p.selections()
	if len(p.tokens) > 0 {
		p.fail(p.tokens[0])
	}
	return mutation, fields, p.err
}

func (p *parser) fail(token string) {
	p.tokens = nil
	if p.err == nil {
		p.err = fmt.Errorf("syntax error, unexpected %s", token)
	}
}

func (p *parser) next() (token string) {
	if len(p.tokens) == 0 {
		p.fail("end of file")
		return ""
	}
	token, p.tokens = p.tokens[0], p.tokens[1:]
	return token
}

func (p *parser) skip(token string) bool {
	return len(p.tokens) > 0 && p.tokens[0] == token && p.next() != ""
}

// before reports whether more comes before a token, and skips that token if not.
func (p *parser) before(token string) bool { return p.err == nil && !p.skip(token) }

func (p *parser) selections() (all []field) {
	for p.before("}") {
		if p.skip("...") && p.skip("on") && p.next() != "" && p.skip("{") {
			all = append(all, p.selections()...)
			continue
		}
		f := field{alias: p.next(), args: Object{}}
		f.name = f.alias
		if p.skip(":") {
			f.name = p.next()
		}
		if p.skip("(") {
			maps.Copy(f.args, p.members(")"))
		}
		if p.skip("@idempotent") && p.skip("(") {
			f.args["@idempotent"] = p.members(")")
		}
		if p.skip("{") {
			f.selected = p.selections()
		}
		all = append(all, f)
	}
	return all
}

func (p *parser) members(end string) Object {
	o := Object{}
	for p.before(end) {
		name := p.next()
		if !p.skip(":") {
			p.fail(name)
		}
		o[name] = p.value()
	}
	return o
}

func (p *parser) value() any {
	switch t := p.next(); {
	case t == "{":
		return p.members("}")
	case t == "[":
		all := []any{}
		for p.before("]") {
			all = append(all, p.value())
		}
		return all
	case strings.HasPrefix(t, "$"):
		v, declared := p.variables[t]
		if !declared {
			p.fail(t + ", which is not declared")
		}
		return v
	case json.Valid([]byte(t)):
		return Decode([]byte(`{"v":` + t + `}`))["v"]
	default: // a value of an enum
		return t
	}
}

// project returns the selected parts of a value, so that a client gets no field that it forgot to ask for.
func project(v any, f field) (_ any, err error) {
	switch v := v.(type) {
	case resolver:
		return project(v(f), f)
	case error:
		return nil, v
	case []any:
		all := make([]any, len(v))
		for i := 0; i < len(v) && err == nil; i++ {
			all[i], err = project(v[i], f)
		}
		return all, err
	case Object:
		o := Object{}
		for _, inner := range f.selected {
			value, known := v[inner.name]
			if !known {
				return nil, fmt.Errorf("field '%s' doesn't exist on '%s', or this stand-in lacks it", inner.name, f.name)
			}
			if o[inner.alias], err = project(value, inner); err != nil {
				return nil, err
			}
		}
		return o, nil
	}
	return v, nil
}

// connection is a list with pages, of which this is the only one.
func connection(nodes ...any) Object {
	var edges []any
	for _, node := range nodes {
		edges = append(edges, Object{"node": node})
	}
	return Object{"nodes": nodes, "edges": edges, "pageInfo": Object{"hasNextPage": false, "endCursor": nil}}
}
