package stock

import (
	"strings"

	"comanda/schema/till"
	"comanda/store/db"
)

// leastBarcodeDigits are those of an EAN-8. Many lists have the barcode as the article's code, and no other.
const leastBarcodeDigits = 8

// Unlabelled reports whether an article has nothing to scan. It is the twin of isUnlabelled.
func Unlabelled(a till.Article) bool {
	codeIsBarcode := len(a.SKU) >= leastBarcodeDigits && strings.Trim(a.SKU, "0123456789") == ""
	return len(a.Barcodes) == 0 && !codeIsBarcode
}

const (
	// isUnlabelled is the predicate of the index articles_unlabelled, word for word.
	isUnlabelled    = `archived < 1 AND barcodes = '[]' AND (length(sku) < 8 OR ltrim(sku, '0123456789') <> '')`
	sqlUnlabelled   = selectArticles + ` WHERE ` + isUnlabelled + ` ORDER BY department, name_fold LIMIT $1`
	sqlUnlabelledOf = selectArticles + ` WHERE ` + isUnlabelled + ` AND department = $2 ORDER BY name_fold LIMIT $1`
)

// UnlabelledArticles lists the first articles that have nothing to scan. The department "" stands for all.
func UnlabelledArticles(tx *Tx, department string, limit int) ([]till.Article, error) {
	if department == "" {
		return db.Collect(tx.sql, sqlUnlabelled, []any{limit}, scanArticle)
	}
	return db.Collect(tx.sql, sqlUnlabelledOf, []any{limit, department}, scanArticle)
}
