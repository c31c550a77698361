package spreadsheet

import (
	"embed"
	"errors"
	"fmt"
	"strings"

	"comanda/schema/translate"
)

// Phrase is a sentence for both the commands and the console, as a format for fmt.
type Phrase struct{ EN, ES string }

// Phrases reads a package's embedded catalogues, and returns its phrases by id. An unknown id gives an empty phrase.
func Phrases(catalogues embed.FS) func(id string) Phrase {
	en, errEN := translate.Texts(catalogues, "en")
	es, errES := translate.Texts(catalogues, "es")
	if err := errors.Join(errEN, errES); err != nil {
		panic(err) // of the build: every test of the package meets it
	}
	return func(id string) Phrase { return Phrase{en[id], es[id]} }
}

//go:embed words/*.json
var catalogues embed.FS

var phrase = Phrases(catalogues)

// In returns the phrase in Spanish for "es", and otherwise in English.
func (p Phrase) In(lang string) string {
	if lang == "es" {
		return p.ES
	}
	return p.EN
}

// With fills the phrase in. Long texts are cut.
func (p Phrase) With(values ...any) Remark {
	for i, v := range values {
		if s, ok := v.(string); ok && len(s) > 300 {
			values[i] = strings.ToValidUTF8(s[:300], "") + "…"
		}
	}
	return Remark{Phrase: p, values: values}
}

// Place is a row of a file. Sheet is "" unless the file has several, and Line is 0 for a whole sheet.
type Place struct {
	Sheet string `json:"sheet,omitempty"`
	Line  int    `json:"line,omitempty"`
}

// In names the place: "sheet Norte, line 4".
func (p Place) In(lang string) string {
	var parts []string
	if p.Sheet != "" {
		parts = append(parts, fmt.Sprintf(phrase("sheet").In(lang), p.Sheet))
	}
	if p.Line > 0 {
		parts = append(parts, fmt.Sprintf(phrase("line").In(lang), p.Line))
	}
	return strings.Join(parts, ", ")
}

// Remark is a fault of a file, or a note on how it was read.
type Remark struct {
	Phrase Phrase
	Place  Place
	values []any
}

// At gives the remark its place.
func (r Remark) At(p Place) Remark {
	r.Place = p
	return r
}

// In returns the remark after its place.
func (r Remark) In(lang string) string {
	values := append([]any{}, r.values...)
	for i, v := range values {
		if v, speaks := v.(interface{ In(string) string }); speaks {
			values[i] = v.In(lang)
		}
	}
	return strings.TrimPrefix(r.Place.In(lang)+": ", ": ") + fmt.Sprintf(r.Phrase.In(lang), values...)
}

// MarshalText returns the remark in English.
func (r Remark) MarshalText() ([]byte, error) { return []byte(r.In("en")), nil }

// Remarks are in the order of the file.
type Remarks []Remark

// Add appends remarks about one place.
func (all *Remarks) Add(at Place, some ...Remark) {
	for _, r := range some {
		*all = append(*all, r.At(at))
	}
}

// Has reports whether a remark has the phrase.
func (all Remarks) Has(p Phrase) bool {
	for _, r := range all {
		if r.Phrase == p {
			return true
		}
	}
	return false
}

func fault(p Phrase, values ...any) Remarks { return Remarks{p.With(values...)} }

// The phrases that callers use or look for.
var (
	TooLarge        = phrase("too_large")
	TooManyRows     = phrase("too_many_rows")
	AmbiguousNumber = phrase("ambiguous_number")
	AmbiguousDate   = phrase("ambiguous_date")
	NotUTF8         = phrase("not_utf8")
	TotalSkipped    = phrase("total_skipped")
)

var (
	tooLargeUnzipped = phrase("too_large_unzipped")
	tooManyParts     = phrase("too_many_parts")
	tooManyTexts     = phrase("too_many_texts")
	cellTooLong      = phrase("cell_too_long")
	emptyFile        = phrase("empty_file")
	oldWorkbook      = phrase("old_workbook")
	badWorkbook      = phrase("bad_workbook")
	noTable          = phrase("no_table")
	openQuote        = phrase("open_quote")
	hiddenSheet      = phrase("hidden_sheet")
	wideRow          = phrase("wide_row")
	emptyAmount      = phrase("empty_amount")
	noNumber         = phrase("no_number")
	noDate           = phrase("no_date")
	noCurrency       = phrase("no_currency")
	twoCurrency      = phrase("two_currency")
	noSuchColumn     = phrase("no_such_column")
	roundedID        = phrase("rounded_id")
)
