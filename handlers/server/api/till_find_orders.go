package api

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

// A line has the code of its day, which may have passed to another article since. So the till's search goes by the article
// that the line has sold.

// hit is an order that a search has found.
type hit struct {
	orderID string
	at      int64
	// ifItSold are the articles by whose codes the order was found. It is a hit only if it has sold one of them.
	ifItSold []till.Article
}

// ordersFor returns the order that a paper's number names, or else those that a text finds, newest first.
func ordersFor(tx *outbox.Tx, text string) (hits []hit, err error) {
	if text == "" {
		sales, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Sale, Limit: mostFound})
		for _, e := range sales {
			hits = append(hits, hit{orderID: e.OrderID})
		}
		return hits, err
	}
	paper, _, err := journal.In(tx).TillEntry(text)
	if err != nil {
		return nil, err
	}
	if paper.OrderID != "" {
		return []hit{{orderID: paper.OrderID}}, nil
	}

	var articles []till.Article
	var isID bool
	err = tx.Together(
		func() (err error) { articles, err = articlesMeant(tx, text); return err },
		func() (err error) { _, isID, err = shop.In(tx).Order(text); return err })
	if err != nil {
		return nil, err
	}
	var byText, byStock, byCodes []hit
	err = tx.Together(
		func() (err error) { byText, err = searchOrders(tx, text, nil); return err },
		func() (err error) { byStock, err = ordersThatMoved(tx, articles); return err },
		func() (err error) { byCodes, err = ordersWithCodesOf(tx, articles); return err })
	if err != nil {
		return nil, err
	}

	if isID {
		hits = append(hits, hit{orderID: text})
	}
	named := len(hits)
	for _, h := range slices.Concat(byText, byStock, byCodes) {
		if !slices.ContainsFunc(hits, func(other hit) bool { return other.orderID == h.orderID }) {
			hits = append(hits, h)
		}
	}
	slices.SortStableFunc(hits[named:], func(a, b hit) int { return cmp.Compare(b.at, a.at) })
	return hits[:min(len(hits), mostFound)], nil
}

// articlesMeant are those with a code, archived ones too, or else the first few with a name.
func articlesMeant(tx *outbox.Tx, text string) ([]till.Article, error) {
	var onSale, archived []till.Article
	err := tx.Together(
		func() (err error) { onSale, err = stock.In(tx).ArticlesCoded(text); return err },
		func() (err error) { archived, err = stock.ArchivedCoded(stock.In(tx), text); return err })
	if err != nil {
		return nil, err
	}
	coded := slices.Concat(onSale, archived)
	if len(coded) == 0 && strings.ContainsFunc(text, unicode.IsLetter) {
		return stock.In(tx).Articles(stock.ArticleFilter{Words: text, Limit: mostNamedArticles})
	}
	return coded, nil
}

func searchOrders(tx *outbox.Tx, text string, ifItSold []till.Article) (hits []hit, err error) {
	page, err := views.In(tx).ListOrders(views.OrderFilter{Text: text, Limit: mostFound})
	if err != nil {
		return nil, err
	}
	if len(page.Ignored) > 0 {
		return nil, nil
	}
	for _, row := range page.Rows {
		hits = append(hits, hit{orderID: row.OrderID, at: row.DecidedAt, ifItSold: ifItSold})
	}
	return hits, nil
}

// ordersThatMoved finds the newest sales of some articles in their stock movements, under whichever code they were sold.
func ordersThatMoved(tx *outbox.Tx, articles []till.Article) (hits []hit, err error) {
	moves, err := outbox.Map(tx, articles, func(a till.Article) ([]till.Move, error) { return stock.In(tx).StockMoves(a.SKU, 0, 2*mostFound) })
	for _, m := range slices.Concat(moves...) {
		if m.Kind == till.Sold && m.OrderID != "" {
			hits = append(hits, hit{orderID: m.OrderID, at: m.At})
		}
	}
	return hits, err
}

// ordersWithCodesOf also finds the sales that have moved no stock here. The index of orders knows no barcode.
func ordersWithCodesOf(tx *outbox.Tx, articles []till.Article) ([]hit, error) {
	var codes []string
	for _, a := range articles {
		codes = append(codes, a.SKU)
		codes = append(codes, a.FormerCodes...)
	}
	hits, err := outbox.Map(tx, codes, func(code string) ([]hit, error) { return searchOrders(tx, code, articles) })
	return slices.Concat(hits...), err
}

// read returns the hit's sale, in which the lines with a code are marked. It returns nil if that is no hit after all.
func (h hit) read(tx *outbox.Tx, code string) (*returnable, error) {
	sale, err := readReturnable(tx, h.orderID)
	if err != nil {
		return nil, err
	}
	if sale.orderID == "" {
		return nil, nil
	}
	if code == "" && h.ifItSold == nil {
		return &sale, nil
	}

	var skus []string
	for _, l := range sale.Lines {
		if l.SKU != "" {
			skus = append(skus, l.SKU)
		}
	}
	sold, err := shop.ArticlesSold(shop.In(tx), h.orderID, skus)
	if err != nil {
		return nil, err
	}
	isMeant := func(sku string) bool {
		return slices.ContainsFunc(h.ifItSold, func(a till.Article) bool { return a.SKU == sold[sku].SKU })
	}
	if h.ifItSold != nil && !slices.ContainsFunc(skus, isMeant) {
		return nil, nil
	}
	if code != "" {
		markLines(sale.Lines, sold, code)
	}
	return &sale, nil
}

// markLines marks the lines that were sold under a code, or else those whose article has it now, or else one like it.
func markLines(lines []returnableLine, sold map[string]till.Article, code string) {
	for _, hasCode := range []func(sku string) bool{
		func(sku string) bool { return till.CodeKey(sku) == till.CodeKey(code) },
		func(sku string) bool { return sold[sku].HasCode(code) },
		func(sku string) bool { return sold[sku].HasCodeLike(code) },
	} {
		isFound := false
		for i, l := range lines {
			if hasCode(l.SKU) {
				lines[i].HasCode = true
				isFound = true
			}
		}
		if isFound {
			return
		}
	}
}
