package config

import (
	"maps"
	"slices"
	"strings"

	"comanda/store/centre"
	"comanda/store/outbox"
)

var centreKeys = []string{"url", "token-file", "timeout", "rate", "insecure-http"}

// centre reads the table [centre]: an effect whose requests and tickets are comanda's own.
func (d *decoder) centre(value any, flags []Flag, f *File) {
	table, ok := value.(map[string]any)
	if !ok {
		d.problems.add(d.keyLines.line(outbox.Centre), "write one table [centre], with url and token-file")
		return
	}
	for _, key := range slices.Sorted(maps.Keys(table)) {
		if !slices.Contains(centreKeys, key) {
			d.problems.add(d.keyLines.line(at(outbox.Centre, key)), "[centre] has no key %.50q: it takes %s", key, strings.Join(centreKeys, ", "))
			delete(table, key)
		}
	}
	t := d.target(outbox.Centre, "effect", Target{Name: outbox.Centre, Effect: true, Flags: map[string]Setting{}}, table, flags, f)
	t.Config.Path, t.Config.Auth, t.Config.Test, t.Config.About = centre.ReportsPath, "bearer", "{number: 0}", "reports orders"
	f.Targets = append(f.Targets, t)
}
