package stock

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/fold"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// ArticleChange is an article that has passed till.ArticleForm.Article. The Stock of a new one is its first count, or nil.
type ArticleChange struct {
	till.Article
	Was *till.Article // nil for a new one
}

// PutArticle adds or replaces an article, and leaves its stock as it is. It returns the article that stands, or a
// *till.Refusal before anything is written.
func (tx *Tx) PutArticle(f till.ArticleForm, who string) (_ till.Article, added bool, err error) {
	var c ArticleChange
	was, known, err := tx.Article(f.SKU)
	if known {
		c.Was = &was
	} else if err == nil {
		was.Currency, err = tx.ArticlesCurrency()
	}
	if err == nil {
		c.Article, err = f.Article(was.Currency)
	}
	if err == nil && !c.Archived {
		err = tx.checkCodes(c.Article)
	}
	if err == nil {
		err = tx.put([]ArticleChange{c}, who)
	}
	if err == nil {
		err = outbox.LogAs(tx.outboxTx, who, outbox.LogArticleSet, c.SKU, textOf(c.Price)+" "+string(c.Currency))
	}
	if err != nil {
		return c.Article, false, err
	}
	a, _, err := tx.Article(c.SKU)
	return a, !known, err
}

// checkCodes refuses an article that a scan could not tell from another.
func (tx *Tx) checkCodes(a till.Article) error {
	for _, code := range append([]string{a.SKU}, a.Barcodes...) {
		others, err := engine.Collect(tx.sql, sqlArticlesCoded, []any{till.CodeKey(code)}, scanArticle)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(others, func(other till.Article) bool { return other.SKU != a.SKU }); i >= 0 {
			return till.Refuse(till.CodeTaken, others[i].Name, code, "%q is the code or a barcode of %q (%s) already", code, others[i].Name, others[i].SKU)
		}
	}
	return nil
}

const sqlArticleSetSince = `SELECT 1 FROM operator_log WHERE seq > $1 AND act IN ('` + string(outbox.LogArticleSet) + `', '` + string(outbox.LogArticlesImported) + `') LIMIT 1`

// ImportArticles writes the changes of a list. The caller has compared it with all articles, codes included, outside this
// transaction, since sales wait for it. mark is the StockMark from before that. If an article was set since, nothing is
// written and done is false.
func (tx *Tx) ImportArticles(changes []ArticleChange, mark int64, who string) (done bool, err error) {
	if stale, err := tx.sql.Find(sqlArticleSetSince, []any{mark}, new(int64)); err != nil || stale {
		return false, err
	}
	changes = slices.Clone(changes) // in the order of the tables' keys, far fewer pages are written
	slices.SortFunc(changes, func(a, b ArticleChange) int { return strings.Compare(a.SKU, b.SKU) })
	if err := tx.put(changes, who); err != nil {
		return false, err
	}
	return true, tx.LogAct(outbox.OperatorAct{Who: who, Code: outbox.LogArticlesImported, Detail: fmt.Sprintf("%d new or changed", len(changes)),
		Args: outbox.Says("articles", "changed", fmt.Sprint(len(changes)))})
}

const (
	sqlPutArticles = `INSERT INTO articles (sku, sku_key, name, name_fold, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, low, counted_seq)
	SELECT value ->> 0, value ->> 1, value ->> 2, value ->> 3, value ->> 4, value ->> 5, value ->> 6, value ->> 7, value ->> 8, value ->> 9,
	CAST(value ->> 10 AS BIGINT), value ->> 11, CAST(value ->> 12 AS BIGINT), CAST(value ->> 13 AS BIGINT)` + engine.InRows + `
	ON CONFLICT (sku) DO UPDATE SET name = excluded.name, name_fold = excluded.name_fold, barcodes = excluded.barcodes, unit = excluded.unit, price = excluded.price,
	currency = excluded.currency, tax_rate = excluded.tax_rate, minimum = excluded.minimum, archived = excluded.archived, low = excluded.low`
	sqlDropCodes   = `DELETE FROM article_codes WHERE code IN (SELECT value ->> 0` + engine.InRows + `)`
	sqlPutCodes    = `INSERT INTO article_codes (code, sku) SELECT value ->> 0, value ->> 1` + engine.InRows
	sqlFirstCounts = `INSERT INTO stock_moves (` + moveColumns + `, move_key, cause_seq) SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, 'counted',
	value ->> 2, value ->> 2, '', '', $2, $3, value ->> 3, CAST(value ->> 0 AS BIGINT)` + engine.InRows
	sqlLevels = `SELECT sku, stock FROM articles WHERE sku IN (SELECT value ->> 0` + engine.InRows + `)`
)

// put is the only writer of articles and their codes. It changes the level of no article that exists.
func (tx *Tx) put(changes []ArticleChange, who string) error {
	var dropped, coded [][]string
	for some := range slices.Chunk(changes, engine.RowsAtOnce) {
		if err := tx.putRows(some, who); err != nil {
			return err
		}
		for _, c := range some {
			if before, after := codeRows(c.Was), codeRows(&c.Article); !slices.EqualFunc(before, after, slices.Equal) {
				dropped, coded = append(dropped, before...), append(coded, after...)
			}
		}
	}
	slices.SortFunc(coded, slices.Compare)
	if err := tx.sql.ExecRows(sqlDropCodes, dropped); err != nil { // first, since a barcode may pass to another article
		return err
	}
	return tx.sql.ExecRows(sqlPutCodes, coded)
}

// codeRows are an article's rows in article_codes. An archived one leaves its barcodes to others.
func codeRows(a *till.Article) (rows [][]string) {
	if a != nil && !a.Archived {
		for _, code := range a.Barcodes {
			rows = append(rows, []string{till.CodeKey(code), a.SKU})
		}
	}
	return rows
}

func (tx *Tx) putRows(changes []ArticleChange, who string) error {
	levels, err := tx.levels(changes)
	if err != nil {
		return err
	}
	var articles, counts [][]string
	for _, c := range changes {
		level, counted := levels[c.SKU], "0"
		if c.Was == nil && c.Stock != nil {
			seq, err := tx.sql.Seq()
			if err != nil {
				return err
			}
			level, counted = c.Stock.Short(), strconv.FormatInt(seq, 10)
			counts = append(counts, []string{counted, c.SKU, level.String(), outbox.Key("first count", c.SKU)})
		}
		barcodes, _ := json.Marshal(c.Barcodes) // texts always can be
		articles = append(articles, []string{c.SKU, till.CodeKey(c.SKU), c.Name, fold.Name(c.Name), string(barcodes), string(c.Unit), textOf(c.Price), string(c.Currency),
			c.TaxRate.String(), textOf(c.Minimum), strconv.FormatInt(bit(c.Archived), 10), level.String(), strconv.FormatInt(bit(c.IsLow(level)), 10), counted})
	}
	if err := tx.sql.ExecRows(sqlPutArticles, articles); err != nil {
		return err
	}
	return tx.sql.ExecRows(sqlFirstCounts, counts, who, tx.Now())
}

// levels reads the levels of the articles that exist, since sales have gone on.
func (tx *Tx) levels(changes []ArticleChange) (map[string]money.Amount, error) {
	known, levels := [][]string{}, map[string]money.Amount{}
	for _, c := range changes {
		if c.Was != nil {
			known = append(known, []string{c.SKU})
		}
	}
	return levels, tx.sql.Each(sqlLevels, []any{engine.RowList(known)}, func(scan func(...any) error) (bad error) {
		var sku, level string
		err := scan(&sku, &level)
		levels[sku], bad = money.Parse(level)
		return cmp.Or(err, bad)
	})
}
