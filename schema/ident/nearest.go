package ident

import (
	"slices"
	"strings"
)

// Nearest is the known word that is most like another one, whatever its letter case, or "" if none is much like it.
func Nearest(word string, known []string) string {
	word = strings.ToLower(word)
	best, least := "", 1+max(2, len(word)/3)
	for _, one := range slices.Sorted(slices.Values(known)) {
		if max(len(word)-len(one), len(one)-len(word)) >= least {
			continue
		}
		if d := distance(word, one); d < least {
			best, least = one, d
		}
	}
	return best
}

// distance counts the letters to add, drop or change between two words (Levenshtein).
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j+1]+1, row[j]+1)
		}
	}
	return row[len(b)]
}
