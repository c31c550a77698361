package views

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/bojanz/currency"

	"comanda/store/db"
	"comanda/store/shop"
)

const (
	mostSearchWords = 8
	// MostNamesakes bounds the customers that a search for a name takes in.
	MostNamesakes = 40
	mostHeldRead  = 1000
)

// search is a typed text as conditions, one for each word.
type search struct {
	conditions []*condition
	ignored    []string // words that no order has
	namesakes  bool     // a word fits more customers' names than are searched
}

// understand makes a search of a text. held are the terms of sales that are no orders yet.
func (r *indexReader) understand(text string, held []string) (s search, err error) {
	if text, err = r.joinThousands(text, held); err != nil {
		return s, err
	}
	words := searchWords(text)
	if len(words) == 0 {
		return s, nil
	}
	words, s.ignored = words[:min(len(words), mostSearchWords)], slices.Clone(words[min(len(words), mostSearchWords):])
	named, more, err := r.tx.namedBy(words)
	if err != nil {
		return s, err
	}
	s.namesakes = more
	r.backlogTerms(0) // once for all words
	known, err := db.Map(r.tx.sql, words, func(word string) (*condition, error) {
		readings, own := readingsOf(word, named[word]), *r // a walk has its own effort
		more, err := r.tx.addBuyers(readings[0], word)
		s.namesakes = s.namesakes || more
		if err != nil {
			return nil, err
		}
		return own.firstKnown(readings, held)
	})
	for i, c := range known {
		if c == nil {
			s.ignored = append(s.ignored, words[i])
		} else {
			s.conditions = append(s.conditions, c)
		}
	}
	return s, err
}

var spacedAmount = regexp.MustCompile(`(?:^|[\s$])([1-9]\d{0,2}(?:\p{Zs}\d{3})+(?:[.,]\d\d?)?)(?:\s|$)`)

// joinThousands makes one word of "5 409" if an order has that amount. Otherwise they may be a number and an amount.
func (r *indexReader) joinThousands(text string, held []string) (string, error) {
	at := spacedAmount.FindStringSubmatchIndex(text)
	if at == nil {
		return text, nil
	}
	amount := strings.Join(strings.Fields(text[at[2]:at[3]]), "")
	if c, err := r.firstKnown([]*condition{anyTerm(amountsOf(amount)...)}, held); c == nil || err != nil {
		return text, err
	}
	return text[:at[2]] + amount + text[at[3]:], nil
}

// firstKnown returns the first condition that may hold for an order, or nil.
func (r *indexReader) firstKnown(readings []*condition, held []string) (*condition, error) {
	for _, c := range readings {
		if len(c.bought) > 0 || c.holds(held) {
			return c, nil
		}
		if _, next, err := r.walk([]*condition{c}, r.Newest+1, toOlder, 0); err != nil || next > 0 {
			return c, err
		}
	}
	return nil, nil
}

var moneyWords = []string{"peso", "pesos", "dollar", "dollars", "dolar", "dolares", "euro", "euros"}

// searchWords splits a text at its spaces, and drops mere punctuation and the currency beside an amount. A code must be
// in capitals for that: Bob and Ron are customers.
func searchWords(text string) (words []string) {
	all := strings.Fields(text)
	isAmount := func(i int) bool { return i >= 0 && i < len(all) && amountsOf(all[i]) != nil }
	for i, word := range all {
		unit := slices.Contains(moneyWords, shop.Fold(word)) || currency.IsValid(word)
		if len(wordsOf(word)) > 0 && !(unit && (isAmount(i-1) || isAmount(i+1))) && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return words
}

// readingsOf returns the meanings of a word, the narrowest first. A word finds those that begin with it, but a number
// must be whole: ORD-25 finds ORD-250 only if there is no ORD-25, and 25 never does.
func readingsOf(word string, customers []termRange) []*condition {
	words := wordsOf(word)
	phrase, amounts := phraseOf(words), amountsOf(word)
	beginning := termsBeginning(strings.TrimSuffix(phrase, " "))
	switch {
	case amounts != nil:
		return []*condition{anyTerm(slices.Concat(amounts, customers, []termRange{termsBeginning(phrase)})...)}
	case shop.OnlyDigits(words[len(words)-1]):
		return []*condition{anyTerm(append(customers, termsBeginning(phrase))...), anyTerm(beginning)}
	}
	return []*condition{anyTerm(append(customers, beginning)...)}
}

// The two ways to write an amount: 5,409.00 and 5.409,00.
var amountForms = []*regexp.Regexp{
	regexp.MustCompile(`^(\d+|[1-9]\d{0,2}(?:[,']\d{2,3})*[,']\d{3})(?:\.(\d{1,4}))?$`),
	regexp.MustCompile(`^(\d+|[1-9]\d{0,2}(?:\.\d{3})+)(?:,(\d{1,4}))?$`),
}

// amountsOf returns the amounts that a word may mean. Without decimals it means any: 5,409 finds 5409.50.
func amountsOf(word string) (all []termRange) {
	word = strings.TrimFunc(strings.TrimRight(word, ".,;?"), func(r rune) bool { return unicode.Is(unicode.Sc, r) })
	for _, form := range amountForms {
		m := form.FindStringSubmatch(word)
		if m == nil {
			continue
		}
		term := amountTerm(strings.NewReplacer(",", "", ".", "", "'", "").Replace(m[1]) + "." + m[2])
		terms := exactTerm(term)
		if m[2] == "" {
			terms = termsBeginning(term)
		}
		all = append(all, terms)
	}
	return slices.Compact(all)
}

// why lists the facts of an order that the search has found.
func (s search) why(o OrderSummary) (matches []Match) {
	const most = 6
	if slices.ContainsFunc(s.conditions, func(c *condition) bool { return c.wasBought(o.OrderID) }) {
		matches = append(matches, Match{"customer", o.Buyer})
	}
	o.facts(phraseCache{}, func(m Match, terms ...string) {
		found := slices.ContainsFunc(s.conditions, func(c *condition) bool { return c.holds(terms) })
		if found && len(matches) < most && !slices.Contains(matches, m) {
			matches = append(matches, m)
		}
	})
	return matches
}

// heldSummaries presents the newest sales that wait for a person as orders.
func (tx *Tx) heldSummaries() (all []OrderSummary, err error) {
	sales, err := tx.shop.HeldSales("", 0, mostHeldRead)
	for _, sale := range sales {
		var told struct {
			shop.Order
			Lines json.RawMessage `json:"line_items"`
		}
		_ = json.Unmarshal(sale.Sale, &told) // an unreadable sale is still found by its id
		s := OrderSummary{Order: told.Order, Source: sale.Source, State: OrderNeedsYou}
		s.OrderID, s.DecidedAt, s.LineItems = sale.OrderID, sale.FirstAt, shop.JSON(told.Lines)
		s.OrderName = sale.OrderName
		if sale.PaymentID != nil {
			s.addReference(*sale.PaymentID)
		}
		all = append(all, s)
	}
	return all, err
}
