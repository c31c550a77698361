package stock

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/schema/fold"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// ArticleChange is an article that has passed till.ArticleForm.Article. The Stock of a new one is its first count, or nil.
// It is renamed if Was has another code.
type ArticleChange struct {
	till.Article
	Was *till.Article // nil for a new one

	VendorID till.VendorID // replaces the id that an import has given it at that vendor; the zero value changes none
	TakesID  bool          // orders have taught that id to another article, which loses it
}

// PutArticle adds, replaces or renames an article, and leaves its stock as it is. The form may name it by a former code.
// It returns the article that stands, or a *till.Refusal before anything is written.
func (tx *Tx) PutArticle(f till.ArticleForm, who string) (_ till.Article, added bool, err error) {
	c, err := tx.changeOf(f)
	if err != nil {
		return c.Article, false, err
	}
	if err := tx.spellDepartment(&c); err != nil {
		return c.Article, false, err
	}
	if err := tx.checkCodes(c); err != nil {
		return c.Article, false, err
	}
	if err := tx.put([]ArticleChange{c}, who); err != nil {
		return c.Article, false, err
	}
	if err := outbox.LogAs(tx.outboxTx, who, outbox.LogArticleSet, c.SKU, textOf(c.Price)+" "+string(c.Currency)); err != nil {
		return c.Article, false, err
	}
	if err := tx.matchByCodes(c.Article); err != nil {
		return c.Article, false, err
	}
	a, _, err := tx.Article(c.SKU)
	return a, c.Was == nil, err
}

func (tx *Tx) changeOf(f till.ArticleForm) (c ArticleChange, err error) {
	was, known, err := tx.Article(f.SKU)
	if err != nil {
		return c, err
	}
	if known {
		f.SKU = cmp.Or(f.NewSKU, was.SKU)
		c.Was = &was
		c.Article, err = f.Over(was)
		c.KeepCodes(was, func(code string) bool { return slices.Contains(f.ForgetCodes, code) })
		return c, err
	}
	if f.NewSKU != "" {
		return c, till.Refuse(till.NoArticle, f.SKU, "", "no article has the code %.100q, so none can be renamed", f.SKU)
	}
	currency, err := tx.ArticlesCurrency()
	if err != nil {
		return c, err
	}
	c.Article, err = f.Article(currency)
	return c, err
}

func (c ArticleChange) renames() bool { return c.Was != nil && c.Was.SKU != c.SKU }

// checkCodes refuses an article that a scan could not tell from another, and a new code that an archived one has.
func (tx *Tx) checkCodes(c ArticleChange) error {
	taken := func(code string, other till.Article) error {
		return till.Refuse(till.CodeTaken, other.Name, code, "%q is the code or a barcode of %q (%s) already", code, other.Name, other.SKU)
	}
	own := c.SKU
	if c.renames() {
		own = c.Was.SKU
		other, has, err := engine.First(tx.sql, sqlArticle, []any{c.SKU}, scanArticle)
		if err != nil {
			return err
		}
		if has {
			return taken(c.SKU, other)
		}
	}
	if c.Archived {
		return nil
	}
	for _, code := range c.Codes() {
		others, err := tx.shelvesCoded(code)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(others, func(other shelf) bool { return other.SKU != own && other.HasCode(code) }); i >= 0 {
			return taken(code, others[i].Article)
		}
	}
	return nil
}

