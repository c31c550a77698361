package report

import "comanda/store"

// Chain is a centre's boxes and their money in a period.
type Chain struct {
	Period
	store.Chain
}

// ReadChain reads the boxes' report of a period.
func ReadChain(tx *store.Tx, p Period) (Chain, error) {
	c, err := tx.Chain(p.From.UnixMilli(), p.To.UnixMilli())
	return Chain{p, c}, err
}
