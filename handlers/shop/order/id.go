package order

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"comanda/schema/ident"
)

// CheckID is the rule for event, order and customer ids and for SKUs: 1 to
// 100 code points of valid UTF-8, none of category Cc, not only white space.
// It returns "" for a good id, else a sentence that starts with name and has
// no full stop: "customer id must not be empty". Ids are compared byte for
// byte and never trimmed or normalised.
func CheckID(name, id string) string {
	if fault := ident.Fault(id); fault != "" {
		return name + " " + fault
	}
	return ""
}

// own puts the sender's prefix before a good id, and says what is wrong with the id as one of this sender.
func (from Sender) own(id string) (own string, faults []string) {
	for _, prefix := range from.Reserved {
		if strings.HasPrefix(id, prefix) {
			faults = append(faults, "must not begin with "+prefix+", as the ids of another sender do")
		}
	}
	if from.Prefix == "" {
		return id, faults
	}
	if most := ident.Longest - utf8.RuneCountInString(from.Prefix); utf8.RuneCountInString(id) > most {
		faults = append(faults, fmt.Sprintf("must have at most %d characters from this sender, before which %s stands", most, from.Prefix))
	}
	return from.Prefix + id, faults
}

// ID returns an id as comanda keeps it: with the sender's prefix. The error goes on where the field's name stops.
func (from Sender) ID(id string) (string, error) {
	if fault := ident.Fault(id); fault != "" {
		return "", errors.New(fault)
	}
	own, faults := from.own(id)
	if len(faults) > 0 {
		return "", errors.New(faults[0])
	}
	return own, nil
}

// Numbered is the id of the n-th sale that came under one id: "shop/1001~2". A long id gives way at its end.
func Numbered(id string, n int) string {
	suffix := "~" + strconv.Itoa(n)
	if most := ident.Longest - len(suffix); utf8.RuneCountInString(id) > most {
		id = string([]rune(id)[:most])
	}
	return id + suffix
}

// CameUnder reports whether a sale that came under an id has that id, or one that Numbered made of it.
func CameUnder(id, came string) bool {
	if id == came {
		return true
	}
	n, err := strconv.Atoi(id[strings.LastIndexByte(id, '~')+1:])
	return err == nil && n > 1 && id == Numbered(came, n)
}

// shorten cuts a text of the sender's so that it fits into a sentence.
func shorten(text string) string {
	const longest = 60
	if len(text) <= longest {
		return text
	}
	cut := longest
	for cut > 0 && !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + "…"
}

// Kept is a sender's id as comanda would keep it; "" if it is no valid one.
func (s Sender) Kept(id string) string {
	if own, faults := s.own(id); ident.Fault(id) == "" && len(faults) == 0 {
		return own
	}
	return ""
}
