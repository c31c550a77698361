package classify

import (
	"strings"
	"testing"

	"comanda/handlers/shop/order"
)

// lines reads "CF-1 3, TEA 2".
func lines(text string) (all []order.Line) {
	for item := range strings.SplitSeq(text, ", ") {
		sku, quantity, _ := strings.Cut(item, " ")
		l := order.Line{SKU: sku}
		for _, digit := range quantity {
			l.Quantity = 10*l.Quantity + int64(digit-'0')
		}
		all = append(all, l)
	}
	return all
}

// The built-in rules give what they gave before they were data.
func TestBuiltInRules(t *testing.T) {
	for text, want := range map[string]string{
		"CF-ARA-500 9":              "coffee low",
		"cf-x 5, CAFE 5":            "coffee normal",
		"CAF-1 1, coffee-2 1":       "coffee low",
		"TEA-1 99":                  "tea normal",
		"te 100":                    "tea high",
		"CF-1 50, TE-1 50":          "mixed high",
		"CF-1 1, CUP-1 1, CF-2 1":   "mixed low",
		"CUP-1 1000000000, - 1":     "other high",
		"CFX-1 1, -CF 1, CF_1 1":    "other low",
		"X-CF 1":                    "other low",
		"CF-A-B-C-D-E-F-G-H-I-J 10": "coffee normal",
	} {
		category, priority := (*Rules)(nil).Classify(lines(text))
		if got := category + " " + priority; got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
	if category, priority := New(Config{}).Classify(nil); category != "other" || priority != "low" {
		t.Errorf("no lines: %s %s", category, priority)
	}
}

func TestRulesFromData(t *testing.T) {
	two, three := int64(2), int64(3)
	r := New(Config{NormalFrom: &two, HighFrom: &three, Families: map[string]string{
		"CF": "coffee", "cf-gift": "gift", "*-BOX": "box", "CF-*-XL-*": "large", "té": "tea",
	}})
	for text, want := range map[string]string{
		"CF-1 1":          "coffee low",
		"CF-GIFT 2":       "gift normal",
		"cf-gift-9 3":     "gift high",
		"CF-GIFTS 1":      "coffee low",
		"CF-GIFT-BOX 1":   "box low",
		"-BOX 1":          "box low",
		"BOX 1":           "other low",
		"cf-9-xl-box 1":   "large low",
		"CF-XL-1 1":       "coffee low",
		"TÉ-1 1":          "tea low",
		"TEA-1 1":         "other low",
		"CF-1 1, X-BOX 1": "mixed normal",
	} {
		category, priority := r.Classify(lines(text))
		if got := category + " " + priority; got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func BenchmarkClassify(b *testing.B) {
	ten := lines(strings.Repeat("CF-ARA-500 2, ", 9) + "TE-CHM-100 1")
	for b.Loop() {
		(*Rules)(nil).Classify(ten)
	}
}
