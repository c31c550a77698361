package salvage

import (
	"context"
	"slices"

	"comanda/schema/till"
)

// nameLostReceipts names the lost entries of the till by the numbers on their paper, as ranges. The journal's other keys
// mean nothing to a person.
func (c *copier) nameLostReceipts(ctx context.Context, t *table, loss *Loss) error {
	loss.Names = nil
	i := slices.IndexFunc(t.indexes, func(x *index) bool { return x.root != 0 && x.position("series") >= 0 && x.position("n") >= 0 })
	if i < 0 {
		return nil
	}
	var first, last till.Number
	endRange := func() {
		if first != last {
			loss.AddName(first.String() + " – " + last.String())
		} else if first.N > 0 {
			loss.AddName(first.String())
		}
	}
	err := c.eachLost(ctx, t, t.indexes[i], func(e entry) error { // in the order of kind, series and number
		kind, _ := e["kind"].(string)
		number := till.Number{Kind: till.Kind(kind)}
		number.Series, _ = e["series"].(string)
		number.N, _ = e["n"].(int64)
		isNext := number.Kind == last.Kind && number.Series == last.Series && number.N == last.N+1
		if !isNext {
			endRange()
			first = number
		}
		last = number
		return nil
	})
	endRange()
	return err
}
