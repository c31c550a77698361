package jq

import (
	"slices"
	"strings"
)

// flow is what the syntax shows of a value within an expression. The zero value is that of a constant.
type flow struct {
	// place is how the value is reached, such as .input .lines []. Its first entry is "" for the expression's input, and else a mark
	// of its own. Without any entry, the value is equal to no other.
	place   []string
	path    []string // with isPlain: the names that lead to it from the expression's input
	isPlain bool
	origins []Origin

	lookups    []*Lookup // whose absent member would make the value null
	isOptional bool      // it has passed a ?, a try or a //

	element *flow           // of an array or an object that the expression has built
	members map[string]flow // of such an object

	isCondition     bool   // it comes from and, or or not
	ifTrue, ifFalse []flow // the values that it has tested, and that may be there in each case
	isSelected      bool   // it has passed a select
	selectedBy      []flow // the ifTrue of that select

	uses *[]use // of a variable
}

func (f flow) text() string {
	if len(f.place) == 0 {
		return ""
	}
	return strings.Join(f.place[1:], "")
}

// leadsTo reports whether another value is this one, or a part of it.
func (f flow) leadsTo(other flow) bool {
	return len(f.place) > 0 && len(f.place) <= len(other.place) && slices.Equal(f.place, other.place[:len(f.place)])
}

// below is a part of the value. Its name may be AnyName.
func (f flow) below(step, name string) flow {
	part := flow{place: append(slices.Clip(f.place), step), lookups: f.lookups, isOptional: f.isOptional}
	if len(f.place) == 0 {
		part.place = []string{"constant", step}
	}
	part.origins = originsBelow(f.origins, name)
	return part
}

func originsBelow(origins []Origin, name string) (below []Origin) {
	for _, origin := range origins {
		if origin[0] == "" && name != AnyName {
			origin[0] = name
		} else if origin[0] != "" && origin[1] == "" {
			origin[1] = name
		}
		if !slices.Contains(below, origin) {
			below = append(below, origin)
		}
	}
	return below
}

// follow is the member to which some names lead.
func (f flow) follow(names []string) flow {
	for _, name := range names {
		part := f.below("."+NameText(name), name)
		if f.isPlain {
			part.path, part.isPlain = append(slices.Clip(f.path), name), true
		}
		if built, isBuilt := f.members[name]; isBuilt {
			built.place, built.isPlain = part.place, false
			part = built
		}
		f = part
	}
	return f
}

// each is an element of the value. There is none of null, so the value's lookups end here.
func (f flow) each() flow {
	if f.element != nil {
		return *f.element
	}
	element := f.below("[]", AnyName)
	element.lookups, element.isOptional = nil, false
	return element
}

// descendants stands for the value and for everything that the expression has put into it.
func (f flow) descendants() flow {
	if f.element == nil {
		return merge(f, f.each())
	}
	return merge(f, f.element.descendants())
}

// tests returns ifTrue and ifFalse for a value that is used as a condition.
func (f flow) tests() (ifTrue, ifFalse []flow) {
	if f.isCondition {
		return f.ifTrue, f.ifFalse
	}
	return []flow{f}, nil
}

// joinTests has each place once, or "(. and .) | (. and .) | …" would double them with each part.
func joinTests(a, b []flow) []flow {
	joined := slices.Clone(a)
	for _, test := range b {
		i := slices.IndexFunc(joined, func(other flow) bool { return slices.Equal(other.place, test.place) })
		if i < 0 {
			joined = append(joined, test)
			continue
		}
		unsettled := slices.DeleteFunc(slices.Clone(test.lookups), func(l *Lookup) bool { return l.isAllowed })
		joined[i].lookups = union(joined[i].lookups, unsettled)
	}
	return joined
}

// merge stands for any of some values.
func merge(all ...flow) (merged flow) {
	var elements []flow
	for _, f := range all {
		merged.origins = union(merged.origins, f.origins)
		merged.lookups = union(merged.lookups, f.lookups)
		merged.isOptional = merged.isOptional || f.isOptional
		if f.element != nil {
			elements = append(elements, *f.element)
		}
	}
	if len(all) == 1 {
		merged.element = all[0].element
	} else if len(elements) > 0 {
		element := merge(elements...)
		element.origins = union(element.origins, merged.origins)
		merged.element = &element
	}
	return merged
}

// computedFrom is a value that is not null merely because one of some others is.
func computedFrom(all ...flow) flow {
	result := merge(all...)
	result.lookups = nil
	return result
}

// holding is an array or an object with such elements.
func holding(element flow) flow { return flow{origins: element.origins, element: &element} }

func union[T comparable](a, b []T) []T {
	a = slices.Clip(a)
	for _, one := range b {
		if !slices.Contains(a, one) {
			a = append(a, one)
		}
	}
	return a
}
