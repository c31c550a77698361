package page

import (
	"cmp"
	"errors"
	"regexp"
	"strings"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
	"comanda/schema/till"
)

// Every number that a person types into a form is read here. The till's scripts follow the same rule in booking/numbers.mjs,
// and both are tested by handlers/console/testdata/numbers.json.
//
// A point or a comma may mark the decimals, since a phone's keypad may offer only one of them. Only a text such as 1,250 has
// two readings. It is taken if the pages write this field's numbers in that way, and otherwise the person is asked.
//
// The result is in the API's format. A text that is no number is returned as it is, and the act refuses it in its own words.

var (
	twoReadings = regexp.MustCompile(`^([1-9]\d*)([.,])(\d{3})$`)

	// Each has the whole part and the decimals.
	numberForms = []*regexp.Regexp{
		regexp.MustCompile(`^(\d*)(?:[.,](\d+))?$`),
		regexp.MustCompile(`^([1-9]\d{0,2}(?: \d{3})+)(?:[.,](\d+))?$`),
		regexp.MustCompile(`^([1-9]\d{0,2}(?:\.\d{3})+)(?:,(\d+))?$`),
		regexp.MustCompile(`^([1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d+))?$`),
		regexp.MustCompile(`^([1-9]\d?(?:,\d\d)+,\d{3})(?:\.(\d+))?$`), // India
	}
	dropSeparators = strings.NewReplacer(" ", "", ".", "", ",", "")
)

// NumberQuestion is the error for a text with two readings. It asks, in the visitor's language, which one is meant.
type NumberQuestion string

func (q NumberQuestion) Error() string { return string(q) }

// QuestionOr returns the question if err is a NumberQuestion, and otherwise the given sentence.
func QuestionOr(err error, sentence string) string {
	if question, isQuestion := errors.AsType[NumberQuestion](err); isQuestion {
		return string(question)
	}
	return sentence
}

// Decimal writes a number of the API's format with the region's decimal mark, as a field shows it.
func (l *Language) Decimal(number string) string {
	return strings.Replace(number, ".", l.decimalMark(), 1)
}

func (l *Language) decimalMark() string { return l.numbers.Sprintf("%.1f", 1.5)[1:2] }

// ReadAmount reads money or a cost, with or without the currency's sign.
func (l *Language) ReadAmount(text, currency string) (till.Typed, error) {
	currency = strings.ToUpper(currency)
	places, _ := order.Digits(currency) // the act refuses an unknown currency
	return l.readNumber(withoutSigns(text, currency, localSymbol(currency), "$", "€", "£"), int(places))
}

// ReadMoney is ReadAmount for an act that takes a checked amount.
func (l *Language) ReadMoney(text, currency string) (money.Amount, error) {
	number, err := l.ReadAmount(text, currency)
	if err != nil {
		return money.Amount{}, err
	}
	return order.ParseAmount(string(number), currency)
}

// ReadQuantity reads pieces or kilos. For an unknown unit give till.Kilo, which may have decimals.
func (l *Language) ReadQuantity(text string, unit till.Unit) (till.Typed, error) {
	if unit == till.Kilo {
		return l.readNumber(withoutSigns(text, "kg"), till.Grams)
	}
	return l.readNumber(withoutSigns(text), 0)
}

// ReadPercent reads a percentage. None reaches a thousand, so there is nothing to ask.
func ReadPercent(text string) till.Typed { return plainNumber(withoutSigns(text, "%")) }

// readNumber takes the number of decimals with which the pages write the field.
func (l *Language) readNumber(text string, places int) (till.Typed, error) {
	parts := twoReadings.FindStringSubmatch(text)
	if parts == nil {
		return plainNumber(text), nil
	}
	before, mark, after := parts[1], parts[2], parts[3]
	isDecimalMark := mark == l.decimalMark()
	hasThreeDecimals := places >= 3
	if isDecimalMark && hasThreeDecimals {
		return till.Typed(before + "." + after), nil
	}
	isWellGrouped := !isDecimalMark && len(before) <= 3
	if isWellGrouped && !hasThreeDecimals {
		return till.Typed(before + after), nil
	}

	small := strings.TrimSuffix(strings.TrimRight(before+"."+after, "0"), ".")
	if twoReadings.MatchString(small) && !hasThreeDecimals {
		small += "0" // or it would be asked about again
	}
	return "", NumberQuestion(l.Say("till.which_number", "Typed", text, "Large", before+after, "Small", l.Decimal(small)))
}

// plainNumber takes a lone point or comma for the decimal mark.
func plainNumber(text string) till.Typed {
	for _, form := range numberForms {
		parts := form.FindStringSubmatch(text)
		if parts == nil {
			continue
		}
		whole, decimals := dropSeparators.Replace(parts[1]), parts[2]
		if decimals == "" {
			return till.Typed(whole)
		}
		return till.Typed(cmp.Or(whole, "0") + "." + decimals)
	}
	return till.Typed(text)
}

// withoutSigns takes the first sign that fits off either end of a text, and makes its spaces plain.
func withoutSigns(text string, signs ...string) string {
	text = strings.Join(strings.Fields(text), " ")
	for _, sign := range signs {
		bare := strings.TrimSuffix(strings.TrimPrefix(text, sign), sign)
		if bare != text && bare != "" {
			return strings.TrimSpace(bare)
		}
	}
	return text
}
