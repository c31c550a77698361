package target

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"regexp"
	"strconv"

	"github.com/itchyny/gojq"
)

// everything is the result of send for a gateway that refunds a whole payment by an empty object. A body that is empty by
// a slip is refused.
const everything = "everything"

// The reasons for which a body is refused.
var (
	errNullInForm = errors.New("a form has no null: this ticket lacks that value")
	errFloat      = errors.New("a float may be a cent off: take .amount, .amount_minor or .amount_text")
	errNoBody     = errors.New("gave no body: let it give an object with at least one value")
)

// withAdvice adds the way out that an own effect has.
func withAdvice(err error) error {
	switch {
	case errors.Is(err, errNullInForm):
		return fmt.Errorf("%w. If the member may be left out, end send with | del(.NAME | nulls)", err)
	case errors.Is(err, errFloat):
		return fmt.Errorf("%w. For a whole number, end the calculation with | round", err)
	case errors.Is(err, errNoBody):
		return fmt.Errorf("%w. For a request that never has a body, write send = 'null'", err)
	}
	return err
}

// maxExactFloat is the size from which a float64 no longer holds every whole number.
const maxExactFloat = 1 << 53

// withWholeNumbers copies a body with its whole floats as integers, since round gives a float.
func withWholeNumbers(value any) any {
	switch value := value.(type) {
	case map[string]any:
		members := make(map[string]any, len(value))
		for name, member := range value {
			members[name] = withWholeNumbers(member)
		}
		return members
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = withWholeNumbers(item)
		}
		return items
	case float64:
		if value == math.Trunc(value) && math.Abs(value) < maxExactFloat {
			return json.Number(strconv.FormatInt(int64(value), 10))
		}
	}
	return value
}

// asJSON writes a formula's result as a body, names in order.
func asJSON(formula string, body any) ([]byte, error) {
	if err := leaves(formula, body, func(string, any) error { return nil }); err != nil {
		return nil, err
	}
	return gojq.Marshal(body)
}

const formType = "application/x-www-form-urlencoded"

// asForm writes the result of send as a form, names in order. Inner values are named as Stripe and PHP read them: a[b][0].
func asForm(body any) ([]byte, error) {
	form := url.Values{}
	err := leaves("send", body, func(name string, value any) error {
		if value == nil {
			return fmt.Errorf("send gave null for %s, and %w", name, errNullInForm)
		}
		form.Set(name, text(value))
		return nil
	})
	return []byte(form.Encode()), err
}

// leaves calls visit for each plain value of a body. It refuses a body without any, which some gateways take for "refund
// everything", and a fraction that jq calculated.
func leaves(formula string, body any, visit func(name string, value any) error) error {
	var err error
	var walk func(name string, v any)
	given := false
	inner := func(name, key string, v any) {
		if name != "" {
			key = name + "[" + key + "]"
		}
		walk(key, v)
	}
	walk = func(name string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, item := range v {
				inner(name, key, item)
			}
		case []any:
			for i, item := range v {
				inner(name, strconv.Itoa(i), item)
			}
		case float64:
			err = fmt.Errorf("%s calculated %s, and %w", formula, name, errFloat)
		default:
			given = given || (name != "" && v != nil)
			if err == nil && name != "" {
				err = visit(name, v)
			}
		}
	}
	walk("", body)
	if err == nil && !given {
		return fmt.Errorf("%s %w", formula, errNoBody)
	}
	return err
}

var moneyName = regexp.MustCompile(`(?i)amount|cents|total|value|payment`)

// namesItsMoney refuses a null for a refund's amount or payment, as a misspelt name gives it.
func namesItsMoney(name string, value any) error {
	if value == nil && moneyName.MatchString(name) {
		return fmt.Errorf("send gave null for %s: the ticket has .amount, .amount_minor, .amount_text and its .refs", name)
	}
	return nil
}
