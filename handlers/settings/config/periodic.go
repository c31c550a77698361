package config

import (
	"slices"

	"comanda/store/runs"
)

// Periodic is one table [[periodic]].
type Periodic struct {
	runs.Periodic

	path  string
	lines keyLines // nil for one that a Go program has given
}

// Line is where a key of the table stands, or else the table. It is 0 without a file.
func (p Periodic) Line(key string) int { return p.lines.line(at(p.path, key)) }

// periodic reads the [[periodic]] tables. Their values are checked at the start, since a ticket may be a Go function's.
func (d *decoder) periodic(value any) (all []Periodic) {
	list, isList := value.([]any)
	hasOnlyTables := !slices.ContainsFunc(list, isValue)
	if !isList || !hasOnlyTables {
		d.problems.add(d.keyLines.line("periodic"), "write [[periodic]], in two pairs of brackets: there can be several")
		return nil
	}
	for i, table := range list {
		p := Periodic{path: item("periodic", i), lines: d.keyLines}
		before := len(d.problems.List)
		d.table(p.path, table.(map[string]any), &p.Periodic)
		if len(d.problems.List) == before {
			all = append(all, p)
		}
	}
	return all
}
