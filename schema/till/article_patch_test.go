package till

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func patchOf(withTax bool, pairs ...string) ArticlePatch {
	p := ArticlePatch{CostsWithTax: withTax}
	for i := 0; i < len(pairs); i += 2 {
		p.Set(pairs[i], pairs[i+1])
	}
	return p
}

func TestPatchChangesWhatItNames(t *testing.T) {
	was, err := patchOf(false, FieldName, "Pack", FieldPrice, "126.50", FieldCost, "104.40", FieldDepartment, "Beer").New("P", "MXN")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name  string
		patch ArticlePatch
		want  string
	}{
		{"nothing", ArticlePatch{}, "P [] Pack 126.50 104.40 Beer"},
		{"an empty text", patchOf(false, FieldCost, "", FieldName, ""), "P [] P 126.50 <nil> Beer"},
		{"a replacement keeps later fields", patchOf(false, FieldName, "Box").Replacing(), "P [] Box <nil> 104.40 Beer"},
		{"a new code", patchOf(false, FieldSKU, "Q"), "Q [P] Pack 126.50 104.40 Beer"},
		{"a rate keeps the cost without tax", patchOf(false, FieldTaxRate, "16"), "P [] Pack 126.50 104.40 Beer"},
		{"a rate keeps what is paid", patchOf(true, FieldTaxRate, "16"), "P [] Pack 126.50 90.00 Beer"},
		{"so does a first tax", patchOf(true, FieldFirstTaxRate, "8"), "P [] Pack 126.50 96.666667 Beer"},
		{"a cost includes the new rate", patchOf(true, FieldCost, "116", FieldTaxRate, "16"), "P [] Pack 126.50 100.00 Beer"},
		{"a price that the new currency can't have", patchOf(false, FieldCurrency, "jpy"), string(BadAmount)},
		{"a flag in other words", patchOf(false, FieldArchived, "perhaps"), string(BadRequest)},
	} {
		a, err := c.patch.Apply(was)
		got := fmt.Sprintln(a.SKU, a.FormerCodes, a.Name, a.Price, a.Cost, a.Department)
		if got := said(err, strings.TrimSpace(got)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	if _, err := patchOf(false, "colour", "red").Apply(was); err == nil {
		t.Error("an unknown field is passed over")
	}
}

// A field that is missing from the table would be neither stored nor compared.
func TestEveryFieldOfAnArticleIsInTheTable(t *testing.T) {
	derived := []string{"Stock", "Low", "FormerCodes"}
	texts := map[FieldKind]string{TextField: "x", NumberField: "1", FlagField: "true", ListField: `["x"]`}
	var a Article
	for _, f := range ArticleFields() {
		if err := f.Load(&a, texts[f.Kind]); err != nil {
			t.Fatal(err)
		}
	}
	for field, value := range reflect.ValueOf(a).Fields() {
		if value.IsZero() != slices.Contains(derived, field.Name) {
			t.Errorf("the table and the struct disagree on %s", field.Name)
		}
	}
}
