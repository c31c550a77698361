package stock

import (
	"cmp"
	"errors"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
)

// CostSource is how an article came by a cost. It is "" for an article's first cost, and for one from an older release.
type CostSource string

// The sources of costs.
const (
	CostByDelivery CostSource = "delivery"
	CostByEdit     CostSource = "edit"
	CostByImport   CostSource = "import"
	CostByTax      CostSource = "tax" // a new rate has changed the cost without tax
)

// ArticleCost is a cost that an article has had.
type ArticleCost struct {
	Seq         int64            `json:"seq"`  // 0 for the first; that of a delivery is its movement's
	Cost        money.Amount     `json:"cost"` // without tax, as last corrected
	Currency    till.Currency    `json:"currency"`
	Source      CostSource       `json:"source,omitempty"`
	Who         string           `json:"who,omitempty"`
	At          int64            `json:"at,omitzero"`
	IsPresent   bool             `json:"present"`
	Corrections []CostCorrection `json:"corrections,omitempty"` // oldest first

	// Article has this cost, and the currency and tax rates of that time.
	Article till.Article `json:"-"`
}

// costSeqAt names the cost that the article with the id $1 had at the sequence number $2. By the primary key.
const costSeqAt = `coalesce((SELECT max(c.seq) FROM article_costs AS c WHERE c.article = $1 AND c.seq <= $2), 0)`

const sqlEndCosts = `INSERT INTO article_costs (article, seq, source, who, at, former_cost, former_currency, former_tax_rate, former_first_tax_rate)
	SELECT value ->> 0, CAST($2 AS BIGINT), $3, $4, CAST($5 AS BIGINT), value ->> 1, value ->> 2, value ->> 3, value ->> 4` + db.InRows

// endCosts records that some articles have a new cost from a sequence number on. It takes the rows of endedCost.
func (tx *Tx) endCosts(rows [][]string, seq int64, source CostSource, who string) error {
	return tx.sql.ExecRows(sqlEndCosts, rows, seq, string(source), who, tx.Now())
}

func endedCost(id string, was till.Article) []string {
	return []string{id, textOf(was.Cost), string(was.Currency), was.TaxRate.String(), was.FirstTaxRate.String()}
}

func endedCosts(changes []ArticleChange, shelves []shelf) (rows [][]string) {
	for i, c := range changes {
		if c.Was == nil {
			continue
		}
		keepsCost := textOf(c.Was.Cost) == textOf(c.Cost) && c.Was.Currency == c.Currency
		if !keepsCost {
			rows = append(rows, endedCost(shelves[i].id, *c.Was))
		}
	}
	return rows
}

// costChange is a row of article_costs.
type costChange struct {
	seq, at int64
	source  CostSource
	who     string
	former  till.Article // only its cost, currency and tax rates
}

// Both by the primary key.
const (
	selectCostChanges    = `SELECT seq, at, source, who, former_cost, former_currency, former_tax_rate, former_first_tax_rate FROM article_costs`
	sqlCostChangesBefore = selectCostChanges + ` WHERE article = $1 AND seq < $2 ORDER BY seq DESC LIMIT $3`
	sqlNextCostChange    = selectCostChanges + ` WHERE article = $1 AND seq >= $2 ORDER BY seq LIMIT 1`
)

func scanCostChange(scan func(...any) error, c *costChange) error {
	var cost, rate, firstRate string
	if err := scan(&c.seq, &c.at, (*string)(&c.source), &c.who, &cost, (*string)(&c.former.Currency), &rate, &firstRate); err != nil {
		return err
	}
	var faults [3]error
	c.former.Cost, faults[0] = optional(cost)
	c.former.TaxRate, faults[1] = money.Parse(rate)
	c.former.FirstTaxRate, faults[2] = money.Parse(firstRate)
	return errors.Join(faults[:]...)
}

// ArticleCosts lists the costs that the article with a code has had, newest first, below a sequence number; 0 means all.
// Times without a cost count towards the limit and are left out. older is where the next page begins, or 0.
func (tx *Tx) ArticleCosts(sku string, before int64, limit int) (costs []ArticleCost, older int64, err error) {
	s, known, err := tx.shelf(sku)
	if err != nil {
		return nil, 0, err
	}
	if !known {
		return nil, 0, nil
	}
	return tx.costsOf(s, below(before), limit)
}

func (tx *Tx) costsOf(s shelf, before int64, limit int) (costs []ArticleCost, older int64, err error) {
	var changes, next []costChange
	var corrections []CostCorrection
	err = tx.sql.Together(
		db.CollectInto(&changes, tx.sql, sqlCostChangesBefore, []any{s.id, before, limit}, scanCostChange),
		db.CollectInto(&next, tx.sql, sqlNextCostChange, []any{s.id, before}, scanCostChange),
		db.CollectInto(&corrections, tx.sql, sqlCorrectionsOf, []any{s.id}, scanCorrection))
	if err != nil {
		return nil, 0, err
	}
	if len(changes) < limit {
		changes = append(changes, costChange{}) // the first cost has no row
	}
	var end *costChange // has the figures of the cost before it
	if len(next) > 0 {
		end = &next[0]
	}
	for i, change := range changes {
		a := s.Article
		if end != nil {
			a.Cost = end.former.Cost
			a.Currency = end.former.Currency
			a.TaxRate = end.former.TaxRate
			a.FirstTaxRate = end.former.FirstTaxRate
		}
		cost := ArticleCost{Seq: change.seq, Currency: a.Currency, Source: change.source, Who: change.who, At: change.at, IsPresent: end == nil}
		for _, c := range corrections {
			if c.CostSeq == change.seq {
				cost.Corrections = append(cost.Corrections, c)
				a.Cost = &c.Is
			}
		}
		if a.Cost != nil {
			cost.Cost = *a.Cost
			cost.Article = a
			costs = append(costs, cost)
		}
		end = &changes[i]
	}
	return costs, changes[len(changes)-1].seq, nil
}

// By the primary keys, articles_by_id and cost_corrections_of.
const sqlCostsOfMoves = `SELECT m.seq, coalesce(
	(SELECT k.cost FROM cost_corrections AS k WHERE k.article = m.sku
		AND k.cost_seq = coalesce((SELECT max(c.seq) FROM article_costs AS c WHERE c.article = m.sku AND c.seq <= m.seq), 0) ORDER BY k.seq DESC LIMIT 1),
	(SELECT c.former_cost FROM article_costs AS c WHERE c.article = m.sku AND c.seq > m.seq ORDER BY c.seq LIMIT 1),
	(SELECT a.cost FROM articles AS a WHERE a.id = m.sku), '')
	FROM stock_moves AS m WHERE m.seq IN (SELECT value FROM json_each($1))`

// CostsOfMoves maps the Seq of some movements to the cost that their article had then, as last corrected, or to nil.
func (tx *Tx) CostsOfMoves(moves []till.Move) (map[int64]*money.Amount, error) {
	if len(moves) == 0 {
		return nil, nil
	}
	costs := map[int64]*money.Amount{}
	var seqs []int64
	for _, m := range moves {
		seqs = append(seqs, m.Seq)
	}
	err := tx.sql.Each(sqlCostsOfMoves, []any{db.IDList(seqs)}, func(scan func(...any) error) error {
		var seq int64
		var text string
		scanned := scan(&seq, &text)
		cost, parsed := optional(text)
		costs[seq] = cost
		return cmp.Or(scanned, parsed)
	})
	return costs, err
}
