package stock

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/fold"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// KeepsStock reports whether the levels in this database count. They don't while a real warehouse gets the tickets.
func (tx *Tx) KeepsStock() (bool, error) {
	warehouse, err := tx.Target(outbox.LedgerInventory)
	return !warehouse.Real(), err
}

// shelf is an article with its level, whether that is shown or not.
type shelf struct {
	till.Article
	id         string // never changes; its movements and its vendors' ids are kept under it
	level      money.Amount
	countedSeq int64
	addedSeq   int64
	ownStock   bool // no real warehouse keeps the stock
	shown      bool // its level counts: the stock is our own, and the article is tracked
}

// show gives the article its level, if that counts.
func (s *shelf) show() {
	s.shown = s.ownStock && !s.Untracked
	if s.shown {
		s.Stock, s.Low = new(s.level), s.IsLow(s.level)
	}
}

const (
	// fieldColumns are the names of till.ArticleFields in their order (TestColumnsAreTheFields). They are written out so that
	// each query is a constant, which the tests of plans and of both dialects can find.
	fieldColumns = `sku, name, price, currency, minimum, unit, tax_rate, barcodes, archived, cost, department, first_tax_rate, untracked`

	isOwnStock     = `NOT EXISTS (SELECT 1 FROM targets WHERE targets.name = '` + outbox.LedgerInventory + `' AND mode = 'real')`
	selectArticles = `SELECT id, former_codes, stock, counted_seq, added_seq, ` + isOwnStock + `, ` + fieldColumns + ` FROM articles`
)

var articleFields = till.ArticleFields()

// storedField is a field of an article as a row has it. A flag's column is an integer.
type storedField struct {
	text string
	flag bool
}

func scanShelf(scan func(...any) error, s *shelf) error {
	var former, level string
	stored := make([]storedField, len(articleFields))
	into := make([]any, 0, 6+len(articleFields))
	into = append(into, &s.id, &former, &level, &s.countedSeq, &s.addedSeq, &s.ownStock)
	for i, f := range articleFields {
		if f.Kind == till.FlagField {
			into = append(into, &stored[i].flag)
		} else {
			into = append(into, &stored[i].text)
		}
	}
	if err := scan(into...); err != nil {
		return err
	}
	if err := s.load(stored, former, level); err != nil {
		return fmt.Errorf("read the article %q: %w", s.SKU, err)
	}
	s.show()
	return nil
}

func (s *shelf) load(stored []storedField, former, level string) (err error) {
	for i, f := range articleFields {
		text := stored[i].text
		if f.Kind == till.FlagField {
			text = strconv.FormatBool(stored[i].flag)
		}
		if err := f.Load(&s.Article, text); err != nil {
			return err
		}
	}
	s.level, err = money.Parse(level)
	if err != nil {
		return err
	}
	if former == "[]" {
		return nil
	}
	return json.Unmarshal([]byte(former), &s.FormerCodes)
}

func scanArticle(scan func(...any) error, a *till.Article) error {
	var s shelf
	err := scanShelf(scan, &s)
	*a = s.Article
	return err
}

func optional(text string) (*money.Amount, error) {
	if text == "" {
		return nil, nil
	}
	a, err := money.Parse(text)
	return &a, err
}

func textOf(a *money.Amount) string {
	if a == nil {
		return ""
	}
	return a.String()
}

func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

const sqlArticle = selectArticles + ` WHERE sku = $1`

// Article returns the article with a present or former code, byte for byte.
func (tx *Tx) Article(sku string) (till.Article, bool, error) {
	s, found, err := tx.shelf(sku)
	return s.Article, found, err
}

func (tx *Tx) shelf(sku string) (shelf, bool, error) {
	s, found, err := db.First(tx.sql, sqlArticle, []any{sku}, scanShelf)
	if err != nil {
		return s, false, err
	}
	if found {
		return s, true, nil
	}
	coded, err := db.Collect(tx.sql, sqlArticlesCoded, []any{till.IndexKey(sku)}, scanShelf)
	for _, s := range coded {
		if slices.Contains(s.FormerCodes, sku) {
			return s, true, err
		}
	}
	return shelf{}, false, err
}

const (
	sqlArticlesIn = selectArticles + ` WHERE sku IN (SELECT value FROM json_each($1, '$'))`
	// By the primary key of article_codes.
	sqlArticlesOnceIn = selectArticles + ` WHERE sku /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/
	(SELECT c.sku FROM article_codes AS c WHERE c.code /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT value FROM json_each($1, '$')) /*SQLite*/ /*PostgreSQL )*/)
	/*SQLite*/ /*PostgreSQL )*/ ORDER BY sku`
)

// ArticlesWith returns the articles of those codes that are an article's present or former one.
func (tx *Tx) ArticlesWith(skus []string) (map[string]till.Article, error) {
	skus = slices.DeleteFunc(append([]string{}, skus...), func(sku string) bool { return strings.ContainsRune(sku, 0) })
	var present, once []till.Article
	read := func(into *[]till.Article, text string, codes []string) func() error {
		return func() (err error) {
			list, _ := json.Marshal(codes) // texts always can be
			*into, err = db.Collect(tx.sql, text, []any{string(list)}, scanArticle)
			return err
		}
	}
	err := tx.sql.Together(read(&present, sqlArticlesIn, skus), read(&once, sqlArticlesOnceIn, indexKeys(skus)))
	bySKU := make(map[string]till.Article, len(present))
	for _, a := range once {
		for _, code := range a.FormerCodes {
			if slices.Contains(skus, code) {
				bySKU[code] = a
			}
		}
	}
	for _, a := range present {
		bySKU[a.SKU] = a
	}
	return bySKU, err
}

