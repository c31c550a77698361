package deploy

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// types are the names of a process's effects and workflows.
func (s Settings) types() []string {
	names := slices.Clone(s.Effects)
	for _, d := range s.Workflows {
		names = append(names, d.Name)
	}
	return names
}

// refuseSharedNames keeps a library and an appliance from taking each other's tickets.
func refuseSharedNames(own process, running []process) error {
	for _, other := range running {
		if other.IsLibrary == own.IsLibrary {
			continue
		}
		for _, name := range other.types() {
			if slices.Contains(own.types(), name) {
				return db.Refuse("both a queue.Config and comanda's settings have %s, and the other process is running: rename one, or stop that process to hand its tickets over", name)
			}
		}
	}
	return nil
}

// RefuseNamesOfShop comes first in a library's start. A shop that is only switched off still needs its effects and workflows.
func RefuseNamesOfShop(tx *outbox.Tx, names []string) error {
	hasShop, err := shop.Exists(shop.In(tx))
	if err != nil {
		return err
	}
	if !hasShop {
		return nil
	}
	targets, err := tx.Targets()
	for _, t := range targets {
		if t.Real() && !t.InLibrary() && slices.Contains(names, t.Name) {
			return db.Refuse("the shop in this database has an effect or a workflow called %s: rename yours", t.Name)
		}
	}
	return err
}
