package till

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/bojanz/currency"

	"comanda/schema/fold"
	"comanda/schema/money"
)

// Typed is a number as a person types it or a program sends it: "12.5", "12,5", "1,234.50" or a JSON number. "" is none.
type Typed string

// UnmarshalJSON reads a text, a number or null.
func (t *Typed) UnmarshalJSON(text []byte) error {
	if text[0] == '-' || ('0' <= text[0] && text[0] <= '9') {
		*t = Typed(text)
		return nil
	}
	if err := json.Unmarshal(text, (*string)(t)); err != nil {
		return err
	}
	*t = Typed(strings.TrimSpace(string(*t)))
	return nil
}

// The bounds of typed amounts and quantities. They keep every product and sum of a cart within an amount.
var (
	mostAmount   = money.Whole(9_999_999_999)
	mostQuantity = money.Whole(99_999)
	mostStock    = money.Whole(9_999_999)
	one          = money.Whole(1)
	hundred      = money.Whole(100)
)

// Grams is the number of decimals of a weight.
const Grams = 3

var (
	plainNumber  = regexp.MustCompile(`^[0-9]*([.,][0-9]+)?$`)
	withCommas   = regexp.MustCompile(`^[1-9][0-9]{0,2}(,[0-9]{3})+\.[0-9]+$`)
	withPoints   = regexp.MustCompile(`^[1-9][0-9]{0,2}(\.[0-9]{3})+,[0-9]+$`)
	perhapsGroup = regexp.MustCompile(`^[1-9][0-9]{0,2}[.,][0-9]{3}$`)
)

// number reads a number without a sign, with a comma or a point before its decimals.
func (t Typed) number() (money.Amount, bool) {
	text := strings.TrimSpace(string(t))
	switch {
	case withCommas.MatchString(text):
		text = strings.ReplaceAll(text, ",", "")
	case withPoints.MatchString(text):
		text = strings.ReplaceAll(text, ".", "")
	case text == "" || !plainNumber.MatchString(text):
		return money.Amount{}, false
	}
	n, err := money.Parse("0" + strings.Replace(text, ",", ".", 1))
	return n.Short(), err == nil
}

// Money reads an amount in a currency. "1,000" and "1.000" are refused where they could be one or a thousand.
func (t Typed) Money(c Currency) (money.Amount, error) {
	n, ok := t.number()
	switch {
	case t.isBarcode():
		return n, t.AsScan()
	case ok && n.Above(mostAmount):
		return n, Refuse(BadAmount, string(t), "", "%.40q is too much: an amount may be %s at most", t, mostAmount)
	case !ok || n.Places() > c.places() || (c.places() < 3 && perhapsGroup.MatchString(string(t))):
		return n, Refuse(BadAmount, string(t), "", "%.40q is no amount in %s: write it like %s, without a minus and without a sign for the thousands", t, c, money.Whole(1250).Like(c.Zero()))
	}
	return n.Like(c.Zero()), nil
}

// quantity reads a number of pieces or kilos, 0 included.
func (t Typed) quantity(most money.Amount) (money.Amount, error) {
	n, ok := t.number()
	switch {
	case t.isBarcode():
		return n, t.AsScan()
	case !ok || n.Places() > Grams || n.Above(most):
		return n, Refuse(BadQuantity, string(t), most.String(), "%.40q is no quantity: write a number up to %s, like 2 or 0.250", t, most)
	}
	return n, nil
}

// some is quantity above 0.
func (t Typed) some(most money.Amount) (money.Amount, error) {
	n, err := t.quantity(most)
	if err == nil && n.IsZero() {
		err = Refuse(BadQuantity, string(t), most.String(), "a quantity must be above 0")
	}
	return n, err
}

// Rate reads a tax rate in per cent. "" is 0.
func (t Typed) Rate() (money.Amount, error) {
	n, ok := Typed(strings.TrimSuffix(cmp.Or(string(t), "0"), "%")).number()
	if !ok || n.Places() > 4 || n.Above(hundred) {
		return n, Refuse(BadTax, string(t), "", "%.40q is no tax rate: write a percentage from 0 to 100, like 16", t)
	}
	return n, nil
}

// MayBeCode reports whether a text has the form of a shop's own label: five digits or more, and nothing else.
func (t Typed) MayBeCode() bool { return len(t) >= 5 && allDigits(string(t)) }

// isBarcode reports whether a text has the digits of a barcode. A person types no zero before a long number. Eight digits
// may be money in some currencies, so their check digit must fit too.
func (t Typed) isBarcode() bool {
	text := string(t)
	if t.MayBeCode() && text[0] == '0' {
		return true
	}
	if !allDigits(text) || len(text) != 8 {
		return allDigits(text) && len(text) >= 11
	}
	return checks(text) && !strings.HasSuffix(text, "00")
}

// AsScan is the refusal of a text that a scanner has typed in place of a number.
func (t Typed) AsScan() error {
	return Refuse(Scanned, string(t), "", "%.40s looks like a scanned barcode: type the number that belongs here, with .0 at its end if it is this one", t)
}

// canonical is the same text for the same number, however it was typed.
func (t Typed) canonical() Typed {
	if n, ok := t.number(); ok && !perhapsGroup.MatchString(string(t)) {
		return Typed(n.String())
	}
	return Typed(strings.ReplaceAll(string(t), ",", "."))
}

func allDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// Currency is a code of ISO 4217 in upper case.
type Currency string

// Check refuses a code that ISO 4217 does not know.
func (c Currency) Check() error {
	if _, known := currency.GetDigits(string(c)); !known {
		return Refuse(BadCurrency, string(c), "", "%.10q is no currency: name one such as MXN, or add an article first", c)
	}
	return nil
}

func (c Currency) places() int {
	n, _ := currency.GetDigits(string(c))
	return int(n)
}

// Zero is 0 with the currency's decimals.
func (c Currency) Zero() money.Amount { return money.Amount{}.Of(one, one, c.places()) }

// The most characters of texts.
const (
	mostID   = 100
	mostName = 200
	mostNote = 200
	mostTill = 30
)

func isPlain(text string, most int) bool {
	return utf8.ValidString(text) && utf8.RuneCountInString(text) <= most && !strings.ContainsFunc(text, unicode.IsControl)
}

// checkID refuses what can't be the id of an act.
func checkID(what, id string) error {
	if strings.TrimSpace(id) == "" || !isPlain(id, mostID) {
		return Refuse(BadID, id, "", "%s must have 1 to %d characters, and no control characters", what, mostID)
	}
	return nil
}

// plainText is a name or a note without spaces at its ends, and with single ones inside. It loses the characters that
// can't be seen, of which some turn the text after them around.
func plainText(what, text string, most int) (string, error) {
	if text = strings.Join(strings.Fields(fold.Seen(text)), " "); !isPlain(text, most) {
		return "", Refuse(BadText, text, strconv.Itoa(most), "%s may have %d characters, and no control characters", what, most)
	}
	return text, nil
}

// checkCode is checkID for a code that people read and type.
func checkCode(what, code string) error {
	if fold.Seen(code) != code {
		return Refuse(BadID, fold.Seen(code), "", "%s must have no invisible characters", what)
	}
	return checkID(what, code)
}

// digestOf tells the repeat of a request from another one with its id.
func digestOf(request any) string {
	text, _ := json.Marshal(request) // texts and numbers always can be
	return fmt.Sprintf("%.16x", sha256.Sum256(text))
}
