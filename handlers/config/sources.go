package config

import (
	"comanda/handlers/source"
	"comanda/schema/translate"
)

// sources reads the [[source]] tables, and notes their faults.
func (d *decoder) sources(value any) (all []source.Config) {
	list, ok := value.([]any)
	if !ok {
		d.problems.add(d.keyLines.line("source"), "write [[source]], in two pairs of brackets: there can be several")
		return nil
	}
	names := map[string]int{}
	for i, one := range list {
		path := item("source", i)
		table, ok := one.(map[string]any)
		if !ok {
			d.problems.add(d.keyLines.line("source"), "write each source as a table of its own, below [[source]]")
			return nil
		}
		var c source.Config
		d.table(path, table, &c)
		d.check(path, c)
		if first, twice := names[c.Name]; twice && c.Name != "" {
			d.problems.add(d.keyLines.line(at(path, "name")), "the source in line %d is called %q too: give each a name of its own", first, c.Name)
		}
		names[c.Name] = d.keyLines.line(at(path, "name"))
		if merged, err := c.Merged(); err == nil {
			c = merged
		}
		all = append(all, c)
	}
	return all
}

func (d *decoder) check(path string, c source.Config) {
	for _, p := range c.Check() {
		why := p.Why
		if c.Name != "" {
			why = translate.Errorf("source %s: %w", c.Name, why)
		}
		d.problems.add(d.keyLines.line(at(path, p.Key)), "%s", why)
	}
}
