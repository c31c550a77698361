package target

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// placeholderValues are what a ticket has for the placeholders of an address.
type placeholderValues struct {
	named   map[string]string // comanda's own names, and the refs
	payload any               // nil unless the ticket is an own effect's
}

// of is the value of a placeholder, or "". {.a.b} is a path into the payload, and {a} falls back on the payload's member.
func (v placeholderValues) of(placeholder string, mayFallBack bool) string {
	name := placeholder[1 : len(placeholder)-1]
	path, isOfPayload := strings.CutPrefix(name, ".")
	value, isNamed := v.named[name]
	if !isOfPayload && (isNamed || !mayFallBack) {
		return value
	}
	member := v.payload
	for key := range strings.SplitSeq(path, ".") {
		members, _ := member.(map[string]any)
		member = members[key]
	}
	return text(member)
}

// fill puts a ticket's values into an address, escaped, so that none can lead to another path.
func fill(address string, values placeholderValues) (string, error) {
	front, query, hasQuery := strings.Cut(address, "?")
	front, err := fillPart(front, values, url.PathEscape)
	if err != nil {
		return "", err
	}
	if !hasQuery {
		return front, nil
	}
	query, err = fillPart(query, values, url.QueryEscape)
	return front + "?" + query, err
}

// optionalOrPlaceholder matches both, so that an address is filled in one pass and no value is taken for a part of it.
var optionalOrPlaceholder = regexp.MustCompile(optionalPart.String() + "|" + placeholder.String())

// fillPart fills a path or a query. An optional part does not fall back on the payload, since a member that happens to have
// its name would change a request that works without it.
func fillPart(part string, values placeholderValues, escape func(string) string) (_ string, err error) {
	part = optionalOrPlaceholder.ReplaceAllStringFunc(part, func(found string) string {
		if found[0] == '(' {
			return fillOptional(found[1:len(found)-1], values, escape)
		}
		value := values.of(found, true)
		if err == nil {
			err = checkValue(found, value)
		}
		return escape(value)
	})
	return part, err
}

// fillOptional is "" if the ticket lacks one of the part's values.
func fillOptional(part string, values placeholderValues, escape func(string) string) string {
	isComplete := true
	part = placeholder.ReplaceAllStringFunc(part, func(found string) string {
		value := values.of(found, false)
		if checkValue(found, value) != nil {
			isComplete = false
		}
		return escape(value)
	})
	if !isComplete {
		return ""
	}
	return part
}

// dots matches a value that a server may take for a step up, once it has unescaped it.
var dots = regexp.MustCompile(`(^|[/\\])\.\.?($|[/\\])`)

func checkValue(placeholder, value string) error {
	switch {
	case value == "":
		return fmt.Errorf("the address needs %s, and this ticket has no such value: see to it by hand", placeholder)
	case dots.MatchString(value):
		return fmt.Errorf("the address needs %s, and this ticket's value has . or .. as a segment, which could lead elsewhere", placeholder)
	}
	return nil
}
