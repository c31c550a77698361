package upgrade

import (
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/shop"
)

// carried are rows of the book that were made from older ones. Each has the sequence number of the row that it was made
// from, since the statement asks what was known before what.
type carried struct {
	returns   []shop.OfOrder[book.Return]
	movements []book.Movement
	remarks   []shop.OfOrder[book.Remark]
}

func (c *carried) promise(orderID string, r book.Return) {
	c.returns = append(c.returns, shop.OfOrder[book.Return]{OrderID: orderID, Row: r})
}

func (c *carried) move(m book.Movement) {
	m.Carried = true
	c.movements = append(c.movements, m)
}

func (c *carried) remark(orderID string, r book.Remark) {
	r.Carried = true
	c.remarks = append(c.remarks, shop.OfOrder[book.Remark]{OrderID: orderID, Row: r})
}

const (
	sqlTakenMovements = `SELECT seq FROM movements WHERE seq IN (SELECT value FROM json_each($1))`
	sqlTakenRemarks   = `SELECT seq FROM remarks WHERE seq IN (SELECT value FROM json_each($1))`
)

// writeCarried stores the rows. A movement may get another sequence number, and a remark that names it follows it.
func (tx *transaction) writeCarried(c carried) error {
	if err := shop.StoreReturns(tx.shop, c.returns); err != nil {
		return err
	}
	var ofMovements, ofRemarks []*int64
	about := map[*int64]*int64{} // a remark's refund, and the sequence number of that movement
	for i := range c.movements {
		ofMovements = append(ofMovements, &c.movements[i].Seq)
	}
	for i := range c.remarks {
		r := &c.remarks[i]
		ofRemarks = append(ofRemarks, &r.Row.Seq)
		if r.Row.Refund != 0 {
			j := slices.IndexFunc(c.movements, func(m book.Movement) bool { return m.OrderID == r.OrderID && m.Seq == r.Row.Refund })
			about[&r.Row.Refund] = &c.movements[j].Seq
		}
	}
	if err := tx.makeUnique(sqlTakenMovements, ofMovements); err != nil {
		return err
	}
	if err := tx.makeUnique(sqlTakenRemarks, ofRemarks); err != nil {
		return err
	}
	for refund, seq := range about {
		*refund = *seq
	}
	for _, r := range c.remarks {
		if err := shop.StoreRemark(tx.shop, r.OrderID, r.Row); err != nil {
			return err
		}
	}
	return shop.StoreMovements(tx.shop, c.movements)
}

// nearSeqs is how many neighbours of a taken sequence number are tried.
const nearSeqs = 8

// makeUnique moves each sequence number that a table has, or that is listed twice, to the next free one. Rows of other
// programs have none, and get a new one.
func (tx *transaction) makeUnique(takenOf string, seqs []*int64) error {
	if len(seqs) == 0 {
		return nil
	}
	newest, err := tx.sql.CommittedSeq()
	if err != nil {
		return err
	}
	given := map[int64]bool{}
	for try := 0; len(seqs) > 0; try++ {
		wanted := make([]int64, len(seqs))
		for i, seq := range seqs {
			wanted[i] = *seq
		}
		taken, err := db.Collect(tx.sql, takenOf, []any{db.IDList(wanted)}, db.ScanID)
		if err != nil {
			return err
		}
		for _, seq := range taken {
			given[seq] = true
		}
		var moved []*int64 // to a number that the next try looks up
		for _, seq := range seqs {
			unusable := *seq <= 0 || *seq > newest // a later row would be given one above newest
			switch {
			case unusable || try == nearSeqs:
				*seq, err = tx.sql.Seq()
				if err != nil {
					return err
				}
				given[*seq] = true
			case given[*seq]:
				*seq++
				moved = append(moved, seq)
			default:
				given[*seq] = true
			}
		}
		seqs = moved
	}
	return nil
}
