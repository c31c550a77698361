package views

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"comanda/store/db"
)

// Names change, so the order index has only ids, and a search asks the credit book. A name that is the id is in that index.
// There is a pattern, which may be empty, for each of mostSearchWords.
const (
	namesLike = ` customer_id > $11 AND name_fold <> id_fold AND name_fold <> ''
	AND ($3 <> '' AND name_fold LIKE $3 OR $4 <> '' AND name_fold LIKE $4 OR $5 <> '' AND name_fold LIKE $5
		OR $6 <> '' AND name_fold LIKE $6 OR $7 <> '' AND name_fold LIKE $7 OR $8 <> '' AND name_fold LIKE $8
		OR $9 <> '' AND name_fold LIKE $9 OR $10 <> '' AND name_fold LIKE $10)
	ORDER BY customer_id LIMIT $2`
	sqlNamesLike      = `SELECT customer_id, name_fold FROM customers WHERE ` + noCandidates + ` AND` + namesLike
	sqlNamesLikeAmong = `WITH ` + candidatesAsC + `SELECT customer_id, name_fold FROM c WHERE` + namesLike

	mostNamesRead = 5000 // for one word
)

// namesWith returns the words that each customer's name has, from one pass in the order of ids. A common word drops out on the way.
func (tx *Tx) namesWith(words []string) (map[string][]string, error) {
	fits, read, after := map[string][]string{}, map[string]int{}, ""
	for words = slices.Clone(words); len(words) > 0; {
		among, err := tx.customersWithAny(words)
		if err != nil {
			return nil, err
		}
		statement := sqlNamesLikeAmong
		if among.anyone {
			statement = sqlNamesLike
		}
		args := slices.Concat([]any{db.IDList(among.numbers), mostNamesRead}, slices.Repeat([]any{""}, mostSearchWords), []any{after})
		pieces, readings, rows := make([][]string, len(words)), make([]*condition, len(words)), 0
		for i, word := range words {
			pieces[i], readings[i] = wordsOf(word), readingsOf(word, nil)[0]
			args[2+i] = "%" + strings.Join(pieces[i], "%") + "%"
		}
		err = tx.sql.Each(statement, args, func(scan func(...any) error) error {
			var name string
			err := scan(&after, &name)
			rows++
			phrases := phrasesOf(name)
			for i, word := range words {
				if !slices.ContainsFunc(pieces[i], func(piece string) bool { return !strings.Contains(name, piece) }) {
					read[word]++
				}
				if readings[i].holds(phrases) {
					fits[after] = append(fits[after], word)
				}
			}
			return err
		})
		if err != nil || rows < mostNamesRead {
			return fits, err
		}
		words = slices.DeleteFunc(words, func(word string) bool { return read[word] >= mostNamesRead })
	}
	return fits, nil
}

// namedBy returns for each word the terms of the customers who have it in their name. Of too many, those stay whose
// names have most of the words; more reports that some as good were left out.
func (tx *Tx) namedBy(words []string) (terms map[string][]termRange, more bool, err error) {
	fits, err := tx.namesWith(words[:min(len(words), mostSearchWords)])
	if err != nil {
		return nil, false, err
	}
	ids := slices.Sorted(maps.Keys(fits))
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(len(fits[b]), len(fits[a])) })
	if len(ids) > MostNamesakes {
		best := len(fits[ids[0]])
		more = len(fits[ids[MostNamesakes]]) == best
		ids = slices.DeleteFunc(ids[:MostNamesakes], func(id string) bool { return len(fits[id]) < best })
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
		c.suffix = customerSuffix
		if err == nil {
			more, err = tx.addBuyers(c, word)
			s.namesakes = s.namesakes || more
		}
		s.conditions = append(s.conditions, c)
	}
	return s, err
}
