package stock

import (
	"cmp"
	"math"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

const (
	moveColumns = `seq, sku, kind, quantity, change, order_id, note, who, at`
	// A movement is kept under its article's id, and shown with the present code.
	selectMoves = `SELECT seq, coalesce((SELECT a.sku FROM articles AS a WHERE a.id = m.sku), m.sku), kind, quantity, change, order_id, note, who, at, cost, price,
	adds_to, corrects FROM stock_moves AS m`

	sqlInsertMove = `INSERT INTO stock_moves (` + moveColumns + `, move_key, cause_seq, cost, price, adds_to, corrects)
	VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15) ON CONFLICT (move_key) DO NOTHING`
	sqlSetLevel = `UPDATE articles SET stock = $2, low = $3, counted_seq = $4 WHERE sku = $1`
)

func scanMove(scan func(...any) error, m *till.Move) error {
	var quantity, change, cost, price string
	var faults [5]error
	faults[0] = scan(&m.Seq, &m.SKU, (*string)(&m.Kind), &quantity, &change, &m.OrderID, &m.Note, &m.Who, &m.At, &cost, &price, &m.AddsTo, &m.Corrects)
	m.Quantity, faults[1] = money.Parse(quantity)
	m.Change, faults[2] = money.Parse(change)
	m.Cost, faults[3] = optional(cost)
	m.Price, faults[4] = optional(price)
	return cmp.Or(faults[:]...)
}

// add is the only writer of a level beside an import's first count. A key moves stock once. cause is when it happened on the shelf; 0 is now.
func (tx *Tx) add(s *shelf, m *till.Move, key string, cause int64) (err error) {
	if m.Seq, err = tx.sql.Seq(); err != nil {
		return err
	}
	m.At, m.Change = tx.Now(), m.Change.Short()
	n, err := tx.sql.Exec(sqlInsertMove, m.Seq, s.id, string(m.Kind), m.Quantity.String(), m.Change.String(), m.OrderID, m.Note, m.Who, m.At, key, cmp.Or(cause, m.Seq),
		textOf(m.Cost), textOf(m.Price), m.AddsTo, m.Corrects)
	if err != nil || n == 0 {
		return err
	}
	s.level = s.level.Add(m.Change).Short()
	_, err = tx.sql.Exec(sqlSetLevel, s.SKU, s.level.String(), bit(s.IsLow(s.level)), s.countedSeq)
	return err
}

// StockMark is the present place in the sequence of all changes. A count names the mark at which the shelf was counted.
func (tx *Tx) StockMark() (int64, error) { return tx.sql.CommittedSeq() }

const sqlMoveByKey = selectMoves + ` WHERE move_key = $1`

// StockMoved returns the movement that the ticket with a key has made, if it has made one.
func (tx *Tx) StockMoved(key string) (till.Move, bool, error) {
	return db.First(tx.sql, sqlMoveByKey, []any{key}, scanMove)
}

// MoveStock books a person's word on an article's stock, once for its id. It returns the movement that stands, or a
// *till.Refusal before anything is written.
func (tx *Tx) MoveStock(sku string, act till.StockAction, who string) (m till.Move, added bool, err error) {
	s, known, err := tx.shelf(sku)
	if err != nil {
		return m, false, err
	}
	if !known {
		return m, false, till.Refuse(till.NoArticle, sku, "", "no article has the code %.100q", sku)
	}
	key := outbox.Key("by hand", s.id, act.ID)
	first, repeat, err := tx.repeatedMove(key, act, s.Article)
	if err != nil {
		return first, false, err
	}
	if repeat {
		return first, false, nil
	}
	if err := s.checkKept(); err != nil {
		return m, false, err
	}
	if m, err = act.Move(s.Article); err != nil {
		return m, false, err
	}
	m.Who = who
	if err := RefuseCode(tx, act.Quantity); err != nil {
		return m, false, err
	}
	if err := RefuseCode(tx, act.Price); err != nil {
		return m, false, err
	}
	switch m.Kind {
	case till.Counted:
		err = tx.bookCount(&s, &m, key, act)
	case till.Lost:
		err = tx.bookLoss(&s, &m, key)
	default:
		err = tx.bookDelivery(&s, &m, key)
	}
	return m, err == nil, err
}

func (tx *Tx) bookLoss(s *shelf, m *till.Move, key string) error {
	if err := tx.add(s, m, key, 0); err != nil {
		return err
	}
	return tx.beginDifference(*s, *m, ofLoss)
}

func (tx *Tx) bookDelivery(s *shelf, m *till.Move, key string) error {
	if err := tx.add(s, m, key, 0); err != nil {
		return err
	}
	// A cost that is typed again is a figure of its own, so that correcting it leaves the earlier sales alone.
	if m.Cost != nil {
		if err := tx.endCosts([][]string{endedCost(s.id, s.Article)}, m.Seq, CostByDelivery, m.Who); err != nil {
			return err
		}
	}
	return tx.takeCostAndPrice(s.Article, *m)
}

// checkKept refuses an article whose level does not count.
func (s shelf) checkKept() error {
	switch {
	case s.Untracked:
		return till.Refuse(till.NoStockKept, s.Name, "", "no stock is kept of %q: change that, or its cost and price, in the article itself", s.Name)
	case !s.shown:
		return till.Refuse(till.HasWarehouse, "", "", "your warehouse keeps the stock, so change it there")
	}
	return nil
}

// repeatedMove returns the movement that an act has made before, and refuses another act with its id. The article may have
// changed since, so the act is read as for one that takes any quantity.
func (tx *Tx) repeatedMove(key string, act till.StockAction, a till.Article) (first till.Move, repeat bool, err error) {
	a.Unit = till.Kilo
	asked, malformed := act.Move(a)
	if malformed != nil { // it was never booked, and the caller refuses it
		return first, false, nil
	}
	first, repeat, err = tx.StockMoved(key)
	if err != nil {
		return first, false, err
	}
	if repeat && !asked.Repeats(first) {
		return first, false, till.Refuse(till.IDReused, "", "", "the id %q is that of another movement of this article: a new one needs an id of its own", act.ID)
	}
	return first, repeat, nil
}

const sqlSetCostAndPrice = `UPDATE articles SET cost = $2, price = $3 WHERE sku = $1`

// takeCostAndPrice gives an article what has come with a delivery. The cost is the last one, and no average: an average
// needs a stock that is right, which few small shops have.
func (tx *Tx) takeCostAndPrice(a till.Article, m till.Move) error {
	cost, price := cmp.Or(m.Cost, a.Cost), cmp.Or(m.Price, a.Price)
	if till.SamePrice(cost, a.Cost) && till.SamePrice(price, a.Price) {
		return nil
	}
	if _, err := tx.sql.Exec(sqlSetCostAndPrice, a.SKU, textOf(cost), textOf(price)); err != nil {
		return err
	}
	return outbox.LogAs(tx.outboxTx, m.Who, outbox.LogArticleSet, a.SKU, textOf(price)+" "+string(a.Currency))
}

// By stock_moves_sku. No movement is written before its cause.
const sqlMovesAfter = `SELECT ` + moveColumns + `, cost, price, adds_to, corrects FROM stock_moves WHERE sku = $1 AND seq > $2 AND cause_seq > $2`

// count gives a count its change, and returns its mark. The level becomes the quantity that was counted, and all that has
// happened on the shelf since the mark. Tickets from before the mark that still wait are set off by Carried.
func (tx *Tx) count(s *shelf, m *till.Move, given *int64) (int64, error) {
	mark, err := tx.sql.Seq()
	if err != nil {
		return 0, err
	}
	if given != nil {
		mark = min(max(*given, 1), mark)
	}
	if mark < s.countedSeq {
		return 0, s.countedSince()
	}
	since, err := db.Collect(tx.sql, sqlMovesAfter, []any{s.id, mark}, scanMove)
	m.Change, s.countedSeq = m.Quantity.Sub(s.level), mark
	for _, later := range since {
		m.Change = m.Change.Add(later.Change)
	}
	return mark, err
}

// By stock_moves_sku.
const sqlMoves = selectMoves + ` WHERE m.sku = (SELECT id FROM articles WHERE sku = $1) AND seq < $2 ORDER BY seq DESC LIMIT $3`

// below is the bound of a page that begins below a sequence number, or with 0 at the newest row.
func below(seq int64) int64 { return cmp.Or(seq, math.MaxInt64) }

// StockMoves lists the movements of the article with a present code, newest first, below a sequence number; 0 means all.
func (tx *Tx) StockMoves(sku string, before int64, limit int) ([]till.Move, error) {
	return db.Collect(tx.sql, sqlMoves, []any{sku, below(before), limit}, scanMove)
}

// By the primary key. The second bound keeps an old mark from reading the movements of years.
const sqlMovesByHand = selectMoves + ` WHERE seq > $1 AND seq > (SELECT max(seq) FROM stock_moves) - 100000
	AND kind = $2 AND order_id = '' ORDER BY seq DESC LIMIT $3`

// StockMovesByHand lists the recent movements of one kind that people have entered after a mark, newest first.
func (tx *Tx) StockMovesByHand(kind till.MoveKind, mark int64, limit int) ([]till.Move, error) {
	return db.Collect(tx.sql, sqlMovesByHand, []any{mark, string(kind), limit}, scanMove)
}
