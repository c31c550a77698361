package stock

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/fold"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// ArticleChange is an article as a till.ArticlePatch has left it. The Stock of a new one is its first count, or nil. It is
// renamed if Was has another code.
type ArticleChange struct {
	till.Article
	Was *till.Article // nil for a new one

	// FirstCountMark makes Stock the first count of a known article, which NeverStocked has named. It is the StockMark from
	// before that question, or 0 for no count. What was sold since then comes off it, and a later count stands in its place.
	FirstCountMark int64

	VendorID till.VendorID // replaces the id that an import has given it at that vendor; the zero value changes none
	TakesID  bool          // orders have taught that id to another article, which loses it
}

// PutArticle is PatchArticle for a whole form.
func (tx *Tx) PutArticle(f till.ArticleForm, who string) (_ till.Article, added bool, err error) {
	return tx.PatchArticle(f.SKU, f.Patch(), who)
}

// PatchArticle changes the article with a present or former code, or adds one. Its stock stays as it is. It returns the
// article that stands, or a *till.Refusal before anything is written.
func (tx *Tx) PatchArticle(sku string, p till.ArticlePatch, who string) (_ till.Article, added bool, err error) {
	c, err := tx.changeOf(sku, p)
	if err != nil {
		return c.Article, false, err
	}
	if err := tx.spellDepartment(&c); err != nil {
		return c.Article, false, err
	}
	if err := tx.checkCodes(c); err != nil {
		return c.Article, false, err
	}
	if err := tx.put([]ArticleChange{c}, CostByEdit, who); err != nil {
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

func (tx *Tx) changeOf(sku string, p till.ArticlePatch) (c ArticleChange, err error) {
	was, known, err := tx.Article(sku)
	if err != nil {
		return c, err
	}
	if known {
		c.Was = &was
		c.Article, err = p.Apply(was)
		return c, err
	}
	if _, renames := p.Get(till.FieldSKU); renames {
		return c, till.Refuse(till.NoArticle, sku, "", "no article has the code %.100q, so none can be renamed", sku)
	}
	currency, err := tx.ArticlesCurrency()
	if err != nil {
		return c, err
	}
	c.Article, err = p.New(sku, currency)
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
		other, has, err := db.First(tx.sql, sqlArticle, []any{c.SKU}, scanArticle)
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

// SQLPutArticles adds or replaces the rows that articleRow makes. It is exported for the tests that prepare every statement.
var SQLPutArticles = putArticlesSQL()

// rowColumn is a column in a row of SQLPutArticles.
type rowColumn struct {
	name      string
	isInteger bool
	isFixed   bool // a known article keeps it
}

// derivedColumns follow an article's fields in its row.
var derivedColumns = []rowColumn{
	{name: "sku_key", isFixed: true},
	{name: "name_fold"},
	{name: "former_codes"},
	{name: "stock", isFixed: true},
	{name: "low", isInteger: true},
	{name: "counted_seq", isInteger: true, isFixed: true},
	{name: "id", isFixed: true},
	{name: "added_seq", isInteger: true, isFixed: true},
}

func putArticlesSQL() string {
	var columns []rowColumn
	for _, f := range articleFields {
		columns = append(columns, rowColumn{name: f.Name, isInteger: f.Kind == till.FlagField, isFixed: f.Name == till.FieldSKU})
	}
	var names, values, updates []string
	for i, c := range append(columns, derivedColumns...) {
		value := fmt.Sprintf("value ->> %d", i)
		if c.isInteger {
			value = "CAST(" + value + " AS BIGINT)"
		}
		names = append(names, c.name)
		values = append(values, value)
		if !c.isFixed {
			updates = append(updates, c.name+" = excluded."+c.name)
		}
	}
	return fmt.Sprintf(putArticlesForm, strings.Join(names, ", "), strings.Join(values, ", "), strings.Join(updates, ", "))
}

// articleRow has the values of an article's fields, and then those of derivedColumns.
func articleRow(a *till.Article, s shelf) []string {
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	row := make([]string, 0, len(articleFields)+len(derivedColumns))
	for _, f := range articleFields {
		text := f.Text(a)
		if f.Kind == till.FlagField {
			text = number(bit(text == "true"))
		}
		row = append(row, text)
	}
	former, _ := json.Marshal(append([]string{}, a.FormerCodes...)) // texts always can be
	return append(row, till.IndexKey(a.SKU), fold.Name(a.Name), string(former), s.level.String(), number(bit(a.IsLow(s.level))),
		number(s.countedSeq), s.id, number(s.addedSeq))
}

const (
	putArticlesForm = `INSERT INTO articles (%s) SELECT %s` + db.InRows + ` ON CONFLICT (sku) DO UPDATE SET %s`

	sqlDropRenamed = `DELETE FROM articles WHERE sku IN (SELECT value ->> 0` + db.InRows + `)`
	sqlDropCodes   = `DELETE FROM article_codes WHERE (code, sku) IN (SELECT value ->> 0, value ->> 1` + db.InRows + `)`
	sqlPutCodes    = `INSERT INTO article_codes (code, sku) SELECT value ->> 0, value ->> 1` + db.InRows
	sqlFirstCounts = `INSERT INTO stock_moves (` + moveColumns + `, move_key, cause_seq) SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, 'counted',
	value ->> 2, value ->> 3, '', '', $2, $3, value ->> 4, CAST(value ->> 5 AS BIGINT)` + db.InRows
)

// put writes whole articles and their codes. It changes a level only by a first count.
func (tx *Tx) put(changes []ArticleChange, source CostSource, who string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	var shelves []shelf
	for some := range slices.Chunk(changes, db.RowsAtOnce) {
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
	for from := 0; from < len(changes); from += db.RowsAtOnce {
		to := min(from+db.RowsAtOnce, len(changes))
		if err := tx.putRows(changes[from:to], shelves[from:to], who); err != nil {
			return err
		}
	}
	slices.SortFunc(coded, slices.Compare)
	if err := tx.sql.ExecRows(sqlPutCodes, coded); err != nil {
		return err
	}
	if err := tx.endCosts(endedCosts(changes, shelves), seq, source, who); err != nil {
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

func (tx *Tx) putRows(changes []ArticleChange, shelves []shelf, who string) error {
	var articles, counts [][]string
	var levels [][]any // of known articles
	for i := range changes {
		c := &changes[i]
		s := shelves[i]
		mayBeCounted := c.Was == nil || (c.FirstCountMark > 0 && s.countedSeq == 0)
		if mayBeCounted && c.Stock != nil && !c.Untracked {
			count, err := tx.firstCount(&s, c)
			if err != nil {
				return err
			}
			counts = append(counts, count)
			if c.Was != nil {
				levels = append(levels, []any{c.SKU, s.level.String(), bit(c.IsLow(s.level)), s.countedSeq})
			}
		}
		articles = append(articles, articleRow(&c.Article, s))
	}
	if err := tx.sql.ExecRows(SQLPutArticles, articles); err != nil {
		return err
	}
	if err := tx.sql.ExecEach(sqlSetLevel, levels); err != nil {
		return err
	}
	return tx.sql.ExecRows(sqlFirstCounts, counts, who, tx.Now())
}

// firstCount gives a shelf the stock of a change, and returns the row of sqlFirstCounts. A known article counts as counted
// at its mark, so that its level does not depend on whether the relay or the import writes first.
func (tx *Tx) firstCount(s *shelf, c *ArticleChange) (row []string, err error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return nil, err
	}
	mark := cmp.Or(c.FirstCountMark, seq)
	m := till.Move{Quantity: c.Stock.Short(), Change: *c.Stock}
	if !s.level.IsZero() { // few have moved during the import, and the others are spared a query
		if _, err := tx.count(s, &m, &mark); err != nil {
			return nil, err
		}
	}
	s.countedSeq = mark
	s.level = s.level.Add(m.Change).Short()
	key := outbox.Key("first count", s.id)
	return []string{strconv.FormatInt(seq, 10), s.id, m.Quantity.String(), m.Change.Short().String(), key, strconv.FormatInt(mark, 10)}, nil
}

const (
	sqlLevels   = `SELECT sku, id, stock, counted_seq, added_seq FROM articles WHERE sku IN (SELECT value ->> 0` + db.InRows + `)`
	sqlTakenIDs = `SELECT id FROM articles WHERE id IN (SELECT value ->> 0` + db.InRows + `)`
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
	err := tx.sql.Each(sqlLevels, []any{db.RowList(known)}, func(scan func(...any) error) (err error) {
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
	taken, err := db.Collect(tx.sql, sqlTakenIDs, []any{db.RowList(fresh)}, db.ScanText)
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
	sqlDropImportedIDs = `DELETE FROM article_ids WHERE article IN (SELECT value ->> 0` + db.InRows + `) AND vendor || '' = $2 AND source = ''`
	sqlDropTakenIDs    = `DELETE FROM article_ids WHERE vendor = $2 AND vendor_id IN (SELECT value ->> 0` + db.InRows + `)`
	sqlPutImportedIDs  = `INSERT INTO article_ids (vendor, vendor_id, source, article, seq) SELECT $2, value ->> 0, '', value ->> 1, CAST($3 AS BIGINT)` + db.InRows + `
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
