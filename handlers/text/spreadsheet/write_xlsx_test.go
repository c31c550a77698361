package spreadsheet

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestLongStreamGoesOnInAnotherSheet(t *testing.T) {
	table := Table{Name: "n", Header: []string{"n"}}
	for n := range widthRows + 3 {
		table.Rows = append(table.Rows, []Cell{Count(n)})
	}
	var file bytes.Buffer
	must(0, streamXLSX(&file, widthRows+2, []Stream{table.stream()}))
	book := must(excelize.OpenReader(&file))
	first := must(book.GetRows("n"))
	if got := fmt.Sprint(len(first), first[len(first)-2:], must(book.GetRows("n 2"))); got != "502 [[499] [500]] [[n] [501] [502]]" {
		t.Errorf("the sheets end with %s", got)
	}
}
