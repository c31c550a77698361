package stock

import (
	"math"
	"slices"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// LineMatch is a person's word on an UnmatchedLine: its article, or that it has none.
type LineMatch struct {
	SKU     string `json:"sku"` // a code or a barcode
	NoStock bool   `json:"no_stock"`
}

// MatchedLine is a line after a person's word.
type MatchedLine struct {
	UnmatchedLine
	Change money.Amount `json:"change"` // of the article's stock; 0 for a repeat
}

// MatchLine has all such lines name an article from now on, and books what they have missed since its stock was last
// counted or imported. A later word replaces it, and leaves booked what was booked. It returns ErrNotFound, or a
// *till.Refusal, before anything is written.
func (tx *Tx) MatchLine(id string, m LineMatch, who string) (out MatchedLine, err error) {
	if m.NoStock == (m.SKU != "") {
		return out, till.Refuse(till.BadRequest, "", "", "name the line's article, or say that it is no article of stock, and not both")
	}
	u, found, err := tx.unmatchedLine(id)
	if err != nil {
		return out, err
	}
	if !found {
		return out, outbox.ErrNotFound
	}
	if m.NoStock {
		return tx.markNoStock(u, who)
	}
	s, err := tx.shelfCoded(m.SKU)
	if err != nil {
		return out, err
	}
	if u.article != s.id {
		out.Change, err = tx.match(&u, &s, who)
	}
	s.show()
	out.UnmatchedLine = u
	out.Article = &s.Article
	return out, err
}

// shelfCoded finds the article that a person means by a code or a barcode.
func (tx *Tx) shelfCoded(code string) (s shelf, err error) {
	unknown := till.Refuse(till.NoArticle, code, "", "no article has the code %.100q", code)
	if !isText(code) {
		return s, unknown
	}
	s, found, err := db.First(tx.sql, sqlArticle, []any{code}, scanShelf)
	if err != nil {
		return s, err
	}
	if !found {
		coded, err := tx.shelvesCoded(code)
		if err != nil {
			return s, err
		}
		if len(coded) != 1 {
			return s, unknown
		}
		s = coded[0]
	}
	if !s.ownStock {
		return s, till.Refuse(till.HasWarehouse, "", "", "your warehouse keeps the stock, so no line needs a match")
	}
	return s, nil
}

func (tx *Tx) match(u *UnmatchedLine, s *shelf, who string) (change money.Amount, err error) {
	change, err = tx.bookMissed(u.ID, s)
	if err != nil {
		return change, err
	}
	u.State, u.article, u.Sold, u.Returned = LineMatched, s.id, money.Amount{}, money.Amount{}
	if err := tx.putUnmatched(*u); err != nil {
		return change, err
	}
	if err := outbox.LogAs(tx.outboxTx, who, outbox.LogLineMatched, u.SKU, s.SKU); err != nil {
		return change, err
	}
	if u.VendorID == "" {
		return change, nil
	}
	if err := tx.teach(u.line(), s.id); err != nil {
		return change, err
	}
	others, err := tx.openWithID(u.line()) // the shop has changed the SKU meanwhile
	if err != nil {
		return change, err
	}
	for _, other := range others {
		more, err := tx.closeLine(other, s)
		if err != nil {
			return change, err
		}
		change = change.Add(more).Short()
	}
	return change, nil
}

const sqlUnteachID = `DELETE FROM article_ids WHERE vendor = $1 AND vendor_id = $2 AND source = $3 AND article = $4`

func (tx *Tx) markNoStock(u UnmatchedLine, who string) (out MatchedLine, err error) {
	if u.State == LineNoStock {
		return MatchedLine{UnmatchedLine: u}, nil
	}
	if err := tx.sql.Do(sqlUnteachID, u.Vendor, u.VendorID, u.Source, u.article); err != nil {
		return out, err
	}
	u.State, u.article = LineNoStock, ""
	if err := tx.putUnmatched(u); err != nil {
		return out, err
	}
	return MatchedLine{UnmatchedLine: u}, outbox.LogAs(tx.outboxTx, who, outbox.LogLineNoStock, u.SKU, "")
}

const (
	// By missed_moves_of.
	sqlMissedAfter = `SELECT move_key, kind, quantity, cause_seq, order_id FROM missed_moves WHERE line = $1 AND cause_seq > $2 ORDER BY cause_seq, move_key`
	sqlDropMissed  = `DELETE FROM missed_moves WHERE line = $1`
	sqlDropLine    = `DELETE FROM unmatched_lines WHERE id = $1`
	// The reports count the line's orders for its article from now on.
	sqlMissedAreDue = `INSERT INTO sales_due (number, marks) SELECT o.rowid, 1 FROM orders AS o WHERE o.order_id IN (SELECT order_id FROM missed_moves WHERE line = $1)
	ON CONFLICT (number) DO UPDATE SET marks = sales_due.marks + 1`
)

// bookMissed moves an article's stock by the tickets that a line has missed, and returns the change. What happened before
// the article's last count is in that count, and what happened before it was added was never in its stock.
func (tx *Tx) bookMissed(line string, s *shelf) (change money.Amount, err error) {
	missed, err := db.Collect(tx.sql, sqlMissedAfter, []any{line, max(s.countedSeq, s.addedSeq)}, func(scan func(...any) error, g *Goods) (err error) {
		var quantity string
		if err := scan(&g.Key, (*string)(&g.Move.Kind), &quantity, &g.Cause, &g.Move.OrderID); err != nil {
			return err
		}
		g.Move.Quantity, err = money.Parse(quantity)
		return err
	})
	if err != nil {
		return change, err
	}
	before := s.level
	for _, g := range missed {
		if err := tx.move(s, g.Move, g.Key, g.Cause); err != nil {
			return change, err
		}
	}
	return s.level.Sub(before).Short(), tx.sql.ExecAll([]string{sqlMissedAreDue, sqlDropMissed}, line)
}

// closeLine books an open line whose names have come to be an article's. It needs no row from then on.
func (tx *Tx) closeLine(u UnmatchedLine, s *shelf) (change money.Amount, err error) {
	change, err = tx.bookMissed(u.ID, s)
	if err != nil {
		return change, err
	}
	return change, tx.sql.Do(sqlDropLine, u.ID)
}

const (
	// By unmatched_lines_by_id.
	sqlOpenWithID = selectUnmatched + ` WHERE vendor_id = $1 AND source = $2 AND vendor = $3 AND state || '' = 'open' ORDER BY seq`
	// By unmatched_lines_by_key.
	sqlOpenWithCode = selectUnmatched + ` WHERE sku_key = $1 AND state || '' = 'open' ORDER BY seq`
)

func (tx *Tx) openWithID(l Line) ([]UnmatchedLine, error) {
	return db.Collect(tx.sql, sqlOpenWithID, []any{l.ID, l.Source, l.Vendor}, scanUnmatched)
}

// matchByCodes closes the open lines whose SKU is one of an article's codes.
func (tx *Tx) matchByCodes(a till.Article) error {
	var keys []string
	for _, code := range a.Codes() {
		keys = append(keys, till.IndexKeys(code)...)
	}
	slices.Sort(keys)
	open, err := db.Map(tx.sql, slices.Compact(keys), func(key string) ([]UnmatchedLine, error) {
		return db.Collect(tx.sql, sqlOpenWithCode, []any{key}, scanUnmatched)
	})
	if err != nil {
		return err
	}
	return tx.matchAnew(slices.Concat(open...))
}

// matchAll closes all open lines that name an article by now.
func (tx *Tx) matchAll() error {
	for before := int64(math.MaxInt64); ; {
		open, err := db.Collect(tx.sql, sqlUnmatchedLines, []any{string(LineOpen), before, 200}, scanUnmatched)
		if err != nil {
			return err
		}
		if len(open) == 0 {
			return nil
		}
		if err := tx.matchAnew(open); err != nil {
			return err
		}
		before = open[len(open)-1].Seq
	}
}

func (tx *Tx) matchAnew(open []UnmatchedLine) error {
	findings, err := db.Map(tx.sql, open, func(u UnmatchedLine) (finding, error) { return tx.find(u.line()) })
	if err != nil {
		return err
	}
	c := carrying{tx: tx, shelves: map[string]*shelf{}}
	for i, f := range findings {
		if !f.found {
			continue
		}
		if _, err := tx.closeLine(open[i], c.shelf(f.shelf)); err != nil {
			return err
		}
	}
	return nil
}
