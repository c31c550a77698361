package config

import (
	"comanda/handlers/shop/source"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// sources reads the [[source]] tables, and notes their faults. isTicketType knows the file's effects and workflows.
func (d *decoder) sources(value any, isTicketType func(string) bool) (shops, ticketSources []source.Config) {
	if value == nil {
		return nil, nil
	}
	list, ok := value.([]any)
	if !ok {
		d.problems.add(d.keyLines.line("source"), "write [[source]], in two pairs of brackets: there can be several")
		return nil, nil
	}
	names := map[string]int{}
	for i, one := range list {
		path := item("source", i)
		table, ok := one.(map[string]any)
		if !ok {
			d.problems.add(d.keyLines.line("source"), "write each source as a table of its own, below [[source]]")
			return nil, nil
		}
		c := source.Config{Zone: d.zone}
		d.table(path, table, &c)
		d.check(path, c)
		if first, twice := names[c.Name]; twice && c.Name != "" {
			d.problems.add(d.keyLines.line(at(path, "name")), "the source in line %d is called %q too: give each a name of its own", first, c.Name)
		}
		names[c.Name] = d.keyLines.line(at(path, "name"))
		if c.AddsTickets() {
			d.checkTicketTypes(path, c, isTicketType)
			ticketSources = append(ticketSources, c)
			continue
		}
		if merged, err := c.Merged(); err == nil {
			c = merged
		}
		shops = append(shops, c)
	}
	return shops, ticketSources
}

func (d *decoder) checkTicketTypes(path string, c source.Config, isTicketType func(string) bool) {
	line := d.keyLines.line(at(path, "tickets"))
	for _, name := range c.Tickets {
		switch {
		case form.GoesToRun(name):
		case !outbox.IsOwnEffect(name): // refunds and stock have rules that a mapping would go around
			d.problems.add(line, "source %s: a webhook can't add tickets of %.50q, which is a shop's effect", c.Name, name)
		case !isTicketType(name):
			d.problems.add(line, "source %s: this file has no effect or workflow %.50q: "+
				"tickets takes their names, comanda.signal and comanda.cancel", c.Name, name)
		}
	}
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
