package jq

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/itchyny/gojq"
)

// jq orders values of any two types: null is less than every number, and a string is greater. So ".total > 1000" is false for an
// order without a total, and true for a total of "5".

// OrderError says that <, <=, > or >= has got null from a plain path, or a value of another type than its other side.
type OrderError struct {
	Path            string // as the comparison has it, without any ?
	Operator        string
	Type, OtherType string // as jq names them
}

func (e *OrderError) Error() string {
	advice := "Convert it, as with tonumber, and give it a default with // if it may be absent"
	if e.Type == "null" {
		advice = DefaultAdvice(e.Path)
	}
	return fmt.Sprintf("%.80s is %s, and %s compares it with %s. %s", e.Path, WithArticle(e.Type), e.Operator, WithArticle(e.OtherType), advice)
}

// DefaultAdvice is for a path that is compared and may be null. A ? would leave it null.
func DefaultAdvice(path string) string {
	return fmt.Sprintf("If it is optional, give it a default, as in (%.80s // 0)", path)
}

// WithArticle turns the name of a type into "a string", "an array" or "null".
func WithArticle(typeName string) string {
	switch typeName {
	case "null":
		return typeName
	case "object", "array":
		return "an " + typeName
	}
	return "a " + typeName
}

// CompileCheckingOrder is Compile for a program whose runs end with an *OrderError at such a comparison. Only one that is evaluated
// counts, so ".total != null and .total > 1000" is no error.
func CompileCheckingOrder(source string, variables []string) (*Program, error) {
	query, err := gojq.Parse(source)
	if err != nil {
		return nil, err
	}
	eachQuery(reflect.ValueOf(query), addOrderCheck)
	return compileQuery(query, variables, gojq.WithFunction("_ordered", 5, 5, checkOrder))
}

// addOrderCheck rewrites "L > R" as "R as $_r | L as $_l | _ordered(…) | $_l > $_r", which evaluates the sides in jq's own order.
func addOrderCheck(q *gojq.Query) {
	if !slices.Contains([]gojq.Operator{gojq.OpLt, gojq.OpLe, gojq.OpGt, gojq.OpGe}, q.Op) {
		return
	}
	leftPath, rightPath := operandPath(q.Left), operandPath(q.Right)
	if leftPath == "" && rightPath == "" {
		return
	}
	bind := func(value *gojq.Query, name string, body *gojq.Query) *gojq.Query {
		return &gojq.Query{Left: value, Op: gojq.OpPipe, Patterns: []*gojq.Pattern{{Name: name}}, Right: body}
	}
	check := callOf("_ordered", callOf("$_l"), callOf("$_r"), literal(leftPath), literal(rightPath), literal(q.Op.String()))
	comparison := &gojq.Query{Left: callOf("$_l"), Op: q.Op, Right: callOf("$_r")}
	checked := bind(q.Right, "$_r", bind(q.Left, "$_l", &gojq.Query{Left: check, Op: gojq.OpPipe, Right: comparison}))
	checked.FuncDefs = q.FuncDefs
	*q = *checked
}

// operandPath is "" for a side that is no plain path.
func operandPath(q *gojq.Query) string {
	names, isPlain := plainPath(q, skipOptional)
	if !isPlain {
		return ""
	}
	return PathText(names)
}

func literal(text string) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeString, Str: &gojq.String{Str: text}}}
}

// checkOrder gets both values, both paths and the operator. It panics like a guard, so that no ? or try hides its error.
func checkOrder(input any, args []any) any {
	leftType, rightType := gojq.TypeOf(args[0]), gojq.TypeOf(args[1])
	if leftType == rightType && leftType != "null" {
		return input
	}
	leftPath, rightPath, operator := args[2].(string), args[3].(string), args[4].(string)
	rightLooksWrong := rightType == "null" || leftType == "number"
	if leftPath == "" || (rightPath != "" && rightLooksWrong) {
		panic(abort{&OrderError{Path: rightPath, Operator: operator, Type: rightType, OtherType: leftType}})
	}
	panic(abort{&OrderError{Path: leftPath, Operator: operator, Type: leftType, OtherType: rightType}})
}
