package book

import (
	"fmt"
	"maps"
	"net/url"
	"slices"

	"comanda/schema/money"
)

// payback is money that has gone back for some articles, by a return or by a refund that pays none.
type payback struct {
	seq    int64
	amount money.Amount
	pieces pieces
	byLine map[string]money.Amount // of amount, by SKU, as far as the shop says
	of     *Promised               // nil for a refund
	refund *entry                  // nil for a return
	unsure bool                    // its pieces are those of a record that fits two refunds, or its return only may be paid
}

// paybacks leaves out what has only put articles back into stock, or is only promised or simulated. With withUnanswered, a return
// counts as paid by the refunds that may have been made in its place.
func (w *work) paybacks(withUnanswered bool) (all []payback) {
	paid := map[*Promised]money.Amount{}
	maybePaid := map[*Promised]money.Amount{}
	for _, p := range w.returns {
		if len(w.first(p).Lines) == 0 || p.Promise == Undone {
			continue
		}
		amount := p.ToAccount
		if !p.Simulated {
			amount = amount.Add(money.Min(p.Paid, p.Money()))
		}
		paid[w.first(p)] = paid[w.first(p)].Add(amount)
		if withUnanswered {
			maybePaid[w.first(p)] = maybePaid[w.first(p)].Add(w.maybePaidInstead(p))
		}
	}
	for _, p := range w.returns {
		amount := paid[p].Add(maybePaid[p])
		if !amount.IsZero() {
			all = append(all, payback{seq: p.Seq, amount: amount, pieces: w.piecesOf(p.Lines), of: p, unsure: !maybePaid[p].IsZero()})
		}
	}
	for _, e := range w.counted {
		isRefundOfOrder := e.Kind == Refunded && e.OrderID == w.Order.ID && !e.Amount.IsZero()
		if !isRefundOfOrder || e.echoedLines {
			continue
		}
		amount := e.Amount
		if len(w.linesOfReturns(e)) > 0 {
			amount = e.Free
		}
		if amount.IsZero() {
			continue
		}
		named := w.piecesOf(e.reportedLines())
		byLine := w.amountsByLine(e)
		if len(named)+len(byLine) > 0 {
			all = append(all, payback{seq: e.ID, amount: amount, pieces: named, byLine: byLine, refund: e, unsure: w.mayHaveOthersLines(e)})
		}
		for _, hidden := range w.piecesItMayBeFor(e, named) {
			all = append(all, payback{seq: e.ID, amount: amount, pieces: hidden, refund: e, unsure: true})
		}
	}
	return all
}

// maybePaidInstead is how much of a return's lack the unexplained refunds that name no article would cover. The return of one mug
// waits, the shop refunds all five, and one mug's price goes back in the dashboard: that mug may be paid twice already. It is
// zero while a refund with articles fits the return, since that is the likelier payment.
func (w *work) maybePaidInstead(p *Promised) (amount money.Amount) {
	untied := w.untiedSince(p)
	for _, e := range w.counted {
		isUntied := slices.ContainsFunc(untied, func(report *entry) bool { return report.likely.last() == e })
		if !isUntied {
			continue
		}
		namesArticles := len(e.reportedLines())+len(w.amountsByLine(e)) > 0
		if !namesArticles {
			amount = amount.Add(e.Free.Less(e.echoed))
		} else if !e.Free.Above(p.Money()) {
			return money.Amount{}
		}
	}
	return money.Min(amount, p.Lacks)
}

// amountsByLine reads the first report of a refund that has any.
func (w *work) amountsByLine(e *entry) map[string]money.Amount {
	i := slices.IndexFunc(e.Movements, func(m Movement) bool { return len(m.LineAmounts) > 0 })
	if i < 0 {
		return nil
	}
	all := map[string]money.Amount{}
	for _, l := range e.Movements[i].LineAmounts {
		sku := w.articleOf(Line{SKU: l.SKU, Alias: l.Alias})
		if sku != "" {
			all[sku] = all[sku].Add(l.Amount)
		}
	}
	return all
}

// paidFor is the share of a payback that falls on an article. Money beyond the price of its pieces is for something else,
// such as shipping. The share of an amount below that price is only an estimate, unless it can be for nothing else.
func (w *work) paidFor(b payback, sku string) (amount money.Amount, known bool) {
	price, priced := w.priceOf(sku, b.pieces[sku])
	said, isSaid := b.byLine[sku]
	if isSaid {
		return money.Min(said, b.amount), priced
	}
	if !priced {
		return b.amount, false
	}
	all, allPriced := w.priceOfAll(b.pieces)
	if !allPriced || !all.Above(b.amount.Add(w.rounding(len(b.pieces)))) {
		return money.Min(price, b.amount), allPriced
	}
	goods, goodsPriced := w.priceOfAll(w.decided())
	isForNothingElse := len(b.pieces) == 1 && goodsPriced && !w.Order.Amount.Above(goods)
	return price.Of(b.amount, all, w.Order.Amount.Places()), isForNothingElse
}

