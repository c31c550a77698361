package config

import (
	"slices"
	"strings"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// rules reads the [[rule]] tables and returns the valid ones. value is nil without any.
func (d *decoder) rules(value any, isTicketType func(string) bool) (all []shop.Rule) {
	list, ok := value.([]any)
	if !ok && value != nil {
		d.problems.add(d.keyLines.line("rule"), "write [[rule]], in two pairs of brackets: there can be several")
	}
	for i, one := range list {
		table, ok := one.(map[string]any)
		if !ok {
			d.problems.add(d.keyLines.line("rule"), "write each rule as a table of its own, below [[rule]]")
			return nil
		}
		var r shop.Rule
		path, before := item("rule", i), len(d.problems.List)
		d.table(path, table, &r)
		d.checkRule(path, r, isTicketType)
		if slices.Contains(all, r) {
			d.problems.add(d.keyLines.line(path), "an earlier rule gives a %s on %s already: leave this one out", r.Ticket, r.On)
		}
		if len(d.problems.List) == before {
			all = append(all, r)
		}
	}
	return all
}

func (d *decoder) checkRule(path string, r shop.Rule, isTicketType func(string) bool) {
	if !slices.Contains(shop.Moments(), r.On) {
		d.problems.add(d.keyLines.line(at(path, "on")), "rule: on must be one of %s, not %.50q", strings.Join(shop.Moments(), ", "), r.On)
	}
	if r.Ticket == outbox.Centre || !isTicketType(r.Ticket) {
		d.problems.add(d.keyLines.line(at(path, "ticket")), "rule: this file has no effect %.50q: ticket must be the NAME of a table [effect.NAME]", r.Ticket)
	}
}