const (
	sqlPutArticles = `INSERT INTO articles (sku, sku_key, name, name_fold, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, low, counted_seq,
	id, former_codes, added_seq, cost, department, untracked, first_tax_rate)
	SELECT value ->> 0, value ->> 1, value ->> 2, value ->> 3, value ->> 4, value ->> 5, value ->> 6, value ->> 7, value ->> 8, value ->> 9,
	CAST(value ->> 10 AS BIGINT), value ->> 11, CAST(value ->> 12 AS BIGINT), CAST(value ->> 13 AS BIGINT),
	value ->> 14, value ->> 15, CAST(value ->> 16 AS BIGINT), value ->> 17, value ->> 18, CAST(value ->> 19 AS BIGINT), value ->> 20` + engine.InRows + `
	ON CONFLICT (sku) DO UPDATE SET name = excluded.name, name_fold = excluded.name_fold, barcodes = excluded.barcodes, unit = excluded.unit, price = excluded.price,
	currency = excluded.currency, tax_rate = excluded.tax_rate, minimum = excluded.minimum, archived = excluded.archived, low = excluded.low,
	former_codes = excluded.former_codes, cost = excluded.cost, department = excluded.department, untracked = excluded.untracked,
	first_tax_rate = excluded.first_tax_rate`
	sqlDropRenamed = `DELETE FROM articles WHERE sku IN (SELECT value ->> 0` + engine.InRows + `)`
	sqlDropCodes   = `DELETE FROM article_codes WHERE (code, sku) IN (SELECT value ->> 0, value ->> 1` + engine.InRows + `)`
	sqlPutCodes    = `INSERT INTO article_codes (code, sku) SELECT value ->> 0, value ->> 1` + engine.InRows
	sqlFirstCounts = `INSERT INTO stock_moves (` + moveColumns + `, move_key, cause_seq) SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, 'counted',
	value ->> 2, value ->> 2, '', '', $2, $3, value ->> 3, CAST(value ->> 0 AS BIGINT)` + engine.InRows
)

// put is the only writer of articles and their codes. It changes the level of no article that exists.
func (tx *Tx) put(changes []ArticleChange, who string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	var shelves []shelf
	for some := range slices.Chunk(changes, engine.RowsAtOnce) {
		more, err := tx.shelvesOf(some, seq)
		if err != nil {
			return err
		}
		shelves = append(shelves, more...)
	}
	var renamed, dropped, coded [][]string
	for _, c := range changes {
		if c.renames() {
			renamed = append(renamed, []string{c.Was.SKU})
		}
		before, after := codeRows(c.Was), codeRows(&c.Article)
		if !slices.EqualFunc(before, after, slices.Equal) {
			dropped, coded = append(dropped, before...), append(coded, after...)
		}
	}
	// Rows go before any comes, since a code or a barcode may pass to another article.
	if err := tx.sql.ExecRows(sqlDropRenamed, renamed); err != nil {
		return err
	}
	if err := tx.sql.ExecRows(sqlDropCodes, dropped); err != nil {
		return err
	}
	for from := 0; from < len(changes); from += engine.RowsAtOnce {
		to := min(from+engine.RowsAtOnce, len(changes))
		if err := tx.putRows(changes[from:to], shelves[from:to], who); err != nil {
			return err
		}
	}
	slices.SortFunc(coded, slices.Compare)
	if err := tx.sql.ExecRows(sqlPutCodes, coded); err != nil {
		return err
	}
	return tx.putIDs(changes, shelves, seq)
}

// codeRows are an article's rows in article_codes. An archived one leaves its barcodes and former codes to others.
func codeRows(a *till.Article) (rows [][]string) {
	if a != nil && !a.Archived {
		for _, key := range indexKeys(slices.Concat(a.Barcodes, a.FormerCodes)) {
			rows = append(rows, []string{key, a.SKU})
		}
	}
	return rows
}

func (tx *Tx) putRows(changes []ArticleChange, shelves []shelf, who string) (err error) {
	var articles, counts [][]string
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	for i, c := range changes {
		s := shelves[i]
		if c.Was == nil && c.Stock != nil && !c.Untracked {
			s.level = c.Stock.Short()
			s.countedSeq, err = tx.sql.Seq()
			if err != nil {
				return err
			}
			counts = append(counts, []string{number(s.countedSeq), s.id, s.level.String(), outbox.Key("first count", s.id)})
		}
		barcodes, _ := json.Marshal(c.Barcodes) // texts always can be
		former, _ := json.Marshal(append([]string{}, c.FormerCodes...))
		articles = append(articles, []string{c.SKU, till.IndexKey(c.SKU), c.Name, fold.Name(c.Name), string(barcodes), string(c.Unit), textOf(c.Price), string(c.Currency),
			c.TaxRate.String(), textOf(c.Minimum), number(bit(c.Archived)), s.level.String(), number(bit(c.IsLow(s.level))), number(s.countedSeq),
			s.id, string(former), number(s.addedSeq), textOf(c.Cost), c.Department, number(bit(c.Untracked)), c.FirstTaxRate.String()})
	}
	if err := tx.sql.ExecRows(sqlPutArticles, articles); err != nil {
		return err
	}
	return tx.sql.ExecRows(sqlFirstCounts, counts, who, tx.Now())
}

