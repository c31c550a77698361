package store

import (
	"strings"
	"testing"

	"comanda/schema/till"
)

func TestColumnsAreTheFields(t *testing.T) {
	var names []string
	for _, f := range till.ArticleFields() {
		names = append(names, f.Name)
	}
	if want := strings.Join(names, ", "); sqlText("stock.fieldColumns") != want {
		t.Errorf("stock.fieldColumns must be %q", want)
	}
}
