package spreadsheet

import (
	"maps"
	"slices"
	"strings"
)

// None is the choice of no column for a field.
const None = "-"

// Choice has the columns that a person has chosen: a header's name or None, by field. Other fields are found by name.
type Choice map[string]string

// Names are the chosen columns as Read wants them.
func (c Choice) Names() (keys []string) {
	for name := range maps.Values(c) {
		if key := Key(name); key != "" {
			keys = append(keys, key)
		}
	}
	return keys
}

// Columns has the indexes of each field of a sheet. The first of them with a value counts.
type Columns map[string][]int

// Choose lays a choice over the columns that were found by name.
func (s Sheet) Choose(found Columns, c Choice) (faults Remarks) {
	for _, field := range slices.Sorted(maps.Keys(c)) {
		name := c[field]
		i := slices.Index(s.Header, name)
		if i < 0 {
			i = slices.IndexFunc(s.Header, func(h string) bool { return h != "" && Key(h) == Key(name) })
		}
		switch {
		case name == "":
		case name == None:
			found[field] = nil
		case i < 0:
			faults = append(faults, noSuchColumn.With(name, strings.Join(s.Header, ", ")))
		default:
			found[field] = []int{i}
		}
	}
	return faults
}

// Named returns the header of each field's first column.
func (s Sheet) Named(c Columns) map[string]string {
	names := map[string]string{}
	for field, found := range c {
		if len(found) > 0 {
			names[field] = s.Header[found[0]]
		}
	}
	return names
}
