package mapping

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"comanda/handlers/shop/order"
)

// maxFaults bounds a message: a thousand lines may all be wrong.
const maxFaults = 5

// reader collects the faults of an object that a mapping gave.
type reader struct {
	fields map[string]any
	from   order.Sender
	units  units
	faults []error
}

func (r *reader) note(err error) {
	if err != nil {
		r.faults = append(r.faults, err)
	}
}

// wrong notes a field's fault.
func (r *reader) wrong(field string, err error) {
	if err != nil {
		r.note(fmt.Errorf("%s %w", field, err))
	}
}

func (r *reader) err() error {
	if len(r.faults) == 0 {
		return nil
	}
	texts := make([]string, 0, maxFaults)
	for _, err := range r.faults[:min(len(r.faults), maxFaults)] {
		texts = append(texts, err.Error())
	}
	if more := len(r.faults) - maxFaults; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return errors.New(strings.Join(texts, "; "))
}

// known refuses fields that comanda does not read: a slip of the pen would be left out in silence.
func known(fields map[string]any, whose, names string) error {
	all := strings.Fields(names)
	var strange []string
	for name := range fields {
		if !slices.Contains(all, name) {
			strange = append(strange, name)
		}
	}
	if strange == nil {
		return nil
	}
	slices.Sort(strange)
	return fmt.Errorf("%s has a field %s that means nothing here: the fields are %s", whose, named(strange[0]), strings.Join(all, ", "))
}

// within reads an object inside this one, whose faults then begin with its name.
func (r *reader) within(name string, v any, names string, read func(*reader)) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		r.note(fmt.Errorf("%s must be an object, not %s", name, found(v)))
		return
	}
	r.note(known(fields, name, names))
	inner := reader{fields: fields, from: r.from, units: r.units}
	read(&inner)
	for _, err := range inner.faults {
		r.note(fmt.Errorf("%s.%w", name, err))
	}
}

// list reads an array that may be missing.
func (r *reader) list(field string, most int) []any {
	v := r.fields[field]
	items, isArray := v.([]any)
	switch {
	case v != nil && !isArray:
		r.note(fmt.Errorf("%s must be an array, not %s", field, found(v)))
	case len(items) > most:
		r.note(fmt.Errorf("%s must hold at most %d entries, not %d", field, most, len(items)))
		return nil
	}
	return items
}

// flag reads true or false.
func (r *reader) flag(field string, ifMissing bool) bool {
	v := r.fields[field]
	if v == nil {
		return ifMissing
	}
	set, isBool := v.(bool)
	if !isBool {
		r.note(fmt.Errorf("%s must be true or false, not %s", field, found(v)))
	}
	return set
}

// millis reads a moment as Unix milliseconds; 0 if it is missing.
func (r *reader) millis(field string) int64 {
	if t := r.time(field); !t.IsZero() {
		return t.UnixMilli()
	}
	return 0
}

// word reads a text that may be missing.
func (r *reader) word(field string) string {
	s, err := wordOf(r.fields[field])
	r.wrong(field, err)
	return s
}

// wordOf reads an id or a key. Those are compared with others later: they are whole, or a fault.
func wordOf(v any) (string, error) {
	if v == nil {
		return "", nil
	}
	s, err := digits(v)
	if err == nil && (len(s) > maxWhy || strings.ContainsFunc(s, unicode.IsControl)) {
		err = fmt.Errorf("must have at most %d bytes and no control characters", maxWhy)
	}
	return s, err
}
