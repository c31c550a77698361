package page

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/money"
	"comanda/schema/till"
)

// exceptionRow is one unusual act of a cashier, such as a discount.
type exceptionRow struct {
	Href    string
	Kind    string
	Amount  string // "" for an act without money
	Lines   []exceptionLine
	Remarks []string // whole sentences
	Note    string
	At      int64
	Number  till.Number
	Who     string // those with whom it stands
}

type exceptionLine struct {
	Separator string
	Quantity  string
	Name      string
	Change    string // of its price, or ""
}

// exceptionRows lists those of one kind, or with "" all. With toPaper a sale leads to its paper, for a reader who may not
// open its order.
func (l *Language) exceptionRows(entries []till.Entry, kind till.ExceptionKind, toPaper bool) []exceptionRow {
	return l.chosenExceptionRows(entries, kind, nil, toPaper)
}

// personsExceptionRows lists those that stand with one person, or with nil all.
func (l *Language) personsExceptionRows(entries []till.Entry, kind till.ExceptionKind, who *string) []exceptionRow {
	return l.chosenExceptionRows(entries, kind, who, false)
}

func (l *Language) chosenExceptionRows(entries []till.Entry, kind till.ExceptionKind, who *string, toPaper bool) (rows []exceptionRow) {
	for _, entry := range entries {
		for _, x := range entry.Exceptions() {
			var people []string
			for _, share := range entry.Shares(x) {
				people = append(people, share.Who)
			}
			isOfOtherKind := kind != "" && x.Kind != kind
			isOfOthers := who != nil && !slices.Contains(people, *who)
			if isOfOtherKind || isOfOthers {
				continue
			}
			row := l.exceptionRow(entry, x, people)
			if entry.OrderID != "" && !toPaper {
				row.Href = OrderPath(entry.OrderID)
			}
			rows = append(rows, row)
		}
	}
	return rows
}

func (l *Language) exceptionRow(entry till.Entry, x till.Exception, people []string) exceptionRow {
	row := exceptionRow{
		Href:    PaperPath(entry.Number),
		Kind:    l.Say("reports.column." + string(x.Kind)),
		Lines:   l.exceptionLines(entry, x),
		Remarks: l.exceptionRemarks(entry, x),
		Note:    entry.Note,
		At:      entry.At,
		Number:  entry.Number,
		Who:     people[0],
	}
	if x.Kind != till.OpenedNoSale {
		row.Amount = l.Amount(x.Amount.String(), string(entry.Currency))
	}
	if len(people) > 1 {
		row.Who = l.People(people)
		row.Remarks = append(row.Remarks, l.Say("exception.shared", "Names", row.Who))
	}
	if !slices.Contains(people, entry.Who) {
		row.Remarks = append(row.Remarks, l.Say(bookedByWord(entry.Kind), "Name", l.Person(l.Who(entry.Who))))
	}
	if x.Kind == till.OpenedNoSale && entry.IdleOpening != nil {
		row.Remarks = append(row.Remarks, l.Say("exception.idle_opening", "Number", entry.IdleOpening.Number.String()))
	}
	if x.Kind == till.OpenedNoSale && entry.InUnusedCurrency {
		row.Remarks = append(row.Remarks, l.Say("exception.unused_currency", "Currency", string(entry.Currency)))
	}
	if entry.Approver != "" {
		row.Remarks = append(row.Remarks, l.Say("exception.approved", "Name", Visible(entry.Approver)))
	}
	return row
}

func bookedByWord(kind till.Kind) string {
	switch kind {
	case till.Closing:
		return "exception.counted_by"
	case till.Unpayment:
		return "exception.taken_back_by"
	}
	return "exception.sent_by"
}

// Person names a cashier, who may have had no login.
func (l *Language) Person(who string) string {
	return cmp.Or(Visible(who), l.Say("reports.no_login"))
}

// People names several persons at the till.
func (l *Language) People(all []string) string {
	names := make([]string, len(all))
	for i, who := range all {
		names[i] = l.Person(who)
	}
	return strings.Join(names, ", ")
}

