package stock

import (
	"encoding/json"
	"strings"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
)

// SoldAs is a line that was sold some time ago.
type SoldAs struct {
	SKU   string
	Key   string               // of the ticket that takes it from the stock
	Names func() (Line, error) // nil if the SKU is its only name
}

const (
	sqlMovedArticles = `SELECT move_key, sku FROM stock_moves WHERE move_key IN (SELECT value FROM json_each($1, '$'))`
	sqlIDsOfCodes    = `SELECT sku, id FROM articles WHERE sku IN (SELECT value FROM json_each($1, '$'))`
)

// pairs reads a query that maps some texts to others.
func (tx *Tx) pairs(query string, texts []string) (map[string]string, error) {
	all := map[string]string{}
	list, _ := json.Marshal(append([]string{}, texts...)) // texts always can be
	err := tx.sql.Each(query, []any{string(list)}, func(scan func(...any) error) error {
		var from, to string
		err := scan(&from, &to)
		all[from] = to
		return err
	})
	return all, err
}

// IDsOfCodes maps the present codes of articles to their ids.
func IDsOfCodes(tx *Tx, skus []string) (map[string]string, error) {
	return tx.pairs(sqlIDsOfCodes, skus)
}

// IDsOfSold returns the id of each line's article, or "". The article that the line has moved comes first, since a code may
// have passed to another meanwhile.
func IDsOfSold(tx *Tx, lines []SoldAs) ([]string, error) {
	if len(lines) == 0 {
		return nil, nil
	}
	var keys, skus []string
	for _, l := range lines {
		keys, skus = append(keys, l.Key), append(skus, l.SKU)
	}
	var moved, coded map[string]string
	err := tx.sql.Together(
		func() (err error) { moved, err = tx.pairs(sqlMovedArticles, keys); return err },
		func() (err error) { coded, err = IDsOfCodes(tx, skus); return err })
	if err != nil {
		return nil, err
	}
	return db.Map(tx.sql, lines, func(l SoldAs) (id string, err error) {
		if moved[l.Key] != "" {
			return moved[l.Key], nil
		}
		if coded[l.SKU] != "" {
			return coded[l.SKU], nil
		}
		names := Line{SKU: l.SKU}
		if l.Names != nil {
			if names, err = l.Names(); err != nil {
				return "", err
			}
		}
		f, err := tx.find(names)
		if err != nil {
			return "", err
		}
		if !f.found {
			return "", nil
		}
		return f.shelf.id, nil
	})
}

// ArticlesOfSold returns the article of each line as it is now, archived or not. It is the zero value for a line that has none.
func ArticlesOfSold(tx *Tx, lines []SoldAs) ([]till.Article, error) {
	ids, err := IDsOfSold(tx, lines)
	if err != nil {
		return nil, err
	}
	return db.Map(tx.sql, ids, func(id string) (till.Article, error) {
		s, _, err := tx.shelfByID(id)
		return s.Article, err
	})
}

// Former is an article as it was when an order was decided. It has only its currency, cost, department and taxes.
type Former struct {
	ID string // "" if the line named no article then
	till.Article
}

// It finds no article that is younger than the order. Adding an article does not have older orders summed again, so they
// would count for it only after a recount.
const (
	sqlFormer = `SELECT a.currency, coalesce((SELECT k.cost FROM cost_corrections AS k WHERE k.article = $1
	AND k.cost_seq = ` + costSeqAt + ` ORDER BY k.seq DESC LIMIT 1), f.cost, a.cost), ` + restOfFormer
	sqlFormerUncorrected = `SELECT a.currency, coalesce(f.cost, a.cost), ` + restOfFormer

	restOfFormer = `coalesce(f.department, a.department),
	coalesce(f.tax_rate, a.tax_rate), coalesce(f.first_tax_rate, a.first_tax_rate)
	FROM articles AS a LEFT JOIN former_articles AS f ON f.article = a.id
	AND f.last_order = (SELECT min(last_order) FROM former_articles WHERE article = $1 AND last_order >= $2) WHERE a.id = $1 AND +a.added_seq < $2`
)

