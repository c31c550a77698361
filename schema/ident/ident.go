// Package ident has the one rule for the ids of events, orders, customers and aggregates, and for SKUs.
package ident

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Longest is the length of the longest id, in code points.
const Longest = 100

// Fault says what is wrong with an id, such as "must not be empty", or returns "".
func Fault(id string) string {
	switch {
	case id == "":
		return "must not be empty"
	case !utf8.ValidString(id):
		return "must be valid Unicode, without half of a surrogate pair"
	case utf8.RuneCountInString(id) > Longest:
		return "must have at most 100 characters"
	case strings.ContainsFunc(id, unicode.IsControl):
		return "must not hold control characters"
	case strings.TrimFunc(id, unicode.IsSpace) == "":
		return "must not be only white space"
	}
	return ""
}
