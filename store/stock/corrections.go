package stock

import (
	"errors"
	"math"
	"strconv"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// CostCorrection is a correction of one of an article's costs. Both figures are without tax.
type CostCorrection struct {
	Seq     int64        `json:"seq"` // of its entry in the journal
	CostSeq int64        `json:"-"`
	Was     money.Amount `json:"was"`
	Is      money.Amount `json:"is"`
	Reason  string       `json:"reason"`
	Who     string       `json:"who"`
	At      int64        `json:"at"`
}

// By cost_corrections_of.
const sqlCorrectionsOf = `SELECT seq, cost_seq, was, cost, reason, who, at FROM cost_corrections WHERE article = $1 ORDER BY cost_seq, seq`

func scanCorrection(scan func(...any) error, c *CostCorrection) error {
	var was, is string
	if err := scan(&c.Seq, &c.CostSeq, &was, &is, &c.Reason, &c.Who, &c.At); err != nil {
		return err
	}
	var faults [2]error
	c.Was, faults[0] = money.Parse(was)
	c.Is, faults[1] = money.Parse(is)
	return errors.Join(faults[:]...)
}

// PlannedCorrection is a correction that nothing refuses.
type PlannedCorrection struct {
	Entry till.Entry // without its number
	shelf shelf
	cost  ArticleCost // if it is of a cost
	move  till.Move   // if it is of a quantity
}

// PlanCorrection checks a correction of the article with a code. It writes nothing, and may return a *till.Refusal.
func PlanCorrection(tx *Tx, sku string, c till.StockCorrection) (p PlannedCorrection, err error) {
	if c.Subject != till.OfCost && c.Subject != till.OfQuantity {
		return p, till.Refuse(till.BadRequest, string(c.Subject), "", "the subject must be cost or quantity")
	}
	s, known, err := tx.shelf(sku)
	if err != nil {
		return p, err
	}
	if !known {
		return p, till.Refuse(till.NoArticle, sku, "", "no article has the code %.100q", sku)
	}
	if err := RefuseCode(tx, c.Is); err != nil {
		return p, err
	}
	if c.Subject == till.OfCost {
		return tx.planCost(s, c)
	}
	return tx.planQuantity(s, c)
}

func (tx *Tx) planCost(s shelf, c till.StockCorrection) (PlannedCorrection, error) {
	p := PlannedCorrection{shelf: s}
	before := int64(math.MaxInt64)
	if c.Seq != nil && *c.Seq < before {
		before = *c.Seq + 1
	}
	costs, _, err := tx.costsOf(s, before, 1)
	if err != nil {
		return p, err
	}
	if len(costs) == 0 || (c.Seq != nil && costs[0].Seq != *c.Seq) {
		return p, till.Refuse(till.NotInHistory, s.Name, "", "%q has had no such cost: look at the list of its costs", s.Name)
	}
	p.cost = costs[0]
	p.Entry, err = c.Reckon(p.cost.Article, s.id, p.cost.Cost)
	return p, err
}

func (tx *Tx) planQuantity(s shelf, c till.StockCorrection) (PlannedCorrection, error) {
	p := PlannedCorrection{shelf: s}
	if c.Seq == nil {
		return p, till.Refuse(till.BadRequest, "", "", "name the delivery, loss or count by its seq")
	}
	if err := s.checkKept(); err != nil {
		return p, err
	}
	m, found, err := tx.correctedMove(s, *c.Seq)
	if err != nil {
		return p, err
	}
	if !found {
		return p, till.Refuse(till.NotInHistory, s.Name, "", "%q has no such delivery, loss or count: look at the list of its movements", s.Name)
	}
	p.move = m
	p.Entry, err = c.Reckon(s.Article, strconv.FormatInt(m.Seq, 10), m.Quantity)
	return p, err
}

const (
	// By the primary key.
	sqlTypedMove = selectMoves + ` WHERE seq = $2 AND m.sku || '' = $1 AND order_id = '' AND corrects = 0`
	// By stock_moves_sku.
	sqlMoveCorrections = selectMoves + ` WHERE m.sku = $1 AND seq > $2 AND corrects = $2`
)

// CorrectedMove returns a delivery, loss or count of the article with a code, with its Quantity as last corrected.
func (tx *Tx) CorrectedMove(sku string, seq int64) (till.Move, bool, error) {
	s, known, err := tx.shelf(sku)
	if err != nil {
		return till.Move{}, false, err
	}
	if !known {
		return till.Move{}, false, nil
	}
	return tx.correctedMove(s, seq)
}

func (tx *Tx) correctedMove(s shelf, seq int64) (till.Move, bool, error) {
	m, found, err := db.First(tx.sql, sqlTypedMove, []any{s.id, seq}, scanMove)
	if err != nil {
		return m, false, err
	}
	if !found {
		return m, false, nil
	}
	corrections, err := db.Collect(tx.sql, sqlMoveCorrections, []any{s.id, seq}, scanMove)
	for _, c := range corrections {
		m.Quantity = m.Quantity.Add(c.Quantity).Short()
	}
	return m, true, err
}

// BookCorrection carries out a plan, whose entry e is in the journal by now.
func BookCorrection(tx *Tx, p PlannedCorrection, e till.Entry) error {
	if e.Corrects.Subject == till.OfCost {
		return tx.correctCost(p.shelf, p.cost, e)
	}
	return tx.correctQuantity(p.shelf, p.move, e)
}

const sqlInsertCostCorrection = `INSERT INTO cost_corrections (seq, article, cost_seq, was, cost, reason, who, at) VALUES ($1, $2, $3, $4, $5, $6, $7, $8)`

// correctCost begins no new cost, so a second correction also reaches the sales between the two.
func (tx *Tx) correctCost(s shelf, cost ArticleCost, e till.Entry) error {
	err := tx.sql.Do(sqlInsertCostCorrection, e.Seq, s.id, cost.Seq, e.Corrects.Was.String(), e.Corrects.Is.String(), e.Note, e.Who, e.At)
	if err != nil {
		return err
	}
	if !cost.IsPresent {
		return nil
	}
	return tx.takeCostAndPrice(s.Article, till.Move{Cost: &e.Corrects.Is, Who: e.Who})
}

const sqlCauseOfMove = `SELECT cause_seq FROM stock_moves WHERE seq = $1`

// correctQuantity moves the level by the error. If a count has followed, the level is right already, and the error comes
// out of that count's difference instead.
func (tx *Tx) correctQuantity(s shelf, wrong till.Move, e till.Entry) error {
	var cause, count int64
	if _, err := tx.sql.Find(sqlCauseOfMove, []any{wrong.Seq}, &cause); err != nil {
		return err
	}
	isCountedSince, err := tx.sql.Find(sqlNextCount, []any{s.id, wrong.Seq, cause}, &count)
	if err != nil {
		return err
	}
	m := till.Move{Kind: wrong.Kind, Quantity: e.Corrects.Is.Sub(e.Corrects.Was).Short(), Corrects: wrong.Seq, Note: e.Note, Who: e.Who}
	change := m.Quantity
	if wrong.Kind == till.Lost {
		change = change.Neg()
	}
	if !isCountedSince {
		m.Change = change
	}
	if err := tx.add(&s, &m, outbox.Key("correction", e.Number.String()), cause); err != nil {
		return err
	}
	if err := tx.amendDifference(m.Seq, wrong.Seq, change); err != nil {
		return err
	}
	if !isCountedSince {
		return nil
	}
	return tx.amendDifference(m.Seq, count, change.Neg())
}

// By the primary keys and cost_corrections_of.
const (
	sqlAnyCorrection = `SELECT seq FROM cost_corrections ORDER BY seq LIMIT 1`
	sqlCorrectedSale = `SELECT k.cost FROM cost_corrections AS k WHERE k.article = $1 AND k.seq <= $3 AND k.cost_seq = coalesce((SELECT max(c.seq)
	FROM article_costs AS c WHERE c.article = $1 AND c.seq <= (SELECT o.seq FROM orders AS o WHERE o.order_id = $2)), 0) ORDER BY k.seq DESC LIMIT 1`
)

// HasCostCorrections reports whether any cost was ever corrected.
func HasCostCorrections(tx *Tx) (bool, error) { return tx.sql.Find(sqlAnyCorrection, nil, new(int64)) }

// CorrectedCost returns the cost that the corrections up to a sequence number give an article in an order, or nil.
func CorrectedCost(tx *Tx, articleID, orderID string, upTo int64) (*money.Amount, error) {
	var cost string
	if _, err := tx.sql.Find(sqlCorrectedSale, []any{articleID, orderID, upTo}, &cost); err != nil {
		return nil, err
	}
	return optional(cost)
}

// Reach says where to look for the sales that a correction of a cost changes.
type Reach struct {
	From  int64          // the cost's sequence number
	Costs []money.Amount // the sales have one of these
}

// ReachOf returns that of the correction in an entry.
func ReachOf(tx *Tx, e till.Entry) (r Reach, err error) {
	all, err := db.Collect(tx.sql, sqlCorrectionsOf, []any{e.Corrects.Of}, scanCorrection)
	for _, c := range all {
		if c.Seq == e.Seq {
			r.From = c.CostSeq
		}
	}
	for _, c := range all {
		if c.CostSeq == r.From && c.Seq <= e.Seq {
			r.Costs = append(r.Costs, c.Was)
		}
	}
	return r, err
}
