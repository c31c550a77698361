package shop

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestPlainArticlesAgreeWithJSON(t *testing.T) {
	const lines = `[{"sku":"CF-1","quantity":12},{"sku":"añil","quantity":3}]`
	random, plain := rand.New(rand.NewPCG(1, 2)), 0
	for range 5000 {
		const signs = "\"\\{}[],:0 .7e\n\xff"
		at, sign := random.IntN(len(lines)), random.IntN(len(signs))
		text := lines[:at] + signs[sign:sign+random.IntN(2)] + lines[at+random.IntN(2):]
		if got := plainArticles(text); got != nil {
			var want []Article
			plain++
			if json.Unmarshal([]byte(text), &want) != nil || !slices.Equal(got, want) {
				t.Fatalf("%q: %v, want %v", text, got, want)
			}
		}
	}
	if plain == 0 {
		t.Error("no text was plain")
	}
}
