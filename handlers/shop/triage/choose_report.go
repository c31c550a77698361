package triage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bojanz/currency"
)

// Report is the result of a choice, or its preview.
type Report struct {
	Text    string   `json:"text"` // one sentence, with the sums
	Preview bool     `json:"preview"`
	Orders  []Chosen `json:"orders"`
	Refused []Chosen `json:"refused"` // those that can't be decided so

	Sums []currency.Amount `json:"-"` // of Orders, one a currency
}

func (c Choice) reportOf(all []reading) Report {
	r := Report{Orders: []Chosen{}, Refused: []Chosen{}}
	for _, one := range all {
		if one.isRefused() {
			r.Refused = append(r.Refused, one.Chosen)
			continue
		}
		r.Orders = append(r.Orders, one.Chosen)
		r.Sums = AddTo(r.Sums, one.Amount, one.Currency)
	}
	r.Text = c.sentence(r)
	return r
}

// whatItDoes begins the sentence of a report, by its choice.
var whatItDoes = map[string]string{
	ChooseAccept:  "this accepts %s",
	ChooseRefund:  "this gives back the money of %s",
	ChooseNothing: "this closes %s, and nothing is sent for them",
}

// sentence sums a report up, as in "this accepts 2 orders: 5.00 MXN and 7.00 USD; 1 left alone".
func (c Choice) sentence(r Report) string {
	orders := fmt.Sprintf("%d orders", len(r.Orders))
	if len(r.Orders) == 1 {
		orders = "1 order"
	}
	text := fmt.Sprintf(whatItDoes[c.Do], orders)
	var sums []string
	for _, sum := range r.Sums {
		sums = append(sums, sum.Number()+" "+sum.CurrencyCode())
	}
	if len(sums) > 0 {
		text += ": " + strings.Join(sums, " and ")
	}
	if len(r.Refused) > 0 {
		text += fmt.Sprintf("; %d left alone", len(r.Refused))
	}
	return text
}

// AddTo adds an amount to sums, one a currency and in the order of their codes. An unreadable amount is left out.
func AddTo(sums []currency.Amount, number, code string) []currency.Amount {
	money, err := currency.NewAmount(number, code)
	if err != nil {
		return sums
	}
	i, has := slices.BinarySearchFunc(sums, code, func(a currency.Amount, code string) int { return cmp.Compare(a.CurrencyCode(), code) })
	if !has {
		return slices.Insert(sums, i, money)
	}
	if sum, err := sums[i].Add(money); err == nil {
		sums[i] = sum
	}
	return sums
}
