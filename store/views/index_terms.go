package views

import (
	"fmt"
	"strings"
	"unicode"

	"comanda/store/shop"
)

// A term is a phrase, or begins with one of these prefixes. Terms are stored: a change to their form needs a schema step
// that empties the index.
const (
	statePrefix, sourcePrefix, quarterPrefix, amountPrefix = "!", "&", "@", "$"

	customerSuffix = "=" // ends a customer's phrases, so that they can be forgotten apart from others
	nameSuffix     = "#" // and so do the phrases of a line's name

	phraseRunes = 48
	mostPhrases = 6 // of one text
)

// wordsOf splits a folded text into runs of letters and digits. A number after letters alone is a word of its own, and
// numbers lose their leading zeros: "ORD0042" has the words of "ord-42".
func wordsOf(text string) (words []string) {
	for word := range strings.FieldsFuncSeq(shop.Fold(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) && !unicode.IsMark(r) }) {
		if i := strings.IndexAny(word, "0123456789"); i >= 0 && shop.OnlyDigits(word[i:]) {
			if i > 0 {
				words = append(words, word[:i])
			}
			word = shop.WithoutZeros(word[i:])
		}
		words = append(words, word)
	}
	return words
}

// phraseOf ends each word with a space.
func phraseOf(words []string) string {
	phrase := strings.Join(words, " ") + " "
	if len(phrase) > phraseRunes {
		runes := []rune(phrase)
		return string(runes[:min(len(runes), phraseRunes)])
	}
	return phrase
}

// phrasesOf returns a text from each of its first words on, and its last word: "shop 1042 " and "1042 " for shop/1042.
// A search is for the beginning of a phrase.
func phrasesOf(text string) (phrases []string) {
	words := wordsOf(text)
	for i := range words {
		if i < mostPhrases-1 || i == len(words)-1 {
			phrases = append(phrases, phraseOf(words[i:]))
		}
	}
	return phrases
}

// customerTerms are a customer's phrases. The first ends with the exact id, and so stands for this customer alone.
func customerTerms(id string) []string {
	terms := phrasesOf(id)
	if len(terms) == 0 {
		terms = []string{""}
	}
	for i := range terms {
		terms[i] += customerSuffix
	}
	terms[0] += id
	return terms
}

// nameTerms are the phrases of each word of a line's name. Words are shared by far more orders than whole names.
func nameTerms(name string) (terms []string) {
	const mostWords = 12
	words := strings.Fields(name)
	for _, word := range words[:min(len(words), mostWords)] {
		for _, phrase := range phrasesOf(word) {
			terms = append(terms, phrase+nameSuffix)
		}
	}
	return terms
}

// amountTerm is "$5409." for 5409.00, and "$5409.5" for 5409.50. Three decimals stay, so that 5,000 does not find 5.00.
func amountTerm(decimal string) string {
	whole, part, _ := strings.Cut(decimal, ".")
	if len(part) < 3 {
		part = strings.TrimRight(part, "0")
	}
	return amountPrefix + shop.WithoutZeros(whole) + "." + part
}

func quarterTerm(quarter int64) string { return fmt.Sprintf("%s%09d", quarterPrefix, quarter) }

// Match is a fact of an order that a search can find.
type Match struct {
	Field string // "order" for its id or number, "customer", "amount", "refund", "article" or "reference"
	Value string
}

// phraseCache keeps the phrases of SKUs and names, which many orders share.
type phraseCache map[string][]string

func (known phraseCache) ofName(name string) []string {
	key := "\n" + name // no SKU begins so
	if known[key] == nil {
		known[key] = nameTerms(name)
	}
	return known[key]
}

// facts hands take each searchable fact of an order with its terms.
func (s OrderSummary) facts(known phraseCache, take func(Match, ...string)) {
	take(Match{"order", s.OrderID}, phrasesOf(s.OrderID)...)
	if s.Number != "" {
		take(Match{"order", s.Number}, phrasesOf(s.Number)...)
	}
	if s.CustomerID != shop.Forgotten && !s.WalkIn() {
		take(Match{"customer", s.CustomerID}, customerTerms(s.CustomerID)...)
	}
	take(Match{"amount", s.Amount}, amountTerm(s.Amount))
	for _, r := range s.Refunds {
		if r.Amount != s.Amount {
			take(Match{"refund", r.Amount}, amountTerm(r.Amount))
		}
	}
	for _, a := range s.SoldLines() {
		if known[a.SKU] == nil {
			known[a.SKU] = phrasesOf(a.SKU)
		}
		take(Match{"article", a.SKU}, known[a.SKU]...)
		if a.Name != "" {
			take(Match{"article", a.Name}, known.ofName(a.Name)...)
		}
	}
	for _, name := range s.free {
		take(Match{"article", name}, known.ofName(name)...)
	}
	for _, id := range s.References {
		take(Match{"reference", id}, phrasesOf(id)...)
	}
}

func (s OrderSummary) terms(known phraseCache) []string {
	all := append(make([]string, 0, 16), statePrefix+s.State, sourcePrefix+s.Source, quarterTerm(shop.QuarterOf(s.DecidedAt)))
	s.facts(known, func(_ Match, terms ...string) { all = append(all, terms...) })
	return all
}