const (
	sqlLevels   = `SELECT sku, id, stock, counted_seq, added_seq FROM articles WHERE sku IN (SELECT value ->> 0` + engine.InRows + `)`
	sqlTakenIDs = `SELECT id FROM articles WHERE id IN (SELECT value ->> 0` + engine.InRows + `)`
)

// shelvesOf gives each change what no change sets: its id, and its level as sales have left it. seq is the change's number.
func (tx *Tx) shelvesOf(changes []ArticleChange, seq int64) ([]shelf, error) {
	var known, fresh [][]string
	for _, c := range changes {
		if c.Was != nil {
			known = append(known, []string{c.Was.SKU})
		} else {
			fresh = append(fresh, []string{c.SKU})
		}
	}
	bySKU := map[string]shelf{}
	err := tx.sql.Each(sqlLevels, []any{engine.RowList(known)}, func(scan func(...any) error) (err error) {
		var s shelf
		var level string
		if err := scan(&s.SKU, &s.id, &level, &s.countedSeq, &s.addedSeq); err != nil {
			return err
		}
		s.level, err = money.Parse(level)
		bySKU[s.SKU] = s
		return err
	})
	if err != nil {
		return nil, err
	}
	taken, err := engine.Collect(tx.sql, sqlTakenIDs, []any{engine.RowList(fresh)}, engine.ScanText)
	if err != nil {
		return nil, err
	}
	shelves := make([]shelf, len(changes))
	for i, c := range changes {
		switch {
		case c.Was != nil:
			shelves[i] = bySKU[c.Was.SKU]
		case slices.Contains(taken, c.SKU): // it was the first code of an article that has another by now
			shelves[i] = shelf{id: fmt.Sprintf("%s #%d", c.SKU, seq), addedSeq: seq}
		default:
			shelves[i] = shelf{id: c.SKU, addedSeq: seq}
		}
	}
	return shelves, nil
}

const (
	// By article_ids_of. An import has one vendor for each sheet, so few statements serve all rows.
	sqlDropImportedIDs = `DELETE FROM article_ids WHERE article IN (SELECT value ->> 0` + engine.InRows + `) AND vendor || '' = $2 AND source = ''`
	sqlDropTakenIDs    = `DELETE FROM article_ids WHERE vendor = $2 AND vendor_id IN (SELECT value ->> 0` + engine.InRows + `)`
	sqlPutImportedIDs  = `INSERT INTO article_ids (vendor, vendor_id, source, article, seq) SELECT $2, value ->> 0, '', value ->> 1, CAST($3 AS BIGINT)` + engine.InRows + `
	ON CONFLICT (vendor, vendor_id, source) DO UPDATE SET article = excluded.article, seq = excluded.seq`
)

// putIDs writes the ids that an import gives.
func (tx *Tx) putIDs(changes []ArticleChange, shelves []shelf, seq int64) error {
	replaced, taken, given := map[string][][]string{}, map[string][][]string{}, map[string][][]string{}
	for i, c := range changes {
		v := c.VendorID
		if v.ID == "" {
			continue
		}
		given[v.Vendor] = append(given[v.Vendor], []string{v.ID, shelves[i].id})
		if c.Was != nil {
			replaced[v.Vendor] = append(replaced[v.Vendor], []string{shelves[i].id})
		}
		if c.TakesID {
			taken[v.Vendor] = append(taken[v.Vendor], []string{v.ID})
		}
	}
	for _, vendor := range slices.Sorted(maps.Keys(given)) {
		if err := tx.sql.ExecRows(sqlDropImportedIDs, replaced[vendor], vendor); err != nil {
			return err
		}
		if err := tx.sql.ExecRows(sqlDropTakenIDs, taken[vendor], vendor); err != nil {
			return err
		}
		if err := tx.sql.ExecRows(sqlPutImportedIDs, given[vendor], vendor, seq); err != nil {
			return err
		}
	}
	return nil
}
