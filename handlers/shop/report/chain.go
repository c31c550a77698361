package report

import (
	"comanda/store/centre"
	"comanda/store/outbox"
)

// Chain is a centre's boxes and their money in a period.
type Chain struct {
	Period
	centre.Chain
}

// ReadChain reads the boxes' report of a period.
func ReadChain(tx *outbox.Tx, p Period) (Chain, error) {
	c, err := centre.In(tx).Chain(p.From.UnixMilli(), p.To.UnixMilli())
	return Chain{p, c}, err
}
