package articlelist

import (
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
)

// The ways in which a cell says that it has no value, as spreadsheet.Words writes them.
var (
	noneWords = []string{"null", "nulo", "nil", "none", "ninguno", "ninguna", "undefined", "not available", "not applicable", "no code", "no sku",
		"no barcode", "no aplica", "no tiene", "no disponible", "sin dato", "sin datos", "sin codigo", "sin codigo de barras", "sin numero", "sin sku",
		"sin clave", "sin referencia", "sin precio"}
	// noneInitials may also be a shop's own code, such as S-N for a small black shirt.
	noneInitials = []string{"", "n a", "na", "n d", "nd", "s n", "sn", "s c", "sc", "s d", "nan"}

	// noValue is for columns of numbers, in which no word can be a code.
	noValue = slices.Concat(noneWords, noneInitials, []string{"parent", "not tracked", "ilimitado", "unlimited"})
)

// isNull finds what programs write in place of an empty cell. NAN is a brand, so the letter case counts.
func isNull(text string) bool {
	switch text {
	case "NaN", "nan", "null", "NULL", "(null)", "undefined":
		return true
	}
	return false
}

// isNone reports whether a cell says that it has no value, in a way that can't be a code. The error of a formula is no such
// way, since a value was meant to be there.
func isNone(text string) bool {
	if isNull(text) || strings.Trim(text, "-–—_ ") == "" {
		return true
	}
	if strings.ContainsAny(text, "0123456789#") {
		return false
	}
	word := spreadsheet.Words(text)
	isAbbreviated := word != "" && strings.ContainsAny(text, "/.")
	return slices.Contains(noneWords, word) || (isAbbreviated && slices.Contains(noneInitials, word))
}

// repeatedNones finds the codes, such as SN, NA or 0, that stand for none because several rows have them.
func (r *reader) repeatedNones(rows []spreadsheet.Row) map[string]bool {
	seen := map[string]bool{}
	repeated := map[string]bool{}
	for _, row := range rows {
		text := r.text(row, code)
		if strings.ContainsAny(text, "123456789") {
			continue
		}
		if text == "0" || slices.Contains(noneInitials, spreadsheet.Words(text)) {
			repeated[text] = seen[text]
			seen[text] = true
		}
	}
	return repeated
}

// cell returns the first cell of a field that has a value. Our own download writes no words for none, so all its cells count.
func (r *reader) cell(row spreadsheet.Row, f field) spreadsheet.Cell {
	for _, column := range r.of[f] {
		cell := row.Cell(column)
		if cell.Text != "" && (r.isOwn || !isNone(cell.Text)) {
			return cell
		}
	}
	return spreadsheet.Cell{}
}
