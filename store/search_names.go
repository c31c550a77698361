package store

import (
	"cmp"
	"slices"
	"strings"
)

// Names change, so the index has only ids, and a search reads the credit book. A name that is the id is in the index.
const sqlNamesLike = `SELECT customer_id, name_fold FROM customers WHERE name_fold LIKE $1 AND name_fold <> id_fold LIMIT 5000`

// namedBy returns for each word the terms of the customers who have it in their name. Of too many, those stay whose
// names have most of the words; more reports that some as good were left out.
func (tx *Tx) namedBy(words []string) (terms map[string][]termRange, more bool, err error) {
	fits := map[string][]string{} // the words, by customer
	var ids []string
	for _, word := range words {
		readings := readingsOf(word, nil)
		err := tx.each(sqlNamesLike, []any{"%" + strings.Join(wordsOf(word), "%") + "%"}, func(scan func(...any) error) error {
			var id, name string
			if err := scan(&id, &name); err != nil || !readings[0].holds(phrasesOf(name)) {
				return err
			}
			if fits[id] = append(fits[id], word); len(fits[id]) == 1 {
				ids = append(ids, id)
			}
			return nil
		})
		if err != nil {
			return nil, false, err
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(len(fits[b]), len(fits[a])) })
	if len(ids) > mostNamesakes {
		best := len(fits[ids[0]])
		more = len(fits[ids[mostNamesakes]]) == best
		ids = slices.DeleteFunc(ids[:mostNamesakes], func(id string) bool { return len(fits[id]) < best })
	}
	terms = map[string][]termRange{}
	for _, id := range ids {
		for _, word := range fits[id] {
			terms[word] = append(terms[word], exactTerm(customerTerms(id)[0]))
		}
	}
	return terms, more, nil
}

// buyerCalled is the search for words in the customer's name or id alone.
func (tx *Tx) buyerCalled(text string) (search, error) {
	words := searchWords(text)
	words = words[:min(len(words), mostSearchWords)]
	named, more, err := tx.namedBy(words)
	s := search{namesakes: more}
	for _, word := range words {
		c := readingsOf(word, named[word])[0]
		c.mark = customerMark
		s.conditions = append(s.conditions, c)
	}
	return s, err
}
