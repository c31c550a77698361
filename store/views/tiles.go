package views

import (
	"slices"
	"time"

	"comanda/schema/till"
	"comanda/store/stock"
)

const (
	// lately is the time whose sales order the tiles.
	lately = 14 * 24 * time.Hour
	// mostRanked is how many best sellers are looked at, over all departments.
	mostRanked = 200
	// mostUnlabelled and mostLabelled bound the two kinds of first tiles. A cashier can scan the second kind.
	mostUnlabelled, mostLabelled = 48, 12
)

// FirstTiles are the articles that a cashier is likeliest to tap, the likeliest first: those without a barcode that sell,
// the best sellers with one, and the others without. The department "" stands for all. An article may stand twice.
func (tx *Tx) FirstTiles(department string) ([]till.Article, error) {
	ranked, err := tx.BestSold(tx.Now()-lately.Milliseconds(), mostRanked)
	if err != nil {
		return nil, err
	}
	shelves := stock.In(tx.outboxTx)
	articles, err := shelves.ArticlesWith(ranked)
	if err != nil {
		return nil, err
	}
	var unlabelled, labelled []till.Article
	for _, sku := range ranked {
		a, known := articles[sku]
		isShown := known && !a.Archived && (department == "" || a.Department == department)
		if !isShown {
			continue
		}
		if stock.Unlabelled(a) {
			unlabelled = append(unlabelled, a)
		} else {
			labelled = append(labelled, a)
		}
	}
	others, err := stock.UnlabelledArticles(shelves, department, mostUnlabelled)
	return slices.Concat(unlabelled[:min(len(unlabelled), mostUnlabelled)], labelled[:min(len(labelled), mostLabelled)], others), err
}
