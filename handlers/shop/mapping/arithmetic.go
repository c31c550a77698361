package mapping

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
)

// arithmetic are jq's exact functions on the vendor's numbers. Each gives a text, which an order takes as it takes the
// vendor's own digits, or an error that try can catch.
var arithmetic = []gojq.CompilerOption{
	function("plus", 2, sum),
	function("minus", 2, func(args []any) (money.Amount, error) {
		n, err := numbers(args)
		return n[0].Sub(n[1]), err
	}),
	function("sum", 1, func(args []any) (money.Amount, error) {
		terms, isArray := args[0].([]any)
		if !isArray {
			return money.Amount{}, fmt.Errorf("needs an array of numbers, not %s", found(args[0]))
		}
		return sum(terms)
	}),
	function("times", 2, func(args []any) (money.Amount, error) {
		n, err := numbers(args)
		if err != nil {
			return money.Amount{}, err
		}
		return scaled(n[0], n[1], money.Whole(1), min(n[0].Places()+n[1].Places(), 9))
	}),
	function("share", 4, share),
}

func function(name string, arity int, operation func(args []any) (money.Amount, error)) gojq.CompilerOption {
	return gojq.WithFunction(name, arity, arity, func(_ any, args []any) any {
		result, err := operation(args)
		if _, ofNumber := err.(inexact); ofNumber {
			return fmt.Errorf("a number of %s %w", name, err)
		}
		if err != nil {
			return fmt.Errorf("%s %w", name, err)
		}
		return result.String()
	})
}

// inexact is the fault of an operand that is none of the vendor's numbers.
type inexact struct{ error }

// numbers reads the operands. It gives as many with an error too.
func numbers(args []any) ([]money.Amount, error) {
	all := make([]money.Amount, len(args))
	for i, v := range args {
		text, err := exact(v)
		if err != nil {
			return all, inexact{err}
		}
		if all[i], err = money.Parse(text); err != nil {
			return all, fmt.Errorf("needs plain decimal numbers, not %s", found(v))
		}
	}
	return all, nil
}

var errTooLarge = errors.New("gives a number that is too large")

func sum(args []any) (total money.Amount, err error) {
	terms, err := numbers(args)
	for _, term := range terms {
		if total = total.Add(term); money.Max(total, total.Neg()).Above(money.Whole(1e18)) {
			return total, errTooLarge
		}
	}
	return total, err
}

// share is amount × part ÷ whole, rounded to the decimals of a currency.
func share(args []any) (money.Amount, error) {
	n, err := numbers(args[:3])
	code, _ := args[3].(string)
	places, known := order.Digits(strings.ToUpper(code))
	switch {
	case err != nil:
		return money.Amount{}, err
	case !known:
		return money.Amount{}, fmt.Errorf("needs a currency such as MXN as its fourth argument, not %s", found(args[3]))
	case n[2].IsZero():
		return money.Amount{}, errors.New("can't divide by 0")
	}
	return scaled(n[0], n[1], n[2], places)
}

// scaled is a × b ÷ c, unless that is too large for an amount.
func scaled(a, b, c money.Amount, places int) (money.Amount, error) {
	roughly := func(n money.Amount) float64 {
		f, _ := strconv.ParseFloat(n.String(), 64)
		return f
	}
	if math.Abs(roughly(a)*roughly(b)/roughly(c)) >= 1e17 {
		return money.Amount{}, errTooLarge
	}
	return a.Of(b, c, places), nil
}
