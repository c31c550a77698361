package restore

import (
	"slices"

	"comanda/store/outbox"
)

// The till's acts on its drawer and its deliveries are in no operator log. Its sales, returns and payments are compared as money.

const (
	tillActName = `kind || ' ' || series || '-' || n`

	sqlReplacedTillActs = `SELECT ` + tillActName + `, kind, till, total, currency, who, at FROM till_journal
	WHERE +kind IN ('float', 'in', 'out', 'closing', 'delivery') ORDER BY seq`
	sqlRestoredTillActs = `SELECT ` + tillActName + ` FROM till_journal WHERE +kind IN ('float', 'in', 'out', 'closing', 'delivery')`
)

// tillActs lists those that the backup lacks. It leaves out their notes, which may name a customer.
func (c *comparison) tillActs() error {
	restored, err := setOf(c.tx.sql.Each, sqlRestoredTillActs, nil)
	if err != nil {
		return err
	}
	c.found = slices.DeleteFunc(c.found, func(d outbox.Difference) bool { return d.Kind == outbox.OfAct && restored[d.Item] })
	return c.replaced.each(sqlReplacedTillActs, nil, func(scan func(...any) error) error {
		var name string
		act := outbox.KnownAct{AtTill: &outbox.KnownTillAct{}}
		if err := scan(&name, &act.AtTill.Kind, &act.AtTill.Till, &act.AtTill.Amount, &act.AtTill.Currency, &act.Who, &act.At); err != nil {
			return err
		}
		if !restored[name] {
			c.addKnown(outbox.OfAct, "", name, act)
		}
		return nil
	})
}
