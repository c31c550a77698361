package home

import "comanda/schema/trouble"

// serverTroubles returns the list that /readyz shows. It may wait for the disk, so call it outside a transaction.
func (c *Pages) serverTroubles() trouble.List {
	if c.Troubles != nil {
		return c.Troubles()
	}
	return trouble.QuoteAll(c.Ready())
}
