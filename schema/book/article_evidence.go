package book

import (
	"slices"

	"comanda/schema/money"
)

// Articles are evidence, whatever the dates say. Lines that name no article of the order say nothing.

// sold has the most pieces that any version of the order had of each article.
func (w *work) sold() pieces {
	if w.mostSold != nil {
		return w.mostSold
	}
	w.mostSold = pieces{}
	for _, l := range w.Order.Lines {
		w.mostSold[l.SKU] = w.mostSold[l.SKU].Add(l.Quantity)
	}
	for _, r := range w.Remarks {
		if r.Says != Edited && r.Says != Added {
			continue
		}
		for _, l := range namedLines(r) {
			w.mostSold[l.SKU] = money.Max(w.mostSold[l.SKU], l.Quantity)
		}
	}
	return w.mostSold
}

// articleOf is the SKU by which the order knows a line, or "".
func (w *work) articleOf(l Line) string {
	for _, sku := range []string{l.Alias, l.SKU} {
		if !w.sold()[sku].IsZero() {
			return sku
		}
	}
	return ""
}

func (w *work) piecesOf(lines []Line) pieces {
	if len(lines) == 0 {
		return nil
	}
	all := pieces{}
	for _, l := range lines {
		sku := w.articleOf(l)
		if sku != "" && l.Quantity.Sign() > 0 {
			all[sku] = all[sku].Add(l.Quantity)
		}
	}
	return all
}

// reportedLines are those of its first report that has any.
func (e *entry) reportedLines() []Line {
	for _, m := range e.Movements {
		if len(m.Lines) > 0 {
			return e.newestLines(m)
		}
	}
	return nil
}

// newestLines are a report's lines as the shop's last report of the same record has them. The first may name an article by a
// SKU that it got after the sale.
func (e *entry) newestLines(report Movement) []Line {
	for _, m := range slices.Backward(e.Movements) {
		isSameRecord := m.Teller == Shop && m.OwnID != "" && m.OwnID == report.OwnID
		if isSameRecord && len(m.Lines) > 0 {
			return m.Lines
		}
	}
	return report.Lines
}

// linesOfReturns are those of the returns that a refund pays.
func (w *work) linesOfReturns(e *entry) (all []Line) {
	for _, key := range e.Pays {
		p := w.byKey[key]
		if p != nil {
			all = append(all, w.first(p).Lines...)
		}
	}
	return all
}

// namesOtherArticles holds the rule that a record of tea is no copy of a refund for coffee, even at the same price.
func (w *work) namesOtherArticles(record, refund *entry) bool {
	recorded, refunded := w.articlesOfBoth(record, refund)
	return recorded.hasOtherThan(refunded)
}

// lacksArticlesOf is that rule for a closing record, which may sum up several refunds.
func (w *work) lacksArticlesOf(record, refund *entry) bool {
	recorded, refunded := w.articlesOfBoth(record, refund)
	return refunded.hasOtherThan(recorded)
}

// repeatsArticle reports whether a record names an article that all the shop's records have more often than it was sold. It
// is then no mere sum of what is left.
func (w *work) repeatsArticle(record *entry, records []*entry) bool {
	if record.Movements[0].isLegacy() {
		return false
	}
	var lines []Line
	for _, e := range records {
		lines = append(lines, e.reportedLines()...)
	}
	recorded := w.piecesOf(lines)
	for sku := range w.piecesOf(record.reportedLines()) {
		if recorded[sku].Above(w.sold()[sku]) {
			return true
		}
	}
	return false
}

// articlesOfBoth finds none in a legacy record, since an upgrade changes no sums.
func (w *work) articlesOfBoth(record, refund *entry) (recorded, refunded pieces) {
	lines := record.reportedLines()
	if len(lines) == 0 || record.Movements[0].isLegacy() {
		return nil, nil
	}
	return w.piecesOf(lines), w.piecesOf(slices.Concat(w.linesOfReturns(refund), refund.reportedLines()))
}

// hasOtherThan reports whether both name articles, and the others lack one of these.
func (p pieces) hasOtherThan(others pieces) bool {
	if len(others) == 0 {
		return false
	}
	for sku := range p {
		if others[sku].IsZero() {
			return true
		}
	}
	return false
}

// isForOtherArticles reports whether all the money of a report is for articles that a return does not have. An unknown line
// may be one of them under another name, and so may money beyond the lines' price.
func (w *work) isForOtherArticles(report *entry, p *Promised) bool {
	lines := report.reportedLines()
	reported := w.piecesOf(lines)
	returned := w.piecesOf(w.first(p).Lines)
	if len(reported) == 0 || len(returned) == 0 {
		return false
	}
	for _, l := range lines {
		sku := w.articleOf(l)
		if sku == "" || !returned[sku].IsZero() {
			return false
		}
	}
	price, priced := w.priceOfAll(reported)
	return priced && !report.Amount.Above(price.Add(w.rounding(len(lines))))
}

// rounding is the most that so many roundings to the currency's smallest unit can add.
func (w *work) rounding(times int) money.Amount {
	units := int64(1)
	for range w.Order.Amount.Places() {
		units *= 10
	}
	return money.Whole(int64(times)).Of(money.Whole(1), money.Whole(units), w.Order.Amount.Places())
}

// priceOf is what some pieces of an article were sold for. It counts no more pieces than the order was decided with.
func (w *work) priceOf(sku string, quantity money.Amount) (price money.Amount, known bool) {
	total, known := w.Order.LineTotals[sku]
	decided := w.decided()[sku]
	if !known || decided.IsZero() || w.sold()[sku].Above(decided) {
		return price, false
	}
	return total.Of(money.Min(quantity, decided), decided, w.Order.Amount.Places()), true
}

func (w *work) decided() pieces {
	if w.decidedPieces == nil {
		w.decidedPieces = w.piecesOf(w.Order.Lines)
	}
	return w.decidedPieces
}

func (w *work) priceOfAll(all pieces) (sum money.Amount, known bool) {
	for sku, quantity := range all {
		price, known := w.priceOf(sku, quantity)
		if !known {
			return sum, false
		}
		sum = sum.Add(price)
	}
	return sum, true
}
