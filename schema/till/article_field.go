package till

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"comanda/schema/fold"
	"comanda/schema/money"
)

// FieldKind says how a field is written in JSON, in SQL and in a form.
type FieldKind int

// The kinds of fields.
const (
	TextField   FieldKind = iota
	NumberField           // a decimal, or "" for none
	FlagField             // "true" or "false"
	ListField             // a JSON array of texts
)

// ArticleField is a field of an article that a person can set.
type ArticleField struct {
	Name string
	Kind FieldKind

	isOriginal bool
	text       func(a *Article) string
	load       func(a *Article, text string) error
	read       func(a *Article, typed fieldValue) error // checks what a person has typed; a has its code and its currency
}

// ArticleFields lists the fields in the order of the download's columns.
func ArticleFields() []ArticleField { return slices.Clone(articleFields) }

// Text is the field's value in an article. Two values are the same if their texts are.
func (f ArticleField) Text(a *Article) string { return f.text(a) }

// Load is the reverse of Text, for a value that was stored. What a person types goes through an [ArticlePatch].
func (f ArticleField) Load(a *Article, text string) error { return f.load(a, text) }

// original marks a field of the first release with articles. A request that replaces an article and leaves such a field out
// empties it. Later fields are kept then, since older programs don't know them.
func (f ArticleField) original() ArticleField {
	f.isOriginal = true
	return f
}

func textField[T ~string](name string, at func(*Article) *T, read func(a *Article, typed string) (T, error)) ArticleField {
	return ArticleField{
		Name: name,
		Kind: TextField,
		text: func(a *Article) string { return string(*at(a)) },
		load: func(a *Article, text string) error {
			*at(a) = T(text)
			return nil
		},
		read: func(a *Article, typed fieldValue) (err error) {
			*at(a), err = read(a, typed.text)
			return err
		},
	}
}

// amountField is a number that an article may lack.
func amountField(name string, at func(*Article) **money.Amount, read func(Typed, Currency) (money.Amount, error)) ArticleField {
	return ArticleField{
		Name: name,
		Kind: NumberField,
		text: func(a *Article) string {
			if *at(a) == nil {
				return ""
			}
			return (*at(a)).String()
		},
		load: func(a *Article, text string) error {
			*at(a) = nil
			if text == "" {
				return nil
			}
			n, err := money.Parse(text)
			*at(a) = &n
			return err
		},
		read: func(a *Article, typed fieldValue) error {
			*at(a) = nil
			if typed.text == "" {
				return nil
			}
			n, err := read(Typed(typed.text), a.Currency)
			*at(a) = &n
			return err
		},
	}
}

func rateField(name string, at func(*Article) *money.Amount) ArticleField {
	return ArticleField{
		Name: name,
		Kind: NumberField,
		text: func(a *Article) string { return at(a).String() },
		load: func(a *Article, text string) (err error) {
			*at(a), err = money.Parse(text)
			return err
		},
		read: func(a *Article, typed fieldValue) (err error) {
			*at(a), err = Typed(typed.text).Rate()
			return err
		},
	}
}

func flagField(name string, at func(*Article) *bool) ArticleField {
	load := func(a *Article, text string) (err error) {
		*at(a), err = strconv.ParseBool(cmp.Or(text, "false"))
		if err != nil {
			return Refuse(BadRequest, text, "", "%s must be true or false", name)
		}
		return nil
	}
	return ArticleField{
		Name: name,
		Kind: FlagField,
		text: func(a *Article) string { return strconv.FormatBool(*at(a)) },
		load: load,
		read: func(a *Article, typed fieldValue) error { return load(a, typed.text) },
	}
}

func listField(name string, at func(*Article) *[]string, read func(typed []string) ([]string, error)) ArticleField {
	return ArticleField{
		Name: name,
		Kind: ListField,
		text: func(a *Article) string {
			if len(*at(a)) == 0 {
				return "[]"
			}
			text, _ := json.Marshal(*at(a)) // texts always can be
			return string(text)
		},
		load: func(a *Article, text string) error {
			*at(a) = nil // or the decoder would write into the list of another copy of the article
			return json.Unmarshal([]byte(text), at(a))
		},
		read: func(a *Article, typed fieldValue) (err error) {
			*at(a), err = read(typed.list)
			return err
		},
	}
}

// readPlain reads a short text, such as a department.
func readPlain(what string) func(*Article, string) (string, error) {
	return func(_ *Article, typed string) (string, error) { return composedText(what, typed) }
}

// composedText is plainText in NFC. Some programs write an accent as a character of its own, and the same name must be the
// same text by whichever way it comes.
func composedText(what, typed string) (string, error) {
	return plainText(what, norm.NFC.String(typed), mostName)
}

func readCode(_ *Article, typed string) (string, error) {
	return typed, checkCode("an article's code", typed)
}

// readName calls an article without a name by its code.
func readName(a *Article, typed string) (string, error) {
	return composedText("an article's name", cmp.Or(strings.TrimSpace(fold.Seen(typed)), a.SKU))
}

// readCurrency takes an empty text for the currency that the article has, since it can't be without one.
func readCurrency(a *Article, typed string) (Currency, error) {
	c := Currency(strings.ToUpper(cmp.Or(typed, string(a.Currency))))
	return c, c.Check()
}

func readLevel(typed Typed, _ Currency) (money.Amount, error) { return typed.quantity(mostStock) }

func readUnit(_ *Article, typed string) (Unit, error) {
	unit := cmp.Or(Unit(typed), Piece)
	if unit != Piece && unit != Kilo {
		return unit, Refuse(BadRequest, "", "", "an article is sold by the piece or by the kilo")
	}
	return unit, nil
}

// readBarcodes keeps the first of those that scan alike.
func readBarcodes(typed []string) ([]string, error) {
	barcodes := []string{}
	if len(typed) > MostBarcodes {
		return barcodes, Refuse(BadRequest, "", "", "an article has %d barcodes at most", MostBarcodes)
	}
	for _, code := range typed {
		if err := checkCode("a barcode", code); err != nil {
			return barcodes, err
		}
		scansAlike := func(other string) bool { return CodeKey(other) == CodeKey(code) }
		if !slices.ContainsFunc(barcodes, scansAlike) {
			barcodes = append(barcodes, strings.TrimSpace(code))
		}
	}
	return barcodes, nil
}
