package jq

import (
	"fmt"
	"reflect"

	"github.com/itchyny/gojq"
)

// The limits of an expression's tree. The compiler and our own analyses walk it by recursion, so a deeper one could overflow the
// stack, which ends the process. A list, a chain of elif and a text with \(…) are as deep as they are long. They may be long
// tables, and cost little, so their parts have a limit of their own.
const (
	maxLevels = 500
	maxParts  = 10_000
)

var (
	errTooDeep = fmt.Errorf("it is nested more than %d levels deep, where each bracket, operator and member of a path is a level", maxLevels)
	errTooLong = fmt.Errorf("it has a list, an if or a text of more than %d parts", maxParts)
)

// Parse is gojq.Parse with a limit on the depth of the tree. Every expression of a user must go through it.
func Parse(source string) (*gojq.Query, error) {
	query, err := gojq.Parse(source) // the parser itself needs no recursion
	if err != nil {
		return nil, err
	}
	if err := checkDepth(reflect.ValueOf(query), 0, 0); err != nil {
		return nil, err
	}
	return query, nil
}

// checkDepth takes the levels and the parts that lie above a node.
func checkDepth(node reflect.Value, levels, parts int) error {
	switch node.Kind() {
	case reflect.Pointer:
		if node.IsNil() {
			return nil
		}
		switch n := node.Interface().(type) {
		case *gojq.Query:
			if n.Op == gojq.OpComma {
				parts++
			} else {
				levels++
			}
		case *gojq.Pattern, *gojq.Unary:
			levels++
		case *gojq.Term:
			levels += len(n.SuffixList)
		case *gojq.If:
			parts += len(n.Elif)
		case *gojq.String:
			parts += len(n.Queries)
		}
		if levels > maxLevels {
			return errTooDeep
		}
		if parts > maxParts {
			return errTooLong
		}
		return checkDepth(node.Elem(), levels, parts)
	case reflect.Slice:
		for i := range node.Len() {
			if err := checkDepth(node.Index(i), levels, parts); err != nil {
				return err
			}
		}
	case reflect.Struct:
		for i := range node.NumField() {
			if err := checkDepth(node.Field(i), levels, parts); err != nil {
				return err
			}
		}
	}
	return nil
}
