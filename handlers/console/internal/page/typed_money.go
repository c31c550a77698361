package page

import (
	"errors"
	"regexp"
	"strings"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
)

func (l *Language) DecimalMark() string { return l.numbers.Sprintf("%.1f", 1.5)[1:2] }

// MoneySigns may stand around a typed amount.
const MoneySigns = "$€£ \t\u00a0"

// inThousands matches a number with separators of thousands, by the region's decimal mark.
var inThousands = map[string]*regexp.Regexp{
	".": regexp.MustCompile(`^[1-9]\d{0,2}([, ])\d{3}(?:[, ]\d{3})*(?:\.\d+)?$`),
	",": regexp.MustCompile(`^[1-9]\d{0,2}([. ])\d{3}(?:[. ]\d{3})*(?:,\d+)?$`),
}

// TypedMoney reads an amount as the visitor's region writes it: "$ 1,500.50" or "1.500,50". A phone's keypad may offer only
// the other decimal mark, so that is taken too wherever it can't separate thousands.
func (l *Language) TypedMoney(text, code string) (money.Amount, error) {
	text = strings.Trim(text, MoneySigns)
	if grouped := inThousands[l.DecimalMark()].FindStringSubmatch(text); grouped != nil {
		text = strings.ReplaceAll(text, grouped[1], "")
	}
	text = strings.Replace(text, ",", ".", 1)
	_, fraction, _ := strings.Cut(text, ".")
	if decimals, _ := order.Digits(code); len(fraction) == 3 && decimals < 3 {
		return money.Amount{}, errors.New("may be thousands as another region writes them")
	}
	return order.ParseAmount(text, code)
}
