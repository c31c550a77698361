package till

import (
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/paper"
	"comanda/schema/money"
	"comanda/store/shop"
)

// paperWriter words the parts of a paper, in the paper's language and the entry's currency.
type paperWriter struct {
	words    *page.Language
	currency string
}

func letterheadOf(shop shop.Letterhead) paper.Letterhead {
	return paper.Letterhead{Logo: shop.Logo, Name: shop.Name, TaxID: shop.TaxID, Note: shop.Note}
}

func (w paperWriter) say(id string) string { return w.words.Say(id) }

// counted is a label with its count: "Sales (12)".
func (w paperWriter) counted(label string, count int64) string {
	return label + " (" + w.words.Number(count) + ")"
}

func (w paperWriter) minute(ms int64) string { return w.words.Time(ms, w.words.Region.Minutes()) }

func (w paperWriter) date(ms int64) string { return w.words.Time(ms, w.words.Region.Day) }

func (w paperWriter) withCurrency(a money.Amount) string {
	return w.words.Amount(a.String(), w.currency)
}

// bare is an amount without its currency, for which a line of a roll has no room.
func (w paperWriter) bare(a money.Amount) string {
	amount, err := currency.NewAmount(a.String(), w.currency)
	if err != nil {
		return a.String()
	}
	format := *w.words.Money
	format.CurrencyDisplay = currency.DisplayNone
	return strings.TrimSpace(format.Format(amount))
}

func (w paperWriter) bareUnlessZero(a money.Amount) string {
	if a.IsZero() {
		return ""
	}
	return w.bare(a)
}

// decimal writes a quantity or a rate.
func (w paperWriter) decimal(a money.Amount) string {
	return w.words.Decimal(a.String())
}
