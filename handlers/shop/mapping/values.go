package mapping

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
)

// digits reads an id, which may be a text or a whole number: large ones keep every digit.
func digits(v any) (string, error) {
	switch v := v.(type) {
	case string:
		return v, nil
	case json.Number:
		if !strings.ContainsAny(v.String(), ".eE") {
			return v.String(), nil
		}
	case int:
		return strconv.Itoa(v), nil
	case *big.Int:
		return v.String(), nil
	}
	return "", fmt.Errorf("must be a text or a whole number, not %s", found(v))
}

// exact reads the digits of money or of a quantity as the vendor sent them, text or number. A number that jq calculated is
// refused, whole numbers too: whether a float lay on the way can't be seen any more.
func exact(v any) (string, error) {
	switch v := v.(type) {
	case nil:
		return "", errors.New("is missing or null: the expression found no such field in the body")
	case string:
		return v, nil
	case json.Number:
		return v.String(), nil
	}
	if isReckoned(v) {
		return "", fmt.Errorf(`was reckoned with (%s): hand over the vendor's own digits; a fixed number is written as a text, "1"`, encode(v))
	}
	return "", fmt.Errorf("must be a number or a text with one, not %s", found(v))
}

// isReckoned reports whether a value is a number of jq's own making.
func isReckoned(v any) bool {
	switch v.(type) {
	case int, float64, *big.Int:
		return true
	}
	return false
}

// amount reads the order's total, in major or in minor units.
func (r *reader) amount(code string) money.Amount {
	major, minor := r.fields["amount"], r.fields["amount_minor"]
	if major != nil && minor != nil {
		r.note(errors.New("amount and amount_minor are both there: give the one that the vendor sends"))
		return money.Amount{}
	}
	if major == nil && minor == nil {
		r.note(errors.New("amount is missing or null: give amount (19.99), or amount_minor (1999)"))
		return money.Amount{}
	}
	if major != nil {
		return r.money("amount", major, code)
	}
	return r.money("amount_minor", minor, code)
}

// givenBack sums the vendor's own refunds: one value or an array of them. A minus sign before such a value says the same
// once more (WooCommerce writes refunds so) and is left out.
func (r *reader) givenBack(code string) money.Amount {
	var sum money.Amount
	for _, field := range []string{"given_back", "given_back_minor"} {
		parts, isArray := r.fields[field].([]any)
		if v := r.fields[field]; !isArray && v != nil {
			parts = []any{v}
		}
		for _, part := range parts {
			if part == 0 { // jq's own, of `.refunded // 0`
				continue
			}
			sum = sum.Add(r.money(field, positive(part), code))
		}
	}
	return sum
}

func positive(v any) any {
	switch v := v.(type) {
	case string:
		return strings.TrimPrefix(v, "-")
	case json.Number:
		return json.Number(strings.TrimPrefix(v.String(), "-"))
	case []any:
		parts := make([]any, len(v))
		for i, part := range v {
			parts[i] = positive(part)
		}
		return parts
	}
	return v
}

// money reads an amount in an order's currency; "" stands for one that is wrong itself. A list is the sum of its parts,
// of which all but the first may be null.
func (r *reader) money(field string, v any, code string) (a money.Amount) {
	if parts, _ := v.([]any); len(parts) > 0 {
		for i, part := range parts {
			if i == 0 || part != nil {
				a = a.Add(r.number(fmt.Sprintf("%s[%d]", field, i), part, code))
			}
		}
		if _, err := order.ParseAmount(a.String(), code); r.faults == nil && code != "" {
			r.wrong(field, err) // the sum may be too large
		}
		return a
	}
	return r.number(field, v, code)
}

func (r *reader) number(field string, v any, code string) (a money.Amount) {
	text, err := exact(v)
	if err != nil || code == "" {
		r.wrong(field, err)
		return a
	}
	_, isText := v.(string)
	switch {
	case strings.Contains(field, "_minor"):
		a, err = order.AmountOfMinor(text, r.units.digits(code), code)
	case isText:
		a, err = order.ParseAmount(text, code)
	default:
		a, err = order.AmountOfNumber(text, code)
	}
	if err != nil {
		err = fmt.Errorf("%w (it is %s)", err, found(v))
	}
	r.wrong(field, err)
	return a
}

// The bounds of refs.
const (
	maxRefs    = 20
	maxRefText = 200
)

var refName = regexp.MustCompile(`^[a-z0-9_]{1,40}$`)

// refs reads an object of texts. Null and "" are no ref.
func (r *reader) refs(v any, name string) map[string]string {
	fields, isObject := v.(map[string]any)
	switch {
	case v == nil:
		return nil
	case !isObject:
		r.note(fmt.Errorf("%s must be an object of texts such as { payment: .id }, not %s", name, found(v)))
		return nil
	case len(fields) > maxRefs:
		r.note(fmt.Errorf("%s must have at most %d names, not %d", name, maxRefs, len(fields)))
		return nil
	}
	refs := make(map[string]string, len(fields))
	for key, v := range fields {
		if v == nil || v == "" {
			continue
		}
		if !refName.MatchString(key) {
			r.note(fmt.Errorf("%s has a name %s: make it of a-z, 0-9 and _", name, named(key)))
			continue
		}
		text, err := digits(v)
		if err == nil {
			err = refFault(text)
		}
		if err != nil && key == "line" { // it only describes a line
			continue
		}
		r.wrong(name+"."+key, err)
		refs[key] = text
	}
	if len(refs) == 0 {
		return nil
	}
	return refs
}

func refFault(text string) error {
	switch {
	case len(text) > maxRefText:
		return fmt.Errorf("must have at most %d bytes, not %d", maxRefText, len(text))
	case strings.ContainsFunc(text, unicode.IsControl):
		return errors.New("must not hold control characters")
	}
	return nil
}

// timeForms are RFC 3339, and the same with a zone without its colon.
var timeForms = []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999999Z0700"}

// time reads a moment: a text with its zone, or Unix seconds.
func (r *reader) time(field string) time.Time {
	v := r.fields[field]
	if v == nil {
		return time.Time{}
	}
	t, err := moment(v)
	if err == nil && (t.Year() < 1990 || t.Year() > 2200) {
		err = fmt.Errorf("is %s, in the year %d: give seconds, not milliseconds", found(v), t.Year())
	}
	r.wrong(field, err)
	return t.UTC()
}

func moment(v any) (time.Time, error) {
	if s, isText := v.(string); isText {
		for _, form := range timeForms {
			if t, err := time.Parse(form, s); err == nil {
				return t, nil
			}
		}
		return time.Time{}, fmt.Errorf(`must be a time with its zone such as 2026-12-24T18:30:00Z, not %s; a time in UTC that does not say so needs + "Z"`, found(s))
	}
	seconds, err := strconv.ParseFloat(string(encode(v)), 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("must be a time with its zone, or Unix seconds, not %s", found(v))
	}
	return time.UnixMilli(int64(max(min(seconds, 1e14), -1e14) * 1000)), nil
}