// exceptionRemarks tell the circumstances by which the owner judges an exception.
func (l *Language) exceptionRemarks(entry till.Entry, x till.Exception) (all []string) {
	sum := func(a money.Amount) string { return l.Amount(a.String(), string(entry.Currency)) }
	now := entry.Current()
	switch x.Kind {
	case till.FloatShort, till.FloatOver:
		all = append(all, l.handoverSentence(now))
	case till.CashMissing, till.CashOver:
		all = append(all, l.wholeDifferenceSentence(now))
	case till.TakenAtClosing:
		if now.Closing.Stays == nil {
			all = append(all, l.Say("exception.stays_unsaid"))
			break
		}
		all = append(all, l.Say("exception.stays", "Sum", sum(*now.Closing.Stays)))
	case till.CartEmptied, till.CartAbandoned:
		if entry.Voided != nil && entry.Voided.WasShown {
			all = append(all, l.Say("exception.was_shown"))
		}
	case till.SoldOnAccount:
		all = append(all, l.Say("exception.on_account_of", "Name", Visible(entry.Customer())))
	case till.DebtWithoutCash:
		all = append(all, l.Say("exception.debt."+string(entry.Payments[0].Way), "Name", Visible(entry.Customer())))
	case till.PaymentTakenBack:
		all = append(all, l.Say("exception.payment_of", "Name", Visible(entry.Customer()), "Number", entry.ID))
	}
	// A mistyped entry has a row of its own for its corrections.
	if x.Kind == till.Mistyped || !entry.WasMistyped() {
		all = append(all, l.CorrectionSentences(entry)...)
	}
	return slices.DeleteFunc(all, func(sentence string) bool { return sentence == "" })
}

// handoverSentence is "" unless a float has counted what the last closing left.
func (l *Language) handoverSentence(now till.Entry) string {
	h := now.Handover
	if h == nil || h.Counted == nil {
		return ""
	}
	currency := string(now.Currency)
	return l.Say("exception.handover", "Leaver", l.Person(h.LeftBy), "Left", l.Amount(h.Left.String(), currency),
		"Taker", l.Person(h.TakenBy), "Counted", l.Amount(h.Counted.String(), currency))
}

// wholeDifferenceSentence adds the difference of a shift's float to that of its closing, since a float that was typed too
// low turns a shortage into an overage. It is "" if the float was right.
func (l *Language) wholeDifferenceSentence(now till.Entry) string {
	if now.Handover == nil || now.Handover.Difference.IsZero() {
		return ""
	}
	whole := now.Closing.Difference.Add(now.Handover.Difference)
	currency := string(now.Currency)
	switch {
	case whole.Sign() < 0:
		return l.Say("exception.whole_short", "Sum", l.Amount(whole.Neg().String(), currency))
	case whole.Sign() > 0:
		return l.Say("exception.whole_over", "Sum", l.Amount(whole.String(), currency))
	}
	return l.Say("exception.whole_right")
}

// CorrectionSentences name each figure of an entry that corrections have changed, beside the booked one, and then those
// corrections. The entry is the booked one, with Restated.
func (l *Language) CorrectionSentences(booked till.Entry) (all []string) {
	if booked.Restated == nil {
		return nil
	}
	currency := string(booked.Currency)
	tell := func(word string, was, is money.Amount) {
		if !was.Equal(is) {
			all = append(all, l.Say(word, "Is", l.Amount(is.String(), currency), "Was", l.Amount(was.String(), currency)))
		}
	}
	now := booked.Current()
	if booked.Closing == nil {
		tell("corrected.amount", booked.Total, now.Total)
	} else {
		tell("corrected.counted", booked.Total, now.Total)
		tell("corrected.expected", booked.Closing.Expected, now.Closing.Expected)
		tell("corrected.difference", booked.Closing.Difference, now.Closing.Difference)
	}
	if booked.Closing != nil && booked.Closing.Stays != nil {
		tell("corrected.stays", *booked.Closing.Stays, *now.Closing.Stays)
	}
	if booked.Handover != nil {
		tell("corrected.left", booked.Handover.Left, now.Handover.Left)
	}
	for _, by := range booked.Restated.By {
		sentence := l.Say("corrected.by", "Name", l.Person(by.Who), "Of", by.Of.String(), "Number", by.Number.String())
		if by.Note != "" {
			sentence += " " + l.Say("corrected.reason", "Note", Visible(by.Note))
		}
		all = append(all, sentence)
	}
	return all
}

// exceptionLines are the exception's own line, or else all of its entry.
func (l *Language) exceptionLines(entry till.Entry, e till.Exception) (lines []exceptionLine) {
	if e.Line == nil {
		for i, line := range entry.Lines {
			lines = append(lines, exceptionLine{Separator: separatorBefore(i), Quantity: l.Shelf(line.Quantity, line.Unit), Name: line.Name})
		}
		return lines
	}
	line := exceptionLine{Quantity: l.Shelf(e.Line.Quantity, e.Line.Unit), Name: e.Line.Name}
	if !e.Line.Listed.IsZero() {
		currency := string(entry.Currency)
		line.Change = l.Say("reports.price_changed",
			"Price", l.Amount(e.Line.Price.String(), currency), "Listed", l.Amount(e.Line.Listed.String(), currency))
	}
	return []exceptionLine{line}
}
