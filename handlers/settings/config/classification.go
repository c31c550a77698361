package config

import "comanda/handlers/shop/classify"

// classification reads the table [classify].
func (d *decoder) classification(value any) (c classify.Config) {
	table, ok := value.(map[string]any)
	if !ok {
		d.problems.add(d.keyLines.line("classify"), "write [classify] as a table")
		return c
	}
	d.table("classify", table, &c)
	for _, p := range c.Check() {
		d.problems.add(d.keyLines.line(at("classify", p.Key)), "%s", p.Says)
	}
	return c
}
