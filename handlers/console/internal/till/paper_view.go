package till

import (
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/sales"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// paperView is the paper of an entry, in the paper's language. A text that is empty is left out with its label.
type paperView struct {
	Shop        store.Letterhead
	Lang, Paper string
	Heading     string
	IsCopy      bool
	IsTakenBack bool

	Number           string
	At               int64
	Till             string
	Cashier          string
	Customer         string
	ReturnedSale     string // of a return
	TakenBackPayment string // of the entry that takes it back

	Lines   []paperLine
	Totals  *paperTotals // nil for a closing
	Closing *closingView // nil for any other entry
	Taxes   []taxRow
	Balance string
	Note    string

	NeedsSignature bool
	Barcode        barcodeView
	Footer         string
}

type paperLine struct {
	Name     string
	Measure  string
	Price    string
	Amount   string // before the discount
	Discount string
}

type paperTotals struct {
	Total    string
	Rounding string
	Payments []amountRow
	Change   string
}

type amountRow struct{ Label, Amount string }

type taxRow struct{ Rate, Base, Tax string }

type barcodeView struct {
	Bars  string
	Scale string
	Width int
}

// closingView is the sums of a drawer. Returns and cash that was taken out are negative in each of its parts.
type closingView struct {
	OpenedAt   int64
	Exceptions []exceptionRow
	Ways       []waySums
	Expected   string
	Counted    string
	Difference amountRow
}

type exceptionRow struct {
	Label   string
	Count   int64
	Amount  string
	Reasons []amountRow // of cash that was taken out, as the cashier typed them
}

// waySums are the sums of a closing in one way of payment, or over all ways.
type waySums struct {
	Heading  string // "" over all ways
	Sums     []sumRow
	Total    string
	Rounding string
}

type sumRow struct {
	Label  string
	Count  int64
	Amount string
}

// paperWriter words the parts of a paper, in the paper's language and the entry's currency.
type paperWriter struct {
	words    *page.Language
	currency string
}

func newPaperView(p Printout, f paperFacts, isCopy bool) (paperView, error) {
	barcode, err := page.NewBarcode(f.Number.Barcode(), p.Paper)
	if err != nil {
		return paperView{}, err
	}
	w := paperWriter{words: p.Words, currency: string(f.Currency)}
	isSaleOnAccount := f.Kind == till.Sale && isOnAccount(f.Entry)
	view := paperView{
		Shop:           p.Shop,
		Lang:           p.Lang,
		Paper:          p.Paper,
		Heading:        w.words.Say("paper.kind." + string(f.Kind)),
		IsCopy:         isCopy,
		IsTakenBack:    f.isTakenBack,
		Number:         f.Number.String(),
		At:             f.At,
		Till:           f.Till,
		Cashier:        f.Who,
		Customer:       f.customer,
		Lines:          w.lines(f.Lines),
		Taxes:          w.taxes(f.Entry),
		Note:           f.Note,
		NeedsSignature: f.Closing != nil || f.Kind == till.CashOut || isSaleOnAccount,
		Barcode:        barcodeView{Bars: barcode.Bars, Scale: strconv.FormatFloat(barcode.Scale, 'f', 6, 64), Width: barcode.Width},
		Footer:         w.words.Say("slip.no_invoice"),
	}
	switch f.Kind {
	case till.Return:
		view.ReturnedSale = page.PaperName(f.OrderID)
	case till.Unpayment:
		view.TakenBackPayment = f.ID
	}
	if f.Closing != nil {
		view.Closing = w.closing(*f.Closing, f.withExceptions)
	} else {
		view.Totals = w.totals(f.Entry)
	}
	if f.balance != "" {
		view.Balance = w.words.Owes(f.balance, w.currency)
	}
	if f.OrderID != "" || f.CustomerID != "" {
		view.Footer = w.words.Say("paper.no_invoice")
	}
	return view, nil
}

func (w paperWriter) lines(lines []till.Line) (all []paperLine) {
	for _, l := range lines {
		all = append(all, paperLine{
			Name:     l.Name,
			Measure:  w.measure(l),
			Price:    w.bare(l.Price),
			Amount:   w.bare(l.Total.Add(l.Discount)),
			Discount: w.bareUnlessZero(l.Discount.Neg()),
		})
	}
	return all
}

// totals has the payments as the customer saw them: the cash includes the change.
func (w paperWriter) totals(e till.Entry) *paperTotals {
	totals := &paperTotals{
		Total:    w.withCurrency(e.Total),
		Rounding: w.bareUnlessZero(e.Rounding),
		Change:   w.bareUnlessZero(e.Change),
	}
	for _, way := range till.Ways() {
		amount := e.By(way)
		if way == till.Cash {
			amount = amount.Add(e.Change)
		}
		if amount.IsZero() {
			continue
		}
		label := w.words.Say("till.way." + string(way))
		if e.Kind == till.Return {
			label = w.words.Say("paper.back." + string(way))
		}
		totals.Payments = append(totals.Payments, amountRow{Label: label, Amount: w.bare(amount)})
	}
	return totals
}

// taxes is empty unless a line has tax, since a table of nothing but 0 % tells the customer nothing.
func (w paperWriter) taxes(e till.Entry) (all []taxRow) {
	hasTax := slices.ContainsFunc(e.Lines, func(l till.Line) bool { return !l.Tax.IsZero() })
	if !hasTax {
		return nil
	}
	for _, levy := range e.Levies() {
		all = append(all, taxRow{Rate: w.decimal(levy.Rate.Short()), Base: w.bare(levy.Base), Tax: w.bare(levy.Tax)})
	}
	return all
}

func (w paperWriter) closing(count till.Count, withExceptions []till.Entry) *closingView {
	view := &closingView{
		OpenedAt:   count.OpenedAt,
		Exceptions: w.exceptions(withExceptions),
		Expected:   w.withCurrency(count.Expected),
		Counted:    w.withCurrency(count.Counted),
	}
	// The sums over all ways come first. Cash comes last, since the count follows it.
	for _, way := range []till.Way{allWays, till.Card, till.Transfer, till.Account, till.Cash} {
		sums := w.waySums(count, way)
		if len(sums.Sums) > 0 {
			view.Ways = append(view.Ways, sums)
		}
	}
	switch {
	case count.Difference.Sign() < 0:
		view.Difference = amountRow{Label: w.words.Say("paper.short"), Amount: w.withCurrency(count.Difference.Neg())}
	case count.Difference.IsZero():
		view.Difference = amountRow{Label: w.words.Say("paper.difference"), Amount: w.withCurrency(count.Difference)}
	default:
		view.Difference = amountRow{Label: w.words.Say("paper.over"), Amount: w.withCurrency(count.Difference)}
	}
	return view
}

func (w paperWriter) exceptions(entries []till.Entry) (all []exceptionRow) {
	for _, tally := range sales.Tallies(entries) {
		amount := tally.Amount
		if tally.Kind == till.ReturnTaken || tally.Kind == till.CashTakenOut {
			amount = amount.Neg()
		}
		row := exceptionRow{Label: w.words.Say("reports.column." + string(tally.Kind)), Count: tally.Count, Amount: w.bare(amount)}
		if tally.Kind == till.CashTakenOut {
			row.Reasons = w.cashOutReasons(entries)
		}
		all = append(all, row)
	}
	return all
}

func (w paperWriter) cashOutReasons(entries []till.Entry) (all []amountRow) {
	for _, e := range entries {
		if e.Kind == till.CashOut {
			all = append(all, amountRow{Label: e.Note, Amount: w.bare(e.Total.Neg())})
		}
	}
	return all
}

// allWays is the way of a closing's sums over all ways.
const allWays till.Way = ""

func (w paperWriter) waySums(count till.Count, way till.Way) (view waySums) {
	for _, sum := range count.Sums {
		isOfGoods := sum.Kind == till.Sale || sum.Kind == till.Return
		if sum.Way != way || (way == allWays && !isOfGoods) {
			continue
		}
		amount := sum.Amount
		if sum.Kind.PaysOut() {
			amount = amount.Neg()
		}
		view.Sums = append(view.Sums, sumRow{Label: w.words.Say("paper.sums." + string(sum.Kind)), Count: sum.Count, Amount: w.bare(amount)})
	}
	if way == allWays {
		view.Rounding = w.bareUnlessZero(count.Rounding)
		return view
	}
	view.Heading = w.words.Say("till.way." + string(way))
	if way != till.Cash { // its total is the expected cash
		view.Total = w.bare(count.Sums.Net(way))
	}
	return view
}

func (w paperWriter) withCurrency(a money.Amount) string {
	return w.words.Amount(a.String(), w.currency)
}

func (w paperWriter) bare(a money.Amount) string {
	return bareAmount(w.words, a.String(), w.currency)
}

func (w paperWriter) bareUnlessZero(a money.Amount) string {
	if a.IsZero() {
		return ""
	}
	return w.bare(a)
}

// decimal writes a quantity or a rate.
func (w paperWriter) decimal(a money.Amount) string {
	return strings.Replace(a.String(), ".", w.words.DecimalMark(), 1)
}

// measure writes a line's quantity, a weight to the gram.
func (w paperWriter) measure(l till.Line) string {
	if l.Unit == till.Kilo {
		return w.decimal(l.Quantity.Of(money.Whole(1), money.Whole(1), till.Grams)) + "\u00a0kg"
	}
	return w.decimal(l.Quantity)
}
