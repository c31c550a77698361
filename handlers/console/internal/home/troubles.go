package home

import "comanda/schema/health"

// serverTroubles returns the list that /readyz shows. It may wait for the disk, so call it outside a transaction.
func (c *Pages) serverTroubles() health.List {
	if c.Troubles == nil {
		return nil
	}
	all := c.Troubles()
	if c.Damage() != "" && c.Recovery.IsManaged() { // these advise a terminal, and the pages tell of the damage themselves
		return all.Without(health.FileDamaged, health.ChangesLost)
	}
	return all
}