// askOfArticle holds the rule that an article which is paid back more often than it was sold is reported. The only coffee,
// of 116, comes back for cash, and a colleague then refunds its line at the shop. Refunds of 50 and 66 that both name it
// are one payment in two parts. Without its price that can't be told, so the question is a Maybe.
func (w *work) askOfArticle(a Article, all []payback) []Question {
	sold := money.Max(a.Quantity, w.sold()[a.SKU])
	var naming []payback
	var quantity money.Amount
	price, priced := w.priceOf(a.SKU, sold)
	var someByAmount bool
	for _, b := range all {
		byAmount := priced && b.pieces[a.SKU].IsZero() && !b.byLine[a.SKU].IsZero()
		if byAmount || !b.pieces[a.SKU].IsZero() {
			naming = append(naming, b)
			quantity = quantity.Add(b.pieces[a.SKU])
			someByAmount = someByAmount || byAmount
		}
	}
	mayBeOverpaid := quantity.Above(sold) || someByAmount
	if len(naming) < 2 || !mayBeOverpaid {
		return nil
	}

	q := Question{Topic: AskTwice, SKU: a.SKU, Answers: []Action{ActSeen}}
	var paid money.Amount
	var newest int64
	for _, b := range naming {
		share, known := w.paidFor(b, a.SKU)
		paid = paid.Add(share)
		q.Maybe = q.Maybe || !known || b.unsure
		newest = max(newest, b.seq)
		w.show(&q, b)
	}
	if !priced {
		price = paid.Of(sold, quantity, w.Order.Amount.Places())
	}
	q.Amount = paid.Less(price)
	if !q.Amount.Above(w.rounding(len(naming))) {
		return nil
	}

	prefix := string(AskTwice) + ":"
	verb := "was"
	if q.Maybe {
		prefix = maybeTwicePrefix
		verb = "may have been"
	}
	// The index of questions separates ids by spaces.
	q.ID = fmt.Sprintf("%sarticle:%d:%d:%s", prefix, newest, len(naming), url.QueryEscape(a.SKU))
	q.Text = fmt.Sprintf("the customer %s paid twice: %d refunds name the article %q, for more than was sold of it", verb, len(naming), a.SKU)
	return []Question{q}
}

// mayHaveOthersLines reports whether a refund has its lines from a record that fits another refund just as well.
func (w *work) mayHaveOthersLines(e *entry) bool {
	source, found := e.shopsRecord()
	record := w.byMovement[source.Seq]
	if !found || !record.guessed {
		return false
	}
	return slices.ContainsFunc(w.live(), func(other *entry) bool {
		isOursBesidePayout := other.Origin == Ours && record.State != Reported
		return other != e && other.Amount.Equal(e.Amount) && !other.toldBy(Shop) && !isOursBesidePayout
	})
}

// piecesItMayBeFor holds the rule that a guess hides no article. A record of the coffee is taken for the copy of the refund
// that paid its return, but another refund of that amount is left over, and the record may as well be of that one. If the other
// names articles itself, the records can change places only by way of one that names none.
func (w *work) piecesItMayBeFor(e *entry, named pieces) (all []pieces) {
	if e.Origin == Ours {
		return nil
	}
	// The reports of that amount which pay no return for certain, and are not left over.
	var guesses []*entry
	for _, certain := range w.certain {
		report := certain.likely
		isPlaced := report.guessed || len(report.Pays) > 0
		if len(certain.Pays) == 0 && isPlaced && certain.toldBy(Shop) && certain.Amount.Equal(e.Amount) {
			guesses = append(guesses, report)
		}
	}
	namesNone := func(record *entry) bool { return len(w.piecesOf(record.reportedLines())) == 0 }
	hasOwnRecord := e.toldBy(Shop) && e.Origin != ShopsWord
	mayTakeRecord := !hasOwnRecord && (len(named) == 0 || slices.ContainsFunc(guesses, namesNone))
	taken := pieces{} // so that the money counts once for each article
	maps.Copy(taken, named)
	for _, record := range guesses {
		isHidden := record.last() != e && len(w.linesOfReturns(record.last())) > 0
		// A note without an id, or a Yes to a sum, may as well mean the refund that is left over.
		paysByAmount := !record.guessed || record.host.onlyBy(Person)
		fits := paysByAmount || (mayTakeRecord && (e.Origin == ShopsWord || w.mayCopy(record, e)))
		hidden := w.piecesOf(record.reportedLines())
		maps.DeleteFunc(hidden, func(sku string, _ money.Amount) bool { return !taken[sku].IsZero() })
		if isHidden && fits && len(hidden) > 0 {
			all = append(all, hidden)
			maps.Copy(taken, hidden)
		}
	}
	return all
}

// show has a question point to a payback.
func (w *work) show(q *Question, b payback) {
	if b.of != nil {
		q.Return = b.of.Key
		q.TicketID = b.of.TicketID
		return
	}
	e := b.refund
	q.Refund = e.ID
	q.News = append(q.News, News{Refund: e.ID, Teller: e.Movements[0].Teller, Amount: b.amount.Like(w.Order.Amount), At: e.At, Reference: e.Reference})
}

func (w *work) askOfArticles() (asked []Question) {
	// Returns alone can't take more than was sold.
	someNameArticles := slices.ContainsFunc(w.Movements, func(m Movement) bool { return len(m.Lines)+len(m.LineAmounts) > 0 })
	if !someNameArticles {
		return nil
	}
	known := w.paybacks(false)
	possible := w.paybacks(true)
	for _, a := range w.statement.Articles {
		warnings := w.askOfArticle(a, known)
		if len(warnings) == 0 {
			warnings = w.askOfArticle(a, possible)
		}
		asked = append(asked, warnings...)
	}
	return asked
}