// RefuseCode refuses a quantity or an amount that is an article's code or barcode. With a decimal, as "10001.0", it is none.
func RefuseCode(tx *Tx, number till.Typed) error {
	if !number.MayBeCode() {
		return nil
	}
	coded, err := tx.ArticlesCoded(string(number))
	if err == nil && len(coded) > 0 {
		err = number.AsScan()
	}
	return err
}

// ArticleFilter chooses a page of articles, in the order of their names.
type ArticleFilter struct {
	Words      string // each stands somewhere in the name, with or without hyphens; the first four count
	Department string // "" is any
	Low        bool
	Archived   bool   // list the archived ones instead
	After      string // the code of the last article of the page before
	Limit      int
}

const (
	unmarkedName = `replace(replace(replace(name_fold, '-', ''), '''', ''), '’', '')`
	// A long word is found across spaces, as "cocacola" is in "Coca Cola". A short one is not, or "sal" would find "papas al horno".
	articlesAfter = ` (name_fold, sku) > (coalesce((SELECT a.name_fold FROM articles AS a WHERE a.sku = $1), ''), $1)
	AND ($3 = '' OR instr(replace(` + unmarkedName + `, CASE WHEN length($3) > 5 THEN ' ' ELSE '' END, ''), $3) > 0)
	AND ($4 = '' OR instr(replace(` + unmarkedName + `, CASE WHEN length($4) > 5 THEN ' ' ELSE '' END, ''), $4) > 0)
	AND ($5 = '' OR instr(replace(` + unmarkedName + `, CASE WHEN length($5) > 5 THEN ' ' ELSE '' END, ''), $5) > 0)
	AND ($6 = '' OR instr(replace(` + unmarkedName + `, CASE WHEN length($6) > 5 THEN ' ' ELSE '' END, ''), $6) > 0)
	AND archived = $7 ORDER BY name_fold, sku LIMIT $2`
	// By articles_by_name, which is all that is read of an article that does not match. PostgreSQL would plan IN as a join.
	sqlArticles = selectArticles + ` WHERE sku /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT sku FROM articles WHERE` + articlesAfter + `)
	/*SQLite*/ /*PostgreSQL )*/ ORDER BY name_fold, sku`
	// By articles_low.
	sqlLowArticles = selectArticles + ` WHERE low = 1 AND (department || '' = $8 OR $8 = '') AND` + articlesAfter
	// By articles_by_department.
	sqlDepartmentsArticles = selectArticles + ` WHERE sku /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/
	(SELECT sku FROM articles WHERE department <> '' AND department = $8 AND` + articlesAfter + `) /*SQLite*/ /*PostgreSQL )*/ ORDER BY name_fold, sku`
)

// unmarked takes from the words of a search what unmarkedName takes from a name. People type neither hyphens nor apostrophes.
var unmarked = strings.NewReplacer("-", "", "'", "", "’", "")

// Articles lists a page of articles. None is low while a real warehouse keeps the stock.
func (tx *Tx) Articles(f ArticleFilter) ([]till.Article, error) {
	words := append(strings.Fields(unmarked.Replace(fold.Name(f.Words))), "", "", "", "")
	args := []any{f.After, f.Limit, words[0], words[1], words[2], words[3], bit(f.Archived)}
	if !f.Low && f.Department != "" {
		return db.Collect(tx.sql, sqlDepartmentsArticles, append(args, f.Department), scanArticle)
	}
	if !f.Low {
		return db.Collect(tx.sql, sqlArticles, args, scanArticle)
	}
	all, err := db.Collect(tx.sql, sqlLowArticles, append(args, f.Department), scanArticle)
	return slices.DeleteFunc(all, func(a till.Article) bool { return !a.Low }), err
}

// Without statistics PostgreSQL would take `archived = 0` for rare, and sort all articles.
const sqlArticlesCurrency = `SELECT currency FROM (SELECT currency FROM articles WHERE archived < 1 ORDER BY sku LIMIT 25) AS sample
	GROUP BY currency ORDER BY count(*) DESC, currency LIMIT 1`

// ArticlesCurrency is the currency of the shop's articles, or "" if it has none for sale. It is the commonest among
// the first few, so that a stray article in another currency does not change it.
func (tx *Tx) ArticlesCurrency() (c till.Currency, err error) {
	_, err = tx.sql.Find(sqlArticlesCurrency, nil, (*string)(&c))
	return c, err
}

// By the primary key, and stock_moves_sku.
const sqlNeverStocked = `SELECT a.sku FROM articles AS a WHERE a.sku IN (SELECT value FROM json_each($1, '$'))
	AND (SELECT 1 FROM stock_moves AS m WHERE m.sku = a.id LIMIT 1) IS NULL`

// NeverStocked returns those of some present codes whose article has never had a level, a count or any other movement.
func (tx *Tx) NeverStocked(skus []string) ([]string, error) {
	if len(skus) == 0 {
		return nil, nil
	}
	list, _ := json.Marshal(skus) // texts always can be
	return db.Collect(tx.sql, sqlNeverStocked, []any{string(list)}, db.ScanText)
}

// By articles_by_name.
const sqlNamesake = selectArticles + ` WHERE name_fold = $1 AND archived < 1 AND sku <> $2 LIMIT 1`

// Namesake returns an article for sale that has a name in any spelling, other than the one with a code.
func Namesake(tx *Tx, name, sku string) (till.Article, bool, error) {
	return db.First(tx.sql, sqlNamesake, []any{fold.Name(name), sku}, scanArticle)
}
