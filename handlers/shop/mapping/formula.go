package mapping

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"comanda/schema/jq"
)

// Formula is a jq expression of a target. It has the bounds of a mapping, variables of its own, and no verdicts.
type Formula struct{ expression }

// NewFormula compiles the setting name; "" gives nil. The error names the line.
func NewFormula(name, source string, variables ...string) (*Formula, error) {
	if source == "" {
		return nil, nil
	}
	code, err := jq.Compile(source, variables, arithmetic...)
	if err != nil {
		return nil, cmp.Or(syntaxError(name, source, err), fmt.Errorf("%s: %w; its variables are %s", name, err, strings.Join(variables, ", ")))
	}
	return &Formula{expression{name, code}}, nil
}

// Run returns the formula's one result for an input and the values of its variables, all as Decode makes them.
func (f *Formula) Run(in any, values ...any) (any, error) {
	results, _, err := f.run(context.Background(), input{in, values}, 1)
	if err == nil && len(results) == 0 {
		err = fmt.Errorf("%s gave no result: in jq a select or .[] that finds nothing makes the whole object vanish; write [ … ][0] there", f.name)
	}
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

// Decode reads one JSON value for jq. Numbers are json.Number, the digits that were sent.
func Decode(text []byte) (any, error) { return decode(text) }

// MinorDigits is how many digits of a minor amount stand after the point, by a vendor's table. The error names the tables.
func MinorDigits(table, currency string) (int, error) {
	u, err := unitsOf(table)
	return u.digits(currency), err
}