func scanFormer(scan func(...any) error, a *till.Article) error {
	var cost, rate, firstRate string
	err := scan((*string)(&a.Currency), &cost, &a.Department, &rate, &firstRate)
	if err != nil {
		return err
	}
	if a.Cost, err = optional(cost); err != nil {
		return err
	}
	if a.TaxRate, err = money.Parse(rate); err != nil {
		return err
	}
	a.FirstTaxRate, err = money.Parse(firstRate)
	return err
}

// AsOfOrder returns the article of each line of the order with a sequence number.
func AsOfOrder(tx *Tx, lines []SoldAs, seq int64) ([]Former, error) {
	return asOfOrder(tx, sqlFormer, lines, seq)
}

// AsOfOrderUncorrected is AsOfOrder for a database from before costs could be corrected, which lacks their tables.
func AsOfOrderUncorrected(tx *Tx, lines []SoldAs, seq int64) ([]Former, error) {
	return asOfOrder(tx, sqlFormerUncorrected, lines, seq)
}

func asOfOrder(tx *Tx, query string, lines []SoldAs, seq int64) ([]Former, error) {
	ids, err := IDsOfSold(tx, lines)
	if err != nil {
		return nil, err
	}
	return db.Map(tx.sql, ids, func(id string) (f Former, err error) {
		if id == "" {
			return f, nil
		}
		var existed bool
		f.Article, existed, err = db.First(tx.sql, query, []any{id, seq}, scanFormer)
		if existed {
			f.ID = id
		}
		return f, err
	})
}

// ArticleLabel is what a report shows of an article.
type ArticleLabel struct {
	ID, SKU, Name, Department string
	Currency                  till.Currency
	Unit                      till.Unit
	Archived                  bool
}

// A report reads all articles, and the driver takes longer for each further column than the database for a row. So the
// fields come as one text. Only the last may have a tab.
const sqlLabels = `SELECT CAST(archived AS TEXT) || $1 || currency || $1 || unit || $1 || id || $1 || sku || $1 || department || $1 || name FROM articles`

func (a *ArticleLabel) read(text string) {
	var archived string
	for _, field := range []*string{&archived, (*string)(&a.Currency), (*string)(&a.Unit), &a.ID, &a.SKU, &a.Department} {
		*field, text, _ = strings.Cut(text, "\t")
	}
	a.Archived, a.Name = archived != "0", text
}

// ArticleLabels lists all articles, in no order.
func (tx *Tx) ArticleLabels() ([]ArticleLabel, error) {
	texts, err := db.Collect(tx.sql, sqlLabels, []any{"\t"}, db.ScanText)
	if err != nil {
		return nil, err
	}
	labels := make([]ArticleLabel, len(texts))
	for i, text := range texts {
		labels[i].read(text)
	}
	return labels, nil
}

// By articles_by_id.
const sqlLabelsOf = sqlLabels + ` WHERE id IN (SELECT value FROM json_each($2, '$'))`

// ArticleLabelsOf returns the labels of the articles with these ids.
func (tx *Tx) ArticleLabelsOf(ids []string) (map[string]ArticleLabel, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	list, _ := json.Marshal(ids) // texts always can be
	texts, err := db.Collect(tx.sql, sqlLabelsOf, []any{"\t", string(list)}, db.ScanText)
	labels := make(map[string]ArticleLabel, len(texts))
	for _, text := range texts {
		var label ArticleLabel
		label.read(text)
		labels[label.ID] = label
	}
	return labels, err
}

const sqlCodesOnSale = `SELECT id, sku FROM articles WHERE id IN (SELECT value FROM json_each($1, '$')) AND +archived = 0`

// CodesOnSale maps the ids of articles that are not archived to their present codes.
func CodesOnSale(tx *Tx, ids []string) (map[string]string, error) {
	return tx.pairs(sqlCodesOnSale, ids)
}
