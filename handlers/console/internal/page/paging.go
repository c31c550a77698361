package page

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"
)

// IsPlainText reports whether the database could hold all the values.
func IsPlainText(fields url.Values) bool {
	for _, values := range fields {
		for _, value := range values {
			if !utf8.ValidString(value) || strings.ContainsRune(value, 0) {
				return false
			}
		}
	}
	return true
}

const (
	MostCauses = 50
	ShownLines = 5  // of a cause
	ShownItems = 20 // of a kind
)

// RowID reads a number; any other text names no row.
func RowID(id string) int64 {
	n, _ := strconv.ParseInt(id, 10, 64)
	return n
}

// PageRows is the number of rows on one page of a list.
const PageRows = 50

// Before reads where a page begins; 0 is the newest.
func Before(v *Visit) (int64, error) { return readCursor(v.QueryParam("before")) }

// After reads where a page ends that was reached by going back to newer rows; 0 is none.
func After(v *Visit) (int64, error) { return readCursor(v.QueryParam("after")) }

func readCursor(given string) (int64, error) {
	if given == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(given, 10, 64)
	if err != nil || n < 1 {
		return 0, Refusal{http.StatusBadRequest, "error.filter", ""}
	}
	return n, nil
}
