package stock

import (
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Goods are the movement of a ticket that was carried out.
type Goods struct {
	Line  Line
	Move  till.Move
	Key   string
	Cause int64 // the sequence number at which they left the shelf or came back to it

	// LineKey is the key of the ticket that took the order's line from the stock, or "" if this is that ticket.
	LineKey string
}

// Carried moves the stock of the articles that tickets name, teaches these their vendors' ids, and records the lines that
// name none. It reads for all tickets first, so that an optimistic transaction needs no round trip for each.
func Carried(tx *Tx, all []Goods) error {
	var distinct []Goods
	places := map[lineOfOrder]int{}
	for _, g := range all {
		if _, seen := places[g.lineOfOrder()]; !seen {
			places[g.lineOfOrder()] = len(distinct)
			distinct = append(distinct, g)
			tx.sql.Uses("article " + g.Line.SKU)
		}
	}
	findings, err := db.Map(tx.sql, distinct, tx.findGoods)
	if err != nil {
		return err
	}
	c := carrying{tx: tx, shelves: map[string]*shelf{}, unmatched: map[string]*UnmatchedLine{}}
	if err := c.learn(distinct, findings); err != nil {
		return err
	}
	for _, g := range all {
		if err := c.carry(g, findings[places[g.lineOfOrder()]]); err != nil {
			return err
		}
	}
	return nil
}

// lineOfOrder is the same for two tickets that find the same article.
type lineOfOrder struct{ source, sku, id, apart, lineKey string }

func (g Goods) lineOfOrder() lineOfOrder {
	return lineOfOrder{g.Line.Source, g.Line.SKU, g.Line.ID, g.Line.Apart, g.LineKey}
}

const sqlArticleMoved = selectArticles + ` WHERE id = (SELECT sku FROM stock_moves WHERE move_key = $1)`

// goodsFinding is a finding with what follows from it.
type goodsFinding struct {
	finding
	teaches    bool            // the line's id is new to its article
	waiting    []UnmatchedLine // the open lines with that id
	keepsStock bool
}

// findGoods gives a return the article that its line was taken from, since a code may have passed to another meanwhile.
func (tx *Tx) findGoods(g Goods) (f goodsFinding, err error) {
	if g.LineKey != "" {
		f.shelf, f.found, err = db.First(tx.sql, sqlArticleMoved, []any{g.LineKey}, scanShelf)
		if err != nil {
			return f, err
		}
		if f.found {
			return f, nil
		}
	}
	f.finding, err = tx.find(g.Line)
	if err != nil {
		return f, err
	}
	if !f.found {
		f.keepsStock, err = tx.KeepsStock()
		return f, err
	}
	f.teaches = g.Line.ID != "" && f.taught != f.shelf.id
	if !f.teaches {
		return f, nil
	}
	if err := tx.sql.AwaitAnswers(); err != nil {
		return f, err
	}
	f.waiting, err = tx.openWithID(g.Line)
	return f, err
}

// carrying has one copy of each row that a set of tickets changes.
type carrying struct {
	tx        *Tx
	shelves   map[string]*shelf
	unmatched map[string]*UnmatchedLine
	learnt    map[ArticleID]*shelf // the ids that this set has taught, each without its SKU
}

func (c *carrying) shelf(s shelf) *shelf {
	if c.shelves[s.id] == nil {
		c.tx.sql.Uses("article " + s.SKU)
		c.shelves[s.id] = &s
	}
	return c.shelves[s.id]
}

// learn teaches the new ids, and books what the lines with those ids have missed.
func (c *carrying) learn(distinct []Goods, findings []goodsFinding) error {
	c.learnt = map[ArticleID]*shelf{}
	for i, f := range findings {
		l := distinct[i].Line
		id := ArticleID{VendorID: l.VendorID, Source: l.Source}
		if !f.teaches || c.learnt[id] != nil {
			continue
		}
		c.learnt[id] = c.shelf(f.shelf)
		if err := c.tx.teach(l, f.shelf.id); err != nil {
			return err
		}
		for _, waiting := range f.waiting {
			if _, err := c.tx.closeLine(waiting, c.learnt[id]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *carrying) carry(g Goods, f goodsFinding) error {
	if f.found {
		return c.tx.move(c.shelf(f.shelf), g.Move, g.Key, g.Cause)
	}
	learnt := c.learnt[ArticleID{VendorID: g.Line.VendorID, Source: g.Line.Source}]
	isNoStock := f.unmatched != nil && f.unmatched.State == LineNoStock
	if learnt != nil && !isNoStock {
		return c.tx.move(learnt, g.Move, g.Key, g.Cause)
	}
	if !f.keepsStock {
		return nil
	}
	id := g.Line.id()
	if c.unmatched[id] == nil {
		c.tx.sql.Uses("line " + id)
		c.unmatched[id] = f.unmatched
	}
	if c.unmatched[id] == nil {
		c.unmatched[id] = &UnmatchedLine{ID: id, Source: g.Line.Source, SKU: g.Line.SKU, Vendor: g.Line.Vendor, VendorID: g.Line.ID, State: LineOpen}
	}
	return c.tx.miss(c.unmatched[id], g)
}

// move moves the stock of one ticket. A count that was made after its cause has included the goods, and is corrected.
func (tx *Tx) move(s *shelf, m till.Move, key string, cause int64) error {
	if !s.ownStock {
		return nil
	}
	// The movement changes no level. It tells the order's page that nothing is left for a person to do, whenever the
	// article's stock is kept again.
	if s.Untracked {
		return tx.add(s, &m, key, cause)
	}
	m.Change = m.Quantity
	if m.Kind == till.Sold {
		m.Change = m.Quantity.Neg()
	}
	if err := tx.add(s, &m, key, cause); err != nil {
		return err
	}
	if cause > s.countedSeq {
		return nil
	}
	m.Kind, m.Change = till.Counted, m.Change.Neg()
	if err := tx.add(s, &m, outbox.Key("in count", key), cause); err != nil {
		return err
	}
	return tx.setOff(*s, m, cause)
}
