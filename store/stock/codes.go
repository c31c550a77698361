package stock

import (
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
)

// indexKeys are the different keys under which some codes are stored, sorted.
func indexKeys(codes []string) []string {
	keys := make([]string, len(codes))
	for i, code := range codes {
		keys[i] = till.IndexKey(code)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// By the primary key of article_codes, and articles_by_key. While there are few articles, PostgreSQL would read all by `archived = 0`.
const sqlArticlesCoded = selectArticles + ` WHERE archived + 0 = 0 AND sku /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/
	(SELECT sku FROM article_codes WHERE code = $1 UNION ALL SELECT sku FROM articles WHERE sku_key = $1) /*SQLite*/ /*PostgreSQL )*/ ORDER BY sku LIMIT 20`

// shelvesCoded finds the articles for sale that have a code, or else those that have one like it. An older file may have
// both forms of a UPC as two articles, so the form that was given comes first and the other is not asked for then.
func (tx *Tx) shelvesCoded(code string) ([]shelf, error) {
	var alike []shelf
	for _, key := range till.IndexKeys(code) {
		stored, err := db.Collect(tx.sql, sqlArticlesCoded, []any{key}, scanShelf)
		if err != nil {
			return nil, err
		}
		var same []shelf
		for _, s := range stored {
			if s.HasCode(code) {
				same = append(same, s)
			} else if s.HasCodeLike(code) {
				alike = append(alike, s)
			}
		}
		if len(same) > 0 {
			return same, nil
		}
	}
	return alike, nil
}

// ArticlesCoded returns the articles with a scanned or typed code or barcode. More than one is a doubt for the cashier.
func (tx *Tx) ArticlesCoded(code string) ([]till.Article, error) {
	shelves, err := tx.shelvesCoded(code)
	if err != nil {
		return nil, err
	}
	all := []till.Article{}
	for _, s := range shelves {
		if s.SKU == code {
			return []till.Article{s.Article}, nil
		}
		all = append(all, s.Article)
	}
	return all, nil
}

// article_codes has no archived article, so this reads them all. The text search only narrows them down.
const sqlArchivedWithKey = selectArticles + ` WHERE archived = 1
	AND (sku_key = $1 OR instr(upper(barcodes), $1) > 0 OR instr(upper(former_codes), $1) > 0) ORDER BY sku LIMIT 200`

// ArchivedCoded returns the archived articles with a scanned or typed code or barcode.
func ArchivedCoded(tx *Tx, code string) ([]till.Article, error) {
	found, err := db.Map(tx.sql, till.IndexKeys(code), func(key string) ([]till.Article, error) {
		return db.Collect(tx.sql, sqlArchivedWithKey, []any{key}, scanArticle)
	})
	return slices.DeleteFunc(slices.Concat(found...), func(a till.Article) bool { return !a.HasCode(code) && !a.HasCodeLike(code) }), err
}

// MeantCode is the code that a scanner has meant by a text that names no article, if it and the computer have different
// keyboard layouts. It is "" unless that is an article's code or a whole barcode.
func (tx *Tx) MeantCode(text string) (string, error) {
	for _, code := range till.Retyped(text) {
		if till.IsBarcode(code) {
			return code, nil
		}
		coded, err := tx.shelvesCoded(code)
		if err != nil {
			return "", err
		}
		if len(coded) > 0 {
			return code, nil
		}
	}
	return "", nil
}

const (
	sqlDropAllCodes    = `DELETE FROM article_codes`
	sqlArticlesToIndex = selectArticles + ` WHERE sku > $1 ORDER BY sku LIMIT 1000`
)

// ReindexCodes makes article_codes anew from the articles.
func ReindexCodes(tx *Tx) error {
	if _, err := tx.sql.Exec(sqlDropAllCodes); err != nil {
		return err
	}
	for after := ""; ; {
		shelves, err := db.Collect(tx.sql, sqlArticlesToIndex, []any{after}, scanShelf)
		if err != nil {
			return err
		}
		if len(shelves) == 0 {
			return nil
		}
		var rows [][]string
		for _, s := range shelves {
			rows = append(rows, codeRows(&s.Article)...)
			after = s.SKU
		}
		if err := tx.sql.ExecRows(sqlPutCodes, rows); err != nil {
			return err
		}
	}
}
