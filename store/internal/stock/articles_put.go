package stock

import (
	"encoding/json"
	"slices"

	"comanda/schema/fold"
	"comanda/schema/till"
	"comanda/store/internal/engine"
)

const (
	sqlPutArticle = `INSERT INTO articles (sku, sku_key, name, name_fold, barcodes, unit, price, currency, tax_rate, minimum, archived, stock, low, counted_seq)
	VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, '0', $12, 0)
	ON CONFLICT (sku) DO UPDATE SET name = excluded.name, name_fold = excluded.name_fold, barcodes = excluded.barcodes, unit = excluded.unit, price = excluded.price,
	currency = excluded.currency, tax_rate = excluded.tax_rate, minimum = excluded.minimum, archived = excluded.archived, low = excluded.low`
	sqlDropCode = `DELETE FROM article_codes WHERE code = $1 AND sku = $2`
	sqlPutCode  = `INSERT INTO article_codes (code, sku) VALUES ($1, $2) ON CONFLICT (code) DO UPDATE SET sku = excluded.sku`
)

// PutArticle adds or replaces an article, and leaves its stock as it is. It returns the article that stands, or a
// *till.Refusal before anything is written.
func (tx *Tx) PutArticle(f till.ArticleForm, who string) (_ till.Article, added bool, err error) {
	was, known, err := engine.First(tx.sql, sqlArticle, []any{f.SKU}, scanShelf)
	if err == nil && !known {
		was.Currency, err = tx.ArticlesCurrency()
	}
	if err != nil {
		return was.Article, false, err
	}
	a, err := f.Article(was.Currency)
	if err == nil && !a.Archived {
		err = tx.checkCodes(a)
	}
	if err != nil {
		return a, false, err
	}
	barcodes, _ := json.Marshal(a.Barcodes) // texts always can be
	if _, err := tx.sql.Exec(sqlPutArticle, a.SKU, till.CodeKey(a.SKU), a.Name, fold.Name(a.Name), string(barcodes), string(a.Unit), textOf(a.Price),
		string(a.Currency), a.TaxRate.String(), textOf(a.Minimum), bit(a.Archived), bit(a.IsLow(was.level))); err != nil {
		return a, false, err
	}
	for _, code := range was.Barcodes {
		if _, err := tx.sql.Exec(sqlDropCode, till.CodeKey(code), a.SKU); err != nil {
			return a, false, err
		}
	}
	for _, code := range a.Barcodes {
		if a.Archived { // its barcodes are free for others
			break
		}
		if _, err := tx.sql.Exec(sqlPutCode, till.CodeKey(code), a.SKU); err != nil {
			return a, false, err
		}
	}
	if err := tx.Log(who, "article set", a.SKU, textOf(a.Price)+" "+string(a.Currency)); err != nil {
		return a, false, err
	}
	a, _, err = tx.Article(a.SKU)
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
