package till

import (
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/paper"
	"comanda/schema/money"
	"comanda/schema/till"
)

// entryDocument is the paper of an entry of any kind, for the browser and the receipt printer alike.
func entryDocument(words *page.Language, f paperFacts, isCopy bool) (paper.Document, error) {
	w := paperWriter{words: words, currency: string(f.Currency)}
	barcode, err := paper.NewBarcode(f.Number.Barcode(), w.say("paper.barcode"))
	if err != nil {
		return paper.Document{}, err
	}
	doc := paper.Document{
		Head:    letterheadOf(f.shop),
		Title:   w.say("paper.kind." + string(f.Kind)),
		Barcode: barcode,
		Foot:    []paper.Line{{Text: f.Number.String(), Style: paper.Bold}, {Text: w.disclaimer(f.Entry)}},
	}
	if isCopy {
		doc.CopyMark = w.say("paper.copy")
	}
	if f.isTakenBack {
		doc.Warning = w.say("payment.taken_back")
	}

	doc.Add(w.facts(f))
	w.addFigures(&doc, f)
	doc.Add(w.corrections(f.Entry))
	if f.balance != "" {
		doc.Add(paper.Block{Pairs: []paper.Pair{{Label: w.say("paper.balance"), Value: words.Owes(f.balance, w.currency)}}})
	}
	if f.Note != "" {
		doc.Add(paper.Block{Lines: []paper.Line{{Text: page.Visible(f.Note), IsQuote: true}}})
	}

	isSaleOnAccount := f.Kind == till.Sale && isOnAccount(f.Entry)
	if f.Closing != nil || f.Kind == till.CashOut || isSaleOnAccount {
		doc.Signature = w.say("paper.signature")
	}
	return doc, nil
}

// addFigures adds the goods and the money of an entry, as they are corrected.
func (w paperWriter) addFigures(doc *paper.Document, f paperFacts) {
	e := f.Current()
	switch e.Kind {
	case till.Closing:
		w.addClosing(doc, e, f.withExceptions)
	case till.Void:
		doc.Add(w.void(e))
	case till.Correction:
		doc.Add(w.correction(*e.Corrects))
	case till.Delivery:
		doc.Add(w.received(e.Lines))
	case till.DrawerOpened:
	default:
		doc.Add(w.lines(e.Lines)...)
		doc.Add(w.totals(e))
		doc.Add(w.taxes(e))
		doc.Add(w.handover(e.Handover))
	}
}

func (w paperWriter) disclaimer(e till.Entry) string {
	if e.OrderID != "" || e.CustomerID != "" {
		return w.say("paper.no_invoice")
	}
	return w.say("slip.no_invoice")
}

// facts say which entry it is, and who took part in it.
func (w paperWriter) facts(f paperFacts) (b paper.Block) {
	b.AddStyled(w.say("payment.number"), f.Number.String(), paper.Bold)
	if f.Closing != nil {
		b.Add(w.say("paper.opened"), w.minute(f.Closing.OpenedAt))
	}
	b.Add(w.say("slip.date"), w.minute(f.At))
	b.Add(w.say("paper.till"), page.Visible(f.Till))
	b.Add(w.say("paper.cashier"), page.Visible(f.Who))
	b.Add(w.say("paper.approver"), page.Visible(f.Approver))
	if len(f.StandsWith) > 0 && !slices.Equal(f.StandsWith, []string{f.Who}) {
		b.Add(w.say("paper.worked_by"), w.words.People(f.StandsWith))
	}
	if f.IdleOpening != nil {
		b.Add(w.say("paper.idle_opening"), strings.TrimSpace(f.IdleOpening.Number.String()+" "+page.Visible(f.IdleOpening.Who)))
	}
	b.Add(w.say("slip.customer"), page.Visible(f.customer))
	switch f.Kind {
	case till.Return:
		b.Add(w.say("paper.of_sale"), page.Visible(page.PaperName(f.OrderID)))
	case till.Unpayment:
		b.Add(w.say("customer.entry.payment"), page.Visible(f.ID))
	}
	return b
}

func (w paperWriter) lines(lines []till.Line) (all []paper.Block) {
	for _, l := range lines {
		b := paper.TextBlock(page.Visible(l.Name))
		b.Add(w.measure(l)+" × "+w.bare(l.Price), w.bare(l.Total.Add(l.Discount)))
		b.Add(w.say("paper.discount"), w.bareUnlessZero(l.Discount.Neg()))
		all = append(all, b)
	}
	return all
}

// received lists the lines of a delivery, which have no amounts.
func (w paperWriter) received(lines []till.Line) (b paper.Block) {
	for _, l := range lines {
		b.Add(page.Visible(l.Name), w.measure(l))
	}
	return b
}

// measure writes a line's quantity, a weight to the gram.
func (w paperWriter) measure(l till.Line) string {
	if l.Unit == till.Kilo {
		return w.decimal(l.Quantity.Of(money.Whole(1), money.Whole(1), till.Grams)) + "\u00a0kg"
	}
	return w.decimal(l.Quantity)
}

// totals has the payments as the customer saw them: the cash includes the change.
func (w paperWriter) totals(e till.Entry) (b paper.Block) {
	b.AddStyled(w.say("paper.total"), w.withCurrency(e.Total), paper.Grand)
	b.Add(w.say("receipts.column.rounding"), w.bareUnlessZero(e.Rounding))
	for _, way := range till.Ways() {
		amount := e.By(way)
		if way == till.Cash {
			amount = amount.Add(e.Change)
		}
		label := w.say("till.way." + string(way))
		if e.Kind == till.Return {
			label = w.say("paper.back." + string(way))
		}
		b.Add(label, w.bareUnlessZero(amount))
	}
	b.AddStyled(w.say("paper.change"), w.bareUnlessZero(e.Change), paper.Bold)
	return b
}

// taxes is empty unless a line has tax, since a table of nothing but 0 % tells the customer nothing.
func (w paperWriter) taxes(e till.Entry) paper.Block {
	hasTax := slices.ContainsFunc(e.Lines, func(l till.Line) bool { return !l.Tax.IsZero() })
	if !hasTax {
		return paper.Block{}
	}
	table := &paper.Table{
		Caption:  w.say("paper.taxes"),
		Headings: []string{w.say("paper.rate"), w.say("paper.base"), w.say("receipts.column.tax")},
	}
	for _, levy := range e.Levies() {
		table.Rows = append(table.Rows, []string{w.decimal(levy.Rate.Short()) + "%", w.bare(levy.Base), w.bare(levy.Tax)})
	}
	return paper.Block{Table: table}
}
