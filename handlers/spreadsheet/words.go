package spreadsheet

import (
	"fmt"
	"strings"
)

// Phrase is a sentence for both the commands and the console, as a format for fmt.
type Phrase struct{ EN, ES string }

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
		parts = append(parts, Phrase{"sheet ", "hoja "}.In(lang)+p.Sheet)
	}
	if p.Line > 0 {
		parts = append(parts, fmt.Sprint(Phrase{"line ", "fila "}.In(lang), p.Line))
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
	TooLarge = Phrase{"The file has more than %d MB. Split it, or download a shorter period.",
		"El archivo pesa más de %d MB. Divídalo o descargue un periodo más corto."}
	AmbiguousNumber = Phrase{"“%s” may have thousands or decimals, and its column does not tell. Choose the decimal mark, or write it without a separator.",
		"“%s” puede llevar miles o decimales, y su columna no lo aclara. Elija el signo decimal o escríbalo sin separador."}
	AmbiguousDate = Phrase{"“%s” may begin with the day or the month, and its column does not tell. Choose the order of dates.",
		"“%s” puede empezar con el día o con el mes, y su columna no lo aclara. Elija el orden de las fechas."}
	TotalSkipped = Phrase{"Left out as a row of totals.", "Se omitió por ser una fila de totales."}
)

var (
	tooLargeUnzipped = Phrase{"The workbook has more than %d MB when unzipped. Save the sheet as CSV, or split it.",
		"El libro ocupa más de %d MB al descomprimirlo. Guarde la hoja como CSV o divídalo."}
	tooManyRows = Phrase{"The file has more than %d rows or %d cells. Split it, or download a shorter period.",
		"El archivo tiene más de %d filas o %d celdas. Divídalo o descargue un periodo más corto."}
	emptyFile   = Phrase{"The file is empty. Save or download it again.", "El archivo está vacío. Guárdelo o descárguelo de nuevo."}
	oldWorkbook = Phrase{"This is an old .xls workbook, or one with a password. Save it as .xlsx or CSV, without a password.",
		"Es un libro .xls antiguo o tiene contraseña. Guárdelo como .xlsx o CSV, sin contraseña."}
	badWorkbook = Phrase{"This is a damaged workbook, or another kind of archive (.zip, .ods, .numbers). Open it and save it as .xlsx or CSV.",
		"Es un libro dañado u otro tipo de archivo comprimido (.zip, .ods, .numbers). Ábralo y guárdelo como .xlsx o CSV."}
	noTable = Phrase{"This is a PDF, a web page or another file that is no table. Download or save it as CSV or .xlsx.",
		"Es un PDF, una página web u otro archivo que no es una tabla. Descárguelo o guárdelo como CSV o .xlsx."}
	openQuote = Phrase{"A quotation mark opens a cell and none ends it. Remove it, or close it.",
		"Unas comillas abren una celda y no se cierran al final. Quítelas o ciérrelas."}
	hiddenSheet = Phrase{"Left out, since it is hidden.", "Se omitió porque está oculta."}
	wideRow     = Phrase{"The row has more cells than the header. Put quotation marks around a name or number that holds the separator.",
		"La fila tiene más celdas que el encabezado. Ponga entre comillas el nombre o número que lleve el separador."}
	emptyAmount = Phrase{"The amount is empty. Fill it in, or remove the row.", "Falta el importe. Escríbalo o quite la fila."}
	noNumber    = Phrase{"“%s” is no amount. Write it like 9000.00.", "“%s” no es un importe. Escríbalo así: 9000.00."}
	noDate      = Phrase{"“%s” is no date. Write it like 2026-01-31.", "“%s” no es una fecha. Escríbala así: 2026-01-31."}
	noCurrency  = Phrase{"“%s” is no currency. Write a code such as MXN or USD.", "“%s” no es una moneda. Escriba un código como MXN o USD."}
	twoCurrency = Phrase{"The amount is in %s and its row in %s. Keep one currency.", "El importe está en %s y su fila en %s. Deje una sola moneda."}
	roundedID   = Phrase{"“%s” is an id that a spreadsheet has rounded. Use the file as it was downloaded, or format the column as text.",
		"“%s” es un identificador que la hoja de cálculo redondeó. Use el archivo tal como se descargó o dé formato de texto a la columna."}
)
