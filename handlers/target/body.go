package target

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"

	"github.com/itchyny/gojq"
)

// everything is the result of send for a gateway that refunds a whole payment by an empty object. A body that is empty by
// a slip is refused.
const everything = "everything"

// asJSON writes a formula's result as a body, names in order.
func asJSON(formula string, body any) ([]byte, error) {
	if err := leaves(formula, body, func(string, any) error { return nil }); err != nil {
		return nil, err
	}
	return gojq.Marshal(body)
}

// asForm writes the result of send as a form, names in order. Inner values are named as Stripe and PHP read them: a[b][0].
func asForm(body any) ([]byte, error) {
	form := url.Values{}
	err := leaves("send", body, func(name string, value any) error {
		if value == nil {
			return fmt.Errorf("send gave null for %s, and a form has no null: this ticket lacks that value", name)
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
			err = fmt.Errorf("%s calculated %s, and a float may be a cent off: take .amount, .amount_minor or .amount_text", formula, name)
		default:
			given = given || (name != "" && v != nil)
			if err == nil && name != "" {
				err = visit(name, v)
			}
		}
	}
	walk("", body)
	if err == nil && !given {
		return errors.New(formula + " gave no body: let it give an object with at least one value")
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
