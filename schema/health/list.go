package health

import (
	"slices"
	"strings"
)

// List is troubles in the order in which they are told.
type List []Problem

// Gather joins lists. Of several troubles with one code and subject it keeps the first.
func Gather(lists ...List) (all List) {
	for _, t := range slices.Concat(lists...) {
		if !all.Has(t.Code, t.Subject) {
			all = append(all, t)
		}
	}
	return all
}

// Has reports whether the list holds a trouble with that code and subject.
func (l List) Has(code Code, subject string) bool {
	return slices.ContainsFunc(l, func(t Problem) bool { return t.Code == code && t.Subject == subject })
}

// AtLeast returns the troubles of a level and of the graver ones.
func (l List) AtLeast(level Level) List {
	return l.where(func(t Problem) bool { return t.Level >= level })
}

// Below returns the troubles that are less grave than a level.
func (l List) Below(level Level) List {
	return l.where(func(t Problem) bool { return t.Level < level })
}

// Only returns the troubles that have one of the codes.
func (l List) Only(codes ...Code) List {
	return l.where(func(t Problem) bool { return slices.Contains(codes, t.Code) })
}

// Without returns the troubles that have none of the codes.
func (l List) Without(codes ...Code) List {
	return l.where(func(t Problem) bool { return !slices.Contains(codes, t.Code) })
}

func (l List) where(keep func(Problem) bool) (kept List) {
	for _, t := range l {
		if keep(t) {
			kept = append(kept, t)
		}
	}
	return kept
}

// Causes returns the cause of each trouble.
func (l List) Causes() (all []string) {
	for _, t := range l {
		all = append(all, t.Cause())
	}
	return all
}

// Sentences returns the English sentence of each trouble.
func (l List) Sentences() (all []string) {
	for _, t := range l {
		all = append(all, t.String())
	}
	return all
}

// String is the English sentences in one line; "" for an empty list.
func (l List) String() string { return l.In("en") }

// In is String in one of translate.Languages.
func (l List) In(lang string) string {
	var all []string
	for _, t := range l {
		all = append(all, t.In(lang))
	}
	return strings.Join(all, "; ")
}
