package jq

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// jq orders values of any two types: null is less than every number, and a string is greater. So ".total > 1000" is false for an
// order without a total, and true for a total of "5". Two strings are ordered as text, so "900" is greater than "1000".

// OrderError says that <, <=, > or >= has got null, a value of another type than its other side, or two numbers in quotes
// whose order as text is not their order as numbers.
type OrderError struct {
	Path            string // the side to blame, without any ? if it is a plain path
	Operator        string
	Type, OtherType string // as jq names them
}

func (e *OrderError) Error() string {
	advice := "Convert it, as with tonumber, or give it a default of the right type with //"
	if e.Type == "null" {
		advice = DefaultAdvice(e.Path)
	} else if e.Type == e.OtherType {
		advice = "Both are numbers in quotes, which have another order as text. Convert both with tonumber"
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

// CompileGuessingOrder is Compile for a program in which each such comparison gives guess.
func CompileGuessingOrder(source string, variables []string, guess bool) (*Program, error) {
	query, err := Parse(source)
	if err != nil {
		return nil, err
	}
	return compileQuery(query, variables, checkOrder(query, func(*OrderError) bool { return guess }))
}

// checkOrder rewrites the comparisons of a query, and returns the function that they then need.
func checkOrder(query *gojq.Query, ifUnfit func(*OrderError) bool) gojq.CompilerOption {
	each(query, addOrderCheck)
	return gojq.WithFunction("_ordered", 5, 5, func(_ any, args []any) any {
		c := comparison{args[0], args[1], args[2].(string), args[3].(string), args[4].(string)}
		if err := c.check(); err != nil {
			return ifUnfit(err)
		}
		return c.holds()
	})
}

// addOrderCheck rewrites "L > R" as "_ordered(L; R; …)". jq evaluates those arguments in the same order as the sides.
func addOrderCheck(q *gojq.Query) {
	if !slices.Contains([]gojq.Operator{gojq.OpLt, gojq.OpLe, gojq.OpGt, gojq.OpGe}, q.Op) {
		return
	}
	leftPath, rightPath := operandText(q.Left), operandText(q.Right)
	if leftPath == "" && rightPath == "" {
		return
	}
	checked := callOf("_ordered", q.Left, q.Right, literal(leftPath), literal(rightPath), literal(q.Op.String()))
	checked.FuncDefs = q.FuncDefs
	*q = *checked
}

// operandText is "" for a number or a string, which is never the side to blame.
func operandText(q *gojq.Query) string {
	names, isPlain := plainPath(q, skipOptional)
	switch {
	case isPlain:
		return PathText(names)
	case q.Term != nil && (q.Term.Type == gojq.TermTypeNumber || q.Term.Type == gojq.TermTypeString):
		return ""
	}
	return q.String()
}

func literal(text string) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeString, Str: &gojq.String{Str: text}}}
}

type comparison struct {
	left, right                   any
	leftPath, rightPath, operator string
}

func (c comparison) check() *OrderError {
	leftType, rightType := gojq.TypeOf(c.left), gojq.TypeOf(c.right)
	if leftType == rightType && leftType != "null" && !c.differsAsNumbers() {
		return nil
	}
	rightLooksWrong := rightType == "null" || leftType == "number"
	if c.leftPath == "" || (c.rightPath != "" && rightLooksWrong) {
		return &OrderError{Path: c.rightPath, Operator: c.operator, Type: rightType, OtherType: leftType}
	}
	return &OrderError{Path: c.leftPath, Operator: c.operator, Type: leftType, OtherType: rightType}
}

// differsAsNumbers reports whether both sides are numbers in quotes, and would give another result without the quotes.
func (c comparison) differsAsNumbers() bool {
	left, right := quotedNumber(c.left), quotedNumber(c.right)
	return left != nil && right != nil && c.holdsFor(left.Cmp(right)) != c.holds()
}

var decimal = regexp.MustCompile(`^[+-]?\d{1,40}(\.\d{1,40})?([eE][+-]?\d{1,2})?$`)

// quotedNumber is nil unless value is a string with a decimal number.
func quotedNumber(value any) *big.Rat {
	text, _ := value.(string)
	text = strings.TrimSpace(text)
	if !decimal.MatchString(text) {
		return nil
	}
	number, _ := new(big.Rat).SetString(text)
	return number
}

func (c comparison) holds() bool { return c.holdsFor(gojq.Compare(c.left, c.right)) }

// holdsFor applies the operator to the order of two values, which is -1, 0 or 1.
func (c comparison) holdsFor(order int) bool {
	switch c.operator {
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	}
	return order >= 0
}
