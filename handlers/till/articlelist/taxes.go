package articlelist

import (
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// namedRate finds the rate in "IVA 16%" or "16 % (ventas)".
var namedRate = regexp.MustCompile(`^[\pL\s().:-]*?(\d+(?:[.,]\d+)?) ?%[\pL\s().]*$`)

// rateIn reads a cell's rate in per cent.
func rateIn(text string) (_ money.Amount, ok bool) {
	if m := namedRate.FindStringSubmatch(text); m != nil {
		text = m[1] + "%"
	}
	rate, err := till.Typed(text).Rate()
	if err != nil {
		return rate, false
	}
	if !strings.HasSuffix(text, "%") && money.Whole(1).Above(rate) { // a spreadsheet keeps 16 % as 0.16
		rate = rate.Of(money.Whole(100), money.Whole(1), 2)
	}
	return rate.Short(), true
}

func (r *reader) readTax(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	rate, faults := r.rateOf(row, tax)
	if rate != "" {
		return rate, nil
	}
	class := r.classOf(row)
	switch {
	case slices.Contains(untaxed, r.word(row, taxable)) || isZero(r.text(row, taxable)) || slices.Contains(untaxed, class):
		rate = "0"
	case class == "parent" || (!slices.Contains(noValue, class) && class != "standard"):
		r.noteOnce(row.Place, otherTaxClass, class)
	}
	return rate, faults
}

func (r *reader) readFirstTax(row spreadsheet.Row) (string, spreadsheet.Remarks) {
	return r.rateOf(row, firstTax)
}

// rateOf is a row's rate of one of an article's two taxes, or "" if it gives none.
func (r *reader) rateOf(row spreadsheet.Row, f field) (string, spreadsheet.Remarks) {
	if rate := r.markedRate(row, f); rate != "" {
		return string(rate), nil
	}
	word := r.word(row, f)
	if slices.Contains(untaxed, word) {
		return "0", nil
	}
	if slices.Contains(noValue, word) {
		return "", nil
	}
	text := r.shared(row, r.of[f]...)
	rate, ok := rateIn(text)
	if !ok {
		return "", spreadsheet.Remarks{badTax.With(text)}
	}
	return rate.String(), nil
}

// markedRate adds up the rates in the headings of the columns that a row marks, with yes or with an amount.
func (r *reader) markedRate(row spreadsheet.Row, f field) (rate till.Typed) {
	var sum money.Amount
	var applied []string
	for _, t := range r.taxes {
		if t.field != f {
			continue
		}
		text := r.shared(row, t.index)
		word := spreadsheet.Words(text)
		amount, isNumber := roughly(spreadsheet.Text(text))
		applies := slices.Contains(yes, word) || (isNumber && amount > 0)
		if applies && !t.rate.IsZero() {
			sum, applied = sum.Add(t.rate), append(applied, r.header[t.index])
		}
		if applies || isNumber || slices.Contains(no, word) {
			rate = till.Typed(sum.String())
		}
	}
	if len(applied) > 1 {
		r.noteOnce(row.Place, taxesAdded, strings.Join(applied, " + "))
	}
	return rate
}

// classOf is a row's tax class. A variation's stays "parent" only if the list lacks its parent.
func (r *reader) classOf(row spreadsheet.Row) string {
	class, of := r.word(row, taxClass), r.text(row, parent)
	if above, listed := r.parents[of]; class == "parent" && of != "" && listed {
		return r.word(above, taxClass)
	}
	return class
}
