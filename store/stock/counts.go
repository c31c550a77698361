package stock

import (
	"cmp"
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
)

// bookCount books a count, or a further part of one, with its difference.
func (tx *Tx) bookCount(s *shelf, m *till.Move, key string, act till.StockAction) error {
	if err := tx.checkLastCount(*s, act); err != nil {
		return err
	}
	// A further part keeps the first one's mark. What was sold between the two has left the level already.
	if act.AddsTo != 0 {
		m.Change = m.Quantity
		if err := tx.add(s, m, key, s.countedSeq); err != nil {
			return err
		}
		return tx.joinDifference(*m, act.AddsTo)
	}

	lastMark := s.countedSeq
	mark, err := tx.count(s, m, act.Mark)
	if err != nil {
		return err
	}
	if err := tx.add(s, m, key, mark); err != nil {
		return err
	}
	if act.Replaces != 0 {
		return tx.joinDifference(*m, act.Replaces)
	}
	if act.IsOpening {
		return nil
	}
	wasUntracked, err := tx.sql.Find(sqlSoldUntracked, []any{s.id, lastMark}, new(int64))
	if err != nil {
		return err
	}
	switch {
	case wasUntracked: // its level meant nothing
		return nil
	case lastMark == 0:
		return tx.beginDifference(*s, *m, ofFirstCount)
	}
	return tx.beginDifference(*s, *m, ofCount)
}

// By stock_moves_sku.
const sqlSoldUntracked = `SELECT 1 FROM stock_moves WHERE sku = $1 AND seq > $2 AND kind = 'sold' AND change = '0' LIMIT 1`

func (s shelf) countedSince() error {
	return till.Refuse(till.CountedSince, s.Name, "", "%q was counted again after this count began: count it anew, if the level is still wrong", s.Name)
}

// checkLastCount refuses a count whose person has taken another count for the article's last one.
func (tx *Tx) checkLastCount(s shelf, act till.StockAction) error {
	named := cmp.Or(act.AddsTo, act.Replaces)
	isAlone := act.IsAlone && act.Mark != nil
	if named == 0 && !isAlone {
		return nil
	}
	last, err := tx.lastCount(s)
	if err != nil {
		return err
	}
	if named != 0 && named != last.Seq {
		return s.countedSince()
	}
	if named == 0 && last.Seq > *act.Mark {
		return s.countedSince()
	}
	return nil
}

// The counts with a mark, their further parts and their corrections. By stock_moves_sku.
const (
	sqlCountsAt     = selectMoves + ` WHERE m.sku = $1 AND seq >= $2 AND cause_seq = $2 AND kind = 'counted' AND order_id = '' ORDER BY seq`
	sqlFirstCountAt = sqlCountsAt + ` LIMIT 1`
)

// lastCount returns an article's last count with the quantity of all its parts, or the zero value.
func (tx *Tx) lastCount(s shelf) (last till.Move, err error) {
	if s.countedSeq == 0 {
		return last, nil
	}
	moves, err := db.Collect(tx.sql, sqlCountsAt, []any{s.id, s.countedSeq}, scanMove)
	var parts []int64
	for _, m := range moves {
		earlier := cmp.Or(m.AddsTo, m.Corrects)
		if earlier == 0 {
			last = m
			parts = []int64{m.Seq}
		} else if slices.Contains(parts, earlier) {
			last.Quantity = last.Quantity.Add(m.Quantity).Short()
			parts = append(parts, m.Seq)
		}
	}
	return last, err
}

// RecentCount returns the last count of the article with a code, with the quantity of all its parts. It does so if the count
// was saved after a mark other than 0, or since a time in Unix milliseconds. An opening stock is not recent by its time.
func (tx *Tx) RecentCount(sku string, mark, since int64) (_ till.Move, isRecent bool, err error) {
	s, known, err := tx.shelf(sku)
	if err != nil {
		return till.Move{}, false, err
	}
	if !known || s.countedSeq == 0 {
		return till.Move{}, false, nil
	}
	// lastCount reads all movements since the count, so an old one is ruled out first.
	first, found, err := db.First(tx.sql, sqlFirstCountAt, []any{s.id, s.countedSeq}, scanMove)
	if err != nil {
		return first, false, err
	}
	isRecent = found && mark != 0 && first.Seq > mark
	if found && !isRecent && first.At >= since {
		isRecent, err = tx.sql.Find(sqlHasDifference, []any{first.Seq}, new(int64))
		if err != nil {
			return first, false, err
		}
	}
	if !isRecent {
		return till.Move{}, false, nil
	}
	last, err := tx.lastCount(s)
	return last, err == nil, err
}
