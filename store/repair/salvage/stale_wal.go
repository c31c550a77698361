package salvage

import (
	"context"

	"comanda/store/repair/btree"
)

// dropStaleWAL reads the main file alone if that has a later commit than the -wal. The -wal is then an old one, or was
// checkpointed before it lost its end, and its frames would hide newer rows. The checkpoint may not have been complete, so the
// newest changes count as lost all the same.
func (c *copier) dropStaleWAL(ctx context.Context) error {
	if !c.from.UsesWAL() {
		return nil
	}
	alone, err := c.from.WithoutWAL()
	if err != nil {
		return err
	}
	inWAL, err := sequenceIn(ctx, c.from)
	if err != nil {
		return err
	}
	inFile, err := sequenceIn(ctx, alone)
	if err != nil {
		return err
	}
	if inWAL > 0 && inFile > inWAL {
		c.from = alone
		c.NewestLost = true
	}
	return nil
}

// sequenceIn returns the last sequence number that a file has committed, or 0 if that can't be read.
func sequenceIn(ctx context.Context, f *btree.File) (value int64, err error) {
	var root uint32
	_, err = f.Walk(ctx, 1, true, func(row btree.Row) error {
		o, ok := parseObject(row)
		if ok && o.key() == "table sequence" {
			root = o.root
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	_, err = f.Walk(ctx, root, true, func(row btree.Row) error {
		values, ok := row.Values()
		if ok && len(values) > 1 {
			value, _ = values[1].(int64)
		}
		return nil
	})
	return value, err
}
